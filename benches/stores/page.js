// One function for each store: it opens the store and puts a load on it.
import { openRecords } from './indexed-db.js'
import { openTabmq } from './tabmq.js'
import { writeAndRead } from './workload.js'

/** @typedef {(load: import('./workload.js').Load) => Promise<import('./workload.js').Rates>} Measure */

const worker = new Worker(new URL('worker.js', import.meta.url), { type: 'module' })

/**
 * @template T
 * @param {string} name
 * @param {unknown} [argument]
 * @returns {Promise<T>}
 */
const inWorker = (name, argument) =>
  new Promise((resolve, reject) => {
    worker.onmessage = ({ data }) => (data.error ? reject(new Error(data.error)) : resolve(data.result))
    worker.onerror = () => reject(new Error('The worker did not load.'))
    worker.postMessage({ name, argument })
  })

/** @type {Measure} */
export const records = async (load) => writeAndRead(await openRecords(), load)

/**
 * The records begin and end in the page, as those of tabmq do.
 * @type {Measure}
 */
export async function chunks(load) {
  await inWorker('open')
  /** @type {import('./workload.js').Store} */
  const store = {
    write: (values) => inWorker('write', values),
    readAll: () => inWorker('readAll'),
    destroy: () => inWorker('destroy'),
  }
  return writeAndRead(store, load)
}

/**
 * The records begin and end in the worker.
 * @type {Measure}
 */
export const sqlite = (load) => inWorker('sqlite', load)

/** @type {Measure} */
export const tabmq = async (load) => writeAndRead(await openTabmq(), load)

/** @type {Measure} */
export const inMemory = async (load) => writeAndRead(await openTabmq({ storage: 'memory' }), load)
