// A STOMP client that sends what it is told to, and keeps each frame as it has come.
import { connect } from 'node:net'
import { untilWith } from '../pages/until.js'

/** @typedef {{ command: string, headers: Record<string, string>, body: Buffer }} Frame with its escapes */

const until = untilWith({ timeoutMs: 25_000, pauseMs: 2 })

/**
 * Without escaping.
 * @param {string} command
 * @param {Record<string, unknown>} headers
 * @param {string | Buffer} body
 */
export function frameOf(command, headers = {}, body = '') {
  const lines = Object.entries(headers).map(([name, value]) => `${name}:${value}\n`)
  return Buffer.concat([Buffer.from(`${command}\n${lines.join('')}\n`), Buffer.from(body), Buffer.alloc(1)])
}

export class Stomp {
  /**
   * Those that were not taken.
   * @type {Frame[]}
   */
  frames = []

  heartbeats = 0
  isClosed = false
  /** @type {Buffer} */
  #rest = Buffer.alloc(0)
  #receipts = 0

  /** @param {string} url */
  constructor(url) {
    const { hostname, port } = new URL(url)
    this.socket = connect({ host: hostname, port: Number(port), noDelay: true })
    this.socket.on('error', () => {}).on('close', () => (this.isClosed = true))
    this.socket.on('data', (/** @type {Buffer} */ chunk) => this.#read(Buffer.concat([this.#rest, chunk])))
  }

  /**
   * @param {string} url
   * @param {Record<string, unknown>} [headers]
   */
  static async open(url, headers = {}) {
    const client = new Stomp(url)
    client.write('CONNECT', { 'accept-version': '1.2', ...headers })
    const [{ command, body }] = await client.take(1)
    if (command !== 'CONNECTED') throw new Error(String(body))
    return client
  }

  /** @param {Parameters<typeof frameOf>} frame */
  write(...frame) {
    this.socket.write(frameOf(...frame))
  }

  /**
   * Resolves with the RECEIPT or the ERROR.
   * @param {Parameters<typeof frameOf>} frame
   */
  async ask(...[command, headers, body]) {
    const receipt = `r${++this.#receipts}`
    this.write(command, { ...headers, receipt }, body)
    const find = () => this.frames.findIndex((frame) => frame.headers['receipt-id'] === receipt)
    await until(`the answer to ${command}`, () => find() >= 0 || this.isClosed)
    if (find() < 0) throw new Error(`the socket has closed before the answer to ${command}`)
    return this.frames.splice(find(), 1)[0]
  }

  /**
   * The same, and rejects for an ERROR.
   * @param {Parameters<typeof frameOf>} frame
   */
  async call(...frame) {
    const { command, headers } = await this.ask(...frame)
    if (command !== 'RECEIPT') throw new Error(`${frame[0]}: ${headers.message}`)
  }

  /** @param {number} count */
  async take(count) {
    await until(`${count} frames`, () => this.frames.length >= count)
    return this.frames.splice(0, count)
  }

  closed() {
    return until('the socket is closed', () => this.isClosed)
  }

  /** @param {Buffer} bytes */
  #read(bytes) {
    for (;;) {
      for (; bytes[0] === 10; bytes = bytes.subarray(1)) this.heartbeats++
      const start = bytes.indexOf('\n\n') + 2
      if (start < 2) break
      const [command, ...lines] = bytes.toString('utf8', 0, start - 2).split('\n')
      const headers = Object.fromEntries(lines.map((line) => line.split(/:(.*)/s, 2)).reverse())
      const end = 'content-length' in headers ? start + Number(headers['content-length']) : bytes.indexOf(0, start)
      if (end < 0 || end >= bytes.length) break
      this.frames.push({ command, headers, body: bytes.subarray(start, end) })
      bytes = bytes.subarray(end + 1)
    }
    this.#rest = bytes
  }
}
