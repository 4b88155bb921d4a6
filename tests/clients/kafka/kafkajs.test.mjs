// Runs the unmodified kafkajs 2.2.4 from npm with the brokers.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../support/browser.mjs'
import '../../support/kafkajs/build.mjs'

test(
  "kafkajs and the package's own consumer are members of one group, each with its defaults",
  { timeout: 120_000, tags: ['quick'] },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t)
    const page = await browser.open(`${site.url}/pages/blank.html`)
    const outcome = await page.evaluate(async () => {
      const { open } = await import('/pages/scenario.js')
      const { Kafka, logLevel } = await import('/dist-test/kafkajs.js')
      const cluster = await open({ brokers: 1, config: {} })
      const own = cluster.kafka()
      const theirs = new Kafka({
        clientId: 'kafkajs',
        brokers: cluster.bootstrapServers(),
        socketFactory: cluster.socketFactory(),
        logLevel: logLevel.ERROR,
      })
      await own.admin().createTopics({ topics: [{ topic: 'both', numPartitions: 4 }] })
      const assigned = { own: [], theirs: [] }
      const protocols = new Set()
      const member = async (name, kafka) => {
        const consumer = kafka.consumer({ groupId: 'mixed', heartbeatInterval: 200 })
        consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
          assigned[name] = payload.memberAssignment.both ?? []
          protocols.add(payload.groupProtocol)
        })
        await consumer.connect()
        await consumer.subscribe({ topics: ['both'], fromBeginning: true })
        await consumer.run({ eachMessage: async () => {} })
        return consumer
      }
      const { untilWith } = await import('/pages/until.js')
      const until = untilWith({ timeoutMs: 30_000, pauseMs: 20 })
      const reach = () =>
        until(
          () => `assigned: ${JSON.stringify(assigned)}`,
          () => assigned.own.length === 2 && assigned.theirs.length === 2,
        )
      const first = await member('theirs', theirs)
      const second = await member('own', own)
      await reach()
      const seen = { partitions: [...assigned.own, ...assigned.theirs].sort(), last: [...protocols].at(-1) }
      await second.disconnect()
      await first.disconnect()
      return seen
    })
    assert.deepEqual(outcome, { partitions: [0, 1, 2, 3], last: 'RoundRobinAssigner' })
  },
)

for (const [way, victim] of [
  ['socketFactory', 'leader'],
  ['__kafkaConnect', 'coordinator'],
]) {
  test(
    `unmodified kafkajs produces with gzip and idempotence and consumes in a group of two, also after a ${victim} was killed (${way})`,
    { timeout: 300_000 },
    async (t) => {
      const site = await startSite(t)
      const browser = await openChromium(t)
      const page = await browser.open(`${site.url}/pages/blank.html`)
      const outcome = await page.evaluate(
        async ([way, victim]) => {
          const { open } = await import('/pages/scenario.js')
          const { CompressionTypes, Kafka, logLevel, portSockets } = await import('/dist-test/kafkajs.js')
          const cluster = await open()
          if (way === '__kafkaConnect') cluster.exposeConnect()
          const socketFactory =
            way === 'socketFactory' ? cluster.socketFactory() : portSockets(globalThis.__kafkaConnect)
          const kafka = new Kafka({
            clientId: 'kafkajs',
            brokers: cluster.bootstrapServers(),
            socketFactory,
            logLevel: logLevel.ERROR,
            retry: { initialRetryTime: 50, retries: 20 },
          })
          const admin = kafka.admin()
          await admin.connect()
          const { brokers } = await admin.describeCluster()
          await admin.createTopics({
            topics: [{ topic: 'orders', numPartitions: 4, replicationFactor: 3 }],
            waitForLeaders: true,
          })
          const topics = await admin.listTopics()

          const seen = new Map()
          const members = new Set()
          const twice = []
          let coordinator = 0
          // Few retries, because kafkajs makes that many requests to a dead coordinator before it looks for the new one.
          const consumers = [1, 2].map(() =>
            kafka.consumer({
              groupId: 'readers',
              sessionTimeout: 6000,
              heartbeatInterval: 500,
              retry: { initialRetryTime: 50, retries: 5 },
            }),
          )
          for (const [index, consumer] of consumers.entries()) {
            await consumer.connect()
            await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
            consumer.on(consumer.events.REQUEST, ({ payload }) => {
              if (payload.apiName === 'Heartbeat') coordinator = Number(/broker-(\d+)/.exec(payload.broker)?.[1])
            })
            consumer.on(consumer.events.GROUP_JOIN, ({ payload }) => {
              if (payload.memberAssignment.orders?.length === 2) members.add(index)
            })
            await consumer.run({
              eachMessage: async ({ partition, message }) => {
                const value = message.value.toString()
                const place = `${partition}@${message.offset}`
                if (seen.has(value) && seen.get(value) !== place) twice.push(value)
                seen.set(value, place)
              },
            })
          }
          const { untilWith } = await import('/pages/until.js')
          const until = untilWith({ timeoutMs: 120_000, pauseMs: 20 })
          const reach = (what, condition) => until(() => `${what}; read ${seen.size}`, condition)
          await reach('two members with two partitions each', () => members.size === 2)

          const producer = kafka.producer({ idempotent: true, maxInFlightRequests: 1 })
          await producer.connect()
          const send = (from, to) =>
            producer.send({
              topic: 'orders',
              acks: -1,
              compression: CompressionTypes.GZIP,
              messages: Array.from({ length: to - from }, (_, index) => ({
                key: `key-${(from + index) % 17}`,
                value: `value-${from + index}`,
              })),
            })
          await send(0, 500)
          await reach('500 records', () => seen.size === 500)
          const {
            topics: [{ partitions }],
          } = await admin.fetchTopicMetadata({ topics: ['orders'] })
          const { leader } = partitions.find(({ partitionId }) => partitionId === 0)
          await cluster.kill(victim === 'leader' ? leader : coordinator)
          for (let from = 500; from < 1000; from += 100) await send(from, from + 100)
          await reach('1000 records', () => seen.size === 1000)
          await Promise.all(consumers.map((consumer) => consumer.disconnect()))
          await producer.disconnect()
          await admin.disconnect()
          return { brokers: brokers.length, topics: topics.includes('orders'), seen: seen.size, twice }
        },
        [way, victim],
      )
      assert.deepEqual(outcome, { brokers: 3, topics: true, seen: 1000, twice: [] })
    },
  )
}
