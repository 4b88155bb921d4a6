// The topics that a cluster has from its start.
import { IF_MISSING, KafkaJSNonRetriableError, TabmqOptionError, checkTopicSpec, list, topicOf } from '../base/index.js'

/** @typedef {import('../index.js').TopicSpec} TopicSpec */
/** @typedef {import('../kafka/index.js').Admin} Admin */
/** @typedef {import('../tabs/cluster-tab.js').ClusterTab} Tab */

/** How many partitions one CreateTopics request may create. */
const PARTITIONS_MAX = 10000
const TRIES_MAX = 50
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
 * Refuses before a new cluster is stored, which would then have too few brokers.
 * @param {TopicSpec[]} topics
 * @param {number} brokers
 */
export function checkReplicas(topics, brokers) {
  const found = topics.find(({ replicationFactor = 1 }) => replicationFactor > brokers)
  if (found)
    throw new TabmqOptionError('topics', `${found.topic}: has more replicas than the cluster has brokers (${brokers})`)
}

/**
 * Creates the topics that are missing, and changes the others to match, as `ensureTopics` does.
 * @param {Tab} cluster
 * @param {TopicSpec[]} topics
 * @param {AbortSignal | undefined} signal
 */
export function ensureStartTopics(cluster, topics, signal) {
  return inRequests(cluster, topics, async (admin, batch) => {
    if (await admin.createTopics({ topics: batch, signal })) return
    const toMatch = batch.filter((spec) => !(IF_MISSING in spec))
    if (toMatch.length > 0) await admin.ensureTopics({ topics: toMatch, signal })
  })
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
 * Calls `work` with as many topics at a time as one request can create.
 * @param {Tab} cluster
 * @param {TopicSpec[]} topics
 * @param {(admin: Admin, batch: TopicSpec[]) => Promise<void>} work
 */
async function inRequests(cluster, topics, work) {
  if (topics.length === 0) return
  const admin = cluster.kafka({ clientId: 'tabmq-topics' }).admin()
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
  const refused = error.errors?.[0] ?? error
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
