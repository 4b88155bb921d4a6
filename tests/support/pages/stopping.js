// Consumers that are stopped by their own handlers. Runs in Node and in pages, so it gets the package as an argument.

const topic = 'orders'

/** The ways to consume. Each calls `record(offset)` for each record. */
export const MODES = {
  eachMessage: (consumer, record) => consumer.run({ eachMessage: ({ message }) => record(message.offset) }),
  eachBatch: (consumer, record) =>
    consumer.run({
      eachBatchAutoResolve: false,
      async eachBatch({ batch, resolveOffset, isRunning }) {
        for (const { offset } of batch.messages) {
          if (!isRunning()) return
          await record(offset)
          resolveOffset(offset)
        }
      },
    }),
  async loop(consumer, record) {
    for await (const { message } of consumer) await record(message.offset)
  },
}

export const pause = (ms = 0) => new Promise((resolve) => setTimeout(resolve, ms))

/** The ways in which a handler waits for a call. */
export const WAITS = {
  directly: (call) => call(),
  async 'after an await'(call) {
    await pause()
    await call()
  },
  'in a chain': (call) => pause().then(call),
  'in a race': (call) => Promise.race([call(), new Promise(() => {})]),
}

/** A cluster with five records. */
export async function withOrders({ createCluster }, options) {
  const cluster = await createCluster({ storage: 'memory', ...options })
  const messages = Array.from({ length: 5 }, () => ({ value: 'two apples' }))
  await cluster.kafka().producer().send({ topic, messages })
  return cluster
}

let groups = 0

/** A member of a new group. Its stop would wait for a handler longer than any test. */
export async function member(cluster, options = {}) {
  const kafka = cluster.kafka({ requestTimeout: 3_600_000, logLevel: 0 })
  const groupId = options.groupId ?? `group-${++groups}`
  const consumer = kafka.consumer({ groupId, ...options })
  await consumer.subscribe({ topic, fromBeginning: true })
  const stopped = new Promise((resolve) => consumer.on(consumer.events.STOP, resolve))
  return { consumer, stopped, groupId, committed: () => committedBy(cluster, groupId) }
}

export async function committedBy(cluster, groupId) {
  const [{ partitions }] = await cluster
    .kafka()
    .admin()
    .fetchOffsets({ groupId, topics: [topic] })
  return partitions[0].offset
}

/** The handler of the third record awaits a call. Returns what has happened, in order. */
export async function stopInside(cluster, { mode, wait, call, ...options }) {
  const { consumer, stopped, committed } = await member(cluster, options)
  const steps = []
  consumer.on(consumer.events.STOP, () => steps.push('stopped'))
  await MODES[mode](consumer, async (offset) => {
    if (offset === '2') {
      await WAITS[wait](() => consumer[call]())
      await pause(20)
    }
    steps.push(offset)
  })
  await stopped
  return [...steps, `committed ${await committed()}`].join()
}

/** The program stops a consumer whose handler works for `ms`. Returns what has happened, in order. */
export async function stopOutside(cluster, { mode, ms }) {
  const { consumer, committed } = await member(cluster)
  const steps = []
  await new Promise((resolve) =>
    MODES[mode](consumer, async (offset) => {
      resolve(undefined)
      await pause(ms)
      steps.push(offset)
    }),
  )
  await consumer.disconnect()
  return [...steps, `committed ${await committed()}`].join()
}

/** In a page. Only V8 shows who awaits a call, so there the program may wait for a slow handler, too. */
export async function inPage({ isV8 }) {
  const sdk = await import('/sdk/index.js')
  const cluster = await withOrders(sdk)
  const cases = Object.keys(WAITS).flatMap((wait) =>
    Object.keys(MODES)
      .filter((mode) => mode !== 'loop' || (isV8 && wait !== 'through a callback'))
      .map((mode) => ({ mode, wait, call: 'stop' })),
  )
  const inside = await Promise.all(cases.map((one) => stopInside(cluster, one)))
  const outside = await stopOutside(cluster, { mode: 'eachMessage', ms: isV8 ? 1000 : 0 })
  await cluster.close()

  const name = 'closed-by-handler'
  const stored = await withOrders(sdk, { name, storage: 'indexeddb' })
  const { consumer, groupId } = await member(stored)
  const closed = new Promise((resolve) => stored.closed.addEventListener('abort', resolve))
  await MODES.eachMessage(consumer, async (offset) => {
    await pause()
    if (offset !== '2') return
    if (!isV8) await consumer.disconnect()
    await stored.close()
  })
  await closed
  const again = await sdk.createCluster({ name })
  const afterClose = await committedBy(again, groupId)
  await again.destroy()
  return { inside: [...new Set(inside)], outside, afterClose }
}

/** A share consumer's handler, and then its loop, stop it at their first record. Returns each group's start offset. */
export async function inShareGroup() {
  const cluster = await withOrders(await import('/sdk/index.js'), { profile: 'lab' })
  const kafka = cluster.kafka({ requestTimeout: 3_600_000, logLevel: 0 })
  const offsets = []
  for (const groupId of ['handler', 'loop']) {
    const worker = kafka.shareConsumer({ groupId })
    await worker.subscribe({ topic, fromBeginning: true })
    const stopped = new Promise((resolve) => worker.on(worker.events.STOP, resolve))
    const stop = () => WAITS['after an await'](() => worker.stop())
    if (groupId === 'handler') await worker.run({ eachMessage: stop })
    else
      for await (const { message } of worker) {
        await stop()
        await worker.acknowledge(message, 'accept')
      }
    await stopped
    offsets.push((await kafka.admin().fetchShareOffsets({ groupId }))[0].partitions[0].offset)
  }
  await cluster.close()
  return offsets
}
