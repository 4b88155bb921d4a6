// Many Kafka connections over one WebSocket, between a page and `npx tabmq`.
//
// A connection has what its users need of a MessagePort, and carries the same: bytes, the number of bytes that were
// read since the last report, and `null`, which closes it. Each is a binary message:
//
//   0  connection, 4 bytes, big-endian
//   4  kind, 1 byte: 0 bytes, 1 a report, 2 the end
//   5  the bytes; or the number, 4 bytes, big-endian
//
// Texts are JSON, for everything else that the two ends tell each other.
import { KafkaJSConnectionError, TabmqOptionError } from './errors.js'
import { webSocket } from './platform.js'

const HEAD_BYTES = 5
const [BYTES, REPORT, END] = [0, 1, 2]
/** The largest message in bytes. Longer data is sent in several. */
export const MESSAGE_BYTES_MAX = 256 * 1024
/** While one end of a connection has more bytes than this still to take, the other one sends no more. */
export const AHEAD_BYTES = 256 * 1024
/** The time in which the command must answer, in ms. */
const ANSWER_WAIT_MS = 10000
const WEBSOCKET_OPEN = 1
/** A WebSocket closes with this code when one side refuses what the other one wants. */
export const REFUSED = 1008

/**
 * @typedef {{ onmessage: ((event: { data: any }) => void) | null, postMessage: (data: any) => void, close: () => void }} Line
 */

export class Tunnel {
  #socket
  #heard
  /** By number. @type {Map<number, Line>} */ #lines = new Map()
  #last = 0

  /**
   * @param {Pick<WebSocket, 'send' | 'close' | 'readyState'> & { onmessage: any, binaryType: any }} socket
   * @param {(message: any) => void} heard is called with the JSON of the other end
   */
  constructor(socket, heard) {
    this.#socket = socket
    this.#heard = heard
    socket.binaryType = 'arraybuffer'
    socket.onmessage = (/** @type {{ data: any }} */ { data }) => {
      try {
        if (typeof data === 'string') this.#heard(JSON.parse(data))
        else this.#pass(data)
      } catch (error) {
        this.close(`it sends what no tabmq sends: ${error.message}`)
      }
    }
  }

  /** The number of open connections. */
  get size() {
    return this.#lines.size
  }

  /** @param {object} message */
  say(message) {
    this.#post(JSON.stringify(message))
  }

  /**
   * What is sent while the WebSocket closes is lost, like its connections.
   * @param {string | Uint8Array<ArrayBuffer>} message
   */
  #post(message) {
    if (this.#socket.readyState === WEBSOCKET_OPEN) this.#socket.send(message)
  }

  /** A new connection. Tell the other end its number, before anything is posted. */
  open() {
    const id = ++this.#last
    return { id, line: this.line(id) }
  }

  /** This end of a connection that the other end has opened. @param {number} id @returns {Line} */
  line(id) {
    /** @type {Line} */
    const line = {
      onmessage: null,
      postMessage: (data) => {
        if (this.#lines.get(id) !== line) return
        if (data === null) {
          this.#lines.delete(id)
          this.#send(id, END)
        } else if (typeof data === 'number') this.#send(id, REPORT, numbered(data))
        else {
          const bytes = new Uint8Array(data)
          for (let at = 0; at < bytes.length; at += MESSAGE_BYTES_MAX - HEAD_BYTES)
            this.#send(id, BYTES, bytes.subarray(at, at + MESSAGE_BYTES_MAX - HEAD_BYTES))
        }
      },
      close: () => line.postMessage(null),
    }
    this.#lines.set(id, line)
    return line
  }

  /** @param {number} id @param {number} kind @param {Uint8Array} [body] */
  #send(id, kind, body = new Uint8Array()) {
    const message = new Uint8Array(HEAD_BYTES + body.length)
    new DataView(message.buffer).setUint32(0, id)
    message[4] = kind
    message.set(body, HEAD_BYTES)
    this.#post(message)
  }

