// Lets something happen at a consumer's n-th record, for each way to consume, and compares the records that handlers
// have processed with the group's committed offsets, and with the records that the group's next member gets.
import { createCluster } from '/sdk/index.js'
import { untilWith } from '../until.js'

const TOPIC = 'records'
const PARTITIONS = 2
/** Number of records per partition, produced in two batches. */
const RECORDS = 6

/** The ways to consume. Each calls `record(partition, offset)` for each record, which resolves when the record is processed. */
const MODES = {
  eachMessage: (consumer, record) =>
    consumer.run({
      eachMessage: async ({ partition, message }) => {
        await record(partition, message.offset)
      },
    }),
  eachBatch: (consumer, record) =>
    consumer.run({
      eachBatchAutoResolve: false,
      eachBatch: async ({ batch, resolveOffset, isRunning, isStale, heartbeat }) => {
        for (const message of batch.messages) {
          if (!isRunning() || isStale()) break
          await record(batch.partition, message.offset)
          resolveOffset(message.offset)
          await heartbeat()
        }
      },
    }),
  concurrently: (consumer, record) =>
    consumer.run({
      partitionsConsumedConcurrently: PARTITIONS,
      eachMessage: async ({ partition, message }) => {
        await record(partition, message.offset)
      },
    }),
  iterator: (consumer, record) => {
    ;(async () => {
      for (;;) {
        try {
          for await (const { partition, message } of consumer) {
            if ((await record(partition, message.offset)) === 'break') return
          }
          return
        } catch (error) {
          // After an exception in its body, the loop can be started again.
          if (error.message !== 'the handler failed') throw error
        }
      }
    })().catch((error) => {
      consumer.failure = error
    })
  },
}

/** What happens at the n-th record. `driven`: the state of `drive`. The record's handler returns the result. */
const ACTIONS = {
  nothing: async () => {},
  break: async (driven) => {
    driven.left = true
    return 'break'
  },
  throw: async () => {
    throw new Error('the handler failed')
  },
  stop: async (driven) => {
    driven.left = true
    driven.consumer.stop()
  },
  disconnect: async (driven) => {
    driven.left = true
    driven.consumer.disconnect()
  },
  seekBack: async (driven, partition) => {
    driven.expected = { partition, offset: 0 }
    driven.consumer.seek({ topic: TOPIC, partition, offset: 0 })
  },
  seekForward: async (driven, partition, offset) => {
    const to = RECORDS - 1
    if (offset >= to) return
    driven.expected = { partition, offset: to }
    for (let skipped = offset; skipped < to; skipped++) driven.finished.add(`${partition}-${skipped}`)
    driven.consumer.seek({ topic: TOPIC, partition, offset: String(to) })
  },
  pause: async (driven, partition) => {
    driven.paused = partition
    driven.consumer.pause([{ topic: TOPIC, partitions: [partition] }])
    // The handler ends soon; the other partition continues.
    driven.later = until('the other partition to be read', () => driven.finishedOf(1 - partition) === RECORDS).then(
      () => {
        driven.paused = null
        driven.consumer.resume([{ topic: TOPIC, partitions: [partition] }])
      },
    )
  },
  rebalance: async (driven) => {
    driven.second = driven.kafka.consumer({
      groupId: driven.groupId,
      heartbeatInterval: 50,
      groupProtocol: driven.protocol,
    })
    await driven.second.subscribe({ topic: TOPIC, fromBeginning: true })
    const joined = driven.second.run({
      eachMessage: async ({ partition, message }) => {
        driven.handed.push(`${partition}-${message.offset}`)
        driven.finished.add(`${partition}-${message.offset}`)
      },
    })
    driven.later = joined
  },
}

const until = untilWith({ timeoutMs: 20_000, pauseMs: 2 })

