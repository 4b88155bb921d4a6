// The topics that a cluster has from its start.
import { configRefusal } from '../tabmq.js'
import {
  ConfigResourceTypes,
  IF_MISSING,
  KafkaJSNonRetriableError,
  TabmqOptionError,
  checkTopicSpec,
  list,
  topicOf,
} from '../base/index.js'
import { askUntil, checkTopics, growthRefusal, sparingOutbox, unlessUnknown } from '../kafka/index.js'

/** @typedef {import('../index.js').TopicSpec} TopicSpec */
/** @typedef {import('../kafka/index.js').Admin} Admin */
/** @typedef {import('../tabs/cluster-tab.js').ClusterTab} Tab */

/** How many partitions one CreateTopics request may create. */
const PARTITIONS_MAX = 10000
const TRIES_MAX = 50
/** How long a broker may be behind the controller, in ms. */
const STALE_MS = 30000
/** The pause between two questions about a topic that is being created, in ms. */
const PAUSE_MS = 2
const SHORT_FORM =
  /^([^:]*)(?::([1-9]\d{0,8}))?(?::([1-9]\d{0,3}))?(?::(compact|delete|compact,delete|delete,compact))?$/

/**
 * The option `topics`, in the form of `createTopics`.
 * @param {unknown} given
 * @returns {TopicSpec[]}
 */
export function startTopics(given) {
  if (!list.check(given)) throw new TabmqOptionError('topics', "must be a list, such as ['orders:3']")
  const specs = /** @type {(string | TopicSpec)[]} */ (given).map((it) => (typeof it === 'string' ? parse(it) : it))
  const names = new Set()
  for (const { topic } of specs) {
    if (names.has(topicOf(topic, 'topics'))) throw new TabmqOptionError('topics', `has '${topic}' twice`)
    names.add(topic)
  }
  try {
    return specs.map((spec) => ({ ...checkTopicSpec(spec), ...(IF_MISSING in spec && { [IF_MISSING]: true }) }))
  } catch (error) {
    throw refusalOf(error)
  }
}

/** @param {string} text */
function parse(text) {
  const [, topic, partitions = -1, replicas = -1, value] = SHORT_FORM.exec(text) ?? []
  if (topic === undefined)
    throw new TabmqOptionError(
      'topics',
      `must be NAME, NAME:PARTITIONS or NAME:PARTITIONS:REPLICAS, and may end with :compact, not '${text}'`,
    )
  const policy = value && { configEntries: [{ name: 'cleanup.policy', value }] }
  return { topic, numPartitions: Number(partitions), replicationFactor: Number(replicas), ...policy }
}

/**
 * Refuses what can be told without the brokers, before anything is stored.
 * @param {TopicSpec[]} topics
 */
export function checkStartTopics(topics, brokers = Infinity) {
  for (const { topic, replicationFactor = 1, configEntries = [] } of topics) {
    const refusal =
      replicationFactor > brokers
        ? `has more replicas than the cluster has brokers (${brokers})`
        : configEntries.map(({ name, value }) => configRefusal(name, String(value), true)).find(Boolean)
    if (refusal) throw new TabmqOptionError('topics', `${topic}: ${refusal}`)
  }
}

/**
 * Creates the topics that are missing, and gives the others the named configs and the partitions that they lack. It
 * checks all topics before it changes any.
 * @param {Tab | import('../index.js').Cluster} cluster
 * @param {TopicSpec[]} topics
 * @param {AbortSignal} [signal]
 * @param {boolean} [validateOnly]
 * @returns {Promise<void>}
 */
export async function ensureStartTopics(cluster, topics, signal, validateOnly) {
  if (!validateOnly && splitIntoRequests(topics).length > 1) await ensureStartTopics(cluster, topics, signal, true)
  await inRequests(cluster, topics, async (admin, batch) => {
    const existing = new Map((await admin.fetchTopicMetadata()).topics.map((one) => [one.name, one.partitions]))
    const unmet = batch.flatMap((spec) => {
      const partitions = existing.get(spec.topic)
      if (!partitions) return Promise.resolve(spec)
      return IF_MISSING in spec ? [] : harmlessOf(admin, unmetOf(spec, partitions), partitions.length, validateOnly)
    })
    const wanted = { topics: await Promise.all(unmet), signal }
    if (unmet.length > 0)
      await (validateOnly ? checkTopics(admin, { ...wanted, timeout: STALE_MS }) : admin.ensureTopics(wanted))
  })
}

/**
 * Leaves out the counts that a topic has reached. They are minimums, because a topic that has been grown must not lock
 * its app out: partitions can't be removed.
 * @param {TopicSpec} spec
 * @param {import('../index.js').PartitionMetadata[]} partitions
 * @returns {TopicSpec}
 */
