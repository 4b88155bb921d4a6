// Brings topics into the form that a program wants: creates those that are missing, and changes others where Kafka can.
import { TabmqOptionError, isDenial } from '../../base/index.js'
import { growthRefusal, sparingOutbox } from './topic-roles.js'

/** Kafka's number for topics among resources. */
const TOPIC = 2

/** What brokers answer while one of them knows less than the controller. */
const STALE_METADATA_ERRORS = ['UNKNOWN_TOPIC_OR_PARTITION', 'INVALID_PARTITIONS']
/** The pause before the next poll, in ms. */
const PAUSE_MS = 10

/**
 * @typedef {import('../../index.js').TopicSpec} TopicSpec
 * @typedef {import('./admin.js').Admin} Admin
 */

/**
 * Checks all topics before it changes any.
 * @param {Admin} admin
 * @param {{ topics: TopicSpec[], timeout: number, signal: AbortSignal | undefined }} wanted timeout: for brokers that
 *   are behind the controller, in ms
 */
export async function ensureTopics(admin, { topics, timeout, signal }) {
  if (topics.length > 1) await checkTopics(admin, { topics, timeout, signal })
  // Other tabs may do the same at this moment, so the topics are created without asking first which exist.
  if (await create(admin, { topics, signal })) return

  let areConfigured = false
  await untilDone(timeout, async () => {
    const toGrow = await topicsToGrow(admin, topics)
    signal?.throwIfAborted()
    if (!areConfigured) await configure(admin, topics)
    areConfigured = true
    if (toGrow.length > 0) await admin.createPartitions({ topicPartitions: toGrow })
    return toGrow.length === 0
  })
}

/**
 * Rejects if `ensureTopics` would. Brokers carry out each topic of a request by itself.
 * @type {typeof ensureTopics}
 */
export async function checkTopics(admin, { topics, timeout, signal }) {
  // Brokers compare a name only with those that exist.
  const names = new Map()
  for (const { topic } of topics) {
    const key = topic.replaceAll('.', '_')
    const other = names.get(key) ?? topic
    if (other !== topic) throw new TabmqOptionError('topic', `'${topic}' collides with '${other}'`)
    names.set(key, topic)
  }

  if (await create(admin, { topics, signal, validateOnly: true })) return
  await untilDone(timeout, async () => {
    const listed = new Set(await admin.listTopics())
    const existing = topics.filter(({ topic }) => listed.has(topic))
    if (existing.length === 0) return true
    await topicsToGrow(admin, existing)
    await configure(admin, existing, true)
    return true
  })
}

/**
 * Repeats a step until it resolves with true, also while a broker is behind the controller.
 * @param {number} timeout
 * @param {() => Promise<boolean>} step
 */
async function untilDone(timeout, step) {
  const deadline = performance.now() + timeout
  for (;;) {
    try {
      if (await step()) return
    } catch (error) {
      if (!STALE_METADATA_ERRORS.includes(error.type) || performance.now() > deadline) throw error
      await new Promise((resolve) => setTimeout(resolve, PAUSE_MS))
    }
  }
}

/**
 * Like `createTopics`, but a topic that exists needs no permission to create it.
 * @param {Admin} admin
 * @param {Parameters<Admin['createTopics']>[0]} request
 */
async function create(admin, request) {
  try {
    return await admin.createTopics(request)
  } catch (error) {
    if (!error.errors?.some(isDenial)) throw error
    const existing = new Set(await admin.listTopics())
    if (error.errors.every((/** @type {{ topic: string }} */ { topic }) => existing.has(topic))) return false
    throw error
  }
}

/**
 * The topics that need more partitions, according to one of the brokers. Rejects if one can't get them.
 * @param {Admin} admin
 * @param {TopicSpec[]} topics
 */
async function topicsToGrow(admin, topics) {
  const existing = (await admin.fetchTopicMetadata({ topics: topics.map(({ topic }) => topic) })).topics
  const partitionsOf = new Map(existing.map(({ name, partitions }) => [name, partitions]))
  for (const spec of topics)
    if (misplacedOf(spec, partitionsOf.get(spec.topic) ?? [])) checkReplicas(spec, await afterMoves(admin, spec.topic))

  const toGrow = []
  for (const spec of topics) {
    const growth = growthOf(spec, partitionsOf.get(spec.topic)?.length ?? 0)
    if (!growth) continue
    const refusal = await growthRefusal(admin, { ...spec, ...growth }, { sparesRows: true })
    if (refusal) throw new TabmqOptionError(countOption(spec), refusal)
    toGrow.push(growth)
  }
  if (toGrow.length > 0) await admin.createPartitions({ topicPartitions: toGrow, validateOnly: true })
  return toGrow
}

