// One program with transactions, on kafkajs and on the package's own clients.
import { open } from '/pages/scenario.js'
import { Kafka, logLevel } from '/dist-test/kafkajs.js'
import { untilWith } from '../until.js'

const until = untilWith({ timeoutMs: 20_000, pauseMs: 10 })

/** The name of the error with which `work` ends; for a broker's error, Kafka's name. */
const refusal = async (work) => {
  try {
    await work()
    return 'nothing was refused'
  } catch (error) {
    return error.type ?? error.name
  }
}

/** The values that a consumer reads up to 'last'. */
async function read(kafka, options, topic) {
  const consumer = kafka.consumer(options)
  const seen = []
  await consumer.connect()
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void seen.push(message.value.toString()) })
  await until(`'last' in ${topic}, ${JSON.stringify(options)}: ${seen}`, () => seen.includes('last'))
  await consumer.disconnect()
  return seen
}

async function program(name, kafka, readers) {
  const topic = `of-${name}`
  const admin = kafka.admin()
  await admin.connect()
  await admin.createTopics({ topics: [{ topic, numPartitions: 1 }] })
  const committed = async () =>
    (await admin.fetchOffsets({ groupId: `moved-by-${name}`, topics: [topic] }))[0].partitions[0].offset
  const producer = kafka.producer({ transactionalId: name, maxInFlightRequests: 1, idempotent: true })
  await producer.connect()
  const send = (to, value) => to.send({ topic, messages: [{ key: 'k', value }] })

  const first = await producer.transaction()
  const second = await refusal(() => producer.transaction())
  await send(first, 'first')
  await first.sendOffsets({
    consumerGroupId: `moved-by-${name}`,
    topics: [{ topic, partitions: [{ partition: 0, offset: '7' }] }],
  })
  const before = await committed()
  await first.commit()
  const after = await until('the offset of the transaction', async () => (await committed()) === '7' && '7')
  const used = await refusal(() => send(first, 'too late'))

  const aborted = await producer.transaction()
  await send(aborted, 'aborted')
  await aborted.abort()
  await send(producer, 'outside')

  const old = await producer.transaction()
  await send(old, 'fenced')
  const newer = kafka.producer({ transactionalId: name, maxInFlightRequests: 1, idempotent: true })
  await newer.connect()
  const last = await newer.transaction()
  const fenced = await refusal(() => old.commit())
  await send(last, 'last')
  await last.commit()
  const active = [first, last].map((transaction) => transaction.isActive())

  const readings = Object.entries(readers).flatMap(([reader, theirs]) =>
    [false, true].map(async (readUncommitted) => {
      const options = { groupId: `${name}-${reader}-${readUncommitted}`, readUncommitted }
      return [`${reader}${readUncommitted ? ', uncommitted' : ''}`, (await read(theirs, options, topic)).join()]
    }),
  )
  const seen = Object.fromEntries(await Promise.all(readings))
  await newer.disconnect()
  await producer.disconnect().catch(() => {})
  await admin.disconnect()
  return { second, before, after, used, fenced, active, seen }
}

export async function run() {
  const cluster = await open()
  const own = cluster.kafka()
  const kafkajs = new Kafka({
    clientId: 'kafkajs',
    brokers: cluster.bootstrapServers(),
    socketFactory: cluster.socketFactory(),
    logLevel: logLevel.NOTHING,
  })
  const libraries = { own, kafkajs }
  return {
    own: await program('own', own, libraries),
    kafkajs: await program('kafkajs', kafkajs, libraries),
  }
}
