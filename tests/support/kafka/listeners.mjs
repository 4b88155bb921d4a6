// For the tests of listeners: what brokers tell their clients, and which ports are open.
import { once } from 'node:events'
import { connect, createServer } from 'node:net'
import { defer } from '../defer.mjs'

/** @param {string} address HOST:PORT or [HOST]:PORT */
export function placeOf(address) {
  const { hostname, port } = new URL(`tcp://${address}`)
  return { host: hostname.replace(/[[\]]/g, ''), port: Number(port) }
}

/**
 * The addresses in a broker's Metadata 0, by id; null if it closes the connection. The test connects to none of them.
 * @param {string | import('node:net').Socket} broker its address, or a connection to it
 */
export async function toldAt(broker) {
  const socket = typeof broker === 'string' ? connect(placeOf(broker)) : broker
  socket.write(Buffer.from('0000000e' + '0003' + '0000' + '00000001' + '0000' + '00000000', 'hex'))
  /** @type {Buffer | null} */
  const bytes = await new Promise((resolve, reject) => {
    socket.on('data', resolve).on('close', () => resolve(null))
    socket.on('error', (error) => (Object(error).code === 'ECONNRESET' ? resolve(null) : reject(error)))
  })
  socket.destroy()
  if (!bytes) return null
  const told = []
  for (let left = bytes.readInt32BE(8), at = 12; left > 0; left--) {
    const end = at + 6 + bytes.readInt16BE(at + 4)
    told[bytes.readInt32BE(at) - 1] = `${bytes.toString('utf8', at + 6, end)}:${bytes.readInt32BE(end)}`
    at = end + 4
  }
  return told
}

/**
 * Resolves with 'connected', or with the error's code.
 * @param {string} address
 */
export async function knock(address) {
  const socket = connect(placeOf(address))
  try {
    await once(socket, 'connect')
    return 'connected'
  } catch (error) {
    return error.code
  } finally {
    socket.destroy()
  }
}

/**
 * Holds a port until the end of the test.
 * @param {import('node:test').TestContext} t
 */
export async function occupy(t, port = 0, host = '127.0.0.1') {
  const server = createServer()
  await once(server.listen(port, host), 'listening')
  defer(t, () => server.close())
  return /** @type {import('node:net').AddressInfo} */ (server.address()).port
}

/**
 * Collects the package's warnings.
 * @param {import('node:test').TestContext} t
 */
export function warningsOf(t) {
  const { mock } = t.mock.method(console, 'warn', () => {})
  return () => mock.calls.map((call) => call.arguments[0]).join('\n')
}
