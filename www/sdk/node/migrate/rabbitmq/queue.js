// Plans, copies and verifies the messages of one queue or stream, or those that wait in a delayed exchange.
import { KafkaJSNonRetriableError } from '../../../base/index.js'
import { NO_LIMIT, countOf, messagesText, selected, survey } from './contents.js'
import { LAG_MS, copy, countsOf, settled } from './copy.js'
import { nameIn } from './definitions.js'
import { EXCHANGE } from './names.js'
import { routerFor } from './routes.js'

/** A message that expires so soon is not expected in its queue. */
const EXPIRY_MARGIN_MS = 10_000
const START_OVER = 'Remove the cause, delete the queue there, and run this again'

/**
 * @typedef {import('./progress.js').QueueState} QueueState
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {import('./progress.js').Progress} Progress
 * @typedef {Object} Context
 * @property {import('../../../migrate/step.js').Source} source
 * @property {import('./backlog.js').Backlog} backlog
 * @property {import('./target.js').Target} target
 * @property {import('./topology.js').Topology} topology
 * @property {import('./definitions.js').Vhost} vhost
 * @typedef {{ connection: Connection, progress: Progress }} Session
 */

/** @type {QueueState} */ const UNTOUCHED = { cursors: {}, copied: 0, bytes: 0, held: 0 }

export class QueueMove {
  /** The messages that this run copies. */ count = 0
  /** Some expire, so the bindings and policies for their dead letters must be there first. */ isLate = false
  /** @type {QueueState} */ state
  #context
  #queue
  #limits
  #name
  /** @type {import('./contents.js').Selection} */ #selection
  /** Those through which its messages go. @type {Set<string>} */ #exchanges = new Set()
  /** From then on, the target's queue may be shorter than what was copied. */ #firstExpiry = Infinity
  /** It has no messages but those of this migration. */ #isNew = false

  /** @param {Context} context @param {import('./definitions.js').Queue} queue @param {ReturnType<typeof import('./policies.js').limitsOf>} limits */
  constructor(context, queue, limits) {
    this.#context = context
    this.#queue = queue
    this.#limits = limits
    this.#name = nameIn(context.vhost, queue.name)
    // A queue that is deleted and declared again has another id.
    this.key = `${queue.durable ? queue.id : 0} ${queue.name}`
  }

  get name() {
    return this.#name
  }

