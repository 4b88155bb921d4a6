// The step that moves the offsets and configs of consumer groups and share groups.
import { ConfigResourceTypes, INT_MAX, TabmqOptionError } from '../../base/index.js'
import { brokerConfigs, markersWritten } from '../../files/index.js'
import { BatchReader } from '../../kafka/index.js'
import { mapWithAdmins, withAdmin } from '../admins.js'
import { joined, noFindings } from '../findings.js'
import { accessTo } from '../permissions.js'
import { SourceRecords } from '../source/records.js'
import { warningsOfOthers } from '../topics/earlier.js'
import { GroupMove } from './move.js'

export const GROUP_TOPICS = ['__consumer_offsets', '__share_group_state']
/** These groups hold the progress of a copy into the source. Their offsets belong to another cluster. */
const PROGRESS_GROUP = /^tabmq-migrate\.|^mirror\..+\.[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/
const OFFSETS_EXPIRE =
  "The source keeps its groups' offsets, but Kafka deletes those of a group without members after its offsets.retention.minutes, seven days by default. Start the consumers before that"

/**
 * Reads the source's offsets. The records are copied later, so the copy has every record that a group has read.
 * @param {import('../step.js').Context<import('../step.js').Kafka>} context
 * @returns {Promise<import('../step.js').Step>}
 */
export async function planGroups(context) {
  const { source, target, topics, options, signal } = context
  const own = noFindings()

  const inSource = options.groups?.length === 0 ? new Map() : await sourceGroups(context)
  if (source.isLive && options.groups?.length !== 0) await findHoles(context)
  const unknown = options.groups?.find((name) => !inSource.has(name))
  if (unknown) throw new TabmqOptionError('groups', `the source has no group '${unknown}'`)
  const onTarget = options.groups?.length === 0 ? new Map() : await withAdmin(target, signal, groupKinds)

  // An earlier run may have moved groups that the source lacks: it has deleted them, or they came from another source.
  const earlierGroupsOf = (/** @type {boolean} */ isOwn) =>
    [...onTarget.keys()].filter(
      (name) =>
        !inSource.has(name) && topics.earlier.some((run) => run.isOwn === isOwn && onTarget.has(`${run.id}.${name}`)),
    )
  const moved = earlierGroupsOf(true)
  const others = earlierGroupsOf(false)
  if (!options.groups && !options.topics) own.warnings.push(...warningsOfOthers('group', others.sort()))

  const selected = (/** @type {string[]} */ known) =>
    [...new Set(options.groups ?? known.filter((name) => !PROGRESS_GROUP.test(name)))].sort()
  const names = selected([...inSource.keys(), ...moved])
  const shared = { isLive: source.isLive, topics, onTarget, needsAnotherRun: context.needsAnotherRun }
  const all = names.map((name) => new GroupMove(shared, name, inSource.get(name)))
  // A group without offsets belongs to no topic, so a choice of topics leaves it out.
  const takesAny = options.groups !== undefined || options.topics === undefined
  const found = await mapWithAdmins(context, all, (move, admins) => move.plan(admins, takesAny))

  const moves = all.filter((_, at) => found[at].items.length > 0)
  for (const [at, name] of (options.groups ? names : []).entries())
    if (found[at].items.length + found[at].leftOut.length === 0)
      own.warnings.push(`Group '${name}' has no offsets in the topics that move`)
  const movesOffsets = found.some(({ items }) =>
    items.some(({ kind, counts }) => kind === 'group' && counts.offsets > 0),
  )
  if (movesOffsets && (await withAdmin(source.kafka, signal, keepsOffsets))) own.warnings.push(OFFSETS_EXPIRE)

  /**
   * @template T
   * @param {import('../step.js').StepHooks} hooks
   * @param {(move: GroupMove, admins: import('../topics/move.js').Admins) => Promise<T>} work
   */
  const forEach = ({ onProgress }, work) => {
    let done = 0
    return mapWithAdmins(context, moves, async (move, admins) => {
      const result = await work(move, admins)
      onProgress({ name: move.name, done: ++done, of: moves.length })
      return result
    })
  }
  return {
    ...joined([...found, own]),
    async run(hooks) {
      await translate(
        topics,
        moves.flatMap(({ positions }) => positions),
      )
      const areSet = await forEach(hooks, (move, admins) => move.run(admins))
      return { groups: areSet.filter(Boolean).length }
    },
    verify: async (hooks) => void (await forEach(hooks, (move, admins) => move.verify(admins))),
    async finish() {
      if (!source.isLive || options.groups?.length === 0) return
      const kinds = await withAdmin(source.kafka, signal, groupKinds)
      const planned = new Map(all.map((move) => [move.name, move]))
      await mapWithAdmins(context, selected([...names, ...kinds.keys()]), (name, admins) =>
        (planned.get(name) ?? new GroupMove(shared, name, undefined)).checkSource(admins, kinds.get(name)),
      )
    },
  }
}

/**
 * @param {import('../admins.js').Admin} admin
 * @returns {Promise<Map<string, import('./move.js').Kind>>}
 */
async function groupKinds(admin) {
  const { groups } = await admin.listGroups()
  return new Map(
    groups.map(({ groupId, protocolType }) => [groupId, protocolType === 'share' ? 'share group' : 'group']),
  )
}

/**
 * True if offsets never expire, as in a stored cluster. False if the brokers don't show their configs.
 * @param {import('../admins.js').Admin} admin
 */
function keepsOffsets(admin) {
  const name = 'offsets.retention.minutes'
  return brokerConfigs(admin, [name]).then(
    (values) => Number(values.get(name)) === INT_MAX,
    (error) => (error.retriable === false ? false : Promise.reject(error)),
  )
}

/**
 * Finds commits that damage has destroyed. No request reports them, so this reads the topics that store them.
 * @param {import('../step.js').Context<unknown>} context
 */
function findHoles({ source, signal }) {
  const reader = new BatchReader(source.kafka)
  return withAdmin(source.kafka, signal, async (admin) => {
    for (const { name: topic } of (await admin.describeTopics()).topics) {
      if (!GROUP_TOPICS.includes(topic) || !(await accessTo(admin, 'source', 'topic', topic)).allows('Read')) continue
      const offsets = await admin.fetchTopicOffsets(topic)
      source.holes.push(...(await new SourceRecords({ admin, reader, topic, offsets, signal }).holes()))
    }
  }).finally(() => reader.close())
}

/**
 * Resolves with the source's groups and their kinds. The kind is undefined for a group that has only configs.
 * @param {import('../step.js').Context<unknown>} context
 */
function sourceGroups({ source, signal }) {
  return withAdmin(source.kafka, signal, async (admin) => {
    // Offsets that a transaction has committed appear with its markers. Another Kafka may lack or deny these calls.
    const optional = (/** @type {Error & { retriable?: boolean }} */ error) => {
      if (error.retriable !== false || error.name === 'KafkaJSTimeout') throw error
      return []
    }
    await markersWritten(admin, signal).catch(optional)

    const configured = await admin.listConfigResources({ type: ConfigResourceTypes.GROUP }).catch(optional)
    /** @type {Map<string, import('./move.js').Kind | undefined>} */
    const groups = new Map(configured.map((name) => [name, undefined]))
    for (const [name, kind] of await groupKinds(admin)) groups.set(name, kind)
    return groups
  })
}

/**
 * Sets each position's `to`, with one call for each partition.
 * @param {import('../step.js').MovedTopics} topics
 * @param {import('./move.js').Position[]} positions
 */
async function translate(topics, positions) {
  /** @type {Map<string, typeof positions>} */
  const byPartition = new Map()
  for (const position of positions) {
    const key = `${position.topic} ${position.partition}`
    if (!byPartition.get(key)?.push(position)) byPartition.set(key, [position])
  }

  for (const ofPartition of byPartition.values()) {
    const offsets = await topics.translate(
      ofPartition[0].topic,
      ofPartition[0].partition,
      ofPartition.map(({ from }) => from),
    )
    ofPartition.forEach((position, at) => (position.to = offsets[at]))
  }
}
