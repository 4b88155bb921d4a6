// Calls that start and end clients overlap, as under StrictMode and hot reload.
// TABMQ_OVERLAP_SEEDS=FIRST,COUNT chooses other orders.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as nextTask } from 'node:timers/promises'
import { openQueues, webSocketFactory } from '../../../dist/sdk/amqp.node.js'
import { open, sendTo, until } from '../../support/node.mjs'
import { countConnections } from '../../support/pages/kafka/throwaway.js'
import { seeded } from '../../support/seeded.mjs'
import { seedsFrom } from '../../support/variables.mjs'

const [FIRST, COUNT] = seedsFrom('TABMQ_OVERLAP_SEEDS', [1, 8])
const topic = 'orders'
// Sessions are longer than the waits, so a member that fails to leave is noticed.
const ONE_BROKER = { brokers: 1, config: { 'group.consumer.session.timeout.ms': 60_000 }, topics: [topic] }
const CONSUMERS = {
  classic: (kafka, options) => kafka.consumer({ ...options, sessionTimeout: 600_000 }),
  incremental: (kafka, options) => kafka.consumer({ ...options, groupProtocol: 'consumer' }),
  share: (kafka, options) => kafka.shareConsumer(options),
}

async function consume(consumer, eachMessage = () => {}) {
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage })
}

async function loop(consumer, each) {
  await consumer.subscribe({ topic, fromBeginning: true })
  for await (const record of consumer) each(record)
}

test('of an effect that runs twice, only the second run consumes', { timeout: 120_000 }, async (t) => {
  const kafka = (await open(t, ONE_BROKER)).kafka()
  await sendTo(kafka.producer(), topic, 'two apples')
  for (const [kind, make] of Object.entries(CONSUMERS)) {
    for (const isReused of [false, true]) {
      const options = { groupId: `${kind}-${isReused}` }
      const first = make(kafka, options)
      const second = isReused ? first : make(kafka, options)
      const got = []
      await Promise.all([
        assert.rejects(first.connect(), /was stopped/),
        assert.rejects(
          consume(first, () => void got.push('first')),
          /was stopped/,
        ),
        first.disconnect(),
        consume(second, () => void got.push('second')),
      ])
      await until('the record arrives', () => got.length > 0)
      assert.deepEqual(got, ['second'])
      await second.disconnect()

      const start = () => second.run({ eachMessage() {} })
      await Promise.all([second.stop(), assert.rejects(start(), /was stopped/), second.stop()])
    }
  }
})

test('a new loop takes over from one that is stopping', { timeout: 120_000 }, async (t) => {
  const kafka = (await open(t, ONE_BROKER)).kafka()
  await sendTo(kafka.producer(), topic, 'two apples')
  const consumer = kafka.consumer({ topic, from: 'earliest' })
  const ends = []
  const got = []
  for (const run of [1, 2]) {
    ends.push(loop(consumer, () => got.push(run)))
    await until(`loop ${run} gets the record`, () => got.includes(run))
    ends.push(consumer.disconnect())
  }
  await Promise.all(ends)
})

test('an effect that runs again gets open queues', { timeout: 120_000 }, async (t) => {
  const cluster = await open(t, ONE_BROKER)
  const definitions = { queues: [{ name: 'emails' }] }
  let opening = openQueues(cluster, { definitions })
  // First while the earlier call is pending, as under StrictMode. Then after it, as in a hot reload.
  for (const options of [{}, {}, { definitions }]) {
    const closed = opening.then((queues) => queues.close())
    opening = openQueues(cluster, options)
    await closed
    assert.equal((await (await opening).api('GET', '/api/queues')).status, 200)
  }
})

test(
  'random orders of sockets and queues leave no STOMP consumer',
  { timeout: COUNT * 30_000, tags: ['more'] },
  async (t) => {
    const cluster = await open(t, ONE_BROKER)
    const connect = webSocketFactory(cluster)
    const frames = 'CONNECT\naccept-version:1.2\n\n\0SUBSCRIBE\nid:0\ndestination:/queue/jobs\nreceipt:ready\n\n\0'
    function subscribe() {
      const socket = connect()
      const seen = { socket, text: '' }
      socket.binaryType = 'arraybuffer'
      socket.onopen = () => socket.send(frames)
      socket.onmessage = ({ data }) => (seen.text += new TextDecoder().decode(data))
      return seen
    }
    for (let seed = FIRST; seed < FIRST + COUNT; seed++) {
      const random = seeded(seed)
      const closes = []
      for (let run = 0; run < 6; run++) {
        const ended = subscribe()
        if (random(6) === 0) closes.push(openQueues(cluster).then((queues) => queues.close()))
        for (let left = random(2 ** random(12)); left > 0 && !ended.text.includes('RECEIPT'); left--) await nextTask()
        ended.socket.close()
      }
      await Promise.all(closes)
      const live = subscribe()
      await until(`the last socket subscribes with seed ${seed}`, () => live.text.includes('RECEIPT'))
      const queues = await openQueues(cluster)
      const count = async (what) => (await queues.api('GET', `/api/${what}`)).body.length
      await until(
        `only the last socket is left with seed ${seed}`,
        async () => (await count('connections')) === 1 && (await count('consumers')) === 1,
      )
      live.socket.close()
    }
  },
)

