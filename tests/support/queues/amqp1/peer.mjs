// An AMQP 1.0 client that sends the frames it is told to, and hides nothing of the answers.
import { connect } from 'node:net'
import { untilWith } from '../../pages/until.js'
import { encode, encodeMessage, fieldsOf, make, show, types } from './values.mjs'

export const until = untilWith({ timeoutMs: Number(process.env.AMQP1_WAIT_MS ?? 20_000), pauseMs: 1 })
export const SASL_HEADER = Buffer.from('AMQP\x03\x01\x00\x00')
export const AMQP_HEADER = Buffer.from('AMQP\x00\x01\x00\x00')
const WINDOW = 10_000

/** What has ended a link, a session or a connection. */
export const ending = (frame) =>
  frame.kind === 'detach'
    ? show(make('detach', { closed: frame.closed, error: frame.typed.error }))
    : frame.composite
      ? show(frame.composite)
      : frame.kind

export class Peer {
  /** Those that were not taken. A protocol header and the socket's end count as frames. */
  frames = []
  emptyFrames = 0
  largestFrame = 0
  /** @type {Session[]} */
  sessions = []
  /** @type {Buffer} */
  #rest = Buffer.alloc(0)

  /** @param {string} url */
  constructor(url) {
    const { hostname, port } = new URL(url)
    this.socket = connect({ host: hostname, port: Number(port), noDelay: true })
    this.socket.on('error', () => {}).on('close', () => this.frames.push({ kind: 'disconnected' }))
    this.socket.on('data', (/** @type {Buffer} */ chunk) => this.#read(Buffer.concat([this.#rest, chunk])))
  }

  /**
   * Resolves with the SASL outcome.
   * @param {string} [login] `name:password`; without it, ANONYMOUS
   */
  async logIn(login, mechanism = login ? 'PLAIN' : 'ANONYMOUS') {
    this.socket.write(SASL_HEADER)
    await this.next('protocol')
    this.mechanisms = await this.next('mechanisms')
    this.write('init', { mechanism, response: Buffer.from(login ? `\0${login.replace(':', '\0')}` : '') })
    return this.next('outcome')
  }

  /** Resolves with the broker's `open`, or with what comes instead. */
  async open(fields) {
    this.socket.write(AMQP_HEADER)
    this.write('open', fields)
    await this.next('protocol')
    return (this.opened = await this.next('open'))
  }

  /** @param {Buffer} payload */
  write(kind, fields, channel = 0, payload = Buffer.alloc(0)) {
    const frame = Buffer.concat([Buffer.alloc(8), encode(make(kind, fields)), payload])
    frame.writeUInt32BE(frame.length)
    frame.set([2, kind === 'init' ? 1 : 0, channel >> 8, channel & 255], 4)
    this.socket.write(frame)
  }

  /** Takes the first frame of this kind that `fits`. If the connection ends first, resolves with that frame. */
  async next(kind, fits = (_frame) => true, ends = (_frame) => false) {
    const isWanted = (frame) => frame.kind === kind && fits(frame)
    const isLast = (frame) => frame.kind === 'close' || frame.kind === 'disconnected' || ends(frame)
    const frame = await until(`a frame ${kind}`, () => this.frames.find(isWanted) ?? this.frames.find(isLast))
    if (isWanted(frame) && !isLast(frame)) this.frames.splice(this.frames.indexOf(frame), 1)
    return frame
  }

  async begin(fields = {}) {
    const session = new Session(this, this.sessions.length, fields)
    this.sessions.push(session)
    session.write('begin', { ...session.state(), ...fields })
    session.begun = await this.next('begin', (frame) => frame.session === session)
    return session
  }

  /** The latest session, or a new one if that has ended. */
  async session() {
    const last = this.sessions.at(-1)
    return last && !last.hasEnded ? last : this.begin()
  }

  /** `target` is an address, null, or the terminus's fields. */
  async sender(target, fields = {}) {
    const terminus = target?.toRheaTyped
      ? target
      : make('target', target?.constructor === Object ? target : { address: target })
    const defaults = { isReceiver: false, source: make('source'), target: terminus, initialCount: 0 }
    return (await this.session()).attach({ ...defaults, ...fields })
  }

  /** The link starts without credit. */
  async receiver(source, fields = {}) {
    const terminus = make('source', source?.constructor === Object ? source : { address: source })
    const defaults = { isReceiver: true, sendMode: 0, source: terminus, target: make('target') }
    return (await this.session()).attach({ ...defaults, ...fields })
  }

  async close() {
    this.write('close', {})
    await this.next('close')
    this.socket.destroy()
  }

  /** @param {Buffer} bytes */
  #read(bytes) {
    while (bytes.length >= 8) {
      const isHeader = bytes.toString('latin1', 0, 4) === 'AMQP'
      const size = isHeader ? 8 : bytes.readUInt32BE()
      if (bytes.length < size) break
      if (isHeader) this.frames.push({ kind: 'protocol', version: bytes.subarray(4, 8).join(' ') })
      else if (size === bytes[4] * 4) this.emptyFrames++
      else this.#take(bytes.readUInt16BE(6), bytes.subarray(bytes[4] * 4, size))
      this.largestFrame = Math.max(this.largestFrame, size)
      bytes = bytes.subarray(size)
    }
    this.#rest = bytes
  }

