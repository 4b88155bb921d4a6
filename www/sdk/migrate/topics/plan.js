// The step that moves topics with their configs and records.
import { JOURNAL_TOPIC, TabmqOptionError } from '../../base/index.js'
import { BatchReader } from '../../kafka/index.js'
import { RESTORE_TOPIC } from '../../files/index.js'
import { RecordCopier, ownDefaultRetention, unlimitedDefaultWarning } from '../../remote/index.js'
import { mapWithAdmins, withAdmin } from '../admins.js'
import { joined, noFindings } from '../findings.js'
import { missingOn } from '../permissions.js'
import { earlierRuns, warningsOfOthers } from './earlier.js'
import { CONFIGS_GROUP } from './replaceable.js'
import { watchTopics } from './source.js'
import { TargetTopics } from './target.js'
import { TopicMove } from './move.js'

/** The copier limits the partitions in flight. This limits the topics that wait for it. */
const TOPICS_AT_ONCE = 16

/**
 * Divides the source's topics into those that move (`names`) and the `others`. Internal topics are in neither list.
 * @param {import('../step.js').Source} source
 * @param {string[] | undefined} wanted
 * @param {AbortSignal} signal
 */
export async function selectTopics(source, wanted, signal) {
  const { topics } = await withAdmin(source.kafka, signal, (admin) => admin.describeTopics())
  const all = new Set(topics.flatMap(({ name, internal }) => (internal || name === RESTORE_TOPIC ? [] : [name])).sort())

  const unknown = wanted?.find((name) => !all.has(name))
  if (unknown) {
    const isInternal = topics.some(({ name }) => name === unknown)
    throw new TabmqOptionError(
      'topics',
      isInternal ? `'${unknown}' is an internal topic` : `the source has no topic '${unknown}'`,
    )
  }

  const names = new Set(wanted?.slice().sort() ?? all)
  return {
    names: [...names],
    others: [...all].filter((name) => !names.has(name)),
    isRestoring: topics.some(({ name }) => name === RESTORE_TOPIC),
    hasJournal: topics.some(({ name }) => name === JOURNAL_TOPIC),
  }
}

/**
 * Plans each topic, and resolves with the step that copies them.
 * @param {Omit<import('../step.js').Context<import('../step.js').Kafka>, 'topics'>} context
 * @param {string[]} names
 * @param {boolean} hasJournal
 * @returns {Promise<import('../step.js').Step & { topics: import('../step.js').MovedTopics }>}
 */
