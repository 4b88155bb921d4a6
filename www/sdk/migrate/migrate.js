// Drives a migration: opens the source, makes the plans of all steps, and only then runs and verifies each.
// docs/operate/migrate.md says what it promises.
import {
  CHANGES_TOPIC,
  JOURNAL_TOPIC,
  KafkaJSNonRetriableError,
  SCHEMAS_TOPIC,
  TabmqOptionError,
} from '../base/index.js'
import { asking, closingForMany, planRabbitmq } from '../platform/index.js'
import { withAdmin } from './admins.js'
import { joined, noFindings } from './findings.js'
import { GROUP_TOPICS, planGroups } from './groups/plan.js'
import { hidesJournal, mayBeServed, planJournal } from './journal/index.js'
import { optionsOf } from './options.js'
import { openSource } from './source/open.js'
import { planTopics, selectTopics } from './topics/plan.js'

/** The error for a plan that can't run names this many of its reasons. */
const REASONS_SHOWN = 5

/**
 * @typedef {import('./step.js').Step} Step
 * @typedef {import('./source/open.js').OpenSource} Source
 * @typedef {import('./options.js').Options} Options
 * @typedef {import('../index.js').MigrationPlan} Plan
 */

/** @type {typeof import('../index.js').migrate} */
export async function migrate(given) {
  const options = optionsOf(given)
  options.signal?.throwIfAborted()

  // `asking` does not get the signal, because the steps must end and the source must close before this call rejects.
  return asking(() => new Migration(options).run()).catch((error) => {
    options.signal?.throwIfAborted()
    throw error
  })
}

/** One call of `migrate`. It owns the source and the steps, and closes them however the run ends. */
class Migration {
  #options
  #abortController = closingForMany()
  #isRunning = false
  #needsAnotherRun = false

  /**
   * The steps, in the order in which they run.
   * @type {Map<'topics' | 'queues' | 'groups', Step>}
   */
  #steps = new Map()

  /** The findings that belong to no step. */
  #findings = noFindings()
  /** @type {import('../kafka/common/logger.js').Logger} */
  #log = {
    warn: (message) => {
      this.#findings.warnings.push(message)
      if (this.#isRunning) this.#options.onWarning?.(message)
    },
    error: (message) => this.#log.warn(message),
    info() {},
    debug() {},
    setLogLevel() {},
    namespace: () => this.#log,
  }

  /** @param {Options} options */
  constructor(options) {
    this.#options = options
  }

