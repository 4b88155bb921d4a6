// Tables and outboxes with records in each stored state, in Node or in a page. Each key names its case.

export const OPTIONS = { brokers: 3, config: { 'default.replication.factor': 3, 'log.cleaner.backoff.ms': 200 } }

const FROM_SERVER = { upstream: false }
const HOUR_MS = 3_600_000
const REFUSED = 422
const UNAVAILABLE = 503
const OUTBOXES = {
  todos: {},
  scores: { mixKeys: true },
  orders: { deadLetterTopic: 'refused-orders' },
}
const TABLES = { todos: { decode: 'json' }, scores: { decode: 'json' }, settings: {} }

const upstream = (cluster, topic, options) =>
  cluster.upstream({ topic, persist: false, logLevel: 0, ...OUTBOXES[topic], ...options })

const tableOf = (cluster, topic) => cluster.kafka().table({ topic, ...TABLES[topic] })

/** An outbox, and the steps that bring a change into each state. */
async function outboxOf(cluster, topic, until) {
  const answers = new Map()
  let requests = 0
  const outbox = await upstream(cluster, topic, {
    retry: { initialRetryTime: HOUR_MS, maxRetryTime: HOUR_MS },
    send([{ key }]) {
      requests++
      return new Response(null, answers.get(key?.text() ?? null))
    },
  })
  const idOf = async (key) => (await outbox.failed()).find((record) => record.key?.text() === key)?.id

  /** Makes a change, and waits until the server has got it. */
  async function answered(key, answer, change) {
    const before = requests
    answers.set(key, answer)
    await change()
    await until(`${key} is sent`, () => requests > before)
  }
  return {
    outbox,
    idOf,
    answered,
    async delivered(key, change) {
      const { delivered } = outbox.getSnapshot()
      await answered(key, { status: 200 }, change)
      await until(`${key} is delivered`, () => outbox.getSnapshot().delivered > delivered)
    },
    async failed(key, change) {
      const { deadLetters } = outbox.getSnapshot()
      await answered(key, { status: REFUSED }, change)
      await until(`${key} has failed`, () => outbox.getSnapshot().deadLetters > deadLetters)
    },
    waiting: (key, change) => answered(key, { status: UNAVAILABLE }, change),
  }
}

/** A table of three partitions. */
async function fillTodos(cluster, until) {
  const todos = tableOf(cluster, 'todos')
  const { outbox, idOf, delivered, failed, waiting } = await outboxOf(cluster, 'todos', until)
  const put = (key, edit) => () => todos.put(key, { edit })
  const remove = (key) => () => todos.delete(key)
  const retry = (key) => async () => outbox.retry(await idOf(key))
  const fromServer = (key) => todos.put(key, { edit: 'server' }, FROM_SERVER)

  for (const key of ['delivered', 'edited', 'deleted', 'deleted by server', 'failed delete', 'waiting delete'])
    await delivered(key, put(key, 1))
  await delivered('edited', put('edited', 2))
  await delivered('deleted', remove('deleted'))
  await todos.delete('deleted by server', FROM_SERVER)
  for (const key of ['from server', 'waiting over server']) await fromServer(key)

  for (const key of [
    ...['failed', 'failed twice', 'retried', 'retrying', 'cancelled', 'replaced', 'replaced by waiting'],
    ...['replaced by failed', 'server over failed', 'server delete over failed'],
  ])
    await failed(key, put(key, 1))
  await failed('failed delete', remove('failed delete'))
  await failed('failed twice', retry('failed twice'))
  await delivered('retried', retry('retried'))
  await outbox.cancel(await idOf('cancelled'))
  await delivered('replaced', put('replaced', 2))
  await failed('replaced by failed', put('replaced by failed', 2))
  await fromServer('server over failed')
  await todos.delete('server delete over failed', FROM_SERVER)

  await waiting('retrying', retry('retrying'))
  await waiting('replaced by waiting', put('replaced by waiting', 2))
  await waiting('waiting delete', remove('waiting delete'))
  for (const key of ['waiting', 'several', 'waiting over server', 'server over waiting', 'server delete over waiting'])
    await waiting(key, put(key, 1))
  for (const change of [put('several', 2), remove('several'), put('several', 3)]) await change()
  await fromServer('server over waiting')
  await todos.delete('server delete over waiting', FROM_SERVER)

  // Only the metadata of the commit says that the outbox is done with these.
  for (const key of [1, 2, 3].map((n) => `delivered behind waiting ${n}`)) await delivered(key, put(key, 1))
  await failed('failed behind waiting', put('failed behind waiting', 1))

  await outbox.stop()
  await todos.put('안 보냄', { edit: 1 })
  await fromServer('from server at last')
}

