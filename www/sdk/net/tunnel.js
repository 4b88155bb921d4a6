// Many Kafka connections over one WebSocket, between a page and `npx tabmq`.
//
// A connection has what its users need of a MessagePort, and carries the same: bytes, the number of bytes that were
// read since the last report, and `null`, which closes it. Each is a binary message:
//
//   0  connection, 4 bytes, big-endian
//   4  kind, 1 byte: 0 bytes, 1 a report, 2 the end
//   5  the bytes; or the number, 4 bytes, big-endian
//
// Text messages are JSON, and carry everything else that the two ends tell each other.
//
// The command's first text, the hello, has the package's version, or for `pipe` that of its protocol. A page that has
// another closes the WebSocket, with a reason that both ends show.
import { KafkaJSConnectionError, PACKAGE_VERSION, TabmqOptionError, checkPorts, coded, codedOf } from '../base/index.js'
import { webSocket } from '../platform/index.js'

const HEAD_BYTES = 5
const BYTES = 0
const REPORT = 1
const END = 2
/** The largest message in bytes. Longer data is sent in several. */
export const MESSAGE_BYTES_MAX = 256 * 1024
/** While one end of a connection has more bytes than this still to take, the other one sends no more. */
export const AHEAD_BYTES = 256 * 1024
/** The time in which the command must answer, in ms. */
const ANSWER_WAIT_MS = 10000
const WEBSOCKET_OPEN = 1
/** The command closes a WebSocket with this code when it refuses what the page wants. */
export const REFUSED = 1008
/** The page's code for that: a browser throws for all codes but 1000, and 3000 to 4999. */
export const REFUSED_BY_PAGE = 4008
/** The code for a message of more than MESSAGE_BYTES_MAX. */
const TOO_LARGE = 1009
/** A pipe only passes Kafka's bytes on, so an app need not have the command's release. */
export const PIPE_VERSION = 1
export const COMMAND_ENDED = coded('commandEnded', 'npx tabmq has ended')

/** @param {unknown} version of the command. Up to 0.9.0, a hello may have a number or none. */
function versionsDiffer(version) {
  const release = typeof version === 'string' ? version : '≤0.9.0'
  return `this page has tabmq ${PACKAGE_VERSION}, and the command ${release}: reload the page, or use one version`
}

/**
 * One connection inside a tunnel, with the part of a MessagePort's interface that its users need.
 * @typedef {object} TunnelConnection
 * @property {((event: { data: any }) => void) | null} onmessage
 * @property {(data: any) => void} postMessage
 * @property {() => void} close
 */

/** One end of a WebSocket that multiplexes connections. */
export class Tunnel {
  #socket
  #onMessage
  #closeCode

  /**
   * The open connections, by their ids.
   * @type {Map<number, TunnelConnection>}
   */
  #connections = new Map()

  #lastId = 0
  /** The reason that was given to `close`. */
  closedFor = ''

  /**
   * @param {Pick<WebSocket, 'send' | 'close' | 'readyState'> & { onmessage: any, binaryType: any }} socket
   * @param {(message: any) => void} onMessage is called with the JSON of the other end
   * @param {number} closeCode the code for `close`
   */
  constructor(socket, onMessage, closeCode = REFUSED) {
    this.#closeCode = closeCode
    this.#socket = socket
    this.#onMessage = onMessage
    socket.binaryType = 'arraybuffer'
    socket.onmessage = (/** @type {{ data: any }} */ { data }) => {
      if (this.closedFor) return
      try {
        if (typeof data === 'string') this.#onMessage(JSON.parse(data))
        else this.#receive(data)
      } catch (error) {
        this.close(`it sends what no tabmq sends: ${error.message}`)
      }
    }
  }

  /** The number of open connections. */
  get size() {
    return this.#connections.size
  }

  /**
   * Sends a JSON message to the other end's `onMessage`.
   * @param {object} message
   */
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

  /** Opens a connection, which is returned as `line`. Send its `id` to the other end before posting anything. */
  open() {
    const id = ++this.#lastId
    return { id, line: this.line(id) }
  }

  /**
   * Creates this end of the connection with this id. Call it when the other end has opened one.
   * @param {number} id
   * @returns {TunnelConnection}
   */
  line(id) {
    if (this.#connections.has(id)) throw new Error(`connection ${id} is open already`)
    /** @type {TunnelConnection} */
    const connection = {
      onmessage: null,
      postMessage: (data) => {
        if (this.#connections.get(id) !== connection) return
        if (data === null) {
          this.#connections.delete(id)
          this.#send(id, END)
        } else if (typeof data === 'number') this.#send(id, REPORT, encodeUint32(data))
        else {
          const bytes = new Uint8Array(data)
          for (let at = 0; at < bytes.length; at += MESSAGE_BYTES_MAX - HEAD_BYTES)
            this.#send(id, BYTES, bytes.subarray(at, at + MESSAGE_BYTES_MAX - HEAD_BYTES))
        }
      },
      close: () => connection.postMessage(null),
    }
    this.#connections.set(id, connection)
    return connection
  }

  /**
   * @param {number} id
   * @param {number} kind
   * @param {Uint8Array} [body]
   */
  #send(id, kind, body = new Uint8Array()) {
    const message = new Uint8Array(HEAD_BYTES + body.length)
    new DataView(message.buffer).setUint32(0, id)
    message[4] = kind
    message.set(body, HEAD_BYTES)
    this.#post(message)
  }

  /** @param {ArrayBuffer} message */
  #receive(message) {
    const view = new DataView(message)
    const id = view.getUint32(0)
    const connection = this.#connections.get(id)
    // Both ends may close a connection at the same time.
    if (!connection) return
    const kind = view.getUint8(4)
    if (kind === END) this.#connections.delete(id)
    connection.onmessage?.({
      data: kind === END ? null : kind === REPORT ? view.getUint32(HEAD_BYTES) : message.slice(HEAD_BYTES),
    })
  }

