// Ports for programs that must be told one. All others listen on port 0.
import { randomInt } from 'node:crypto'
import { once } from 'node:events'
import { createServer } from 'node:net'

/** Below the ports that the system hands out, so that no other test gets one before the program listens on it. */
const LOWEST = 20_000
const HIGHEST = 32_000
const TRIES = 100

/**
 * The first of `count` free ports in a row.
 * @param {number} count
 */
export async function freePorts(count) {
  for (let tries = 0; tries < TRIES; tries++) {
    const first = randomInt(LOWEST, HIGHEST)
    const servers = Array.from({ length: count }, (_, at) => createServer().listen(first + at, '127.0.0.1'))
    const listening = await Promise.allSettled(servers.map((server) => once(server, 'listening')))
    await Promise.all(servers.map((server) => new Promise((resolve) => server.close(resolve))))
    if (listening.every(({ status }) => status === 'fulfilled')) return first
  }
  throw new Error(`found no ${count} free ports in a row from ${LOWEST} to ${HIGHEST}`)
}
