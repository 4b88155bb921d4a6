// Plans the move of the queues' journal. What is left to do depends on the target's journal:
//
//   missing, empty, or only a server's defaults    the source's state is written
//   has a marker of this source                    the move is resumed
//   ends with the end of this source's move        it gets what the source has gained since
//   was moved, and a server has started since      it is only compared: writing could bring back acknowledged messages
//   anything else                                  a conflict
import { JOURNAL_TOPIC } from '../../base/index.js'
import { RecordCopier } from '../../remote/index.js'
import { withAdmin } from '../admins.js'
import { missingOn, permission } from '../permissions.js'
import { QUEUES_CHANGED, onlyInMemory } from './memory.js'
import { JournalMove } from './move.js'
import { differenceOf, itemsOf, offsetWarnings, topicBackedQueuesOf, withoutFiles, withoutTopics } from './queues.js'
import { JournalReader } from './reader.js'
import { checkTopic, configsOf, hasServer, negotiateTopic, partitionsOf } from './topic.js'

const OR_DELETE = 'Leave the queues out, or delete this topic on the target'

/**
 * @typedef {import('./queues.js').Context} Context
 * @typedef {import('../step.js').Step} Step
 * @typedef {import('../step.js').Item['action']} Action
 */

/**
 * @param {Context} context
 * @returns {Promise<Step>}
 */
export async function planJournal(context) {
  const step = new JournalStep(context)
  try {
    await step.plan()
    return step
  } catch (error) {
    await step.close()
    throw error
  }
}

/**
 * The step that moves the queues to a Kafka target. It decides what to do, and `JournalMove` does it.
 * @implements {Step}
 */
class JournalStep {
  /** @type {Step['items']} */
  items = []
  /** @type {Step['conflicts']} */
  conflicts = []
  /** @type {Step['missingPermissions']} */
  missingPermissions = []
  /** @type {Step['leftOut']} */
  leftOut = []
  /** @type {string[]} */
  warnings = []
  #context

  /**
   * The readers and the copier, which `close` closes.
   * @type {{ close: () => unknown }[]}
   */
  #resources = []

  /** @type {JournalReader | undefined} */
  #source
  /** @type {{ move: JournalMove, from: JournalReader, to: JournalReader, action: Action } | undefined} */
  #work

  /** @param {Context} context */
  constructor(context) {
    this.#context = context
  }

  async plan() {
    const { source, target, signal, log } = this.#context
    const from = await this.#openSource()
    if (!from) return

    const copier = this.#closeLater(
      new RecordCopier({ source: source.kafka, target, sourceId: source.id, signal, log }),
    )
    const needed = {
      topics: { [JOURNAL_TOPIC]: ['Read', 'Write', 'DescribeConfigs'] },
      groups: { [copier.id]: ['Read'] },
    }
    const missing = await missingOn(target, 'kafka', needed, signal)

    const sourceTopicId = await source.topicId(JOURNAL_TOPIC)
    const copy = missing.length > 0 ? undefined : await copier.inspectShared({ topic: JOURNAL_TOPIC, sourceTopicId })
    const partitions = copy ? await withAdmin(target, signal, partitionsOf) : 0
    const to = this.#closeLater(new JournalReader(target, 'target', signal))
    if (partitions > 0) await to.read()

    const prefix = `${source.id}.${sourceTopicId} `
    const { markers, isUnused } = to.status()
    const isMarked = markers.some(({ name }) => name.startsWith(prefix))
    const hasBegun = isMarked || (copy?.next !== undefined && markers.length === 0)