function unmetOf({ numPartitions = -1, replicationFactor = -1, replicaAssignment = [], ...rest }, partitions) {
  const isAssigned = replicaAssignment.every(({ partition, replicas }) =>
    partitions.some((one) => one.partitionId === partition && String(one.replicas) === String(replicas)),
  )
  return {
    ...rest,
    ...(numPartitions > partitions.length && { numPartitions }),
    ...(partitions.some(({ replicas }) => replicas.length < replicationFactor) && { replicationFactor }),
    ...(!isAssigned && { replicaAssignment }),
  }
}

/**
 * Leaves out what would harm an outbox or a table. A refusal would lock the app out of its data.
 * @param {Admin} admin
 * @param {TopicSpec} unmet
 * @param {number} partitions those that the topic has
 * @param {boolean} [isQuiet]
 * @returns {Promise<TopicSpec>}
 */
async function harmlessOf(admin, unmet, partitions, isQuiet) {
  const spec = { ...unmet, configEntries: await sparingOutbox(admin, unmet) }
  const { numPartitions = 0, replicaAssignment = [], ...rest } = spec
  const count = replicaAssignment.length || numPartitions
  const refusal = count > partitions && (await growthRefusal(admin, { ...spec, count }, { sparesRows: true }))
  if (!refusal) return spec

  if (!isQuiet)
    admin.logger().warn(`The option topics has added no partitions, because ${refusal}`, { topic: spec.topic })
  return { ...rest, replicaAssignment: replicaAssignment.filter(({ partition }) => partition < partitions) }
}

/**
 * Creates the topics after a reset. That may take several tries, because a client that still runs can auto-create a
 * deleted topic with the default configs.
 * @param {Tab} cluster
 * @param {TopicSpec[]} topics
 */
export function recreateStartTopics(cluster, topics) {
  return inRequests(cluster, topics, async (admin, batch) => {
    if (!(await admin.createTopics({ topics: batch }))) for (const spec of batch) await replaceTopic(admin, spec)
  })
}

/**
 * @param {Admin} admin
 * @param {TopicSpec} spec
 */
async function replaceTopic(admin, spec) {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    await admin.deleteTopics({ topics: [spec.topic] })
    if (await admin.createTopics({ topics: [spec] })) return
  }
  throw new KafkaJSNonRetriableError(`A client keeps creating the topic ${spec.topic}`)
}

/**
 * Gives the named configs to deleted topics that a broker is creating again for a client. With the defaults, the rows
 * of a compacted topic would expire. They get no partitions, because the client may have chosen one already.
 * @param {() => Admin} openAdmin
 * @param {TopicSpec[]} topics those of the start
 * @param {string[]} names
 */
export async function configureAutoCreated(openAdmin, topics, names) {
  for (const spec of topics.filter(({ topic, configEntries }) => names.includes(topic) && configEntries?.length)) {
    const admin = openAdmin()
    const configure = async () => {
      const configEntries = await sparingOutbox(admin, spec)
      return admin.alterConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: spec.topic, configEntries }] })
    }
    await askUntil(() => configure().catch(unlessUnknown).then(Boolean), PAUSE_MS).catch((error) => {
      // An error without a type means that the cluster is closed.
      if (error.type)
        admin.logger().warn(`Topic '${spec.topic}' lacks the configs of the option topics: ${error.message}`)
    })
    await admin.disconnect().catch(() => {})
  }
}

/**
 * Calls `work` with as many topics at a time as one request can create.
 * @param {Tab | import('../index.js').Cluster} cluster
 * @param {TopicSpec[]} topics
 * @param {(admin: Admin, batch: TopicSpec[]) => Promise<void>} work
 */
async function inRequests(cluster, topics, work) {
  if (topics.length === 0) return
  const admin = /** @type {Admin} */ (cluster.kafka({ clientId: 'tabmq-topics' }).admin())
  try {
    for (const batch of splitIntoRequests(topics)) await work(admin, batch)
  } catch (error) {
    throw refusalOf(error)
  } finally {
    await admin.disconnect().catch(() => {})
  }
}

/**
 * Names the option `topics` in an error that a spec has caused.
 * @param {Error & { topic?: string, type?: string, errors?: (Error & { topic?: string, type?: string })[] }} error
 */
function refusalOf(error) {
  const refused = error.errors?.find(({ type }) => type !== 'TOPIC_ALREADY_EXISTS') ?? error
  if (refused.topic) return new TabmqOptionError('topics', `${refused.topic}: ${refused.message}`)
  const isOfSpec = refused.type === 'INVALID_CONFIG' || refused instanceof TabmqOptionError
  return isOfSpec ? new TabmqOptionError('topics', refused.message) : error
}

/** @param {TopicSpec[]} topics */
function splitIntoRequests(topics) {
  /** @type {TopicSpec[][]} */
  const requests = []
  let room = 0
  for (const spec of topics) {
    const partitions = Math.max(1, spec.numPartitions ?? 1)
    if (partitions > room) {
      requests.push([])
      room = PARTITIONS_MAX
    }
    requests[requests.length - 1].push(spec)
    room -= partitions
  }
  return requests
}