export async function prepare(options = {}) {
  const cluster = await createCluster({
    name: `consuming-${Math.random().toString(36).slice(2)}`,
    brokers: 1,
    storage: 'memory',
    config: { 'group.initial.rebalance.delay.ms': 0 },
    ...options,
  })
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic: TOPIC, numPartitions: PARTITIONS }] })
  const producer = kafka.producer()
  for (let half = 0; half < 2; half++) {
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const values = Array.from({ length: RECORDS / 2 }, (_, n) => ({
        value: `${partition}-${(half * RECORDS) / 2 + n}`,
        partition,
      }))
      await producer.send({ topic: TOPIC, messages: values })
    }
  }
  await producer.disconnect()
  return cluster
}

/** Runs one case. Returns what is wrong with its result. @returns {Promise<string[]>} */
export async function drive(cluster, modeName, actionName, point, protocol = 'classic') {
  const wrong = []
  const kafka = cluster.kafka()
  const groupId = `${protocol}-${modeName}-${actionName}-${point}`
  const driven = {
    kafka,
    protocol,
    groupId,
    handed: [],
    finished: new Set(),
    left: false,
    expected: null,
    paused: null,
    later: null,
    second: null,
    consumer: kafka.consumer({
      groupId,
      heartbeatInterval: 50,
      retry: { initialRetryTime: 10 },
      groupProtocol: protocol,
    }),
    finishedOf: (partition) => [...driven.finished].filter((place) => place.startsWith(`${partition}-`)).length,
  }
  let count = 0
  const record = async (partition, offset) => {
    const place = `${partition}-${offset}`
    // eachBatch keeps its batch to the end.
    if (driven.paused === partition && modeName !== 'eachBatch')
      wrong.push(`${place} was handed over though its partition is paused`)
    if (driven.expected?.partition === partition) {
      if (Number(offset) !== driven.expected.offset)
        wrong.push(`after the seek ${place} came, not ${driven.expected.offset}`)
      driven.expected = null
    }
    driven.handed.push(place)
    // Lets other partitions continue.
    await new Promise((resolve) => setTimeout(resolve))
    const outcome = ++count === point ? await ACTIONS[actionName](driven, partition, Number(offset)) : undefined
    // If the loop's body was left, the record is not processed.
    if (!(modeName === 'iterator' && driven.left)) driven.finished.add(place)
    return outcome
  }
  await driven.consumer.subscribe({ topic: TOPIC, fromBeginning: true })
  await MODES[modeName](driven.consumer, record)
  const all = PARTITIONS * RECORDS
  await until(
    () => `all records; finished: ${[...driven.finished]}`,
    () => driven.left || driven.finished.size === all,
  )
  if (driven.expected)
    await until(
      () => `the record that was sought: ${JSON.stringify(driven.expected)}`,
      () => !driven.expected,
    )
  await driven.later
  await driven.consumer.stop()
  await driven.second?.stop()
  if (driven.consumer.failure) wrong.push(`the loop failed: ${driven.consumer.failure.message}`)

  const admin = kafka.admin()
  const [{ partitions }] = await admin.fetchOffsets({ groupId, topics: [TOPIC] })
  const committed = partitions.map(({ offset }) => Math.max(0, Number(offset)))
  committed.forEach((end, partition) => {
    for (let offset = 0; offset < RECORDS; offset++) {
      const place = `${partition}-${offset}`
      if (offset < end && !driven.finished.has(place))
        wrong.push(`${place} was not finished, and is committed (${end})`)
    }
    let done = 0
    while (driven.finished.has(`${partition}-${done}`)) done++
    if (end < done && actionName !== 'seekBack')
      wrong.push(`partition ${partition} is finished up to ${done}, and committed to ${end}`)
  })
  if (
    ['nothing', 'pause', 'rebalance', 'stop', 'disconnect'].includes(actionName) &&
    new Set(driven.handed).size !== driven.handed.length
  ) {
    wrong.push(`handed over twice: ${driven.handed}`)
  }

  // The group's next member gets exactly the records that are not committed.
  const rest = []
  const next = kafka.consumer({ groupId })
  await next.subscribe({ topic: TOPIC, fromBeginning: true })
  await next.run({
    eachMessage: async ({ partition, message }) => {
      rest.push(`${partition}-${message.offset}`)
    },
  })
  const left = committed.flatMap((end, partition) =>
    Array.from({ length: RECORDS - end }, (_, n) => `${partition}-${end + n}`),
  )
  await until(
    () => `the rest: ${left}; came: ${rest}`,
    () => rest.length >= left.length,
  )
  await next.disconnect()
  if (String(rest.sort()) !== String(left.sort())) wrong.push(`the next member was given ${rest}, not ${left}`)
  const seen = new Set([...driven.finished, ...rest])
  if (seen.size !== all) wrong.push(`${all - seen.size} records were never finished`)
  await admin.disconnect()
  return wrong.map((what) => `${protocol}, ${modeName}, ${actionName} at record ${point}: ${what}`)
}

