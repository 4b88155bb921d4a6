// Steps with a cluster whose site has a small quota.
import { noise, open } from '../scenario.js'
import { untilWith } from '../until.js'

const until = untilWith({ timeoutMs: 90_000, pauseMs: 20 })
const BATCH = 10
let cluster

const isFull = () => cluster.brokers().some(({ storageFull }) => storageFull)
export const brokers = () => cluster.brokers()
export const kill = (id) => cluster.kill(id)
export const restart = (id) => cluster.start(id)
export const close = () => cluster.close()
export const hasRoom = () => until('there is room', () => !isFull())
export const remove = (topic) =>
  cluster
    .kafka()
    .admin()
    .deleteTopics({ topics: [topic], timeout: 120_000 })
export const send = (topic) =>
  cluster
    .kafka()
    .producer()
    .send({ topic, messages: [{ value: 'x' }] })

export async function start(...topics) {
  cluster = await open({ topics: topics.map((topic) => `${topic}:3:3`) })
}

/** Sends until the storage is full and a send fails. Returns the number of acked records. */
export async function fill(topic, recordBytes) {
  const producer = cluster.kafka({ logLevel: 0 }).producer({ deliveryTimeout: 2000 })
  for (let acked = 0; ;) {
    try {
      await producer.send({ topic, messages: Array.from({ length: BATCH }, () => ({ value: noise(recordBytes) })) })
      acked += BATCH
    } catch {
      if (isFull()) return acked
    }
  }
}

/** Resolves when a new group has read so many records. */
export async function read(topic, count) {
  const consumer = cluster.kafka().consumer({ groupId: crypto.randomUUID() })
  await consumer.subscribe({ topic, fromBeginning: true })
  await consumer.run({ eachMessage: async () => void count-- })
  await until('all records are read', () => count <= 0)
  await consumer.disconnect()
}

const reserveFolder = async () =>
  (await navigator.storage.getDirectory()).getDirectoryHandle('tabmq-reserve', { create: true })

/** The size of each part of the reserve, by broker and part, as in `1-0`. */
export async function reserve() {
  const sizes = {}
  for await (const [name, file] of await reserveFolder()) {
    if (file.kind !== 'file') continue
    const { size } = await file.getFile().catch(() => ({ size: 0 }))
    if (size > 0 && /\d$/.test(name)) sizes[name.slice(-3)] = size
  }
  return sizes
}

/** Keeps parts open until the page ends, as the worker of a frozen tab does. */
export async function lockReserve(...parts) {
  const folder = await reserveFolder()
  const files = await Promise.all(parts.map((part) => folder.getFileHandle(encodeURIComponent(`tabmq/test/${part}`))))
  async function lock({ data: files }) {
    // A broker that has just ended may still have one.
    for (const file of files) while (!(globalThis[file.name] = await file.createSyncAccessHandle().catch(() => null)));
    postMessage('locked')
  }
  const worker = (globalThis.locker = new Worker(URL.createObjectURL(new Blob([`onmessage = ${lock}`]))))
  worker.postMessage(files)
  await new Promise((resolve) => (worker.onmessage = resolve))
}

const done = (request) =>
  new Promise((resolve, reject) => {
    request.onsuccess = request.oncomplete = () => resolve(request.result)
    request.onerror = request.onabort = () => reject(request.error)
  })

/** Makes Chromium's IndexedDB ask again how much is free, with a write that it must refuse. */
export async function exceedQuota(bytes) {
  const request = indexedDB.open('the site itself')
  request.onupgradeneeded = () => request.result.createObjectStore('data')
  const transaction = (await done(request)).transaction('data', 'readwrite')
  transaction.objectStore('data').put(new Blob([new Uint8Array(bytes)]), 0)
  return done(transaction).catch((error) => error.name)
}

/** Gives a broker's database a version that this build can't open. */
export const upgrade = async (id) => (await done(indexedDB.open(`tabmq/test/${id}`, 1000))).close()

async function withEntries(id, work) {
  const database = await done(indexedDB.open(`tabmq/test/${id}`))
  const transaction = database.transaction('journal', 'readwrite')
  const [result] = await Promise.all([work(transaction.objectStore('journal')), done(transaction)])
  database.close()
  return result
}

const DAMAGED = 0xee

/** Writes entries to the write-ahead logs that are not worth moving on a full disk. */
export async function sendWide() {
  const kafka = cluster.kafka()
  const numPartitions = 30
  await kafka.admin().createTopics({ topics: [{ topic: 'wide', numPartitions }] })
  const messages = Array.from({ length: numPartitions }, (_, partition) => ({ partition, value: noise(1500) }))
  for (let round = 0; round < 6; round++) await kafka.producer().send({ topic: 'wide', messages })
}

export const damageLastEntry = (id) =>
  withEntries(
    id,
    async (store) => void store.put(new Uint8Array(100).fill(DAMAGED), (await done(store.getAllKeys())).at(-1)),
  )
export const hasDamagedEntry = (id) =>
  withEntries(id, async (store) => (await done(store.getAll())).some((row) => row.every((byte) => byte === DAMAGED)))

/** For browsers that run one function. Returns the number of records that fitted. */
export async function fillAndRecover() {
  const step = (name) => (document.body.dataset.step = name)
  await start('a', 'b')
  const acked = await fill('a', 20_000)
  await close()
  step('reopening')
  await start()
  step('reading')
  await read('a', acked)
  step('deleting')
  await remove('a')
  await send('b')
  return { acked }
}
