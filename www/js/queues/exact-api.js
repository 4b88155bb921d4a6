// Reads arguments from the management API without rounding their 64-bit integers.
import { mayRound, parseExact } from '../formats/exact-json.js'
import { server } from './server.js'

/**
 * As `server.api('GET', path)`.
 * @template [Body=unknown]
 * @param {string} path
 * @param {(json: string) => Body} parse
 * @returns {Promise<Body>}
 */
export async function getExact(path, parse = parseExact) {
  const queues = await server.open()
  const answer = server.isUp ? await queues.request({ method: 'GET', path: `/api/${path}` }) : null
  // `api` puts a refusal into words.
  return answer?.status === 200 ? parse(answer.body) : server.api('GET', path)
}

/**
 * Only its bindings are exact, since the picture calculates with the other numbers.
 * @param {string} path
 * @returns {Promise<import('../views/picture/queues/types.js').Scene>}
 */
export const getScene = (path) =>
  getExact(path, (json) => ({ ...JSON.parse(json), ...(mayRound(json) && { bindings: parseExact(json).bindings }) }))
