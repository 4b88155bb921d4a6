// For the tests of the outbox in Node.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { text } from 'node:stream/consumers'
import { defer, open } from '../node.mjs'

/**
 * @typedef {import('node:test').TestContext} TestContext
 * @typedef {import('../../../dist/sdk/node.js').Cluster} Cluster
 * @typedef {object} Order
 * @property {string} id
 * @property {string} key
 * @property {string} value
 * @property {number} tries
 */

/** Pauses that no test outlasts. */
export const NEVER = { initialRetryTime: 3_600_000, maxRetryTime: 3_600_000 }
export const PAGE = '<!doctype html><title>Log in</title>'

/**
 * A cluster of one broker, without the outbox's warnings.
 * @param {TestContext} t
 */
export function quietCluster(t, config = {}) {
  t.mock.method(console, 'warn', () => {})
  return open(t, { brokers: 1, config })
}

/**
 * Starts a server on this machine. /login is a page; `answer` gets the other requests.
 * @param {TestContext} t
 * @param {(orders: Order[], response: import('node:http').ServerResponse, path: string) => void} answer
 */
export async function serve(t, answer) {
  const server = createServer(async (request, response) => {
    const body = await text(request).catch(() => null)
    if (request.url === '/login') response.writeHead(200).end(PAGE)
    else if (body !== null) answer(JSON.parse(body || '[]'), response, request.url ?? '')
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close().closeAllConnections())
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  /**
   * The `send` of docs/browser/outbox.md.
   * @param {string} path
   * @param {RequestInit} [init]
   */
  return (path, init) =>
    (/** @type {unknown} */ records, /** @type {{ signal: AbortSignal }} */ { signal }) =>
      fetch(`http://127.0.0.1:${port}${path}`, { method: 'POST', body: JSON.stringify(records), signal, ...init })
}

/**
 * The number of offsets that a topic still has.
 * @param {Cluster} cluster
 * @param {string} topic
 */
export async function leftIn(cluster, topic) {
  const admin = cluster.kafka().admin()
  const partitions = await admin.fetchTopicOffsets(topic).finally(() => admin.disconnect())
  return partitions.reduce((sum, { low, high }) => sum + Number(high) - Number(low), 0)
}

/** A server without a network. `answer` gives the status or the response for the values of a request. */
export function fakeServer() {
  const server = {
    /** @type {(values: (string | undefined)[]) => number | Response} */
    answer: () => 200,
    /** @type {import('../../../dist/sdk/node.js').UpstreamRecord[][]} */
    requests: [],
    /** @type {(string | undefined)[]} */
    accepted: [],
    /** @type {Map<string, string>} */
    rows: new Map(),
    /** @param {import('../../../dist/sdk/node.js').UpstreamRecord[]} records */
    send(records) {
      server.requests.push(records)
      const values = records.map(({ value }) => value?.text())
      const answer = server.answer(values)
      if (answer !== 200) return typeof answer === 'number' ? new Response(null, { status: answer }) : answer
      server.accepted.push(...values)
      for (const { key, value } of records) {
        if (value) server.rows.set(String(key), value.text())
        else server.rows.delete(String(key))
      }
      return true
    },
  }
  return server
}

/**
 * For `assert.rejects`.
 * @param {string} code
 */
export const withCode = (code) => (/** @type {{ coded?: { code: string } }} */ error) => error.coded?.code === code

/**
 * Two outboxes, of which the first one sends.
 * @template T
 * @param {() => Promise<T>} start
 */
export const twoTabs = async (start) => [await start(), await start()].reverse()