export const modes = Object.keys(MODES)
export const actions = Object.keys(ACTIONS)

/** Closes the cluster during a handler. After reopening it, all unprocessed records must be delivered. @returns {Promise<string[]>} */
export async function close(modeName, point) {
  const wrong = []
  const name = `closing-${modeName}-${point}`
  const cluster = await prepare({ name, storage: 'indexeddb' })
  const finished = new Set()
  let count = 0
  const consumer = cluster.kafka().consumer({ groupId: 'g' })
  consumer.on(consumer.events.CRASH, () => {})
  await consumer.subscribe({ topic: TOPIC, fromBeginning: true })
  let closed = null
  await MODES[modeName](consumer, async (partition, offset) => {
    await new Promise((resolve) => setTimeout(resolve))
    if (++count === point) closed = cluster.close()
    if (!closed) finished.add(`${partition}-${offset}`)
  })
  await until(
    () => `record ${point}`,
    () => Boolean(closed),
  )
  await closed
  const again = await createCluster({ name })
  const admin = again.kafka().admin()
  const found = await admin.fetchOffsets({ groupId: 'g', topics: [TOPIC] })
  found[0].partitions.forEach(({ offset: end }, partition) => {
    for (let offset = 0; offset < Number(end); offset++) {
      if (!finished.has(`${partition}-${offset}`))
        wrong.push(`${modeName}, closed at record ${point}: ${partition}-${offset} is committed`)
    }
  })
  await again.destroy()
  return wrong
}

/** Runs two consumers without a group, which must leave no group behind. */
export async function follow() {
  const cluster = await prepare()
  const kafka = cluster.kafka()
  const live = []
  const all = []
  const tail = kafka.consumer({ topic: TOPIC })
  await tail.run({
    eachMessage: async ({ message }) => {
      live.push(message.value.toString())
    },
  })
  const messages = [0, 1].map((partition) => ({ partition, value: `${partition}-live` }))
  await kafka.producer().send({ topic: TOPIC, messages })
  await until('the new records', () => live.length >= 2)
  for await (const { message } of kafka.consumer({ topic: TOPIC, from: 'beginning' })) {
    all.push(message.value.toString())
    if (all.length === PARTITIONS * (RECORDS + 1)) break
  }
  const commit = await tail.commitOffsets([{ topic: TOPIC, partition: 0, offset: '1' }]).catch(({ name }) => name)
  await tail.disconnect()
  const { groups } = await kafka.admin().listGroups()
  const refused = /** @type {any[]} */ ([{}, { groupId: 'g', topic: TOPIC }, { topic: TOPIC, from: 'here' }]).map(
    (options) => {
      try {
        return kafka.consumer(options)
      } catch (error) {
        return error.option
      }
    },
  )
  await cluster.close()
  return { live: live.sort(), all: new Set(all).size, commit, groups, refused }
}
