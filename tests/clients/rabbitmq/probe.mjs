// A client that sends any frame, and writes down what a broker answers. After a broker has closed its channel or its
// connection, it opens another, so that a case can list refusals one after the other. amqplib encodes the methods.
import { once } from 'node:events'
import { createRequire } from 'node:module'
import { connect } from 'node:net'
import { untilWith } from '../../support/pages/until.js'

const defs = createRequire(import.meta.url)('../../../node_modules/amqplib/lib/defs.js')
const until = untilWith({ timeoutMs: 25_000, pauseMs: 2 })

export const HEADER = Buffer.from('AMQP\0\0\x09\x01', 'latin1')
const CAPABILITIES = { consumer_cancel_notify: true, authentication_failure_close: true, 'connection.blocked': true }
const CONTENT = ['BasicDeliver', 'BasicGetOk', 'BasicReturn']
const UNASKED = ['BasicDeliver', 'BasicReturn', 'BasicAck', 'BasicNack', 'BasicCancel']

/** A value of amqplib's with a chosen type. */
export const typed = (type, value) => ({ '!': type, value })

/** A method's frame. */
export const method = (channel, name, fields = {}) => defs.encodeMethod(defs[name], channel, fields)

/** Any frame. */
export function frame(type, channel, payload) {
  const bytes = Buffer.concat([Buffer.alloc(7), Buffer.from(payload), Buffer.of(0xce)])
  bytes.writeUInt8(type)
  bytes.writeUInt16BE(channel, 1)
  bytes.writeUInt32BE(bytes.length - 8, 3)
  return bytes
}

/** A content header's frame. */
export const header = (channel, size, properties = {}) =>
  defs.encodeProperties(defs.BasicProperties, channel, size, properties)

const WIDTHS = { t: 1, b: 1, B: 1, s: 2, u: 2, I: 4, i: 4, l: 8, f: 4, d: 8, D: 5, T: 8, V: 0 }

/** The fields of a table, or the items of an array, with the letters of their types, which amqplib drops. */
function fieldsOf(bytes, isNamed = true) {
  const fields = []
  let at = 0
  const take = (count) => bytes.subarray(at, (at += count))
  while (at < bytes.length) {
    const name = isNamed ? `${take(take(1)[0])}=` : ''
    const type = take(1).toString()
    const data = take(WIDTHS[type] ?? take(4).readUInt32BE())
    const inner = () => ({ F: `{${type === 'F' && fieldsOf(data)}}`, A: `[${type === 'A' && fieldsOf(data, false)}]` })
    const number = () => (name === 'time=' || data.length === 0 ? '' : BigInt(`0x${data.toString('hex')}`))
    fields.push(name + (inner()[type] ?? `${type}:${type in WIDTHS ? number() : data.toString('latin1')}`))
  }
  return (isNamed ? fields.sort() : fields).join(' ')
}

function propertiesOf(payload) {
  const properties = defs.decode(defs.BasicProperties, payload.subarray(12))
  if (properties.headers) {
    const texts = [properties.contentType, properties.contentEncoding].filter((text) => text !== undefined)
    const at = texts.reduce((at, text) => at + 1 + Buffer.byteLength(text), 14)
    properties.headers = `{${fieldsOf(payload.subarray(at + 4, at + 4 + payload.readUInt32BE(at)))}}`
  }
  return properties
}

/** One line for a method. Leaves out what is empty, and what a broker makes up. */
function describe({ name, fields, properties = {}, body = undefined }) {
  const pairs = Object.entries({ ...fields, ...properties }).filter(([, value]) => value && value.length !== 0)
  const text = body && (body.length > 100 ? `${body.length} bytes` : `"${body}"`)
  return [name, text, ...pairs.map(([key, value]) => `${key}=${value}`)]
    .filter(Boolean)
    .join(' ')
    .replace(/(amq\.(gen|ctag))-[\w-]{22}/g, '$1-…')
    .replace(/(amq\.rabbitmq\.reply-to)\.\S+/g, '$1.…')
}

export class Connection {
  /** The methods that have arrived, by channel. */
  inboxes = new Map()
  isOpen = false
  isEnded = false
  heartbeats = 0
  /** The size of each body frame that has arrived, with its 8 bytes around the payload. */
  bodyFrames = []
  received = Buffer.alloc(0)
  #lastChannel = 0

  constructor(url, log, options) {
    this.url = new URL(url)
    this.log = log
    this.options = options
  }

