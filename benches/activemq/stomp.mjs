// The work over STOMP, from a client that does so little that the broker sets the pace.
import { randomBytes } from 'node:crypto'
import { connect } from 'node:net'

const OUTSTANDING = 100
const BODY_BYTES = 1024

/**
 * Resolves with a connection's socket. Bodies are text, so a zero byte ends each frame.
 * @param {string} url
 * @param {(frame: string) => string} answer gets each frame after CONNECTED, and returns what is to be sent
 * @returns {Promise<import('node:net').Socket>}
 */
function open(url, answer) {
  const { hostname, port } = new URL(url)
  const socket = connect({ host: hostname, port: Number(port), noDelay: true }).setEncoding('latin1')
  socket.write('CONNECT\naccept-version:1.2\n\n\0')
  let rest = ''
  return new Promise((resolve, reject) => {
    socket.on('error', reject).on('data', (text) => {
      const frames = (rest + text).split('\0')
      rest = String(frames.pop())
      let answers = ''
      for (const frame of frames.map((frame) => frame.trimStart())) {
        if (frame.startsWith('ERROR')) throw new Error(frame)
        if (frame.startsWith('CONNECTED')) resolve(socket)
        else answers += answer(frame)
      }
      if (answers) socket.write(answers, 'latin1')
    })
  })
}

/**
 * Sends persistent messages, each with a receipt. Returns messages per second.
 * @param {string} url
 * @param {string} queue
 * @param {number} count
 */
export async function send(url, queue, count, kind = 'usual') {
  const body = randomBytes((BODY_BYTES * 3) / 4).toString('base64')
  const frame = `SEND\ndestination:/queue/${queue}\npersistent:true\nkind:${kind}\nreceipt:r\n\n${body}\0`
  let sent = Math.min(OUTSTANDING, count)
  let stored = 0
  /** @type {(value: null) => void} */
  let finish
  const done = new Promise((resolve) => (finish = resolve))
  const socket = await open(url, () => {
    if (++stored === count) finish(null)
    return sent++ < count ? frame : ''
  })
  const begun = performance.now()
  socket.write(frame.repeat(sent))
  await done
  socket.destroy()
  return (1000 * count) / (performance.now() - begun)
}

/**
 * Reads and acks, until the last ack has its receipt. Returns messages per second.
 * @param {string} url
 * @param {string} queue
 * @param {number} count
 */
export async function read(url, queue, count, selector = '') {
  let received = 0
  /** @type {(value: null) => void} */
  let finish
  const done = new Promise((resolve) => (finish = resolve))
  const socket = await open(url, (frame) => {
    if (frame.startsWith('RECEIPT')) finish(null)
    if (received === count) return ''
    return `ACK\nid:${/\nack:(.*)/.exec(frame)?.[1]}\n${++received === count ? 'receipt:r\n' : ''}\n\0`
  })
  const begun = performance.now()
  const selecting = selector && `selector:${selector}\n`
  socket.write(`SUBSCRIBE\nid:s\ndestination:/queue/${queue}\nack:client-individual\n${selecting}\n\0`)
  await done
  socket.destroy()
  return (1000 * count) / (performance.now() - begun)
}