    await from.read()
    this.leftOut = await onlyInMemory(this.#context, from)
    const { hasOnlyDefaults, isNewer, hasHoles, markers: own } = from.status()
    if (hasHoles) source.holes.push({ topic: JOURNAL_TOPIC, partition: 0 })
    this.#source = from
    if (hasOnlyDefaults && own.length === 0 && !hasBegun) return

    this.missingPermissions = missing
    this.items = itemsOf(from.queues(), partitions > 0 ? 'reuse' : 'create')
    if (isNewer) return this.#conflict('a newer tabmq has written it. Migrate with that version')
    if (own.length > 0)
      return this.#conflict('the source has only a part of it, because a migration to there has not finished')

    const topicBacked = await topicBackedQueuesOf(this.#context, from)
    this.leftOut = [...this.leftOut, ...(await withoutTopics(this.#context, topicBacked)), ...withoutFiles(from)]
    this.warnings = offsetWarnings(from, topicBacked)
    const spec = await this.#planTopic(partitions, missing.length > 0)
    if (!copy) return
    if (partitions > 0) await this.#checkTarget(to, hasBegun)
    if ((copy.next ?? 0) > from.end) this.#conflict(`the source has fewer records than were copied. ${OR_DELETE}`)

    const difference = to.difference(from)
    const differs = !hasBegun || isMarked || difference.missing + difference.extra.length > 0
    const isServed = hasBegun && !isMarked && !isUnused
    if (isServed && differs)
      this.#conflict(
        `a queue server has started on the target since the queues moved, and ${differenceOf(from, to)}. ` +
          'If applications already use the queues there, pass --no-queues. To start over, stop that server and delete this topic on the target',
      )

    const action = !differs ? 'none' : hasBegun ? 'resume' : this.items[0].action
    this.items = itemsOf(from.queues(), action)
    this.#work = {
      move: new JournalMove({ context: this.#context, from, to, copy, prefix, spec, differs, isServed }),
      from,
      to,
      action,
    }
  }

  async begin() {
    await this.#work?.move.begin()
  }

  /** @param {import('../step.js').StepHooks} hooks */
  async run(hooks) {
    if (!this.#work) return
    const { move, from, action } = this.#work
    await move.run(hooks)
    this.items = itemsOf(from.queues(), action)
  }

  /** @param {import('../step.js').StepHooks} hooks */
  async verify({ onProgress }) {
    if (!this.#work) return
    const { move } = this.#work
    onProgress({ name: JOURNAL_TOPIC, done: 0, of: 1 })
    await move.verify()
    onProgress({ name: JOURNAL_TOPIC, done: 1, of: 1 })
  }

  async finish() {
    await this.#work?.move.finish()
    if (this.#context.source.isLive && this.#source && (await this.#hasChanged(this.#source)))
      this.#context.needsAnotherRun(QUEUES_CHANGED)
  }

  /** @param {JournalReader} from */
  async #hasChanged(from) {
    const summary = () => JSON.stringify([from.status().lastId, from.positions()])
    const moved = summary()
    await from.read()

    const difference = this.#work?.to.difference(from)
    const differs = difference ? difference.missing + difference.extra.length > 0 : !from.status().hasOnlyDefaults
    if (differs || summary() !== moved) return true
    return (
      !this.#context.options.allowLoss && (await onlyInMemory(this.#context, from)).some((one) => one.losesMessages)
    )
  }

  async close() {
    await Promise.allSettled(this.#resources.splice(0).map(async (one) => one.close()))
  }

  /** Resolves with undefined if the source has no journal. */
  #openSource() {
    const { source, signal } = this.#context
    return withAdmin(source.kafka, signal, async (admin) => {
      if (!(await admin.describeTopics()).topics.some(({ name }) => name === JOURNAL_TOPIC)) return undefined
      const kept = source.isLive ? Number((await configsOf(admin)).get('delete.retention.ms') ?? 0) : Infinity
      return this.#closeLater(new JournalReader(source.kafka, 'source', signal, kept))
    })
  }

  /**
   * Resolves with the topic to create, if any.
   * @param {number} partitions on the target
   * @param {boolean} isHidden true if permissions are missing, so that the topic may exist although `partitions` is 0
   */
  #planTopic(partitions, isHidden) {
    const { target, signal } = this.#context
    return withAdmin(target, signal, async (admin) => {
      try {
        if (isHidden && (await partitionsOf(admin).catch(() => 0)) > 0) return undefined
        /** @type {Awaited<ReturnType<typeof negotiateTopic>>} */
        const found = partitions > 0 ? await checkTopic(admin, partitions) : await negotiateTopic(admin)
        if (found.error) this.#conflict(found.error)
        for (const text of found.warnings ?? []) this.warnings.push(`On the target, ${text}`)
        if (found.refused?.length)
          this.leftOut.push({
            kind: 'journal',
            name: JOURNAL_TOPIC,
            text: `the target refuses ${found.refused.join(', ')}, which the queue server can do without`,
            losesMessages: false,
          })
        return found.spec
      } catch (error) {
        if (!['TOPIC_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED'].includes(error?.type)) throw error
        this.missingPermissions.push(
          permission('kafka', partitions > 0 ? 'DescribeConfigs' : 'Create', 'topic', JOURNAL_TOPIC),
        )
        return undefined
      }
    })
  }

  /**
   * Reports a conflict if the target's journal has something that the move must not overwrite.
   * @param {JournalReader} to
   * @param {boolean} hasBegun
   */
  async #checkTarget(to, hasBegun) {
    const { target, signal } = this.#context
    const { isNewer, markers, hasOnlyDefaults, isUnused } = to.status()
    if (isNewer) return this.#conflict(`a newer tabmq has written the target's. ${OR_DELETE}`)
    if (hasBegun || to.end === 0) return
    if (markers.length > 0)
      return this.#conflict(`a migration from another source or snapshot has not finished. ${OR_DELETE}`)

    // Even unused queues are not replaced: this source may be the older one, and bring back acknowledged messages.
    if (!hasOnlyDefaults && isUnused)
      return this.#conflict(
        'the target has the queues of another source or snapshot, and no queue server has used them. ' +
          `To replace them, delete the topic ${JOURNAL_TOPIC} on the target, and migrate again. To keep them, pass --no-queues`,
      )
    if (!hasOnlyDefaults)
      return this.#conflict(`the target has queues, users or other definitions of its own. ${OR_DELETE}`)

    const isRunning = await withAdmin(target, signal, hasServer)
    if (isRunning) this.#conflict('a queue server is running on the target. Stop it first')
    else if (isRunning === undefined)
      this.#conflict(
        'a queue server may be running on the target. It has no queues: stop it, and delete this topic there',
      )
  }

  /** @param {string} text */
  #conflict(text) {
    this.conflicts.push({ kind: 'journal', name: JOURNAL_TOPIC, text })
  }

  /**
   * @template {{ close: () => unknown }} T
   * @param {T} one
   */
  #closeLater(one) {
    this.#resources.push(one)
    return one
  }
}