  /**
   * @param {QueueState | undefined} stored @param {{ counts: import('./topology.js').Counts | undefined, isDone: boolean }} found
   * @param {boolean} getsDeadLetters an earlier run has copied messages that expire
   */
  async plan(stored, { counts, isDone }, getsDeadLetters) {
    const { target, topology } = this.#context
    const [queue, limits] = [this.#queue, this.#limits]
    this.state = await this.#resumed(stored, counts)
    const { isFinished, copied, held, bytes } = this.state
    const length = counts?.messageCount ?? 0
    const room = { length: limits.length - length, bytes: limits.bytes - (length > 0 ? bytes : 0) }
    const isStream = queue.type === 'stream'
    this.#selection = { id: queue.id, isDelayed: false, cursors: this.state.cursors, room: isStream ? NO_LIMIT : room }
    await this.#planTopic()

    const routers = [false, true].map((isBound) => this.#router(isBound))
    let found = await survey(this.#selection, this.#context, routers)
    if (!(await target.tryBodySize(found.largest))) found = await survey(this.#selection, this.#context, routers)
    this.count = found.count
    this.isLate = !isStream && (found.expiring > 0 || Math.min(limits.ttl, limits.expires) < Infinity)
    const { exchanges, rerouted } = found.routes[Number(this.isLate)]
    this.#exchanges = exchanges
    this.#isNew = !isFinished && !getsDeadLetters && held === 0
    const mayShrink = isStream ? limits.hasMaxAge || limits.bytes < Infinity : this.isLate && length > 0
    if (isFinished || mayShrink) this.#firstExpiry = 0

    const isOwn = length <= held || getsDeadLetters
    if (this.state.isShort) topology.conflict('queue', queue.name, `has lost messages on the target. ${START_OVER}`)
    else if (counts && !isFinished && (!stored || this.count > 0) && (counts.consumerCount > 0 || !isOwn)) {
      const what =
        counts.consumerCount > 0
          ? 'consumers on the target. Stop them'
          : `${messagesText(length - held)} of its own on the target. Consume or purge them`
      // AMQP does not tell which tabmq this is, and purging the source would lose the messages.
      const mayBeSource = !stored && target.isTabmq && this.#context.source.isLive
      const caution = mayBeSource ? ", but only if the target is not the source's own queue server" : ''
      topology.conflict('queue', queue.name, `has ${what} first${caution}`)
    } else if (!isFinished && length < held && !isStream && !this.isLate)
      this.#warn(`has ${messagesText(held - length)} fewer on the target than were copied. They are not copied again`)
    if (rerouted > 0) {
      await topology.need('write', 'Queue', queue.name)
      this.#warn(
        `gets ${messagesText(rerouted)} through the exchange '${EXCHANGE}', which consumers see instead of the original one. The routing keys are kept`,
      )
    }
    if (limits.expires < Infinity && this.count > 0)
      this.#warn(`is deleted with its messages if it is unused for ${limits.expires} ms`)
    reportSurvey(found, target, 'queue', this.#name)
    const isBegun = copied > 0 || isDone
    const action = isBegun ? (this.count > 0 ? 'resume' : 'none') : counts ? 'reuse' : 'create'
    target.findings.items.push({
      kind: isStream ? 'stream' : 'queue',
      name: this.#name,
      action,
      counts: { messages: this.count },
    })
    return found
  }

  /** @param {Session} session @param {(count: number) => void} onCopied */
  async run(session, onCopied) {
    const { connection, progress } = session
    const { topology } = this.#context
    const queue = this.#queue.name
    await topology.ensureQueue(this.#queue)
    const held = await this.#measure(session, 0, 0)
    if (this.#isNew && !this.isLate && held > 0)
      throw new KafkaJSNonRetriableError(
        `The queue '${this.#name}' has got messages of its own on the target since the plan was made`,
      )
    if (this.isLate && held > 0) this.#firstExpiry = 0
    const bound = [...this.#exchanges].flatMap((source) => {
      if (source === EXCHANGE) return [{ queue, source, key: '' }]
      return this.isLate ? [] : topology.temporaryBindings(source, queue).map(({ key }) => ({ queue, source, key }))
    })
    this.state = { ...this.state, held: this.#isStream ? Math.max(held, this.state.held) : held, bound }
    if (bound.length > 0) await progress.save(this.key, this.state)
    for (const { source, key } of bound) await connection.ask((channel) => channel.bindQueue(queue, source, key))
    const began = Date.now()
    /** @type {import('./copy.js').Destination} */
    const destination = {
      name: this.#name,
      key: this.key,
      exchangeOf: this.#router(this.isLate),
      isMandatory: true,
      measure: async (wanted, firstExpiry) => {
        if (this.#isStream) return wanted
        this.#firstExpiry = Math.min(this.#firstExpiry, firstExpiry, began + this.#limits.ttl)
        return this.#measure(session, wanted, LAG_MS.queue)
      },
    }
    try {
      this.state = await copy(selected(this.#selection, this.#context), destination, session, this.state, onCopied)
      await progress.save(this.key, this.state)
    } catch (error) {
      await unbind(connection, bound).catch(() => {})
      throw error
    }
    await unbind(connection, bound)
    this.state = { ...this.state, bound: undefined }
    if (bound.length > 0) await progress.save(this.key, this.state)
  }

  /** @param {Session} session */
  async verify(session) {
    if (this.count === 0 || this.#limits.expires < Infinity) return
    await this.#measure(session, this.state.held, this.#isStream ? LAG_MS.stream : LAG_MS.queue)
  }

  get #isStream() {
    return this.#queue.type === 'stream'
  }

  /** @param {Session} session @param {number} wanted @param {number} lagMs */
  async #measure({ connection, progress }, wanted, lagMs) {
    const isSteady = () => Date.now() + EXPIRY_MARGIN_MS < this.#firstExpiry
    const { signal } = this.#context.target
    const counts = await countsOf(connection, this.#queue.name, wanted, isSteady() ? lagMs : 0, signal)
    if (counts.consumerCount > 0) this.#firstExpiry = 0
    if (counts.messageCount >= wanted || !isSteady()) return counts.messageCount
    await progress.save(this.key, { ...this.state, isShort: true })
    throw new KafkaJSNonRetriableError(
      `The queue '${this.#name}' has ${messagesText(counts.messageCount)} on the target instead of ${wanted}. A client has taken the others, or a policy has dropped them. ${START_OVER}.`,
    )
  }

  /** @param {boolean} isBound */
  #router(isBound) {
    const { name } = this.#queue
    return routerFor(name, (exchange) => this.#context.topology.routing(exchange, name, isBound))
  }

  /** @param {QueueState | undefined} stored @param {import('./topology.js').Counts | undefined} counts */
  async #resumed(stored, counts) {
    const { topology, target } = this.#context
    const { connection } = topology
    if (!stored || !connection) return UNTOUCHED
    // A queue that was deleted before the migration ended starts over.
    if (!counts) return stored.isFinished ? { ...stored, sending: undefined } : { ...UNTOUCHED, bound: stored.bound }
    const lagMs = this.#isStream ? LAG_MS.stream : LAG_MS.queue
    const lengthOf = async (/** @type {number} */ wanted) =>
      (counts.messageCount = (await countsOf(connection, this.#queue.name, wanted, lagMs, target.signal)).messageCount)
    return settled(stored, connection, lengthOf)
  }

  /** Adds the records of a stream, or those that a queue with `x-kafka-topic` has not taken yet. */
  async #planTopic() {
    const { source, backlog, topology, target } = this.#context
    const { name, topic, topic_id: readId, positions: read = [] } = this.#queue
    const found = topic ? await backlog.topic(topic) : undefined
    if (!topic || !found) return
    const id = await source.topicId(topic)
    /** @type {Record<string, number>} */ const positions = Object.fromEntries(
      !readId || readId === found.id ? read : [],
    )
    const { cursors, topic: before = { id, positions } } = this.state
    const hasCopied = found.spans.some(({ partition }) => partition in cursors)
    if (hasCopied && before.id !== id)
      return topology.conflict(
        'queue',
        name,
        `has got the records of another topic called '${topic}', or of another snapshot of it`,
      )
    this.state = { ...this.state, topic: hasCopied ? before : { id, positions } }
    const spans = found.spans.map((span) => ({ ...span, start: Math.max(span.start, positions[span.partition] ?? 0) }))
    this.#selection.topic = { name: topic, spans }
    if (this.#isStream && !hasCopied && (spans.length > 1 || spans[0].start > 0))
      this.#warn('gets new offsets from 0, so consumers must not use the offsets that they have stored')

    const isTakenTwice = (/** @type {import('./backlog.js').Span} */ { partition }) =>
      Math.min(positions[partition] ?? 0, cursors[partition] ?? 0) > (before.positions[partition] ?? 0)
    const count = spans.some(isTakenTwice) ? await countOf(this.#queue.id, backlog, cursors) : 0
    if (count === 0) return
    this.#selection.id = undefined
    const text = `has ${messagesText(count)} that can't be told from records of '${topic}' that were copied before`
    target.findings.leftOut.push({ kind: 'queue', name: this.#name, text, losesMessages: true })
  }

  /** @param {string} text */
  #warn(text) {
    this.#context.target.findings.warnings.push(`The queue '${this.#name}' ${text}.`)
  }
}

/** The messages that wait in a delayed exchange. They are published to it again, with the delay that they have left. */
export class DelayedMove {
  count = 0
  isLate = true
  /** @type {QueueState} */ state = UNTOUCHED
  #context
  #exchange
  /** @type {import('./contents.js').Selection} */ #selection

  /** @param {Context} context @param {import('./definitions.js').Exchange} exchange */
  constructor(context, exchange) {
    this.#context = context
    this.#exchange = exchange
    this.name = nameIn(context.vhost, exchange.name)
    this.key = `${exchange.id} ${exchange.name}`
  }

  /** @param {QueueState | undefined} stored */
  async plan(stored) {
    const { target, topology } = this.#context
    // Such an exchange has no length to compare the receipts with.
    if (stored && topology.connection) this.state = await settled(stored, topology.connection, async (wanted) => wanted)
    this.#selection = { id: Number(this.#exchange.id), isDelayed: true, cursors: this.state.cursors, room: NO_LIMIT }
    let found = await survey(this.#selection, this.#context, [])
    if (!(await target.tryBodySize(found.largest))) found = await survey(this.#selection, this.#context, [])
    reportSurvey(found, target, 'exchange', this.name)
    this.count = found.count
    if (this.count === 0) return
    await topology.need('write', 'Exchange', this.#exchange.name)
    const action = this.state.copied > 0 ? 'resume' : 'create'
    target.findings.items.push({ kind: 'delayed messages', name: this.name, action, counts: { messages: this.count } })
  }

  /** @param {Session} session @param {(count: number) => void} onCopied */
  async run(session, onCopied) {
    const { name, key } = this
    // RabbitMQ's plugin returns every mandatory message that it delays.
    const destination = { name, key, exchangeOf: () => this.#exchange.name, isMandatory: false, measure: async () => 0 }
    this.state = await copy(selected(this.#selection, this.#context), destination, session, this.state, onCopied)
    await session.progress.save(key, this.state)
  }

  async verify() {}
}

/** @param {Connection} connection @param {QueueState['bound']} bound */
export async function unbind(connection, bound = []) {
  for (const { queue, source, key } of bound)
    await connection.attempt((channel) => channel.unbindQueue(queue, source, key))
}

/**
 * @param {Awaited<ReturnType<typeof survey>>} found @param {import('./target.js').Target} target
 * @param {string} kind @param {string} name
 */
function reportSurvey({ tooLarge, tooMany, otherUsers, openWireBodies }, target, kind, name) {
  /** @type {[number, boolean, string][]} */
  const omissions = [
    [tooLarge, true, `beyond the target's limit of ${target.sizeLimits}`],
    [tooMany, true, 'beyond its length limit on the target. Run this again when consumers have made room'],
    [
      otherUsers,
      false,
      `of other users, whose user_id becomes the header x-original-user-id. To keep it, give '${target.onlyUser}' the tag impersonator`,
    ],
    [
      openWireBodies,
      false,
      "with a JMS map, stream or object body. It moves in OpenWire's encoding, which RabbitMQ's clients don't read",
    ],
  ]
  for (const [count, losesMessages, text] of omissions)
    if (count > 0)
      target.findings.leftOut.push({ kind, name, text: `has ${messagesText(count)} ${text}`, losesMessages })
}