  /**
   * @param {number} channel
   * @param {Buffer} body
   */
  #take(channel, body) {
    const reader = new types.Reader(body)
    const frame = fieldsOf(reader.read())
    frame.payload = body.subarray(reader.position)
    if (frame.kind === 'begin')
      Object.assign(this.sessions[frame.remoteChannel], { theirChannel: channel, nextIn: frame.nextOut })
    frame.session = this.sessions.findLast((session) => session.theirChannel === channel)
    frame.session?.note(frame)
    if (frame.kind !== 'transfer') this.frames.push(frame)
  }
}

class Session {
  /** @type {Link[]} */
  links = []
  /** @type {number | undefined} */
  theirChannel
  /** @type {number | undefined} */
  nextIn
  /** @type {Record<string, any>} */
  begun
  /** The broker's outcomes, by delivery id. */
  outcomes = new Map()
  hasEnded = false
  transfers = 0

  constructor(peer, channel, { nextOut = 0, inWindow = WINDOW }) {
    this.peer = peer
    this.channel = channel
    this.nextOut = this.nextId = nextOut
    this.inWindow = inWindow
  }

  state() {
    return { nextIn: this.nextIn, inWindow: this.inWindow, nextOut: this.nextOut, outWindow: WINDOW }
  }

  write(kind, fields, payload) {
    this.peer.write(kind, fields, this.channel, payload)
  }

  async attach(fields) {
    const link = new Link(this, this.links.length, { name: `link-${this.channel}-${this.links.length}`, ...fields })
    this.links.push(link)
    this.write('attach', { handle: link.handle, ...link.fields })
    const reply = await link.next('attach')
    const terminus = reply.typed?.[fields.isReceiver ? 'source' : 'target']
    if (reply.kind !== 'attach') link.refusal = ending(reply)
    else if (terminus.value === null) link.refusal = `no terminus, ${await link.ended()}`
    else link.terminus = fieldsOf(terminus)
    link.reply = reply
    return link
  }

  async end() {
    this.hasEnded = true
    this.write('end', {})
    await this.peer.next('end', (frame) => frame.session === this)
  }

  /** Keeps the state that the broker's frame changes, and answers an end or a detach that the broker has begun. */
  note(frame) {
    const { kind, handle } = frame
    if (kind === 'attach') {
      const link = this.links.findLast(
        ({ fields }) => fields.name === frame.name && fields.isReceiver !== frame.isReceiver,
      )
      link.theirHandle = handle
      if (link.fields.isReceiver) link.count = frame.initialCount
    }
    const link = (frame.link = this.links.findLast(({ theirHandle }) => theirHandle === handle && handle !== undefined))
    if (kind === 'transfer') {
      this.transfers++
      this.nextIn = (this.nextIn + 1) >>> 0
    }
    if (kind === 'disposition' && frame.isReceiver)
      for (let at = 0; at <= ((frame.last ?? frame.first) - frame.first) >>> 0; at++)
        this.outcomes.set((frame.first + at) >>> 0, frame.typed.state)
    if (kind === 'end' && !this.hasEnded) this.write('end', {})
    if (kind === 'end') this.hasEnded = true
    link?.note(frame)
  }
}

class Link {
  /** Those that were not taken. */
  deliveries = []
  /** @type {number | undefined} */
  theirHandle
  /** @type {string | undefined} */
  refusal
  /** @type {Record<string, any>} */
  terminus
  /** @type {Record<string, any>} */
  reply

  /**
   * The delivery count up to which the broker lets this link send.
   * @type {number | undefined}
   */
  limit

  #parts = []
  #isDetached = false

  /** @param {Session} session */
  constructor(session, handle, fields) {
    this.session = session
    this.handle = handle
    this.fields = fields
    this.count = fields.initialCount
  }