  /**
   * Closes the WebSocket.
   * @param {string} reason
   */
  close(reason) {
    this.closedFor ||= reason
    this.#socket.close(this.#closeCode, shortened(reason))
  }

  /** The WebSocket is closed, and so are all connections. */
  ended() {
    const connections = [...this.#connections.values()]
    this.#connections.clear()
    for (const connection of connections) connection.onmessage?.({ data: null })
  }
}

/**
 * Passes everything between a connection and a MessagePort, until either is closed.
 * @param {TunnelConnection} connection
 * @param {MessagePort} port
 */
export function relay(connection, port) {
  connection.onmessage = ({ data }) => {
    port.postMessage(data, data instanceof ArrayBuffer ? [data] : [])
    // If nobody has taken the other end, nobody else closes the port, and it would keep Node's process alive.
    if (data === null) port.close()
  }
  port.onmessage = ({ data }) => {
    connection.postMessage(data)
    if (data === null) port.close()
  }
}

/** @param {number} number */
function encodeUint32(number) {
  const bytes = new Uint8Array(4)
  new DataView(bytes.buffer).setUint32(0, number)
  return bytes
}

/**
 * Shortens a reason to the 123 bytes that a WebSocket's close frame can carry.
 * @param {string} reason
 */
export function shortened(reason) {
  const bytes = new TextEncoder().encode(reason)
  return bytes.length <= 123 ? reason : new TextDecoder().decode(bytes.subarray(0, 117)).replace(/\ufffd$/, '') + '…'
}

/** The commands that pages connect to, by the path of their addresses. */
const COMMANDS = { attach: 'npx tabmq attach', pipe: 'npx tabmq pipe', ui: 'npx tabmq --ui' }

/**
 * Connects to a command. Resolves with what it says first.
 * @param {keyof typeof COMMANDS} command
 * @param {any} url that the command has printed
 * @param {(message: any) => void} onMessage is called with each later message
 * @param {(reason: string | import('../events.js').Coded) => void} onEnded is called when the connection has ended
 * @returns {Promise<{ tunnel: Tunnel, hello: any, hangUp: (reason: unknown) => void }>}
 */
export async function dial(command, url, onMessage, onEnded) {
  checkUrl(command, url)
  const Socket = await webSocket()
  return new Promise((resolve, reject) => {
    let isOpen = false
    /**
     * Why this end has hung up.
     * @type {import('../events.js').Coded | undefined}
     */
    let hangUpReason
    const socket = socketOf(Socket, command, url)
    const timer = setTimeout(() => socket.close(), ANSWER_WAIT_MS)
    /** @param {{ version?: unknown }} message */
    const onHello = (message) => {
      const version = command === 'pipe' ? PIPE_VERSION : PACKAGE_VERSION
      if (message.version !== version) return tunnel.close(versionsDiffer(message.version))
      clearTimeout(timer)
      isOpen = true
      resolve({
        tunnel,
        hello: message,
        hangUp: (reason) => socket.close(1000, shortened((hangUpReason = codedOf(reason)).text)),
      })
    }

    const tunnel = new Tunnel(socket, (message) => (isOpen ? onMessage(message) : onHello(message)), REFUSED_BY_PAGE)
    socket.onerror = () => {}
    socket.onclose = (event) => {
      // WebKit closes its sockets when it loses its ports.
      checkPorts()
      clearTimeout(timer)
      tunnel.ended()
      const tooLarge = event.code === TOO_LARGE ? `a message can have ${MESSAGE_BYTES_MAX} bytes at most` : ''
      const reason = tunnel.closedFor || event.reason || tooLarge
      if (isOpen) return onEnded(hangUpReason ?? (reason || COMMAND_ENDED))

      const values = { command: COMMANDS[command], address: new URL(url).host }
      // A refusal arrives as plain text, without a code, because a WebSocket's close frame has no room for more.
      const why = reason
        ? coded('commandRefused', '{cause} ({command})', { ...values, cause: reason })
        : coded('commandSilent', 'nothing answers at {address}; does the command still run? ({command})', values)
      reject(new KafkaJSConnectionError(why, { retriable: !reason }))
    }
  })
}

/**
 * Opens the WebSocket. A browser throws at once if an https page connects to another machine without TLS.
 * @param {typeof WebSocket} Socket
 * @param {keyof typeof COMMANDS} command
 * @param {string} url
 */
function socketOf(Socket, command, url) {
  try {
    return new Socket(url)
  } catch (cause) {
    throw new KafkaJSConnectionError(`${cause.message} (${COMMANDS[command]})`, { retriable: false, cause })
  }
}

/**
 * @param {keyof typeof COMMANDS} command
 * @param {any} url
 */
function checkUrl(command, url) {
  const parsed = URL.canParse(url) ? new URL(url) : null
  const [, commandInUrl] = /^\/(attach|pipe|ui)\/./.exec(parsed?.pathname ?? '') ?? []
  if (commandInUrl === command && /^wss?:$/.test(parsed?.protocol ?? '')) return
  const instead =
    commandInUrl && commandInUrl !== command
      ? `; this one is of ${COMMANDS[/** @type {keyof typeof COMMANDS} */ (commandInUrl)]}`
      : ''
  throw new TabmqOptionError('url', `must be the address that ${COMMANDS[command]} has printed${instead}`)
}
