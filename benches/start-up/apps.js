// Small apps for a page or for Node. Each imports what it needs, and resolves when it has stored something or can take
// a client.

/**
 * The package's entry points.
 * @typedef {object} Imports
 * @property {() => Promise<typeof import('/sdk/index.js')>} index
 * @property {() => Promise<typeof import('/sdk/jobs.js')>} jobs
 */
/** @typedef {(imports: Imports, brokers: number) => Promise<void>} App */

/** @type {App} */
async function record(imports, brokers) {
  const { createCluster } = await imports.index()
  const cluster = await createCluster({ name: 'shop', brokers, topics: [`orders:1:${brokers}`] })
  if (!globalThis.document) await cluster.listen()

  const producer = cluster.kafka().producer()
  await producer.send({ topic: 'orders', messages: [{ value: 'two apples' }] })
}

/** @type {App} */
async function job(imports, brokers) {
  const [{ createCluster }, { openJobs }] = await Promise.all([imports.index(), imports.jobs()])
  const cluster = await createCluster({ name: 'album', brokers })
  const jobs = await openJobs(cluster, 'uploads', { persist: false })
  await jobs.add({ album: 7 })
}

/** @type {App} */
async function amqpPort(imports, brokers) {
  const { createCluster } = await imports.index()
  const cluster = await createCluster({ brokers })
  await cluster.listen({ amqpPort: 0 })
}

export const APPS = { record, job, amqpPort }

/** @typedef {keyof typeof APPS} AppName */