  async run() {
    const { from, signal: given, allowLoss, onProgress } = this.#options
    const { signal } = this.#abortController
    const end = () => this.#abortController.abort(given?.reason)
    given?.addEventListener('abort', end)

    /** @type {Source | undefined} */
    let source
    try {
      source = await openSource(from, {
        signal,
        allowLoss,
        onProgress: ({ text }) => onProgress?.({ phase: 'opening', step: 'source', name: text, done: 0, of: 0 }),
      })
      const { failed } = source
      failed.addEventListener('abort', () => this.#abortController.abort(failed.reason))
      return await this.#move(source)
    } catch (error) {
      this.#abortController.abort(error)
      // If the source has failed, its error is thrown instead, because it is the cause of the step's error.
      if (!given?.aborted) await source?.check()
      throw error
    } finally {
      given?.removeEventListener('abort', end)
      await Promise.allSettled([...this.#steps.values()].map((step) => step.close?.()))
      await source?.close()
    }
  }

  /**
   * Makes the plan, and runs it unless this is a dry run.
   * @param {Source} source
   * @returns {Promise<import('../index.js').MigrationReport>}
   */
  async #move(source) {
    const { dryRun, allowLoss, onPlan } = this.#options
    this.#options.onProgress?.({ phase: 'opening', step: 'source', name: 'making the plan', done: 0, of: 0 })
    const replicationFactor = await this.#plan(source)
    await source.check()

    /**
     * Steps add findings while they run, so the plan is put together anew each time.
     * @returns {Plan}
     */
    const currentPlan = () => {
      const found = joined([
        { ...noFindings(), warnings: source.warnings, leftOut: this.#damageOf(source) },
        ...this.#steps.values(),
        this.#findings,
      ])
      const canRun = reasonsAgainst(found, allowLoss).length === 0
      return { source: source.description, replicationFactor, ...found, canRun }
    }

    const plan = currentPlan()
    const reasons = reasonsAgainst(plan, allowLoss)
    await onPlan?.(plan)
    if (!dryRun && reasons.length > 0) throw cannotRunError(reasons, plan)

    const written = dryRun ? [] : await this.#runSteps(currentPlan)
    await source.check()
    this.#abortController.signal.throwIfAborted()

    const total = (/** @type {keyof import('../index.js').MigrationCounts} */ name) =>
      written.reduce((sum, counts) => sum + (counts[name] ?? 0), 0)
    const copied = { records: total('records'), messages: total('messages'), groups: total('groups') }
    return { ...currentPlan(), copied, needsAnotherRun: this.#needsAnotherRun }
  }

  /**
   * Runs and verifies the steps one after the other. Resolves with what each has written.
   * @param {() => Plan} currentPlan
   */
  async #runSteps(currentPlan) {
    const { onProgress, allowLoss } = this.#options
    const { signal } = this.#abortController
    const written = []
    this.#isRunning = true
    signal.throwIfAborted()
    for (const step of this.#steps.values()) await step.begin?.()

    for (const [name, step] of this.#steps) {
      /**
       * @param {'copying' | 'verifying'} phase
       * @returns {import('./step.js').StepHooks}
       */
      const hooks = (phase) => ({ onProgress: (progress) => onProgress?.({ phase, step: name, ...progress }) })
      signal.throwIfAborted()
      written.push((await step.run(hooks('copying'))) ?? {})
      await step.verify(hooks('verifying'))

      // A step may find a loss only while it reads the records, such as damage in the source.
      const [newReason] = reasonsAgainst(currentPlan(), allowLoss)
      if (newReason)
        throw new KafkaJSNonRetriableError(`Not everything can move, which needs --allow-loss: ${newReason}`)
    }

    for (const step of this.#steps.values()) await step.finish?.()
    return written
  }

  /**
   * Plans the steps for topics, queues and groups. Resolves with the replication factor of new topics.
   * @param {Source} source
   */
  async #plan(source) {
    const options = this.#options
    const { kafka: target } = options
    const { signal } = this.#abortController
    if (options.sourceManagementUrl && !source.isLive)
      throw new TabmqOptionError('sourceManagementUrl', 'works only with a running source')

    const { names, others, hasJournal, isRestoring } = await selectTopics(source, options.topics, signal)
    if (isRestoring)
      this.#log.warn('A restore into the source is under way or was interrupted, so its topics may be incomplete')

    const needsAnotherRun = (/** @type {string} */ warning) => {
      this.#needsAnotherRun = true
      this.#log.warn(warning)
    }
    const context = { source, options, signal, log: this.#log, needsAnotherRun }

    /** @type {import('./step.js').MovedTopics} */
    let topics = {
      names: new Set(),
      progressId: '',
      earlier: [],
      replicationFactor: -1,
      translate: async () => [],
      hasCopied: () => false,
    }
    /** @type {Step | undefined} */
    let groups
    if (target) {
      await checkAnotherCluster(source, target, signal)
      const step = await planTopics({ ...context, target }, names, hasJournal)
      this.#steps.set('topics', step)
      topics = step.topics
      if (names.length > 0 && others.includes(SCHEMAS_TOPIC))
        this.#log.warn(
          `The schemas stay behind, and another registry may have other schemas for the ids in the records. To copy them, add --topic ${SCHEMAS_TOPIC}`,
        )
      groups = await planGroups({ ...context, target, topics })
    } else
      for (const name of [...names, ...others].sort())
        this.#leaveOut('topic', name, 'stays behind as a topic, because there is no Kafka target')

    if (options.queues && !hasJournal && (await hidesJournal(source, signal)))
      this.#leaveOut(
        'journal',
        JOURNAL_TOPIC,
        "the source's queues can't be read over this Kafka connection. Pass --no-queues, or migrate its data folder or a snapshot. " +
          'Those lack transient messages and non-durable queues, so let consumers empty these first',
        true,
      )
    else if (options.queues && options.rabbitmq)
      this.#steps.set(
        'queues',
        await planRabbitmq({ ...context, target: options.rabbitmq, topics, mayBeServed: () => mayBeServed(context) }),
      )
    else if (options.queues && target) this.#steps.set('queues', await planJournal({ ...context, target, topics }))
    else if (hasJournal) this.#leaveOut('journal', JOURNAL_TOPIC, 'the queues are not selected, and stay behind')

    // The groups move last, so that no consumer finds its offsets while their records are missing.
    if (groups) this.#steps.set('groups', groups)
    if (target) {
      this.#leaveOut(
        'security',
        '',
        "Kafka's users, ACLs, quotas and transactional ids don't move. Set them up on the target",
      )
      const acls = await source.countAcls()
      if (acls > 0)
        this.#log.warn(
          `The source has ${acls === 1 ? '1 ACL, which is' : `${acls} ACLs, which are`} not copied. Only the target's own ACLs protect the copied topics`,
        )
    }
    return target && topics.replicationFactor
  }

