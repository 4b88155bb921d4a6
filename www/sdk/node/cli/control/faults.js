// The control port's routes for injected faults (docs/node/tests.md).
import { CreatedResponse, HttpError, withoutParameters } from './port.js'

/** The number of faults whose paths stay valid. Beyond it, the oldest that is not pending is forgotten. */
const KEPT_MAX = 10_000
/** @type {Record<string, number>} */
const STATUS = { KafkaJSTimeout: 408, KafkaJSNonRetriableError: 409 }

/**
 * @param {Error} error
 * @returns {never}
 */
export function refuseFailedWait(error) {
  throw STATUS[error.name] ? new HttpError(STATUS[error.name], error.message) : error
}

/**
 * @param {import('../../../index.js').Cluster} cluster
 * @returns {import('./port.js').Routes}
 */
export function faultRoutes(cluster) {
  /** @type {Map<number, import('../../../index.js').InjectedFault>} */
  const faults = new Map()
  let lastId = 0

  /** @param {number} id */
  function faultById(id) {
    const fault = faults.get(id)
    if (!fault) throw new HttpError(404, `There is no fault ${id}.`)
    return fault
  }

  /** @param {import('../../../index.js').Fault} fault */
  function inject(fault) {
    faults.set(lastId + 1, cluster.injectFault(fault))
    for (const [id, old] of faults) {
      if (faults.size <= KEPT_MAX) break
      if (!old.status().pending) faults.delete(id)
    }
    return new CreatedResponse(`/faults/${++lastId}`)
  }

  return {
    'GET /faults': () => cluster.pendingFaults(),
    'POST /faults': async ({ json }) => inject(await json()),
    'DELETE /faults': withoutParameters(() => cluster.clearFaults()),
    'GET /faults/ID': ({ ids }) => faultById(ids[0]).status(),
    'GET /faults/ID/fired': ({ ids, query, signal }) => {
      const options = [...query].map(([name, value]) => [name, /^\d+$/.test(value) ? Number(value) : value])
      return faultById(ids[0])
        .fired({ signal, ...Object.fromEntries(options) })
        .catch(refuseFailedWait)
    },
    'DELETE /faults/ID': withoutParameters(({ ids }) => faultById(ids[0]).clear()),
  }
}
