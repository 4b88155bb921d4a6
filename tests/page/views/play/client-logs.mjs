// What Play's clients really sent and received, and what Play showed meanwhile, in one timeline. The logs share no code
// with the page: they are read from the frames on the clients' sockets, and from the messages of Kafka's clients in
// their workers.

/** Runs in the page before its scripts. It fills `globalThis.timeline`. */
export function record() {
  const timeline = (globalThis.timeline = [])
  const bytesOf = (data) =>
    typeof data === 'string'
      ? [...new TextEncoder().encode(data)]
      : [
          ...(ArrayBuffer.isView(data)
            ? new Uint8Array(data.buffer, data.byteOffset, data.byteLength)
            : new Uint8Array(data)),
        ]
  const sockets = new Map()
  const { dispatchEvent } = EventTarget.prototype
  EventTarget.prototype.dispatchEvent = function (event) {
    if (event.type === 'open' && this[Symbol.toStringTag] === 'WebSocket') {
      const socket = sockets.size
      const { send, close } = /** @type {WebSocket} */ (this)
      sockets.set(this, socket)
      Reflect.set(this, 'send', (data) => (timeline.push({ socket, sent: bytesOf(data) }), send.call(this, data)))
      Reflect.set(this, 'close', () => (timeline.push({ socket, cut: true }), close.call(this)))
    }
    const socket = sockets.get(this)
    if (socket !== undefined && event instanceof MessageEvent) timeline.push({ socket, got: bytesOf(event.data) })
    if (socket !== undefined && event.type === 'close') timeline.push({ socket, closed: true })
    return dispatchEvent.call(this, event)
  }

  globalThis.Worker = class extends Worker {
    #names = new Map()
    constructor(url, options) {
      super(url, options)
      this.addEventListener('message', ({ data }) => {
        for (const [id, { receipt }] of this.#names.size ? data : []) {
          const { kind, topic, partition, from, to, runs = [] } = receipt ?? {}
          if (kind === 'delivered') timeline.push({ member: this.#names.get(id), topic, partition, from, to })
          for (const run of runs) timeline.push({ producer: this.#names.get(id), topic, ...run })
        }
      })
    }
    postMessage(message, transfer) {
      if (message?.[1]?.type === 'start') this.#names.set(message[0], message[1].name)
      super.postMessage(message, transfer)
    }
  }

  const textOf = (element) => element?.textContent.replace(/\s+/g, ' ').trim() ?? ''
  const cards = (selector) =>
    [...document.querySelectorAll(selector)].map((card) => ({
      name: textOf(card.querySelector('.pic-head b')),
      messages: [...card.querySelectorAll('.pic-received li')].map((one) => textOf(one.querySelector('bdi'))),
    }))
  let last = ''
  new MutationObserver(() => {
    const shown = {
      sentence: textOf(document.querySelector('[data-sentence]')),
      consumers: cards('.qp-consumer, .pic-group .pic-client'),
      queues: cards('.qp-queue'),
    }
    if (last !== (last = JSON.stringify(shown))) timeline.push({ shown })
  }).observe(document, { subtree: true, childList: true, characterData: true })
}

/**
 * @typedef {object} Delivery
 * @property {string} client
 * @property {string} text
 * @property {boolean} needsAck
 * @property {null | 'ack' | 'nack' | 'closed'} end
 *
 * @typedef {object} Publish
 * @property {string} text
 * @property {string} to
 * @property {boolean} isConfirmed
 */

/** The methods of AMQP 0-9-1's class `basic`, and the types of its frames. */
const BASIC = 60
const CONSUME = 20
const PUBLISH = 40
const DELIVER = 60
const ACK = 80
const REJECT = 90
const NACK = 120
const METHOD = 1
const BODY = 3

/** The frames of one socket, of AMQP or of STOMP. Bodies must be short, and not empty. */
class Connection {
  #log
  #unread = { sent: Buffer.alloc(0), got: Buffer.alloc(0) }

  /**
   * What each direction does with the next body.
   * @type {Record<string, (text: string) => unknown>}
   */
  #body = {}

  /** @type {Map<string, Delivery>} */
  #deliveries = new Map()
  /** @type {Map<string, Publish>} */
  #publishes = new Map()
  #consumer = { client: '', needsAck: true }
  /** @type {boolean | undefined} */
  #isAmqp

  /** @param {QueueLog} log */
  constructor(log) {
    this.#log = log
  }

  /**
   * @param {'sent' | 'got'} way
   * @param {number[]} bytes
   */
  read(way, bytes) {
    let rest = Buffer.concat([this.#unread[way], Buffer.from(bytes)])
    if (this.#isAmqp === undefined && (this.#isAmqp = rest.toString('latin1', 0, 4) === 'AMQP')) rest = rest.subarray(8)
    const sizeOf = () => (this.#isAmqp ? rest.length >= 7 && rest.readUInt32BE(3) + 8 : rest.indexOf(0) + 1)
    for (let size; (size = sizeOf()) && size <= rest.length; rest = rest.subarray(size))
      if (this.#isAmqp) this.#amqp(way, rest[0], rest.subarray(7, size - 1))
      else this.#stomp(rest.toString('utf8', 0, size - 1))
    this.#unread[way] = rest
  }

  /** @param {boolean} [isCut] by the client, which then misses what is on its way */
  close(isCut) {
    if (isCut) this.#log.cuts.push({ client: this.#consumer.client, published: this.#log.publishes.length })
    for (const one of this.#deliveries.values()) if (one.needsAck) one.end ??= 'closed'
  }

  #amqp(way, type, payload) {
    if (type === BODY) return this.#body[way]?.(payload.toString())
    if (type !== METHOD || payload.readUInt16BE(0) !== BASIC) return
    const method = payload.readUInt16BE(2)
    const after = (at) => at + 1 + payload[at]
    const tagAt = (at) => String(payload.readBigUInt64BE(at))
    this.#body[way] = () => {}
    if (method === CONSUME) {
      const tag = after(6)
      this.#consume(payload.toString('utf8', tag + 1, after(tag)), !(payload[after(tag)] & 2))
    } else if (method === PUBLISH)
      this.#body.sent = (text) =>
        this.#publish(String(this.#publishes.size + 1), text, payload.toString('utf8', after(6) + 1, after(after(6))))
    else if (method === DELIVER) this.#body.got = (text) => this.#deliver(tagAt(after(4)), text)
    else if (way === 'sent' && [ACK, REJECT, NACK].includes(method)) this.#settle(tagAt(4), method === ACK)
    else if (method === ACK)
      for (const [number, one] of this.#publishes)
        one.isConfirmed ||= payload[12] & 1 ? Number(number) <= Number(tagAt(4)) : number === tagAt(4)
  }

  #stomp(frame) {
    const [head, text] = frame.trimStart().split('\n\n')
    const [command, ...lines] = head.split('\n')
    const headers = Object.fromEntries(lines.map((line) => line.replaceAll('\\c', ':').split(/:(.*)/, 2)))
    if (command === 'SUBSCRIBE') this.#consume(headers.id, (headers.ack ?? 'auto') !== 'auto')
    if (command === 'SEND') this.#publish(headers.receipt, text, headers.destination)
    if (command === 'MESSAGE') this.#deliver(headers.ack ?? headers['message-id'], text)
    if (command === 'ACK' || command === 'NACK') this.#settle(headers.id, command === 'ACK')
    const confirmed = command === 'RECEIPT' && this.#publishes.get(headers['receipt-id'])
    if (confirmed) confirmed.isConfirmed = true
  }

  #consume(tag, needsAck) {
    this.#consumer = { client: this.#log.names.find((name) => tag.includes(name)) ?? tag, needsAck }
  }

  #publish(key, text, to) {
    const publish = { text, to, isConfirmed: false }
    this.#publishes.set(key, publish)
    this.#log.publishes.push(publish)
  }

  #deliver(key, text) {
    const delivery = { ...this.#consumer, text, end: null }
    this.#deliveries.set(key, delivery)
    this.#log.deliveries.push(delivery)
  }

  #settle(key, isAck) {
    this.#deliveries.get(key).end ??= isAck ? 'ack' : 'nack'
  }
}

/** The logs of all clients of the queue server, up to some point of the timeline. */
export class QueueLog {
  /** @type {Map<number, Connection>} */
  #connections = new Map()
  /** @type {Delivery[]} */
  deliveries = []
  /** @type {Publish[]} */
  publishes = []

  /**
   * Each killed client, and how many messages were published by then.
   * @type {{ client: string, published: number }[]}
   */
  cuts = []

  /** @param {string[]} names of the consumers, which are parts of their tags */
  constructor(names) {
    this.names = names
  }

  /** @param {{ socket?: number, sent?: number[], got?: number[], cut?: boolean }} entry of the timeline */
  add({ socket, sent, got, cut }) {
    if (socket === undefined) return
    const connection = this.#connections.get(socket) ?? new Connection(this)
    this.#connections.set(socket, connection)
    if (sent || got) connection.read(sent ? 'sent' : 'got', sent ?? got)
    else connection.close(cut)
  }
}
