// The tab of servers.mjs, which calls these functions through a WebSocket.
import { Buffer, Kafka } from '/dist-test/kafkajs.js'
import { createCluster } from '/sdk/index.js'
import { NO_JOIN_DELAY } from '../harness/cluster.js'
import { writeAndRead } from './workload.js'

/** @typedef {import('./workload.js').Round} Round */

/** @type {import('/sdk/index.js').Cluster} */
let stored
/** @type {import('/sdk/index.js').Cluster} */
let inMemory

/**
 * @param {import('/sdk/index.js').Cluster} cluster
 * @param {Round} round
 */
function withKafkajs(cluster, round) {
  const kafka = new Kafka({ brokers: cluster.bootstrapServers(), socketFactory: cluster.socketFactory(), logLevel: 0 })
  return writeAndRead(kafka, (bytes) => Buffer.from(bytes), round)
}

/**
 * Opens both clusters, and returns the TCP addresses of the stored one.
 * @param {number} brokers
 * @param {string} url
 */
export async function open(brokers, url) {
  stored = await createCluster({ brokers, config: NO_JOIN_DELAY })
  inMemory = await createCluster({ brokers, config: NO_JOIN_DELAY, name: 'in-memory', storage: 'memory' })
  return stored.attach(url)
}

/** @param {Round} round */
export const kafkajs = (round) => withKafkajs(stored, round)

/** @param {Round} round */
export const kafkajsInMemory = (round) => withKafkajs(inMemory, round)

/**
 * The package's client has kafkajs's shape, and takes any Uint8Array.
 * @param {Round} round
 */
export function ownClient(round) {
  const kafka = /** @type {import('kafkajs').Kafka} */ (/** @type {unknown} */ (stored.kafka()))
  return writeAndRead(kafka, (bytes) => /** @type {Buffer} */ (bytes), round)
}

/** @type {Record<string, (...args: never[]) => Promise<unknown>>} */
const CALLS = { open, kafkajs, kafkajsInMemory, ownClient }
const driver = new WebSocket(`ws://127.0.0.1:${location.search.slice(1)}`)
driver.onmessage = async ({ data }) => {
  /** @type {{ name: string, args: never[] }} */
  const { name, args } = JSON.parse(data)
  const answer = await CALLS[name](...args).then(
    (result) => ({ result }),
    (error) => ({ error: String(error) }),
  )
  driver.send(JSON.stringify(answer))
}
