// Functions that tests with several tabs run in each tab.
import { createCluster } from '/sdk/index.js'
import { untilWith } from '../until.js'

const text = new TextDecoder()

/** @param {object} [options] */
export async function open(options = {}) {
  const cluster = await createCluster({
    name: 'test',
    brokers: 3,
    profile: 'lab',
    config: { 'default.replication.factor': 3, 'min.insync.replicas': 2 },
    ...options,
  })
  const owners = []
  cluster.on('event', (event) => {
    if (event.type === 'ownerChanged' || event.type === 'ownerFailed') owners.push(event)
  })
  Object.assign(globalThis, { cluster, owners })
  return cluster
}

/** @returns {any} what `open` and the loads have put there */
export const here = () => globalThis

export const role = () => here().cluster.role
export const openedAs = async () => (await open()).role
export const ackedSoFar = () => here().load.acked.length

export async function createOrders() {
  await here()
    .cluster.kafka()
    .admin()
    .createTopics({ topics: [{ topic: 'orders', numPartitions: 3, replicationFactor: 3 }] })
}

export const reach = untilWith({ timeoutMs: 40_000, pauseMs: 20 })

/** Sends numbered records, a few at a time, until `load.stop`. `load.acked`: the acked ones, as `<tab>:<number>`. */
export function startLoad(tab, topic = 'orders') {
  const load = { acked: [], failed: [], stop: false, done: false }
  here().load = load
  const run = async () => {
    const producer = here().cluster.kafka().producer()
    for (let number = 0; !load.stop; number += 5) {
      const values = [0, 1, 2, 3, 4].map((at) => `${tab}:${number + at}`)
      await producer.send({
        topic,
        acks: -1,
        messages: values.map((value, at) => ({ key: `${tab}${(number + at) % 4}`, value })),
      })
      load.acked.push(...values)
    }
    await producer.disconnect()
  }
  run()
    .catch((error) => load.failed.push(`${error.name}: ${error.message}`))
    .finally(() => {
      load.done = true
    })
}

/** Ends this tab's load. */
export async function endLoad() {
  const { load } = here()
  load.stop = true
  await reach('the last send is answered', () => load.done, { timeoutMs: 120_000 })
  return { acked: load.acked, failed: load.failed }
}

/** Waits until each broker has stored this high watermark for the three partitions of `orders`. @param {number} offset */
export async function checkpointed(offset) {
  const done = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
  const { cluster } = here()
  for (const { id } of cluster.brokers()) {
    const database = await done(indexedDB.open(`tabmq/${cluster.name}/${id}`))
    await reach(`broker ${id} has stored its high watermarks`, async () => {
      const bytes = await done(database.transaction('meta').objectStore('meta').get('replication-offset-checkpoint'))
      return new TextDecoder().decode(bytes).split(` ${offset}\n`).length > 3
    })
    database.close()
  }
}

/**
 * A client whose connections stay open although the owner of the brokers changes. Normal clients don't behave like this, but
 * messages that are still on their way to a worker have the same effect.
 */
export async function deafClient() {
  const { cluster } = here()
  const Kafka = /** @type {any} */ (cluster.kafka().constructor)
  // Later connections would go to the brokers of the new owner.
  let open = true
  const connect = (host, port) => {
    if (!open) throw new Error('no new connections')
    const broker = cluster.connect(host, port)
    const { port1, port2 } = new MessageChannel()
    // Bytes, or the number of bytes that the other end has taken.
    const pass = (/** @type {any} */ data, /** @type {MessagePort} */ to) => {
      if (data !== null) to.postMessage(data, data instanceof ArrayBuffer ? [data] : [])
    }
    port2.onmessage = ({ data }) => pass(data, broker)
    broker.onmessage = ({ data }) => pass(data, port2)
    return port1
  }
  const end = {
    connect,
    bootstrapServers: () => cluster.bootstrapServers(),
    closed: cluster.closed,
    onRebalance: () => () => {},
    brokersStay: () => false,
  }
  const kafka = new Kafka(end, { requestTimeout: 3000 })
  const deaf = {
    producer: kafka.producer(),
    admin: kafka.admin({ timeout: 3000 }),
    close: () => {
      open = false
    },
  }
  Object.assign(globalThis, { deaf })
  return deaf
}

/** Starts a consumer that stores all its records in `globalThis.read`. @param {string} groupId @param {string} [topic] @param {object} [options] */
export async function startReading(groupId, topic = 'orders', options = {}) {
  const read = []
  const assigned = []
  const consumer = here()
    .cluster.kafka()
    .consumer({ groupId, sessionTimeout: 6000, ...options })
  Object.assign(globalThis, { read, assigned, consumer })
  consumer.on(consumer.events.GROUP_JOIN, ({ payload }) =>
    assigned.splice(0, assigned.length, ...(payload.memberAssignment[topic] ?? [])),
  )
  await consumer.subscribe({ topics: [topic], fromBeginning: true })
  await consumer.run({
    eachMessage: async ({ partition, message }) => {
      read.push({
        partition,
        offset: Number(message.offset),
        key: text.decode(message.key),
        value: text.decode(message.value),
      })
    },
  })
}

/** All current records, read by a new consumer. */
export async function readAll(topic = 'orders') {
  const { cluster } = here()
  const admin = cluster.kafka().admin()
  const ends = await admin.fetchTopicOffsets(topic)
  const count = ends.reduce((sum, { high, low }) => sum + Number(high) - Number(low), 0)
  await startReading(`all-${Math.random()}`, topic)
  await reach(`all ${count} records are read`, () => here().read.length >= count, { timeoutMs: 60_000 })
  await here().consumer.disconnect()
  return here().read
}
