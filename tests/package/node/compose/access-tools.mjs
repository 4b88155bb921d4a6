// Starts a compose file, and tries a login at each kind of port.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import amqplib from 'amqplib'
import { WebSocket } from 'ws'
import { Peer } from '../../../support/queues/amqp1/peer.mjs'
import { defer, kafkajs, socketTo, tabmq, until } from '../../../support/node.mjs'
import { frameOf } from '../../../support/queues/stomp.mjs'

/**
 * Runs the command on free ports. `at` has the address of each line of its table, or 'closed'.
 * @param {import('node:test').TestContext} t
 * @param {string[]} flags
 */
export async function start(t, ...flags) {
  const command = tabmq(t, '--port', '0', ...flags)
  const { printed, child, closed } = command
  await until('the command is ready', () => printed.out.includes('Ctrl-C ends') || child.exitCode !== null)
  assert.equal(child.exitCode, null, printed.err)
  const [, ...rows] = printed.out.match(/^ {2}\S.*/gm).map((line) => line.trim().split(/ {2,}/))
  const stop = () => (child.kill('SIGHUP'), closed)
  return { ...command, rows, at: Object.fromEntries(rows), stop }
}

/**
 * @param {string} address
 * @param {string} login
 * @param {string} route
 * @param {object} [body]
 */
export function call(address, login, route, body) {
  const [method, path] = route.split(' ')
  const headers = login ? { authorization: `Basic ${btoa(login)}` } : {}
  return fetch(`http://${address}${path}`, {
    method,
    headers,
    body: body instanceof ArrayBuffer ? body : JSON.stringify(body),
  })
}

export const hex = (text) => Buffer.from(text).toString('hex')

/**
 * For the Kafka requests that kafkajs lacks. A request's `body` follows the client id, in hex with any spaces. The
 * result follows the correlation id.
 * @param {import('node:test').TestContext} t
 * @param {string} address
 * @returns {(key: number, version: number, body: string) => Promise<Buffer>}
 */
export function askingAt(t, address) {
  const socket = socketTo(address)
  defer(t, () => socket.destroy())
  const read = (size) => until('the broker answers', () => socket.read(size))
  return async (key, version, body) => {
    const frame = Buffer.from('00'.repeat(14) + body.replaceAll(' ', ''), 'hex')
    frame.writeInt32BE(frame.length - 4)
    frame.set([0, key, 0, version], 4)
    socket.write(frame)
    return (await read((await read(4)).readInt32BE())).subarray(4)
  }
}

/**
 * @param {string} address
 * @param {string} login
 */
function kafkaAt(address, login) {
  const [username, password] = login.split(':')
  const sasl = login ? /** @type {const} */ ({ mechanism: 'plain', username, password }) : undefined
  return kafkajs([address], { sasl, retry: { retries: 0 } })
}

const succeeds = (promise) =>
  promise.then(
    () => true,
    () => false,
  )
const connectFrame = (login) =>
  frameOf('CONNECT', login ? { login: login.split(':')[0], passcode: login.split(':')[1] } : {})

/**
 * By the kind of port: true if this login, which is NAME:PASSWORD or '', gets in.
 * @type {Record<string, (address: string, login: string) => Promise<boolean>>}
 */
export const GETS_IN = {
  Kafka(address, login) {
    const admin = kafkaAt(address, login).admin()
    return succeeds(admin.connect().then(() => admin.listTopics())).finally(() => admin.disconnect())
  },
  async 'AMQP 1.0'(address, login) {
    const peer = new Peer(`amqp://${address}`)
    return (await peer.logIn(login).finally(() => peer.socket.destroy())).code === 0
  },
  AMQP(address, login) {
    const options = login ? {} : { credentials: { mechanism: 'ANONYMOUS', response: () => Buffer.alloc(0) } }
    return succeeds(amqplib.connect(`amqp://${login}@${address}`, options).then((connection) => connection.close()))
  },
  async 'Web STOMP'(address, login) {
    const socket = new WebSocket(`ws://${address}/ws`, 'v12.stomp')
    // A refusal can arrive together with the handshake, so its listener must be there already.
    socket.on('open', () => socket.send(connectFrame(login)))
    return String(await once(socket, 'message').finally(() => socket.terminate())).startsWith('CONNECTED')
  },
  async STOMP(address, login) {
    const socket = socketTo(address)
    socket.write(connectFrame(login))
    return String(await once(socket, 'data').finally(() => socket.destroy())).startsWith('CONNECTED')
  },
  async OpenWire(address, login) {
    const sized = (hex, digits) => (hex.length / 2).toString(16).padStart(digits, '0') + hex
    const text = (value) => (value ? `01${sized(Buffer.from(value).toString('hex'), 4)}` : '00')
    const [user, password] = login.split(':')
    // WireFormatInfo of version 12, and then ConnectionInfo, which asks for a response.
    const format = `01${Buffer.from('ActiveMQ').toString('hex')}0000000c010000000400000000`
    const info = `0300000001010178${[`ID:${login}`, `client ${login}`, password, user].map(text).join('')}${'00'.repeat(7)}`
    const socket = socketTo(address)
    socket.write(Buffer.from(sized(format, 8) + sized(info, 8), 'hex'))
    let answers = ''
    for await (const chunk of socket) if ((answers += chunk.toString('hex')).includes('0000000a1e')) return true
    return false
  },
  management: async (address, login) => (await call(address, login, 'GET /api/queues')).ok,
  async control(address, login) {
    const response = await call(address, login, 'GET /snapshot')
    await response.arrayBuffer()
    return response.ok
  },
  async page(address, token) {
    const socket = new WebSocket(`ws://${address}/ui/${token}`)
    const isIn = await Promise.race([once(socket, 'message').then(() => true), once(socket, 'close').then(() => false)])
    socket.terminate()
    return isIn
  },
}
