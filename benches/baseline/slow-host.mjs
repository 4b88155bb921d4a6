// A static host behind a slow line. The server does the throttling, so the page and its workers share one line.
import { once } from 'node:events'
import { createServer } from 'node:http'
import { gzipSync } from 'node:zlib'
import { serve } from '../../scripts/serve.mjs'
import { sleep } from '../harness/figures.js'

const ROUND_TRIP_MS = 100
const BYTES_PER_MS = 9e6 / 8 / 1000
/** Concurrent responses take turns after this many bytes. */
const CHUNK_BYTES = 8192

/**
 * Sends no CSP, which would block the import map of release 0.3.0.
 * @param {string} url
 */
async function compress(url) {
  const response = await fetch(url)
  const body = gzipSync(await response.arrayBuffer())
  const headers = {
    'content-type': String(response.headers.get('content-type')),
    'content-encoding': 'gzip',
    'content-length': body.length,
    'cache-control': 'max-age=600',
  }
  return { status: response.status, headers, body }
}

/**
 * Serves a build. Each file is compressed on its first request, so do not time the first visit.
 * @param {string} dist
 */
export async function serveSlowly(dist) {
  const origin = await serve({ mounts: { '/': dist } })
  /** @type {Map<string, ReturnType<typeof compress>>} */
  const files = new Map()
  const traffic = { requests: 0, bytes: 0 }
  let lineFreeAt = 0

  const server = createServer(async ({ url = '/' }, response) => {
    traffic.requests++
    const file = files.get(url) ?? compress(origin.url + url)
    files.set(url, file)
    const [{ status, headers, body }] = await Promise.all([file, sleep(ROUND_TRIP_MS)])
    response.writeHead(status, headers)
    // Each deadline follows from the previous one, so a late timer does not reduce the bandwidth.
    let due = performance.now()
    for (let at = 0; at < body.length && !response.destroyed; at += CHUNK_BYTES) {
      const chunk = body.subarray(at, at + CHUNK_BYTES)
      due = lineFreeAt = Math.max(due, lineFreeAt) + chunk.length / BYTES_PER_MS
      await sleep(Math.max(0, due - performance.now()))
      response.write(chunk)
      traffic.bytes += chunk.length
    }
    response.end()
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())
  return { url: `http://127.0.0.1:${port}`, traffic: () => ({ ...traffic }) }
}
