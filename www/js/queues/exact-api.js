// Reads the optional arguments of queues and bindings from the management API without rounding their 64-bit integers.
import { mayRound, parseExact } from '../formats/exact-json.js'
import { server } from './server.js'

/**
 * GETs a path like `server.api`, but keeps large integers exact.
 * @template [Body=unknown]
 * @param {string} path
 * @param {(json: string) => Body} parse
 * @returns {Promise<Body>}
 */
export async function getExact(path, parse = parseExact) {
  const queues = await server.open()
  const answer = server.isUp ? await queues.request({ method: 'GET', path: `/api/${path}` }) : null
  // On failure, repeat the request with `server.api`, which throws a readable error.
  return answer?.status === 200 ? parse(answer.body) : server.api('GET', path)
}

/**
 * Fetches a scene. Only the bindings keep exact integers, because the queue diagram calculates with the other numbers.
 * @param {string} path
 * @returns {Promise<import('../views/picture/queues/types.js').Scene>}
 */
export const getScene = (path) =>
  getExact(path, (json) => ({ ...JSON.parse(json), ...(mayRound(json) && { bindings: parseExact(json).bindings }) }))