test('a signal closes an open cluster, unless it is a time limit', async (t) => {
  for (const [name, role] of Object.entries({ AbortError: 'closed', TimeoutError: 'owner' })) {
    const ending = new AbortController()
    const cluster = await open(t, { ...ONE_BROKER, signal: ending.signal })
    ending.abort(new DOMException('', name))
    assert.equal(cluster.role, role)
  }
})

/** Each effect returns the promise of its start, and its clean-up. It calls `active` whenever it handles a record. */
const EFFECTS = [
  ...Object.entries(CONSUMERS).flatMap(([groupId, make]) =>
    [true, false].map((usesSignal) => ({ kafka, active, ending }) => {
      const consumer = make(kafka, { groupId, signal: ending.signal })
      return [consume(consumer, active), () => (usesSignal ? ending.abort() : consumer.disconnect())]
    }),
  ),
  ({ kafka }) => {
    const producer = kafka.producer()
    return [producer.connect().then(() => sendTo(producer, topic, 'x')), () => producer.disconnect()]
  },
  ({ kafka }) => {
    const producer = kafka.producer({ transactionalId: crypto.randomUUID() })
    return [
      producer.transaction().then((transaction) => sendTo(transaction, 'other', 'x')),
      () => producer.disconnect(),
    ]
  },
  ({ kafka }) => {
    const table = kafka.table({ topic })
    return [table.ready, () => table.close()]
  },
  ({ cluster, active, ending }) => [
    cluster.upstream({ topic: 'outbox', send: active, signal: ending.signal }),
    () => ending.abort(),
  ],
  ({ cluster, ending }) => {
    const opening = openQueues(cluster, { signal: ending.signal })
    return [opening, () => Promise.all([ending.abort(), opening.then((queues) => queues.close(), String)])]
  },
]

test(
  'random orders of starts and ends leave no member and no connection',
  { timeout: COUNT * 30_000, tags: ['more'] },
  async (t) => {
    for (let seed = FIRST; seed < FIRST + COUNT; seed++) {
      const random = seeded(seed)
      const cluster = await open(t, ONE_BROKER)
      const connections = countConnections(cluster)
      const kafka = cluster.kafka({ logLevel: 0 })
      const problems = []
      const expected = (error) =>
        /abort|stopped|closed|disconnected|has ended/i.test(error) || problems.push(String(error))
      const tasks = async () => {
        for (let left = random(2 ** random(14)); left > 0; left--) await nextTask()
      }
      async function mount(effect) {
        for (let run = 0; run < 3 && !cluster.closed.aborted; run++) {
          let isMounted = true
          const active = () => isMounted || problems.push('a record went to an effect that was cleaned up')
          const [start, cleanUp] = effect({ cluster, kafka, active, ending: new AbortController() })
          const started = start.catch(expected)
          await Promise.race([tasks(), started])
          isMounted = false
          calls.push(started, cleanUp(), cleanUp())
        }
      }
      const calls = []
      const closesEarly = seed % 4 === 0
      await Promise.all([...EFFECTS.map(mount), closesEarly && tasks().then(() => cluster.close())])
      await Promise.all(calls)
      assert.deepEqual(problems, [], `seed ${seed}`)
      await until(`no connection is left with seed ${seed}`, () => connections.open.size === 0)
      if (closesEarly) continue
      const admin = kafka.admin()
      const ids = (await admin.listGroups()).groups.map(({ groupId }) => groupId)
      let left = []
      await until(
        () => `${left} have no members with seed ${seed}`,
        async () => {
          const { groups } = await admin.describeGroups(ids)
          left = groups.flatMap(({ groupId, members }) => (members.length > 0 ? groupId : []))
          return left.length === 0
        },
      )
      await cluster.close()
    }
  },
)