/** A table whose delivered changes are compacted, so that its offsets have gaps. */
async function fillScores(cluster, until) {
  let isCompacted = false
  cluster.on('event', ({ type }) => (isCompacted ||= type === 'logCompacted'))
  const scores = tableOf(cluster, 'scores')
  const { outbox, delivered, failed, waiting } = await outboxOf(cluster, 'scores', until)

  await delivered('first', () => scores.put('first', 0))
  for (let score = 1; score <= 30; score++) await delivered('delivered', () => scores.put('delivered', score))
  await until('scores is compacted', () => isCompacted)
  for (const key of ['failed', 'replaced']) await failed(key, () => scores.put(key, 1))
  await delivered('replaced', () => scores.put('replaced', 2))
  await waiting('waiting', () => scores.put('waiting', 1))
  await scores.put('waiting', 2)
  await outbox.stop()
}

/** An outbox without a table, in which a later record replaces no earlier one. */
async function fillOrders(cluster, until) {
  const producer = cluster.kafka().producer()
  const { outbox, idOf, answered, delivered, failed, waiting } = await outboxOf(cluster, 'orders', until)
  const send =
    (key, value, headers = /** @type {object} */ ({ by: '안나' })) =>
    () =>
      producer.send({ topic: 'orders', messages: [{ key, value, headers, ...(key === null && { partition: 0 }) }] })

  await delivered('delivered', send('delivered', 'tea'))
  for (const key of ['failed', 'cancelled', 'retrying']) await failed(key, send(key, 'tea'))
  await failed('failed', send('failed', 'jam'))
  await delivered('failed', send('failed', 'cake'))
  await outbox.cancel(await idOf('cancelled'))
  await waiting('retrying', async () => outbox.retry(await idOf('retrying')))
  for (const key of ['several', null]) await waiting(key, send(key, 'tea'))
  await send('several', 'from server', { __upstream: 'false' })()
  for (const key of ['several', null]) await send(key, 'jam')()
  await answered('held', { status: UNAVAILABLE, headers: { 'retry-after': '5' } }, send('held', 'tea'))
  await until('the outbox is held', () => outbox.getSnapshot().retryAt)

  await outbox.stop()
  await send('untried', 'tea')()
}

export async function fill(cluster, until) {
  const compacting = Object.entries({ 'segment.bytes': '1024', 'min.cleanable.dirty.ratio': '0' })
  const topics = [
    { topic: 'todos', numPartitions: 3 },
    { topic: 'scores', numPartitions: 1, configEntries: compacting.map(([name, value]) => ({ name, value })) },
    { topic: 'orders', numPartitions: 2 },
  ]
  await cluster.kafka().admin().createTopics({ topics })
  for (const fillOne of [fillTodos, fillScores, fillOrders]) await fillOne(cluster, until)

  const settings = tableOf(cluster, 'settings')
  for (const [key, value] of Object.entries({ theme: 'light', language: '한국어', deleted: 'soon' }))
    await settings.put(key, value)
  await settings.put('theme', 'dark')
  await settings.delete('deleted')
}

async function rowsOf(cluster) {
  const all = {}
  for (const topic in TABLES) {
    const table = tableOf(cluster, topic)
    await table.ready
    const rows = [...table.getSnapshot().rows].map(([key, row]) => [key, TABLES[topic].decode ? row : String(row)])
    all[topic] = Object.fromEntries(rows)
    await table.close()
  }
  return all
}

const plain = ({ id, key, value, headers, tries, error }) =>
  JSON.parse(JSON.stringify({ id, key, value, headers, tries, error: error?.message }))

/** The order of different keys is not promised. */
const byKey = (records) => Object.fromEntries(records.map(({ key }) => [key, records.filter((one) => one.key === key)]))

/** What an outbox shows and sends when its server is back, and then after a retry of each failed record. */
async function drain(cluster, topic, until) {
  let comeBack
  const server = new Promise((resolve) => (comeBack = resolve))
  const received = []
  const send = (records) => server.then(() => received.push(...records.map(plain)) > 0)
  const outbox = await upstream(cluster, topic, { send })
  const failed = (await outbox.failed()).map(plain)
  const { waiting, failed: failedCount } = outbox.getSnapshot()

  comeBack()
  await until(`nothing waits in ${topic}`, () => outbox.getSnapshot().waiting === 0)
  const sent = byKey(received.splice(0))

  const notRetried = {}
  for (const { id, key } of failed) {
    const result = await outbox.retry(id).catch((error) => error.coded?.code ?? Promise.reject(error))
    if (result === true) continue
    notRetried[key] = result || 'discarded'
    await outbox.cancel(id)
  }
  await outbox.flush({ timeout: 60_000 })
  await outbox.stop()
  return { counts: { waiting, failed: failedCount }, failed, sent, retried: byKey(received), notRetried }
}

export async function read(cluster, until) {
  const rows = await rowsOf(cluster)
  const outboxes = {}
  for (const topic in OUTBOXES) outboxes[topic] = await drain(cluster, topic, until)
  return { rows, outboxes, rowsAfterwards: await rowsOf(cluster) }
}