  /**
   * Returns a loss for each selected partition in which damage has destroyed records.
   * @param {Source} source
   */
  #damageOf({ holes }) {
    const { topics, queues, groups, kafka } = this.#options
    /** @type {Map<string, typeof holes>} */
    const byPartition = new Map()
    for (const hole of holes) {
      const { topic, partition } = hole
      if (topic === CHANGES_TOPIC) continue
      const moves = GROUP_TOPICS.includes(topic) ? kafka && groups?.length !== 0 : (topics?.includes(topic) ?? true)
      const key = `${topic} ${partition}`
      if ((topic === JOURNAL_TOPIC ? queues : moves) && !byPartition.get(key)?.push(hole)) byPartition.set(key, [hole])
    }

    return [...byPartition.values()].map((partitionHoles) => {
      const [{ topic, partition }] = partitionHoles
      const starts = [...new Set(partitionHoles.flatMap(({ from }) => from ?? []))].sort((a, b) => a - b)
      const more = starts.length > 1 ? ` (the first of ${starts.length} known places)` : ''
      return {
        kind: topic === JOURNAL_TOPIC ? 'journal' : 'topic',
        name: topic,
        text: `damage has destroyed records of partition ${partition} in the source${starts.length > 0 ? `, at offset ${starts[0]}${more}` : ''}`,
        losesMessages: true,
      }
    })
  }

  /**
   * @param {string} kind
   * @param {string} name
   * @param {string} text
   */
  #leaveOut(kind, name, text, losesMessages = false) {
    this.#findings.leftOut.push({ kind, name, text, losesMessages })
  }
}

/**
 * Rejects if the target is the source. Two clusters may have been given the same id, so it compares the addresses too.
 * @param {Source} source
 * @param {import('./step.js').Kafka} target
 * @param {AbortSignal} signal
 */
async function checkAnotherCluster(source, target, signal) {
  if (!source.isLive) return
  const [sourceIdentity, targetIdentity] = await Promise.all(
    [source.kafka, target].map(async (kafka) => {
      const { clusterId, brokers } = await withAdmin(kafka, signal, (admin) => admin.describeCluster())
      return String([clusterId, brokers.map(({ host, port }) => `${host}:${port}`).sort()])
    }),
  )
  if (sourceIdentity === targetIdentity) throw new TabmqOptionError('to', 'must be another cluster than the source')
}

/**
 * Returns the reasons why a plan with these findings can't run.
 * @param {import('./findings.js').Findings} findings
 * @param {boolean} allowLoss
 */
const reasonsAgainst = ({ conflicts, missingPermissions, leftOut }, allowLoss) => [
  ...[...conflicts, ...leftOut.filter(({ losesMessages }) => losesMessages && !allowLoss)].map(
    ({ kind, name, text }) => `${kind} '${name}': ${text}`,
  ),
  ...missingPermissions.map(
    ({ operation, resourceType, name }) => `permission to ${operation} on ${resourceType} '${name}' is missing`,
  ),
]

/**
 * @param {string[]} reasons
 * @param {Plan} plan
 */
function cannotRunError(reasons, plan) {
  const more =
    reasons.length > REASONS_SHOWN ? [`and ${reasons.length - REASONS_SHOWN} more, see the error's plan`] : []
  const lines = ["The migration can't run, and nothing was written:", ...reasons.slice(0, REASONS_SHOWN), ...more]
  return Object.assign(new KafkaJSNonRetriableError(lines.join('\n- ')), { plan })
}
