// Moves a broker's replicas to the other brokers before it is removed, by reassignment and leader election (KIP-455).
// Clients can read and write during the move.
import { KafkaJSNonRetriableError, coded } from '../base/index.js'

/**
 * A partition that has a replica on the broker that is being removed.
 * @typedef {object} HostedPartition
 * @property {string} topic
 * @property {number} partition
 * @property {number} leader
 * @property {number[]} replicas
 *
 * @typedef {import('../kafka/admin/admin.js').Admin} Admin
 */

/** How long the metadata of the brokers may differ, in ms. */
const AGREE_WAIT_MS = 10000

/**
 * All partitions, also of internal topics, with their replicas after the reassignments in progress.
 * @param {Admin} admin
 */
async function read(admin) {
  const [{ topics }, { topics: moving }] = await Promise.all([
    admin.fetchTopicMetadata(),
    admin.listPartitionReassignments(),
  ])
  const leaving = new Map()
  for (const { topic, partitions } of moving) {
    for (const { partition, removingReplicas } of partitions) leaving.set(`${topic}-${partition}`, removingReplicas)
  }
  return topics.flatMap(({ name, partitions }) =>
    partitions.map(({ partitionId, leader, replicas }) => {
      const out = leaving.get(`${name}-${partitionId}`) ?? []
      return {
        topic: name,
        partition: partitionId,
        leader,
        all: replicas,
        replicas: replicas.filter((id) => !out.includes(id)),
        out,
      }
    }),
  )
}

/**
 * As `read`, but waits until the answering broker, the controller and the page's model agree. Outdated metadata would
 * lead to a plan with replicas that no longer exist.
 * @param {Admin} admin
 * @param {import('../events/model.js').ClusterModel} model
 */
async function partitionsOf(admin, model) {
  const deadline = performance.now() + AGREE_WAIT_MS
  for (;;) {
    const partitions = await read(admin)
    const apart = partitions.find(({ topic, partition, all, out }) => {
      const known = model.topics.get(topic)?.[partition]
      return !known || known.replicas.join() !== all.join() || (out.length === 0 && known.removing.length > 0)
    })
    if (!apart) return partitions
    if (performance.now() > deadline) {
      throw new KafkaJSNonRetriableError(
        coded(
          'replicasUnclear',
          'The brokers do not agree on the replicas of {topic}-{partition}; call it again to continue',
          { topic: apart.topic, partition: apart.partition },
        ),
      )
    }
    await new Promise((resolve) => setTimeout(resolve, 50))
  }
}

/**
 * Throws if the other brokers can't take over the partitions.
 * @param {number} id
 * @param {HostedPartition[]} partitions
 * @param {number[]} others
 */
function checkRoom(id, partitions, others) {
  for (const { topic, partition, leader, replicas } of partitions) {
    if (replicas.length > others.length) {
      throw new KafkaJSNonRetriableError(
        coded(
          'tooManyReplicas',
          "Topic '{topic}' has {replicas} replicas, more than the {brokers} brokers that run without broker {id}: add a broker, or give the topic fewer replicas",
          { topic, replicas: replicas.length, brokers: others.length, id },
        ),
      )
    }
    if (leader < 0)
      throw new KafkaJSNonRetriableError(
        coded(
          'noLeader',
          '{topic}-{partition} has no leader, so nothing can be copied from it: start its brokers first',
          { topic, partition },
        ),
      )
  }
}

/**
 * Starts to move the replicas of broker `id`. Each goes to the broker with the fewest replicas that does not have the
 * partition yet. The new replica is last in the list, so that a replica that is in sync becomes the preferred leader.
 * @param {Admin} admin
 * @param {import('../events/model.js').ClusterModel} model
 * @param {number} id
 * @param {number[]} others the brokers that run
 * @returns {Promise<{ topic: string, partition: number }[]>} the partitions that are on it
 */
export async function moveAway(admin, model, id, others) {
  const partitions = await partitionsOf(admin, model)
  const held = partitions.filter(({ all }) => all.includes(id))
  const planned = held.filter(({ replicas }) => replicas.includes(id))
  checkRoom(id, planned, others)
  const load = new Map(others.map((other) => [other, 0]))
  const loadOf = (/** @type {number} */ other) => load.get(other) ?? 0
  const count = (/** @type {number} */ other, /** @type {number} */ by) => {
    if (load.has(other)) load.set(other, loadOf(other) + by)
  }
  for (const { replicas } of partitions) for (const other of replicas) count(other, 1)
  /** @type {Map<string, { partition: number, replicas: number[] }[]>} */
  const topics = new Map()
  for (const { topic, partition, replicas } of planned) {
    const free = others.filter((other) => !replicas.includes(other)).sort((a, b) => loadOf(a) - loadOf(b) || a - b)
    const stay = replicas.filter((other) => other !== id)
    count(free[0], 1)
    const assigned = topics.get(topic) ?? []
    topics.set(topic, assigned)
    assigned.push({ partition, replicas: [...stay, free[0]] })
  }
  if (topics.size > 0) {
    await admin.alterPartitionReassignments({
      topics: [...topics].map(([topic, partitionAssignment]) => ({ topic, partitionAssignment })),
    })
    // Leadership moves first. If no other replica is in sync, it moves when the copy is complete.
    await admin.electLeaders({
      topics: [...topics].map(([topic, assigned]) => ({
        topic,
        partitions: assigned.map(({ partition }) => partition),
      })),
    })
  }
  return held
}
