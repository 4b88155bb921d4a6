// Produces keyed records, in a page or in Node.
import { noise } from '../harness/cluster.js'
import { timed } from '../harness/figures.js'

const SEND_RECORDS = 1000
const RECORD_BYTES = 100

const values = Array.from({ length: SEND_RECORDS }, () => noise(RECORD_BYTES))
let keys = 0
/**
 * Records whose keys spread them over all partitions.
 * @param {number} count
 */
export const keyed = (count) => values.slice(0, count).map((value) => ({ key: `${keys++}`, value }))

/**
 * The records per second of consecutive sends.
 * @param {import('/sdk/index.js').Cluster} cluster
 * @param {string} topic
 * @param {number} sends
 */
export async function produceRate(cluster, topic, sends) {
  const producer = cluster.kafka().producer()
  const send = () => producer.send({ topic, acks: -1, messages: keyed(SEND_RECORDS) })
  await send()
  const ms = await timed(async () => {
    for (let sent = 0; sent < sends; sent++) await send()
  })
  await producer.disconnect()
  return (1000 * sends * SEND_RECORDS) / ms
}