  async dial() {
    this.socket?.destroy()
    const socket = connect({ host: this.url.hostname, port: Number(this.url.port), noDelay: true })
    this.socket = socket
    Object.assign(this, { isEnded: false, received: Buffer.alloc(0), inboxes: new Map() })
    socket.on('error', () => {})
    socket.on('close', () => socket === this.socket && Object.assign(this, { isEnded: true, isOpen: false }))
    socket.on('data', (bytes) => this.#receive(bytes))
    await once(socket, 'connect')
    return this
  }

  /** The handshake, until the broker refuses a step. */
  async open() {
    const { vhost, user = 'guest', password = 'guest', login, tune, properties } = this.options
    await this.dial()
    this.send(HEADER)
    this.start = (await this.reply(0)).fields
    const clientProperties = { capabilities: CAPABILITIES, ...properties }
    const response = Buffer.from(`\0${user}\0${password}`)
    this.send(method(0, 'ConnectionStartOk', { clientProperties, mechanism: 'PLAIN', response, ...login }))
    this.tune = await this.reply(0)
    if (this.tune.name !== 'ConnectionTune') return this
    this.send(method(0, 'ConnectionTuneOk', { ...this.tune.fields, ...tune }))
    this.send(method(0, 'ConnectionOpen', { virtualHost: vhost }))
    this.isOpen = (await this.reply(0)).name === 'ConnectionOpenOk'
    return this
  }

  send(...frames) {
    this.socket.write(Buffer.concat(frames))
  }

  inbox(channel) {
    if (!this.inboxes.has(channel)) this.inboxes.set(channel, [])
    return this.inboxes.get(channel)
  }

  #receive(bytes) {
    this.received = Buffer.concat([this.received, bytes])
    while (this.received.length >= 8 && this.received.length >= this.received.readUInt32BE(3) + 8) {
      const type = this.received[0]
      const inbox = this.inbox(this.received.readUInt16BE(1))
      const payload = this.received.subarray(7, 7 + this.received.readUInt32BE(3))
      this.received = this.received.subarray(payload.length + 8)
      const last = inbox.at(-1)
      if (type === 8) this.heartbeats++
      if (type === 3) this.bodyFrames.push(payload.length + 8)
      if (type === 1) {
        const { name } = defs.info(payload.readUInt32BE())
        const fields = defs.decode(payload.readUInt32BE(), payload.subarray(4))
        inbox.push({ name, fields, missing: CONTENT.includes(name) ? Infinity : 0 })
      }
      if (type === 2) {
        const missing = Number(payload.readBigUInt64BE(4))
        Object.assign(last, { properties: propertiesOf(payload), body: Buffer.alloc(0), missing })
      }
      if (type === 3)
        Object.assign(last, { body: Buffer.concat([last.body, payload]), missing: last.missing - payload.length })
    }
  }

  /** The next method of a channel that is `wanted`, or a close. A close is written down and answered. */
  async reply(channel, wanted = ({ name }) => !UNASKED.includes(name)) {
    const take = (inbox, is) => {
      const at = inbox.findIndex((one) => one.missing === 0 && is(one))
      return at < 0 ? undefined : inbox.splice(at, 1)[0]
    }
    const next = await until(
      'the broker answers',
      () =>
        take(this.inbox(channel), (one) => wanted(one) || one.name === 'ChannelClose') ??
        take(this.inbox(0), ({ name }) => name === 'ConnectionClose') ??
        (this.isEnded && { name: 'the socket is closed' }),
    )
    if (/Close$|closed$/.test(next.name)) this.log(describe(next))
    if (next.name === 'ChannelClose') this.send(method(channel, 'ChannelCloseOk'))
    if (next.name === 'ConnectionClose') {
      this.isOpen = false
      this.send(method(0, 'ConnectionCloseOk'))
    }
    return next
  }

  async channel() {
    const channel = new Channel(this, ++this.#lastChannel)
    await channel.open()
    return channel
  }

  async close() {
    this.send(method(0, 'ConnectionClose', { replyCode: 200, classId: 0, methodId: 0 }))
    await this.reply(0)
  }
}

class Channel {
  #confirmed = new Set()
  #consumers = 0

  constructor(connection, number) {
    this.connection = connection
    this.number = number
    this.log = connection.log
  }

  async open() {
    if (!this.connection.isOpen) await this.connection.open()
    this.connection.inbox(this.number).length = 0
    this.#confirmed.clear()
    this.send('ChannelOpen')
    await this.connection.reply(this.number)
  }

  send(name, fields) {
    this.connection.send(method(this.number, name, fields))
  }

  async #next(wanted) {
    const next = await this.connection.reply(this.number, wanted)
    const isClose = /Close$|closed$/.test(next.name)
    if (isClose) await this.open()
    return { ...next, isClose }
  }