/**
 * A topic's partitions as they are after its reassignments. While one moves, it has both its old and its new replicas.
 * @param {Admin} admin
 * @param {string} topic
 */
async function afterMoves(admin, topic) {
  const moves = (await admin.listPartitionReassignments()).topics.find(({ name }) => name === topic)?.partitions
  const [{ partitions }] = (await admin.fetchTopicMetadata({ topics: [topic] })).topics
  return partitions.map((one) => {
    const leaving = moves?.find(({ partition }) => partition === one.partitionId)?.removingReplicas
    return { ...one, replicas: one.replicas.filter((id) => !leaving?.includes(id)) }
  })
}

/**
 * @param {Admin} admin
 * @param {TopicSpec[]} topics
 */
async function configure(admin, topics, validateOnly = false) {
  const specs = await Promise.all(topics.map(async (spec) => ({ spec, allowed: await sparingOutbox(admin, spec) })))
  const resources = specs.flatMap(({ spec, allowed }) =>
    allowed.length > 0 ? [{ type: TOPIC, name: spec.topic, configEntries: allowed }] : [],
  )
  if (resources.length > 0) await admin.alterConfigs({ resources, validateOnly })
  if (validateOnly) return

  // A refusal would lock an app out that makes this call before `upstream` at each start.
  for (const {
    spec: { topic, configEntries = [] },
    allowed,
  } of specs)
    for (const { name } of configEntries.filter((entry) => !allowed.includes(entry)))
      admin
        .logger()
        .warn(
          `ensureTopics has not changed ${name} of topic '${topic}', because its outbox relies on it. If it has none any more, call alterConfigs`,
          { topic },
        )
}

/**
 * The option that sets the number of partitions.
 * @param {TopicSpec} spec
 */
const countOption = ({ replicaAssignment }) => (replicaAssignment?.length ? 'replicaAssignment' : 'numPartitions')

/**
 * The entry for `createPartitions`, if the topic needs one.
 * @param {TopicSpec} spec
 * @param {number} partitions those that the topic has
 */
function growthOf(spec, partitions) {
  const { topic, numPartitions, replicaAssignment } = spec
  const count = replicaAssignment?.length || (numPartitions ?? -1)
  if (count === -1 || count === partitions) return undefined
  if (count < partitions) {
    throw new TabmqOptionError(
      countOption(spec),
      `topic '${topic}' has ${partitions} partitions, not ${count}, and Kafka can't remove any: ask for ${partitions}, leave the count out, or create another topic`,
    )
  }
  const added = (replicaAssignment ?? []).filter(({ partition }) => partition >= partitions)
  return { topic, count, assignments: added.sort((a, b) => a.partition - b.partition).map(({ replicas }) => replicas) }
}

/**
 * The first partition that has other replicas than the spec names.
 * @param {TopicSpec} spec
 * @param {import('../../index.js').PartitionMetadata[]} partitions
 */
function misplacedOf({ replicationFactor = -1, replicaAssignment }, partitions) {
  return partitions.find(({ partitionId, replicas }) => {
    const wanted = replicaAssignment?.find(({ partition }) => partition === partitionId)?.replicas
    if (wanted) return String(wanted) !== String(replicas)
    return replicationFactor !== -1 && replicas.length !== replicationFactor
  })
}

/**
 * @param {TopicSpec} spec
 * @param {import('../../index.js').PartitionMetadata[]} partitions
 */
function checkReplicas(spec, partitions) {
  const { topic, replicaAssignment } = spec
  const different = misplacedOf(spec, partitions)
  if (!different) return
  throw new TabmqOptionError(
    replicaAssignment?.length ? 'replicaAssignment' : 'replicationFactor',
    `partition ${different.partitionId} of topic '${topic}' has its replicas on brokers ${different.replicas}: leave the replicas out, or move them with alterPartitionReassignments`,
  )
}
