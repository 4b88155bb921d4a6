// The journal's topic on the target. src/kafka/files/journal/topic.rs defines its configs, for the queue server too.
import { TopicNegotiation, checkJournalTopic } from '../../tabmq.js'
import { ConfigResourceTypes, JOURNAL_TOPIC } from '../../base/index.js'
import { entriesOf, negotiate, topicSpecOf } from '../../remote/index.js'
import { withAdmin } from '../admins.js'

/** These decide whether the journal keeps its messages. The other configs are tuning. */
const DURABILITY = /^(cleanup\.policy|retention\..*|min\.insync\.replicas)$/
/** The group of the servers with `--journal`, and the transactional id of all servers. */
const SERVERS = 'tabmq-queues'
/** A server that is no member of the group has this transaction timeout (src/queues/server/journal/identity.rs). */
const OUTSIDER_TIMEOUT_MS = 1000

/**
 * @typedef {import('../admins.js').Admin} Admin
 * @typedef {import('../../index.js').TopicSpec} TopicSpec
 */

/**
 * Why a queue server would refuse the topic's configs, and what it would warn of.
 * @typedef {object} ConfigCheck
 * @property {string} [error]
 * @property {string[]} [warnings]
 */

/**
 * The number of the journal's partitions, or 0 if the cluster has none.
 * @param {Admin} admin
 */
export async function partitionsOf(admin) {
  try {
    return (await admin.fetchTopicMetadata({ topics: [JOURNAL_TOPIC] })).topics[0].partitions.length
  } catch (error) {
    if (error?.type === 'UNKNOWN_TOPIC_OR_PARTITION') return 0
    throw error
  }
}

/**
 * True if a source may have a journal that it does not list.
 * @param {import('../step.js').Source} source
 * @param {AbortSignal} signal
 */
export const hidesJournal = async ({ isLive, kafka }, signal) =>
  isLive &&
  withAdmin(kafka, signal, partitionsOf).then(
    () => false,
    (error) => error?.type === 'TOPIC_AUTHORIZATION_FAILED' || Promise.reject(error),
  )

/**
 * The configs in effect.
 * @param {Admin} admin
 * @returns {Promise<Map<string, string>>}
 */
export async function configsOf(admin) {
  const { resources } = await admin.describeConfigs({
    resources: [{ type: ConfigResourceTypes.TOPIC, name: JOURNAL_TOPIC }],
  })
  const known = resources[0].configEntries.filter(({ configValue }) => configValue !== null)
  return new Map(known.map(({ configName, configValue }) => [configName, String(configValue)]))
}

/**
 * What a queue server would say of the topic.
 * @param {Admin} admin
 * @param {number} partitions
 * @returns {Promise<ConfigCheck>}
 */
export async function checkTopic(admin, partitions) {
  const configs = await configsOf(admin)
  return checkJournalTopic(partitions, [...configs.keys()], [...configs.values()])
}

/**
 * Finds the form in which a queue server would create the topic. Only validates.
 * If the cluster refuses only tuning, that is in `refused`, and there are no warnings.
 * @param {Admin} admin
 * @returns {Promise<ConfigCheck & { spec?: TopicSpec, refused?: string[] }>}
 */
export async function negotiateTopic(admin) {
  const negotiation = TopicNegotiation.forJournal((await admin.describeCluster()).brokers.length)
  const wanted = { topic: JOURNAL_TOPIC, numPartitions: 1, ...negotiation.attempt() }
  const { spec, warnings, reasons } = await negotiate(admin, negotiation, wanted)
  if (!spec) return { error: `The target refuses to create this topic: ${reasons}` }
  const refused = entriesOf(wanted.configs).filter(({ name, value }) => spec.configs[name] !== value)
  if (spec.replicationFactor !== wanted.replicationFactor || refused.some(({ name }) => DURABILITY.test(name)))
    return { spec: topicSpecOf(spec), warnings }
  return { spec: topicSpecOf(spec), refused: refused.map(({ name, value }) => `${name}=${value}`) }
}

/**
 * Whether a queue server runs on a cluster that has had one. Undefined if the cluster can't tell.
 * @param {Admin} admin
 */
export async function hasServer(admin) {
  try {
    const { groups } = await admin.describeGroups([SERVERS])
    if (groups[0].members.length > 0) return true
    const { transactions } = await admin.describeTransactions([SERVERS])
    return transactions[0].transactionTimeoutMs === OUTSIDER_TIMEOUT_MS ? undefined : false
  } catch (error) {
    if (error?.retriable || error?.name === 'AbortError') throw error
    return error?.type === 'TRANSACTIONAL_ID_NOT_FOUND' ? false : undefined
  }
}
