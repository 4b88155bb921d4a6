// What the tests of a browser's faulty storage run in a tab.
import { clientOf, createCluster } from '/sdk/index.js'
import { untilWith } from '../until.js'

export const until = untilWith({ timeoutMs: 60_000, pauseMs: 50 })

const faults = new BroadcastChannel('storage-fault')
const reports = new BroadcastChannel('storage-reports')
/** The messages of faulty-worker.js. */
export const heard = []
reports.onmessage = ({ data }) => heard.push(data)

export const events = []
export let cluster

export async function open(options = {}) {
  events.length = 0
  cluster = await createCluster({ name: 'test', profile: 'lab', ...options })
  cluster.on('event', (event) => event.frequent || events.push(event))
  return cluster.role
}

export const openFaulty = () => open({ topics: ['t'], workerUrl: new URL('./faulty-worker.js', import.meta.url) })

export const lent = () => clientOf(cluster.lend().port)

export async function setFault(fault) {
  heard.length = 0
  faults.postMessage(fault)
  await until('the worker has the fault', () => heard.includes('set'))
}

/** Bytes that a browser can't compress, after their name. */
export function large(name, length = 300_000) {
  const bytes = Uint8Array.from({ length }, () => Math.random() * 256)
  bytes.set(new TextEncoder().encode(`<${name}>`))
  return bytes
}

export const send = (value, options) =>
  cluster
    .kafka({ logLevel: 0 })
    .producer(options)
    .send({ topic: 't', messages: [{ value }] })

/** Collects the offsets that a new group gets. */
export async function consume() {
  const consumer = cluster.kafka({ logLevel: 0 }).consumer({ groupId: crypto.randomUUID() })
  const offsets = []
  await consumer.subscribe({ topics: ['t'], fromBeginning: true })
  await consumer.run({ eachMessage: async ({ message }) => void offsets.push(Number(message.offset)) })
  return offsets
}

/** The offsets that a new group gets, up to that of a new record. */
export async function offsetsUpToNew() {
  const [{ baseOffset }] = await send('new')
  const offsets = await consume()
  await until('the consumer has the new record', () => offsets.includes(Number(baseOffset)))
  return offsets
}

function opened(name) {
  const request = indexedDB.open(name)
  return new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
}

/** Gives some rows of the first broker a value that needs a file. */
export async function enlarge(name, choose) {
  const database = await opened('tabmq/test/1')
  const store = database.transaction(name, 'readwrite').objectStore(name)
  store.getAllKeys().onsuccess = ({ target }) => choose(target.result).forEach((key) => store.put(large(name), key))
  await new Promise((resolve) => (store.transaction.oncomplete = resolve))
  database.close()
}

/** Holds up all transactions of a broker, until the returned function is called. */
export async function holdDatabase(name) {
  const database = await opened(name)
  const store = database.transaction([...database.objectStoreNames], 'readwrite').objectStore('meta')
  let isHeld = true
  const hold = () => (isHeld ? (store.get('none').onsuccess = hold) : database.close())
  hold()
  return () => (isHeld = false)
}
