// What the tests of tabmq/jobs in a browser share. Functions that a page runs use only its globals.

export const NONE = { waiting: 0, delayed: 0, active: 0, failed: 0 }

/**
 * Runs in the page, and gives it the globals `sdk`, `cluster`, `queues`, `jobs`, `fileOf`, `isWhole` and `storedFiles`.
 * @param {any} [defaults]
 */
export async function openInPage({ takeOver, ...defaults } = {}) {
  const [sdk, amqp, { openJobs }] = await Promise.all(['index', 'amqp', 'jobs'].map((it) => import(`/sdk/${it}.js`)))
  const cluster = await sdk.createCluster({ name: 'album', brokers: 1, takeOver })
  const queues = await amqp.openQueues(cluster)
  const jobs = await openJobs(queues, 'uploads', defaults)
  const fileOf = (number, size = 100_000) =>
    new File([new Uint8Array(size).fill(number)], `${number}-${size}.jpg`, { type: 'image/jpeg' })
  async function isWhole(file) {
    const [number, size] = file.name.split(/[-.]/).map(Number)
    const bytes = new Uint8Array(await file.arrayBuffer())
    return bytes.length === size && bytes.every((byte) => byte === number % 256)
  }
  /** The ids of the jobs that have rows. */
  async function storedFiles() {
    const name = 'tabmq/album/job-files'
    if (!(await indexedDB.databases()).some((one) => one.name === name)) return []
    const resultOf = (request) => new Promise((resolve) => (request.onsuccess = () => resolve(request.result)))
    const database = await resultOf(indexedDB.open(name))
    const keys = await resultOf(database.transaction('files').objectStore('files').getAllKeys())
    database.close()
    return [...new Set(keys.map(([, id]) => id))].sort()
  }
  Object.assign(globalThis, { sdk, cluster, queues, jobs, fileOf, isWhole, storedFiles })
}

/**
 * Calls a method of the page's jobs.
 * @param {import('playwright-core').Page} page
 * @param {string} method
 */
export const call = (page, method, ...args) =>
  page.evaluate(([name, all]) => globalThis.jobs[String(name)](...all), [method, args])

/**
 * @param {import('playwright-core').Page} page
 * @returns {Promise<string[]>}
 */
export const storedFiles = (page) => page.evaluate(() => globalThis.storedFiles())
