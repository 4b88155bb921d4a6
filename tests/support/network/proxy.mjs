// Servers on loopback that stand between a client and a broker, or in the place of one.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { defer } from '../node.mjs'

/** @typedef {import('node:net').Socket} Socket */

/**
 * Serves connections until the end of the test. Resolves with the address.
 * @param {import('node:test').TestContext} t
 * @param {(socket: Socket) => void} serve
 */
export async function serving(t, serve) {
  /** @type {Set<Socket>} */
  const sockets = new Set()
  const server = createServer({ noDelay: true }, (socket) => {
    sockets.add(socket.on('error', () => {}))
    serve(socket)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => {
    server.close()
    for (const socket of sockets) socket.destroy()
  })
  return `127.0.0.1:${/** @type {import('node:net').AddressInfo} */ (server.address()).port}`
}

/**
 * Passes a client's connection on to a broker.
 * @param {Socket} client
 * @param {string} address
 * @param {{ delay?: number, passes?: (api: number, request: Buffer) => boolean }} [how] delay: of each response, in ms;
 *   passes: false keeps a request from the broker
 */
export function pass(client, address, { delay = 0, passes = () => true } = {}) {
  const [host, port] = address.split(':')
  const broker = connect({ host, port: Number(port), noDelay: true }).on('error', () => {})
  broker.on('data', (/** @type {Buffer} */ bytes) => setTimeout(() => client.write(bytes), delay))
  broker.on('close', () => client.destroy())
  client.on('close', () => broker.destroy())
  let held = Buffer.alloc(0)
  client.on('data', (/** @type {Buffer} */ bytes) => {
    held = Buffer.concat([held, bytes])
    while (held.length >= 4 && held.length >= 4 + held.readInt32BE()) {
      const request = held.subarray(0, 4 + held.readInt32BE())
      held = held.subarray(request.length)
      if (passes(request.readInt16BE(4), request)) broker.write(request)
    }
  })
}
