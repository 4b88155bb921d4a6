// Where a consumer without `fromBeginning` begins: once, and then never later.
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { until } from '../../support/node.mjs'
import { groupId, nextEvent, start } from './consumers.mjs'

const topic = 'orders'

/** A handler that notes each record as 'partition:offset'. */
function noting() {
  const handled = new Set()
  const eachMessage = async ({ partition, message }) => void handled.add(`${partition}:${message.offset}`)
  /** Waits for as many records, and compares them. */
  const expect = async (...records) => {
    await until(`${records} are handled`, () => handled.size >= records.length)
    assert.deepEqual([...handled].sort(), records)
  }
  return { eachMessage, expect }
}

const PROTOCOLS = {
  classic: {},
  cooperative: { partitionAssigners: ['cooperative-sticky'] },
  consumer: { groupProtocol: 'consumer' },
}

describe('start positions', { concurrency: 3 }, () => {
  for (const [protocol, options] of Object.entries(PROTOCOLS))
    for (const autoCommit of [true, false])
      test(`in a ${protocol} group with autoCommit ${autoCommit}, later members begin where the first did`, async (t) => {
        const { send, member } = await start(t, [`${topic}:2`])
        await send(topic, [0, 1], 2)
        const { eachMessage, expect } = noting()

        const first = await member({ topic }, options)
        await first.run({ autoCommit, eachMessage })
        first.pause([{ topic }])
        await send(topic, [0, 1], 1)

        const second = await member({ topic }, options)
        let partitions = []
        second.on(second.events.GROUP_JOIN, ({ payload }) => (partitions = payload.memberAssignment[topic] ?? []))
        await second.run({ autoCommit, eachMessage })
        await until('the second member has a partition', () => partitions.length === 1)
        await first.disconnect()
        await expect('0:2', '1:2')
      })

  test('with manual commits, a later member begins at the offset that the first has sought', async (t) => {
    const { send, member, committed } = await start(t, [`${topic}:1`])
    await send(topic, [0], 5)
    const { eachMessage, expect } = noting()
    const first = await member({ topic })
    await first.run({ autoCommit: false, eachMessage })
    first.pause([{ topic }])
    first.seek({ topic, partition: 0, offset: '3' })

    await (await member({ topic })).run({ autoCommit: false, eachMessage })
    await first.disconnect()
    await expect('0:3', '0:4')
    assert.equal(await committed(topic), '3')
  })

  test('with manual commits, a member stores the starts of the partitions that it keeps in a rebalance', async (t) => {
    const { send, member, committed } = await start(t, [`${topic}:2`])
    await send(topic, [0, 1], 2)
    const options = { autoCommit: false, eachMessage: async () => {} }

    await (await member({ topic }, PROTOCOLS.consumer)).run(options)
    await (await member({ topic }, PROTOCOLS.consumer)).run(options)
    await until('both starts are stored', async () => (await committed(topic)) === '2,2')
  })

  test('with automatic commits the start is stored before any record, and no event reports it', async (t) => {
    const { send, member, committed } = await start(t, [`${topic}:2`])
    await send(topic, [0], 3)
    const consumer = await member({ topic })
    const firstCommit = nextEvent(consumer, 'COMMIT_OFFSETS')

    await consumer.run({ eachMessage: async () => {} })
    await until('the starts are stored', async () => (await committed(topic)) === '3,0')
    await send(topic, [0], 1)
    assert.deepEqual((await firstCommit).topics, [{ topic, partitions: [{ partition: 0, offset: '4' }] }])
  })

  test('without automatic commits a lone consumer keeps its start between runs, and stores nothing', async (t) => {
    const { send, member, committed } = await start(t, [topic])
    await send(topic, [0], 2)
    const { eachMessage, expect } = noting()
    const consumer = await member({ topic })

    await consumer.run({ autoCommit: false, eachMessage })
    await consumer.stop()
    await send(topic, [0], 1)
    await consumer.run({ autoCommit: false, eachMessage })
    await expect('0:2')
    await consumer.stop()
    assert.equal(await committed(topic), '-1')
  })

  test('a start never overwrites an offset that a transaction has committed', async (t) => {
    const { kafka, send, member, committed } = await start(t, [`${topic}:2`])
    const producer = kafka.producer({ transactionalId: 'invoicing' })
    const eachMessage = async ({ partition, message }) => {
      const transaction = await producer.transaction()
      const partitions = [{ partition, offset: Number(message.offset) + 1 }]
      await transaction.sendOffsets({ consumerGroupId: groupId, topics: [{ topic, partitions }] })
      await transaction.commit()
    }

    await (await member({ topic })).run({ autoCommit: false, eachMessage })
    await send(topic, [0], 1)
    await until('the transaction has committed', async () => (await committed(topic)) === '1,-1')
    await (await member({ topic })).run({ autoCommit: false, eachMessage: async () => {} })
    assert.equal(await committed(topic), '1,0')
  })

  test('a consumer without a group keeps its start over a crash, but not between runs', async (t) => {
    const { kafka, send } = await start(t, [`${topic}:2`])
    const { eachMessage, expect } = noting()
    let isDown = true
    const restartOnFailure = async () => {
      isDown = false
      await send(topic, [1], 1)
      return true
    }

    const consumer = kafka.consumer({ topic, retry: { retries: 0, initialRetryTime: 1, restartOnFailure } })
    await consumer.run({ eachMessage: (record) => (isDown ? Promise.reject(new Error('down')) : eachMessage(record)) })
    await send(topic, [0], 1)
    await expect('0:0', '1:0')

    await consumer.stop()
    await send(topic, [0], 1)
    await consumer.run({ eachMessage })
    await send(topic, [0], 1)
    await expect('0:0', '0:2', '1:0')
  })

  for (const kind of ['a group', 'no group'])
    test(`with ${kind}, a topic and partitions that appear later are read from their start`, async (t) => {
      const { kafka, admin, send, member } = await start(t, [])
      const { eachMessage, expect } = noting()
      const options = { allowAutoTopicCreation: false }
      const consumer = kind === 'a group' ? await member({ topic }, options) : kafka.consumer({ topic, ...options })
      // Without a group, `run` waits for the topic.
      const running = consumer.run({ eachMessage })
      await nextEvent(consumer, 'FETCH')

      await admin.createTopics({ topics: [{ topic }] })
      await send(topic, [0], 1)
      await running
      await expect('0:0')

      await admin.createPartitions({ topicPartitions: [{ topic, count: 3 }] })
      await send(topic, [1, 2], 1)
      await expect('0:0', '1:0', '2:0')
    })

  test('a member that joins after a topic has grown reads the new partition from its start, too', async (t) => {
    const { admin, send, member, committed } = await start(t, [topic])
    const { eachMessage, expect } = noting()
    let mayFinish = false
    let isBusy = false
    const slow = async (record) => {
      isBusy = true
      await until('the handler may finish', () => mayFinish)
      await eachMessage(record)
    }
    await (await member({ topic })).run({ eachMessage: slow })
    await send(topic, [0], 1)
    await until('the handler is busy', () => isBusy)

    // The busy handler holds up the rebalance, so the first member never has the new partition.
    await admin.createPartitions({ topicPartitions: [{ topic, count: 2 }] })
    await send(topic, [1], 1)
    await until('its start is stored', async () => (await committed(topic)) === '0,0')
    const joining = (await member({ topic })).run({ eachMessage })
    mayFinish = true
    await joining
    await expect('0:0', '1:0')
  })

  test('progress in a deleted topic is not committed for its successor', async (t) => {
    const { admin, send, member } = await start(t, [topic])
    const { eachMessage, expect } = noting()
    let old = 0
    let mayFinish = false
    const handle = async (record) => {
      if (record.message.value.text() === 'new') return eachMessage(record)
      if (++old === 3) await until('the handler may finish', () => mayFinish)
    }
    const first = await member({ topic })
    await first.run({ eachMessage: handle })
    await send(topic, [0], 3, 'old')
    await until('the handler has the last record', () => old === 3)

    await admin.deleteTopics({ topics: [topic] })
    await admin.createTopics({ topics: [{ topic }] })
    await send(topic, [0], 4, 'new')
    const stopping = first.stop()
    mayFinish = true
    await stopping
    await (await member({ topic, fromBeginning: true })).run({ eachMessage: handle })
    await expect('0:0', '0:1', '0:2', '0:3')
  })

  test('a topic that is recreated just before a disconnect is read from its start', async (t) => {
    const { admin, member, committed } = await start(t, [topic])
    for (let round = 0; round < 4; round++) {
      const consumer = await member({ topic })
      await consumer.run({ eachMessage: async () => {} })

      await admin.deleteTopics({ topics: [topic] })
      await admin.createTopics({ topics: [{ topic }] })
      await consumer.disconnect()
      assert.equal(await committed(topic), '0')
    }
  })

  for (const [groupProtocol, fromBeginning] of [
    ['classic', false],
    ['consumer', false],
    ['classic', true],
  ])
    test(`a ${groupProtocol} group with fromBeginning ${fromBeginning} goes on at the log's start, and logs both offsets`, async (t) => {
      const { admin, send, member, committed, logged } = await start(t, [topic])
      await send(topic, [0], 14)
      await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '10' }] })
      await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '11' }] })

      const { eachMessage, expect } = noting()
      await (await member({ topic, fromBeginning }, { groupProtocol })).run({ eachMessage })
      await until('the group is at the end', async () => (await committed(topic)) === '14')
      await expect('0:11', '0:12', '0:13')
      assert.equal(logged.length, 1)
      assert.match(logged[0], /Offset 10 of orders-0 is out of range.* offset 11 and skips 1 /)
    })

  for (const [kind, options] of Object.entries({ with: {}, without: { groupId: undefined, topic } }))
    test(`a running consumer ${kind} a group that a deletion overtakes gets the records that are left`, async (t) => {
      const { admin, send, member } = await start(t, [topic])
      const { eachMessage, expect } = noting()
      const consumer = await member({ topic }, options)
      await consumer.run({ eachMessage })
      await send(topic, [0], 1)
      await expect('0:0')

      consumer.pause([{ topic }])
      await send(topic, [0], 4)
      await admin.deleteTopicRecords({ topic, partitions: [{ partition: 0, offset: '3' }] })
      // This drops what a fetch in flight has brought.
      consumer.seek({ topic, partition: 0, offset: '1' })
      consumer.resume([{ topic }])
      await expect('0:0', '0:3', '0:4')
    })

  test("a position beyond the log's end moves to that end, with a warning", async (t) => {
    const { admin, send, member, logged } = await start(t, [topic])
    await send(topic, [0], 3)
    await admin.setOffsets({ groupId, topic, partitions: [{ partition: 0, offset: '10' }] })

    const { eachMessage, expect } = noting()
    await (await member({ topic })).run({ eachMessage })
    await until('the consumer warns', () => logged.length > 0)
    assert.match(logged[0], /Offset 10 of orders-0 is out of range.* offset 3\. The log ends before/)
    await send(topic, [0], 1)
    await expect('0:3')
  })
})
