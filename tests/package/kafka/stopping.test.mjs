// Who waits for whom when a consumer is stopped: by its handler, by a listener, or by the rest of the program.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { after, before, test } from 'node:test'
import * as sdk from '../../../dist/sdk/node.js'
import {
  MODES,
  WAITS,
  committedBy,
  member,
  pause,
  stopInside,
  stopOutside,
  withOrders,
} from '../../support/pages/kafka/stopping.js'
import { until } from '../../support/node.mjs'

const IN_TIME = { timeout: 60_000 }
/** Longer than a call waits for a handler that may be its caller, in ms. */
const SLOW_MS = 1000

/** @type {sdk.Cluster} */
let cluster
before(async () => (cluster = await withOrders(sdk)))
after(() => cluster.close())

test(
  'a handler that awaits stop or disconnect goes on, and its record is the last that is committed',
  IN_TIME,
  async () => {
    for (const wait of Object.keys(WAITS)) {
      const cases = Object.keys(MODES).flatMap((mode) => [
        { mode, wait, call: 'stop' },
        { mode, wait, call: 'disconnect', groupProtocol: 'consumer' },
      ])
      const found = await Promise.all(cases.map((one) => stopInside(cluster, one)))
      found.forEach((steps, at) => assert.equal(steps, '0,1,2,stopped,committed 3', JSON.stringify(cases[at])))
    }
  },
)

test('the rest of the program waits for a slow handler and its commit', IN_TIME, async () => {
  const modes = ['eachMessage', 'eachBatch']
  const found = await Promise.all(modes.map((mode) => stopOutside(cluster, { mode, ms: SLOW_MS })))
  assert.deepEqual(found, ['0,committed 1', '0,committed 1'])
})

test('a stop that a handler begins and does not await resolves after the commit', IN_TIME, async () => {
  const { consumer, committed } = await member(cluster)
  await new Promise((resolve) =>
    MODES.eachMessage(consumer, async () => {
      consumer.stop().then(resolve)
      await pause(SLOW_MS)
    }),
  )
  assert.equal(await committed(), '1')
})

test('a handler commits by hand after its stop', IN_TIME, async () => {
  const { consumer, stopped, committed } = await member(cluster)
  const eachMessage = async ({ topic, partition }) => {
    await consumer.stop()
    await consumer.commitOffsets([{ topic, partition, offset: '4' }])
  }
  await consumer.run({ autoCommit: false, eachMessage })
  await stopped
  assert.equal(await committed(), '4')
})

test("a handler waits for another consumer's handler, unless that one waits for it", IN_TIME, async () => {
  for (const isMutual of [false, true]) {
    const members = [await member(cluster), await member(cluster)]
    const steps = []
    let begun = 0
    const runs = members.map(({ consumer }, at) =>
      MODES.eachMessage(consumer, async () => {
        begun++
        await until('both have a record', () => begun === 2)
        if (at === 0 || isMutual) await Promise.all(members.map((one) => one.consumer.stop()))
        else await pause(SLOW_MS)
        steps.push(at)
      }),
    )
    await Promise.all([...runs, ...members.map(({ stopped }) => stopped)])
    if (!isMutual) assert.deepEqual(steps, [1, 0])
    for (const { committed } of members) assert.equal(await committed(), '1')
  }
})

test('a handler stops its consumer and runs it again', IN_TIME, async () => {
  const { consumer } = await member(cluster)
  const rest = []
  await MODES.eachMessage(consumer, async () => {
    await consumer.stop()
    await consumer.subscribe({ topic: 'orders' })
    await MODES.eachMessage(consumer, async (offset) => rest.push(offset))
  })
  await until('the second run has the other records', () => rest.join() === '1,2,3,4')
  await consumer.stop()
})

test('a record is not finished if its loop breaks, or if the program never asks for the next', IN_TIME, async () => {
  const looping = await member(cluster)
  for await (const { message } of looping.consumer) {
    if (message.offset === '0') continue
    await looping.consumer.stop()
    break
  }
  assert.equal(await looping.committed(), '1')

  const { consumer, committed, groupId } = await member(cluster)
  const records = consumer[Symbol.asyncIterator]()
  await records.next()
  await records.next()
  await consumer.stop()
  assert.deepEqual((await cluster.kafka().admin().describeGroups([groupId])).groups[0].members, [])
  assert.equal(await committed(), '1')
})

test('a listener of any event may await disconnect, and the consumer stays stopped', IN_TIME, async () => {
  const names = ['GROUP_JOIN', 'FETCH', 'START_BATCH_PROCESS', 'STOP', 'DISCONNECT', 'CRASH']
  const cases = names.map(async (name) => {
    const { consumer } = await member(cluster, { retry: { retries: 0, initialRetryTime: 0 } })
    const ended = new Promise((resolve) =>
      consumer.on(consumer.events[name], () => consumer.disconnect().then(resolve)),
    )
    await MODES.eachMessage(consumer, () => Promise.reject(new Error('the shop is closed')))
    await ended
    // A restart would begin in the next task.
    await pause(20)
    assert.throws(() => consumer.seek({ topic: 'orders', partition: 0, offset: '0' }), /not running/, name)
  })
  await Promise.all(cases)
})

test('a handler that awaits the end of its connection has its record committed first', IN_TIME, async () => {
  const brokers = await cluster.listen({ port: 0 })
  for (const mode of Object.keys(MODES)) {
    for (const disconnects of [false, true]) {
      const kafka = await sdk.connectKafka({ brokers, logLevel: 0 })
      const { consumer, stopped, groupId } = await member({ kafka: () => kafka })
      await MODES[mode](consumer, async (offset) => {
        await pause()
        if (offset !== '2') return
        if (disconnects) await consumer.disconnect()
        await kafka.close()
        await pause(20)
      })
      await stopped
      assert.equal(await committedBy(cluster, groupId), '3', mode)
      await until('the connection is closed', () =>
        kafka
          .admin()
          .listTopics()
          .then(
            () => false,
            () => true,
          ),
      )
    }
  }
})

test('a handler that awaits the end of its cluster has its record committed first', IN_TIME, async () => {
  const own = await withOrders(sdk)
  const { consumer } = await member(own)
  const steps = []
  consumer.on(consumer.events.COMMIT_OFFSETS, ({ payload }) => steps.push(payload.topics[0].partitions[0].offset))
  consumer.on(consumer.events.CRASH, () => steps.push('crash'))
  const closed = once(own.closed, 'abort')
  await MODES.eachMessage(consumer, async (offset) => offset === '2' && (await own.close()))
  await closed
  assert.equal(steps.at(-1), '3')
})
