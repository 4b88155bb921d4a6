// Share consumers in one group, on a topic with one partition.
import { RejectError, createCluster } from '/sdk/index.js'
import { untilWith } from '../until.js'

const TOPIC = 'images'

const until = untilWith({ timeoutMs: 20_000, pauseMs: 5 })

async function prepare() {
  const cluster = await createCluster({ name: `queue-${Date.now()}`, brokers: 1, storage: 'memory' })
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic: TOPIC, numPartitions: 1 }] })
  // 32 is a group. Without this the group begins at the end, wherever that is when the first worker has joined.
  const earliest = { name: 'share.auto.offset.reset', value: 'earliest' }
  await kafka.admin().alterConfigs({ resources: [{ type: 32, name: 'resize', configEntries: [earliest] }] })
  const produce = (values) => kafka.producer().send({ topic: TOPIC, messages: values.map((value) => ({ value })) })
  return { cluster, kafka, produce }
}

/**
 * A program acknowledges the records itself: two in another order, one twice delivered, one rejected, one not at all. Then an admin
 * looks at the group and resets it.
 */
export async function explicit() {
  const { cluster, kafka, produce } = await prepare()
  const admin = kafka.admin()
  const deadLetters = { name: 'errors.deadletterqueue.topic.name', value: 'dlq.images' }
  const copies = { name: 'errors.deadletterqueue.copy.record.enable', value: 'true' }
  const creates = { name: 'errors.deadletterqueue.auto.create.topics.enable', value: 'true' }
  await admin.alterConfigs({
    resources: [
      { type: 32, name: 'resize', configEntries: [deadLetters, copies] },
      { type: 4, name: '', configEntries: [creates] },
    ],
  })
  await produce(['first', 'second', 'again', 'bad', 'slow', 'left'])
  const [deliveries, errors, held] = [[], [], []]
  const worker = kafka.shareConsumer({ groupId: 'resize' })
  await worker.subscribe({ topic: TOPIC })
  for await (const { message, deliveryCount } of worker) {
    const value = message.value.text()
    deliveries.push(`${value} ${deliveryCount}`)
    if (value === 'first') held.push(message)
    if (value === 'second') {
      await worker.acknowledge(message, 'accept')
      await worker.acknowledge(held[0], 'accept')
      await worker.acknowledge(held[0], 'accept').catch((error) => errors.push(error.message))
      const wrong = /** @type {any} */ ('forget')
      await worker.acknowledge(message, wrong).catch((error) => errors.push(error.message))
    }
    if (value === 'again') await worker.acknowledge(message, deliveryCount === 1 ? 'release' : 'accept')
    if (value === 'bad') await worker.acknowledge(message, 'reject')
    if (value === 'slow') {
      await worker.acknowledge(message, 'renew')
      await worker.acknowledge(message, 'accept')
    }
    if (deliveries.length === 7) break
  }
  const dead = []
  for await (const { message } of kafka.consumer({ topic: 'dlq.images', from: 'beginning' })) {
    dead.push(message.value.text(), String(message.headers['__dlq.errors.offset']))
    break
  }
  const lag = async () => (await admin.fetchShareOffsets({ groupId: 'resize' }))[0]?.partitions[0].lag ?? 'none'
  // The broker writes the dead letter first, and then that the group is done with the record.
  while ((await lag()) === '2') await new Promise((resolve) => setTimeout(resolve, 5))
  const lags = [await lag()]
  await admin.setShareOffsets({ groupId: 'resize', topic: TOPIC, partitions: [{ partition: 0, offset: '-2' }] })
  lags.push(await lag())
  await admin.deleteShareOffsets({ groupId: 'resize', topics: [TOPIC] })
  lags.push(await lag())
  await cluster.close()
  return { deliveries: deliveries.sort(), errors, dead, lags }
}

async function start(kafka, eachMessage, options = {}) {
  const worker = kafka.shareConsumer({ groupId: 'resize', ...options })
  // A new member may get its partitions some time after it has joined.
  let assigned = 0
  worker.on(worker.events.GROUP_JOIN, ({ payload }) => (assigned = payload.memberAssignment[TOPIC]?.length ?? 0))
  await worker.connect()
  await worker.subscribe({ topics: [TOPIC] })
  await worker.run({ eachMessage })
  await until('a partition', () => assigned === 1)
  return worker
}

/** Two workers handle 44 records, four of them with an outcome of their own. */
export async function divide() {
  const { cluster, kafka, produce } = await prepare()
  const deliveries = {}
  const names = new Set()
  const handler =
    (name) =>
    async ({ message, deliveryCount, release, reject, renew }) => {
      const value = message.value.text()
      ;(deliveries[value] ??= []).push(deliveryCount)
      names.add(name)
      await renew()
      // Long enough for the other worker to ask for records.
      await new Promise((resolve) => setTimeout(resolve, 20))
      if (value === 'bad') reject()
      if (value === 'invalid') throw new RejectError('no image')
      if (value === 'released' && deliveryCount === 1) release()
      if (value === 'fails' && deliveryCount === 1) throw new Error('the first time')
    }
  const workers = await Promise.all(['a', 'b'].map((name) => start(kafka, handler(name), { maxRecords: 2 })))
  const plain = Array.from({ length: 40 }, (_, n) => `image ${n}`)
  await produce(['bad', 'invalid', 'fails', 'released', ...plain])
  await until('all records', () => Object.values(deliveries).flat().length >= 46)
  await Promise.all(workers.map((worker) => worker.disconnect()))
  await cluster.close()
  return { deliveries, plain: plain.map((value) => [value, deliveries[value]]), workers: [...names].sort() }
}

/** The first worker has five records and disconnects during the first of them. */
export async function handOver() {
  const { cluster, kafka, produce } = await prepare()
  const [first, second, lost] = [[], [], []]
  /** @type {(value?: any) => void} */ let finish = () => {}
  const worker = await start(
    kafka,
    async ({ message }) => {
      first.push(message.offset)
      await new Promise((resolve) => (finish = resolve))
    },
    { maxRecords: 5 },
  )
  worker.on(worker.events.NOT_ACKNOWLEDGED, ({ payload }) => lost.push(...payload.offsets))
  await produce(['0', '1', '2', '3', '4'])
  await until('the first record', () => first.length === 1)
  const disconnected = worker.disconnect()
  finish()
  await disconnected
  const next = await start(kafka, async ({ message }) => {
    second.push(message.offset)
  })
  await until('the other records', () => second.length >= 4)
  await next.disconnect()
  await cluster.close()
  return { first, second, lost }
}

/** A handler disconnects its own worker. */
export async function enough() {
  const { cluster, kafka, produce } = await prepare()
  const steps = []
  const worker = await start(kafka, async ({ message }) => {
    await new Promise((resolve) => setTimeout(resolve))
    await worker.disconnect()
    steps.push(message.value.text())
  })
  worker.on(worker.events.DISCONNECT, () => steps.push('DISCONNECT'))
  await produce(['wanted', 'other'])
  await until('the end', () => steps.includes('DISCONNECT'))
  const [{ partitions }] = await kafka.admin().fetchShareOffsets({ groupId: 'resize' })
  await cluster.close()
  return { steps, offset: partitions[0].offset }
}