  /** @param {ArrayBuffer} message */
  #pass(message) {
    const view = new DataView(message)
    const id = view.getUint32(0)
    const line = this.#lines.get(id)
    // Both ends may close a connection at the same time.
    if (!line) return
    const kind = view.getUint8(4)
    if (kind === END) this.#lines.delete(id)
    line.onmessage?.({
      data: kind === END ? null : kind === REPORT ? view.getUint32(HEAD_BYTES) : message.slice(HEAD_BYTES),
    })
  }

  /** Closes the WebSocket. @param {string} reason */
  close(reason) {
    this.#socket.close(REFUSED, shortened(reason))
  }

  /** The WebSocket is closed, and so are all connections. */
  ended() {
    const lines = [...this.#lines.values()]
    this.#lines.clear()
    for (const line of lines) line.onmessage?.({ data: null })
  }
}

/**
 * Passes everything between a connection and a MessagePort, until one of them is closed.
 * @param {Line} line @param {MessagePort} port
 */
export function relay(line, port) {
  line.onmessage = ({ data }) => port.postMessage(data, data instanceof ArrayBuffer ? [data] : [])
  port.onmessage = ({ data }) => {
    line.postMessage(data)
    if (data === null) port.close()
  }
}

/** @param {number} number */
function numbered(number) {
  const bytes = new Uint8Array(4)
  new DataView(bytes.buffer).setUint32(0, number)
  return bytes
}

/** A WebSocket takes reasons of up to 123 bytes. @param {string} reason */
export function shortened(reason) {
  const bytes = new TextEncoder().encode(reason)
  return bytes.length <= 123 ? reason : new TextDecoder().decode(bytes.subarray(0, 117)).replace(/\ufffd$/, '') + '…'
}

/** The commands that pages connect to, by the path of their addresses. */
const COMMANDS = { attach: 'npx tabmq attach', pipe: 'npx tabmq pipe', ui: 'npx tabmq --ui' }

/**
 * Connects to a command. Resolves with what it says first.
 * @param {keyof typeof COMMANDS} command @param {any} url that the command has printed
 * @param {(message: any) => void} heard is called with each later message
 * @param {(reason: string) => void} gone is called when the connection has ended
 * @returns {Promise<{ tunnel: Tunnel, hello: any, hangUp: (reason: string) => void }>}
 */
export async function dial(command, url, heard, gone) {
  checkUrl(command, url)
  const Socket = await webSocket()
  return new Promise((resolve, reject) => {
    const socket = new Socket(url)
    let isOpen = false
    const timer = setTimeout(() => socket.close(), ANSWER_WAIT_MS)
    const tunnel = new Tunnel(socket, (message) => {
      if (isOpen) return heard(message)
      clearTimeout(timer)
      isOpen = true
      resolve({ tunnel, hello: message, hangUp: (reason) => socket.close(1000, shortened(reason)) })
    })
    socket.onerror = () => {}
    socket.onclose = ({ reason }) => {
      clearTimeout(timer)
      tunnel.ended()
      if (isOpen) return gone(reason || 'npx tabmq has ended')
      const why = reason || `nothing answers at ${new URL(url).host}; does the command still run?`
      reject(new KafkaJSConnectionError(`${why} (${COMMANDS[command]})`, { retriable: !reason }))
    }
  })
}

/** @param {keyof typeof COMMANDS} command @param {any} url */
function checkUrl(command, url) {
  const parsed = URL.canParse(url) ? new URL(url) : null
  const [, found] = /^\/(attach|pipe|ui)\/./.exec(parsed?.pathname ?? '') ?? []
  if (found === command && /^wss?:$/.test(parsed?.protocol ?? '')) return
  const instead =
    found && found !== command ? `; this one is of ${COMMANDS[/** @type {keyof typeof COMMANDS} */ (found)]}` : ''
  throw new TabmqOptionError('url', `must be the address that ${COMMANDS[command]} has printed${instead}`)
}