  /** Sends a method, and returns its reply. Only a close is written down. */
  do(name, fields) {
    this.send(name, fields)
    return this.#next()
  }

  /** As `do`, and writes the reply down. */
  async ask(name, fields) {
    const reply = await this.do(name, fields)
    if (!reply.isClose) this.log(describe(reply))
    return reply
  }

  /** Waits until the broker has handled what was sent, and has refused it or not. */
  sync() {
    return this.do('ExchangeDeclare', { exchange: 'amq.direct', passive: true })
  }

  /** Waits for the close that something sent has caused. */
  refused() {
    return this.#next(() => false)
  }

  queue(queue, args = {}, fields = {}) {
    return this.do('QueueDeclare', { queue, durable: true, arguments: args, ...fields })
  }

  exchange(exchange, type, fields = {}) {
    return this.do('ExchangeDeclare', { exchange, type, ...fields })
  }

  bind(queue, exchange, routingKey = '', args = {}) {
    return this.do('QueueBind', { queue, exchange, routingKey, arguments: args })
  }

  consume(queue, fields = {}) {
    return this.do('BasicConsume', { queue, consumerTag: `c${this.number}.${++this.#consumers}`, ...fields })
  }

  publish(exchange, routingKey, text, { mandatory = false, immediate = false, ...properties } = {}) {
    const body = Buffer.from(text)
    const room = (this.connection.options.tune?.frameMax ?? 131072) - 8
    const pieces = Array.from({ length: Math.ceil(body.length / room) }, (_, at) =>
      frame(3, this.number, body.subarray(at * room, (at + 1) * room)),
    )
    const publish = method(this.number, 'BasicPublish', { exchange, routingKey, mandatory, immediate })
    this.connection.send(publish, header(this.number, body.length, properties), ...pieces)
  }

  /** Publishes each text to a queue. */
  fill(queue, texts, properties = {}) {
    for (const text of texts) this.publish('', queue, text, properties)
  }

  /**
   * Writes down the next deliveries, returns and cancels. Those of different consumers have no order, so they may be
   * `sorted`.
   */
  async expect(count, { sorted = false } = {}) {
    const all = []
    while (all.length < count) all.push(await this.#next(({ name }) => /^Basic(Deliver|Return|Cancel)$/.test(name)))
    const lines = all.filter(({ isClose }) => !isClose).map(describe)
    for (const line of sorted ? lines.map((line) => line.replace(/ deliveryTag=\d+/, '')).sort() : lines) this.log(line)
    return all
  }

  /** Waits for the confirms up to this one, and writes them down one by one. */
  async confirms(last) {
    const results = []
    while (this.#confirmed.size < last) {
      const { name, fields } = await this.#next(({ name }) => /^Basic(Ack|Nack)$/.test(name))
      for (let tag = fields.multiple ? 1 : fields.deliveryTag; tag <= fields.deliveryTag; tag++)
        if (!this.#confirmed.has(tag) && this.#confirmed.add(tag)) results[tag] = `${name} ${tag}`
    }
    this.log(results.filter(Boolean).join(', '))
  }

  /** Writes down a queue's counts, and what has arrived by then and was not expected. */
  async count(queue) {
    await this.ask('QueueDeclare', { queue, passive: true })
    for (const one of this.connection.inbox(this.number).splice(0)) this.log(`unexpected: ${describe(one)}`)
  }

  /** Waits until a queue has so many ready messages, and so many consumers. */
  has(queue, messageCount, consumerCount = undefined) {
    return until(`${queue} has ${messageCount} messages`, async () => {
      const { fields } = await this.do('QueueDeclare', { queue, passive: true })
      return fields.messageCount === messageCount && fields.consumerCount === (consumerCount ?? fields.consumerCount)
    })
  }

  /** Gets all messages, and writes down their bodies, or with `isWhole` all of them. */
  async drain(queue, isWhole = false) {
    const bodies = []
    for (;;) {
      const reply = await this.do('BasicGet', { queue, noAck: true })
      if (reply.name !== 'BasicGetOk') break
      if (isWhole) this.log(describe({ ...reply, fields: { ...reply.fields, deliveryTag: 0 } }))
      bodies.push(`${reply.body}${reply.fields.redelivered ? '(again)' : ''}`)
    }
    if (!isWhole) this.log(`${queue}: ${bodies.join(' ')}`)
  }

  /** Closes the channel and opens it again. */
  async reopen() {
    await this.do('ChannelClose', { replyCode: 200, classId: 0, methodId: 0 })
    await this.open()
  }
}