export async function planTopics(context, names, hasJournal) {
  const { source, target: kafka, options, signal, log, needsAnotherRun } = context
  const target = await TargetTopics.open(kafka, options.replicationFactor, signal)
  const targetRetention = await ownDefaultRetention(options.kafkaTarget ?? {}, kafka, signal)
  const watched = await watchTopics(source, names, signal)
  const copier = new RecordCopier({ source: source.kafka, target: kafka, sourceId: source.id, signal, log })
  const reader = new BatchReader(source.kafka)
  const close = async () => {
    reader.close()
    await copier.close()
  }

  try {
    const progress = { groups: { [copier.id]: ['Read'], [CONFIGS_GROUP]: ['Read'] }, transactionalIds: [copier.id] }
    const missingPermissions = names.length > 0 ? await missingOn(kafka, 'kafka', progress, signal) : []
    const canReadProgress = missingPermissions.every(({ resourceType }) => resourceType !== 'Group')

    const shared = {
      source,
      target,
      copier,
      reader,
      targetRetention,
      canReadProgress,
      allowLoss: options.allowLoss,
      signal,
      log,
      needsAnotherRun,
    }
    const moves = new Map(names.map((name) => [name, new TopicMove(shared, name)]))
    const all = [...moves.values()]
    const found = await mapWithAdmins(context, all, (move, admins) => move.plan(admins))

    // An earlier run may have copied topics that this plan lacks: the source has deleted them, or they came from
    // another source.
    const isSelected = (/** @type {string} */ name) =>
      name === JOURNAL_TOPIC ? options.queues && !options.rabbitmq : options.topics === undefined
    const isUnplanned = (/** @type {string} */ name) =>
      isSelected(name) && !(name === JOURNAL_TOPIC ? hasJournal : moves.has(name))
    const earlier = await earlierRuns(context, copier.id, new Set(names))
    const unplannedTopicsOf = (/** @type {boolean} */ isOwn) =>
      [...new Set(earlier.flatMap((run) => (run.isOwn === isOwn ? run.topics : [])))].filter(isUnplanned).sort()
    const deleted = unplannedTopicsOf(true)
    const others = unplannedTopicsOf(false)
    const warnings = warningsOfOthers('topic', others)
    const unlimited = all.filter((move) => move.getsUnlimitedDefault).map(({ name }) => name)
    if (unlimited.length > 0) warnings.push(unlimitedDefaultWarning(unlimited))
    const conflicts = deleted.map((name) => ({
      kind: 'topic',
      name,
      text: 'an earlier run has copied it, and the source has deleted it since. Delete it on the target, or select the others with --topic',
    }))

    /** @type {Promise<unknown>} */
    let catchingUp = Promise.resolve()
    const counts = { records: 0 }

    /**
     * Copies a topic's newest records. In a running source, an offset may refer to records that came after the copy.
     * @param {TopicMove} move
     */
    const catchUp = async (move) => {
      await mapWithAdmins(context, [move], (one, admins) => one.prepare(admins))
      if (move.mayCopy) counts.records += (await move.copy.run()).records
      await move.copy.verify()
    }
    return {
      ...joined([...found, { ...noFindings(), conflicts, missingPermissions, warnings }]),
      topics: {
        names: new Set(names),
        progressId: copier.id,
        earlier,
        replicationFactor: target.replicationFactor,
        hasCopied: (topic, partition, offset) => Boolean(moves.get(topic)?.hasCopied(partition, offset)),
        async translate(topic, partition, offsets) {
          const move = /** @type {TopicMove} */ (moves.get(topic))
          catchingUp = catchingUp.then(async () => {
            if (source.isLive && move.mayEndBefore(partition, offsets)) await catchUp(move)
          })
          await catchingUp
          return move.copy.translate(partition, offsets)
        },
      },
      run: watched(async ({ onProgress }) => {
        onProgress({ done: 0, of: all.reduce((sum, { left }) => sum + left, 0) })
        await target.create(all.flatMap(({ spec }) => spec ?? []))
        await mapWithAdmins(context, all, (move, admins) => move.prepare(admins))
        await forEachTopic(
          all,
          onProgress,
          ({ left }) => left,
          async ({ copy, mayCopy }, report) => {
            if (!mayCopy) return
            const total = copy.left
            const { records } = await copy.run({ onProgress: ({ left }) => report(total - left) })
            counts.records += records
          },
        )
        return counts
      }),
      verify: watched(({ onProgress }) =>
        forEachTopic(
          all,
          onProgress,
          ({ copy }) => copy.copied,
          async ({ name, copy }, report) => {
            const { gone } = await copy.verify({ onProgress: ({ records }) => report(records) })
            source.holes.push(...copy.holes)
            if (gone > 0)
              log.warn(`The target's retention or compaction has already removed ${gone} records of topic '${name}'`)
          },
        ),
      ),
      async finish() {
        await mapWithAdmins(context, all, (move, admins) => move.finish(admins))
        if (!source.isLive) return
        const now = await selectTopics(source, undefined, signal)
        const added = [...now.names, ...(now.hasJournal ? [JOURNAL_TOPIC] : [])].find(isUnplanned)
        if (added) needsAnotherRun(`Topic '${added}' has been created in the source during the migration`)
      },
      close,
    }
  } catch (error) {
    await close()
    throw error
  }
}

/**
 * Works on several topics at a time, and adds up their progress.
 * @param {TopicMove[]} moves
 * @param {import('../step.js').StepHooks['onProgress']} onProgress
 * @param {(move: TopicMove) => number} sizeOf
 * @param {(move: TopicMove, report: (done: number) => void) => Promise<void>} work
 */
async function forEachTopic(moves, onProgress, sizeOf, work) {
  const waiting = moves.map((move) => ({ move, size: sizeOf(move) })).reverse()
  const of = waiting.reduce((sum, { size }) => sum + size, 0)
  let done = 0
  onProgress({ done, of })

  const worker = async () => {
    for (let next; (next = waiting.pop());) {
      const { move, size } = next
      let reported = 0
      const report = (/** @type {number} */ count) => {
        const more = Math.min(count, size) - reported
        if (more <= 0) return
        reported += more
        onProgress({ name: move.name, done: (done += more), of })
      }
      await work(move, report)
      report(size)
    }
  }
  // After a failure, the migration aborts its signal, which ends the other workers.
  await Promise.all(Array.from({ length: TOPICS_AT_ONCE }, worker))
}
