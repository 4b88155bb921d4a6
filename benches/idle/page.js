import { createCluster } from '/sdk/index.js'
import { REPLICATED, createTopic } from '../harness/cluster.js'

/** @typedef {'lab' | 'kafka'} Profile */

/** The ms between two fetches of a voter, and between two heartbeats of a broker. */
const INTERVALS = { lab: [300, 200], kafka: [500, 2000] }
/** `replica.fetch.wait.max.ms` */
const REPLICA_FETCH_MS = 500

/** Or the browser would collect them. @type {object[]} */
const kept = []

/** @param {Profile} profile @param {number} numPartitions */
export async function cluster(profile, numPartitions) {
  const cluster = await createCluster({ ...REPLICATED, profile })
  kept.push(cluster)
  await createTopic(cluster, 'orders', { numPartitions })
  const producer = cluster.kafka().producer()
  const messages = Array.from({ length: numPartitions }, (_, partition) => ({ partition, value: 'one' }))
  await producer.send({ topic: 'orders', acks: -1, messages })
  await producer.disconnect()
}

/** Worker 0 stands for the controller, and each for the leader of a partition. @param {Profile} profile */
export async function bareWorkers(profile) {
  const workers = [0, 1, 2].map(() => new Worker(new URL('worker.js', import.meta.url)))
  kept.push(workers)
  /** @param {Worker} asks @param {Worker} answers @param {number} ms */
  const poll = (asks, answers, ms) => {
    const { port1, port2 } = new MessageChannel()
    asks.postMessage(0, [port1])
    answers.postMessage(ms, [port2])
  }
  for (const follower of workers.slice(1)) for (const ms of INTERVALS[profile]) poll(follower, workers[0], ms)
  for (const leader of workers)
    for (const follower of workers) if (follower !== leader) poll(follower, leader, REPLICA_FETCH_MS)
}
