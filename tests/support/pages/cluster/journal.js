// Sends that spread small records over many partitions, so that brokers write them to their journals.
import { open } from '../scenario.js'

const PARTITIONS = 200
const SEND_RECORDS = 400
let cluster
export const state = { acked: 0, isFull: false, recovered: [] }

export async function start(...topics) {
  cluster = await open()
  cluster.on('event', (event) => {
    if (event.type === 'storageFull' || event.type === 'storageHasRoom') state.isFull = event.type === 'storageFull'
    if (event.type === 'logRecovered') state.recovered.push(event)
  })
  const specs = topics.map((topic) => ({ topic, numPartitions: PARTITIONS, replicationFactor: 3 }))
  if (specs.length > 0) await cluster.kafka().admin().createTopics({ topics: specs })
}

/** Sends numbered records while `goesOn` holds for the number of acked ones. */
export async function produce(topic, goesOn) {
  const producer = cluster.kafka().producer()
  for (state.acked = 0; await goesOn(state.acked); state.acked += SEND_RECORDS) {
    const messages = Array.from({ length: SEND_RECORDS }, (_, at) => ({
      partition: at % PARTITIONS,
      key: `${state.acked + at}`,
      value: crypto.getRandomValues(new Uint8Array(500)),
    }))
    await producer.send({ topic, acks: -1, timeout: 120_000, messages })
  }
}

export const kill = (broker) => cluster.kill(broker)

/** Starts a broker, and waits until it is in sync in all partitions. */
export async function restart(broker) {
  await cluster.start(broker)
  const isInSync = () => cluster.model.topics.get('orders').every(({ isr }) => isr.includes(broker))
  while (!isInSync()) await new Promise((resolve) => setTimeout(resolve, 50))
}

export const remove = (topic) =>
  cluster
    .kafka()
    .admin()
    .deleteTopics({ topics: [topic] })

/** Reads the first `count` records. Rejects if one is missing, doubled or out of order in its partition. */
export async function check(topic, count) {
  const consumer = cluster.kafka().consumer({ groupId: `${topic}-${count}` })
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  const next = Array.from({ length: PARTITIONS }, (_, partition) => partition)
  let read = 0
  await new Promise((resolve, reject) => {
    const eachMessage = async ({ partition, message }) => {
      const number = Number(new TextDecoder().decode(message.key))
      if (number !== next[partition]) reject(new Error(`Record ${number} is in the place of ${next[partition]}.`))
      next[partition] += PARTITIONS
      if (number < count && ++read === count) resolve(undefined)
    }
    consumer.run({ eachMessage }).catch(reject)
  })
  await consumer.disconnect()
  return read
}
