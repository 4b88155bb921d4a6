// An app that uploads photos, for tabs of different versions.
import { openQueues } from '/sdk/amqp.js'
import { createCluster } from '/sdk/index.js'
import { openJobs } from '/sdk/jobs.js'

const PHOTO_BYTES = 300_000
const uploaded = []
let cluster
let jobs
/** The code of the last change of the owner. */
let change

export async function open(options = {}) {
  cluster = await createCluster({ name: 'album', brokers: 1, ...options })
  cluster.on('event', ({ type, coded }) => type === 'ownerChanged' && (change = coded.cause?.code ?? coded.code))
  // An update must not cost a job its only attempt.
  jobs = await openJobs(cluster, 'uploads', { attempts: 1 })
  await cluster
    .kafka()
    .admin()
    .createTopics({ topics: [{ topic: 'captions', numPartitions: 1 }] })
}

export const role = () => cluster.role
export const closedFor = () => ({ code: cluster.closed.reason?.coded.code, change })
export const close = () => cluster.close()
export const destroy = () => cluster.destroy()
export const counts = () => jobs.counts()
export const uploads = () => uploaded.toSorted()

/** Adds a photo whose bytes are all `number`, and a record with that number. */
export async function add(number) {
  const file = new File([new Uint8Array(PHOTO_BYTES).fill(number)], 'photo.jpg')
  await jobs.add({ number, file })
  await cluster
    .kafka()
    .producer()
    .send({ topic: 'captions', messages: [{ value: String(number) }] })
}

export async function captions() {
  const kafka = cluster.kafka()
  const [{ high }] = await kafka.admin().fetchTopicOffsets('captions')
  const numbers = []
  for await (const { message } of kafka.consumer({ topic: 'captions', from: 'earliest' })) {
    numbers.push(Number(new TextDecoder().decode(message.value)))
    if (Number(message.offset) + 1 === Number(high)) break
  }
  return numbers
}

export function work() {
  jobs.work(async ({ data: { number, file } }) => {
    const bytes = new Uint8Array(await file.arrayBuffer())
    const isWhole = bytes.length === PHOTO_BYTES && bytes.every((byte) => byte === number)
    uploaded.push(isWhole ? number : `${number} is damaged`)
  })
}

/** Resolves when an upload has begun that only its signal ends. */
export function beginUpload() {
  return new Promise((begun) => {
    jobs.work(({ signal }) => {
      begun(undefined)
      return new Promise((_, reject) => signal.addEventListener('abort', () => reject(signal.reason)))
    })
  })
}

const LIKES = { queues: [{ name: 'likes', vhost: '/', durable: true, arguments: {} }] }
const order = (value) => ({ topic: 'orders', messages: [{ value }] })
let socket
let transaction
let worker

function orderInWorker(message, transfer = []) {
  worker.postMessage(message, transfer)
  return new Promise((resolve) => (worker.onmessage = ({ data }) => resolve(data)))
}

/** Leaves work unfinished in an outbox, a transaction, a lent worker and a queue, and has an AMQP socket open. */
export async function beginWork() {
  const kafka = cluster.kafka()
  await kafka.admin().createTopics({ topics: [{ topic: 'orders', numPartitions: 1 }] })
  await kafka.producer().send(order('sending'))
  await new Promise((begun) => {
    const send = (_, { signal }) =>
      new Promise((_, reject) => {
        signal.addEventListener('abort', () => reject(signal.reason))
        begun(undefined)
      })
    cluster.upstream({ topic: 'orders', send })
  })

  transaction = await kafka.producer({ transactionalId: 'checkout', transactionTimeout: 600_000 }).transaction()
  await transaction.send(order('uncommitted'))

  worker = new Worker('/pages/tabs/lent-worker.js', { type: 'module' })
  const { port } = cluster.lend()
  await orderInWorker({ port, values: ['lent'] }, [port])

  const queues = await openQueues(cluster)
  await queues.api('POST', '/api/definitions', LIKES)
  const like = { routing_key: 'likes', payload: 'liked', payload_encoding: 'string', properties: { delivery_mode: 2 } }
  await queues.api('POST', '/api/exchanges/%2F/amq.default/publish', like)
  socket = new queues.WebSocket('ws://tabmq', 'amqp')
  await new Promise((resolve) => (socket.onopen = resolve))
}

/** What the clients of `beginWork` get when they go on. */
export async function goOn() {
  const commit = await transaction.commit().then(
    () => 'committed',
    () => 'refused',
  )
  const { error } = await orderInWorker({ values: ['late'] })
  return { commit, lent: error ? 'refused' : 'sent', isSocketOpen: socket.readyState === WebSocket.OPEN }
}

/** Finishes what `beginWork` has left in another tab. */
export async function finishWork() {
  const sent = []
  await new Promise((done) => {
    const send = async (records) => {
      sent.push(...records.map(({ value }) => String(value)))
      if (sent.includes('sending') && sent.includes('lent')) done(undefined)
      return true
    }
    cluster.upstream({ topic: 'orders', send })
  })

  const queues = await openQueues(cluster)
  const get = { count: 5, ackmode: 'ack_requeue_false', encoding: 'auto' }
  const { body } = await queues.api('POST', '/api/queues/%2F/likes/get', get)
  return { sent: sent.toSorted(), likes: body.map(({ payload }) => payload) }
}
