// Two queues of files: tabmq/jobs, and its peer, which is a store of IndexedDB with the same durability.

/** @typedef {{ add(file: Blob): Promise<unknown>, count(): Promise<number> }} Queue */

/** @type {Queue} */
let queue
/** @type {import('/sdk/jobs.js').Jobs<{ file?: Blob }>} */
let jobs

/** @returns {Promise<Queue>} */
async function openTabmq() {
  const [{ createCluster }, { openJobs }] = await Promise.all([import('/sdk/index.js'), import('/sdk/jobs.js')])
  jobs = await openJobs(await createCluster({ brokers: 1 }), 'photos')
  return {
    add: (file) => jobs.add({ file }),
    count: async () => (await jobs.counts()).waiting,
  }
}

/** @returns {Promise<Queue>} */
async function openPeer() {
  const opening = indexedDB.open('queue')
  opening.onupgradeneeded = () => opening.result.createObjectStore('jobs', { autoIncrement: true })
  await new Promise((resolve) => (opening.onsuccess = resolve))
  /**
   * @template T
   * @param {(store: IDBObjectStore) => IDBRequest<T>} ask
   * @returns {Promise<T>}
   */
  const transact = (ask) =>
    new Promise((resolve, reject) => {
      const transaction = opening.result.transaction('jobs', 'readwrite', { durability: 'strict' })
      const request = ask(transaction.objectStore('jobs'))
      transaction.oncomplete = () => resolve(request.result)
      transaction.onabort = () => reject(transaction.error)
    })
  return {
    add: (file) => transact((store) => store.add({ file })),
    count: () => transact((store) => store.count()),
  }
}

/**
 * Resolves with the number of waiting jobs, when one more is stored.
 * @param {boolean} isPeer
 */
export async function open(isPeer) {
  queue = await (isPeer ? openPeer() : openTabmq())
  await queue.add(new Blob(['a']))
  return queue.count()
}

/** Adds the files that the user has picked. */
export async function add() {
  await Promise.all([...(document.querySelector('input')?.files ?? [])].map(queue.add))
}

/** Resolves when a handler has got the last file, with the longest time between two frames until then, in ms. */
export async function check() {
  let longest = 0
  let last = performance.now()
  let isChecked = false
  jobs.work(({ data }) => void (isChecked ||= Number(data.file?.size) > 1))
  while (!isChecked) {
    await new Promise(requestAnimationFrame)
    longest = Math.max(longest, performance.now() - last)
    last = performance.now()
  }
  return longest
}

/**
 * Resolves with the ms of the first limited list and the first `cancel`.
 * @param {number} count of waiting jobs
 */
export async function backlog(count) {
  const ids = await Promise.all(Array.from({ length: count }, () => jobs.add({})))
  const times = []
  for (const call of [() => jobs.list({ limit: 50 }), () => jobs.cancel(ids[count >> 1])]) {
    const began = performance.now()
    await call()
    times.push(performance.now() - began)
  }
  return times
}
