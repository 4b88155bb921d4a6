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

/** A member of a new group. By default, its stop would wait for a handler longer than any test. */
export async function member(cluster, { requestTimeout = 3_600_000, ...options } = /** @type {any} */ ({})) {
  const kafka = cluster.kafka({ requestTimeout, logLevel: 0 })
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
export async function stopOutside(cluster, { mode, ms, call = 'disconnect' }) {
  const { consumer, committed } = await member(cluster)
  const steps = []
  await new Promise((resolve) =>
    MODES[mode](consumer, async (offset) => {
      resolve(undefined)
      await pause(ms)
      steps.push(offset)
    }),
  )
  await consumer[call]()
  return [...steps, `committed ${await committed()}`].join()
}

/** Only V8 shows who awaits a call. Elsewhere, a handler's call after an `await` takes the whole `requestTimeout`. */
const patience = (isRecognized) => ({ requestTimeout: isRecognized ? 3_600_000 : 4000 })

/** In a page. */
export async function inPage({ isV8 }) {
  const sdk = await import('/sdk/index.js')
  const cluster = await withOrders(sdk)
  const cases = Object.keys(WAITS).flatMap((wait) =>
    Object.keys(MODES)
      .filter((mode) => mode !== 'loop' || (isV8 && wait !== 'through a callback'))
      .map((mode) => ({
        mode,
        wait,
        call: 'stop',
        ...patience(isV8 || (mode === 'eachMessage' && ['directly', 'in a race'].includes(wait))),
      })),
  )
  const inside = await Promise.all(cases.map((one) => stopInside(cluster, one)))
  const outside = await Promise.all(
    ['eachMessage', 'eachBatch'].flatMap((mode) =>
      ['stop', 'disconnect'].map((call) => stopOutside(cluster, { mode, call, ms: 1500 })),
    ),
  )
  await cluster.close()

  const name = 'closed-by-handler'
  const stored = await withOrders(sdk, { name, storage: 'indexeddb' })
  const { consumer, groupId } = await member(stored, patience(isV8))
  const closed = new Promise((resolve) => stored.closed.addEventListener('abort', resolve))
  await MODES.eachMessage(consumer, async (offset) => {
    await pause()
    if (offset !== '2') return
    if (!isV8) await consumer.stop().then(() => consumer.disconnect())
    await stored.close()
  })
  await closed
  const again = await sdk.createCluster({ name })
  const afterClose = await committedBy(again, groupId)
  await again.destroy()
  return { inside: [...new Set(inside)], outside: [...new Set(outside)], afterClose }
}

/**
 * A share consumer's handler, its loop, and then the program stop it at its first record. Returns each group's start
 * offset.
 */
export async function inShareGroup({ isV8 }) {
  const cluster = await withOrders(await import('/sdk/index.js'), { profile: 'lab' })
  const kafka = cluster.kafka({ ...patience(isV8), logLevel: 0 })
  const offsets = []
  for (const groupId of ['handler', 'loop', 'outside']) {
    const worker = kafka.shareConsumer({ groupId })
    await worker.subscribe({ topic, fromBeginning: true })
    const stopped = new Promise((resolve) => worker.on(worker.events.STOP, resolve))
    const stop = () => WAITS['after an await'](() => worker.stop())
    if (groupId === 'handler') await worker.run({ eachMessage: stop })
    else if (groupId === 'outside') {
      let isFinished = false
      await new Promise((resolve) =>
        worker.run({
          async eachMessage() {
            resolve(undefined)
            await pause(1000)
            isFinished = true
          },
        }),
      )
      await worker.stop()
      if (!isFinished) throw new Error('stop has not waited for the handler')
    } else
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