  get credit() {
    return this.limit === undefined ? 0 : (this.limit - this.count) | 0
  }

  note(frame) {
    if (frame.kind === 'flow' && this.fields.isReceiver) this.count = frame.count
    if (frame.kind === 'flow') this.limit = ((frame.count ?? this.fields.initialCount) + frame.credit) >>> 0
    if (frame.kind === 'detach' && !this.#isDetached) this.#detach(frame.closed)
    if (frame.kind !== 'transfer') return
    this.#parts.push(frame)
    if (frame.more) return
    const parts = this.#parts.splice(0)
    this.deliveries.push({ ...parts[0], bytes: Buffer.concat(parts.map(({ payload }) => payload)) })
    this.count = (this.count + 1) >>> 0
  }

  #ends = (frame) =>
    (frame.kind === 'detach' && frame.link === this) || (frame.kind === 'end' && frame.session === this.session)

  next(kind, fits = (_frame) => true) {
    return this.session.peer.next(kind, (frame) => frame.link === this && fits(frame), this.#ends)
  }

  /** Waits until the broker ends the link, its session or its connection, and says how. */
  async ended() {
    return ending(await this.next('detach'))
  }

  /**
   * Waits for a condition. If the link ends first, resolves with how.
   * @returns {Promise<string | undefined>}
   */
  async #wait(what, holds) {
    const hasEnded = (frame) => this.#ends(frame) || frame.kind === 'close' || frame.kind === 'disconnected'
    await until(what, () => holds() || this.session.peer.frames.some(hasEnded))
    return holds() ? undefined : this.ended()
  }

  /** Writes a message at once, in frames with at most `size` of its bytes. Returns the delivery id. */
  transfer(message, { size = 60_000, ...fields } = /** @type {Record<string, unknown> & { size?: number }} */ ({})) {
    const { session, handle } = this
    const bytes = encodeMessage(message)
    const id = session.nextId
    for (let at = 0; at === 0 || at < bytes.length; at += size) {
      const first = at === 0 && { id, tag: Buffer.from(`${id}`), format: 0, settled: false }
      const more = at + size < bytes.length
      session.write('transfer', { handle, ...first, more, ...fields }, bytes.subarray(at, at + size))
      session.nextOut = (session.nextOut + 1) >>> 0
    }
    session.nextId = (id + 1) >>> 0
    this.count = (this.count + 1) >>> 0
    return id
  }

  /** Sends a message once there is credit. Resolves with its outcome, or with what has ended the link. */
  async send(message, fields = {}) {
    const ended = this.refusal ?? (await this.#wait('credit', () => this.credit > 0))
    if (ended) return ended
    const id = this.transfer(message, fields)
    return fields.settled ? 'sent' : this.outcome(id)
  }

  async outcome(id) {
    const { outcomes } = this.session
    return (await this.#wait('an outcome', () => outcomes.has(id))) ?? show(outcomes.get(id))
  }

  flow(credit, fields = {}) {
    this.session.write('flow', { ...this.session.state(), handle: this.handle, count: this.count, credit, ...fields })
  }

  /** Takes so many deliveries, after it has granted `credit`. */
  async take(count = 1, credit = count) {
    if (this.refusal) throw new Error(this.refusal)
    if (credit) this.flow(credit)
    const ended = await this.#wait(`${count} deliveries`, () => this.deliveries.length >= count)
    if (ended) throw new Error(ended)
    return this.deliveries.splice(0, count)
  }

  /** Sends a flow with `echo` or `drain`, and resolves with the answer. */
  async ask(credit, fields) {
    const { peer } = this.session
    peer.frames = peer.frames.filter((frame) => frame.kind !== 'flow' || frame.link !== this)
    this.flow(credit, fields)
    return this.next('flow', (frame) => !fields.drain || frame.credit === 0)
  }

  /** Takes all that the broker has now. */
  async drain() {
    if (this.refusal) throw new Error(this.refusal)
    await this.ask(1000, { drain: true })
    return this.deliveries.splice(0)
  }

  /** Settles the range of these deliveries. `state` is an outcome's name or a composite. */
  settle(deliveries, state = 'accepted', fields = {}) {
    const first = deliveries[0].id
    const last = deliveries.at(-1).id
    const outcome = typeof state === 'string' ? make(state, fields) : state
    this.session.write('disposition', { isReceiver: true, first, last, settled: true, state: outcome })
  }

  #detach(closed) {
    this.#isDetached = true
    this.session.write('detach', { handle: this.handle, closed })
  }

  detach(closed = true) {
    this.#detach(closed)
    return this.ended()
  }
}
