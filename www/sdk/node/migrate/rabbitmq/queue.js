// Plans, copies and verifies the messages of one queue or stream, or those that wait in a delayed exchange.
import { KafkaJSNonRetriableError } from '../../../base/index.js'
import { Expected, beginsWith } from './comparison.js'
import { NO_LIMIT, copiedBefore, messagesText, selected, survey } from './contents.js'
import { LAG_MS, copy, countsOf, settled } from './copy.js'
import { nameIn } from './definitions.js'
import { EXCHANGE } from './names.js'
import { routerFor } from './routes.js'

const START_OVER = 'To start over, delete the queue on the target, and run this again'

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
 * @property {boolean} isDryRun
 * @typedef {ReturnType<typeof import('./policies.js').limitsOf>} Limits
 * @typedef {object} Session
 * @property {Connection} connection
 * @property {Progress} progress
 */

/** @type {QueueState} */
const UNTOUCHED = { cursors: {}, copied: 0, repeated: 0 }

export class QueueMove {
  /** The messages that this run copies. */
  count = 0
  /** Some expire, so the bindings and policies for their dead letters must be there first. */
  isLate = false
  /** @type {QueueState} */
  state
  #context
  #queue
  #limits
  #name
  /** @type {import('./contents.js').Selection} */
  #selection

  /**
   * Those through which its messages go.
   * @type {Set<string>}
   */
  #exchanges = new Set()

  #expected
  /** It is a stream whose retention also applies on the source. */
  #hasRetention

  /**
   * On the target, when the plan was made.
   * @type {import('./topology.js').Counts | undefined}
   */
  #counts

  #isBegun = false

  /**
   * @param {Context} context
   * @param {import('./definitions.js').Queue} queue
   * @param {Limits} limits on the target
   * @param {Limits} own on the source. Only these excuse a missing message.
   */
  constructor(context, queue, limits, own) {
    const isStream = queue.type === 'stream'
    this.#expected = new Expected(({ ttl }) => (isStream ? Infinity : Math.min(ttl, own.ttl)))
    this.#hasRetention = isStream && (own.hasMaxAge || own.bytes < Infinity)
    this.#context = context
    this.#queue = queue
    this.#limits = limits
    this.#name = nameIn(context.vhost, queue.name)
    // A queue that is deleted and declared again has another id.
    this.key = `${queue.durable && !queue.isMadeDurable ? queue.id : 0} ${queue.name}`
  }

  get name() {
    return this.#name
  }

  /** How many of its messages can have gone to other queues by themselves. */
  get released() {
    return this.#limits.deadLetters.exchange !== undefined ? this.#expected.expired : 0
  }

  /**
   * @param {QueueState | undefined} stored
   * @param {import('./topology.js').Counts | undefined} counts
   */
  async plan(stored, counts) {
    const { target, topology } = this.#context
    const queue = this.#queue
    const limits = this.#limits
    this.state = stored && counts ? await settled(stored, this.#connection) : UNTOUCHED
    this.#isBegun = Boolean(stored && counts)
    if (stored?.copied && !counts) this.#warn('was deleted on the target, so all its messages are copied again')
    const isStream = queue.type === 'stream'
    this.#selection = { id: queue.id, isDelayed: false, cursors: this.state.cursors, room: NO_LIMIT }
    await this.#planTopic()
    let bytes = 0
    for await (const messages of copiedBefore(this.#selection, this.#context)) {
      this.#expected.add(messages)
      for (const { body } of messages) bytes += body.length
    }
    this.#counts = counts && (await this.#countsWhenFull())
    const length = this.#counts?.messageCount ?? 0
    if (!isStream)
      this.#selection.room = { length: limits.length - length, bytes: limits.bytes - (length > 0 ? bytes : 0) }

    const routers = [false, true].map((isBound) => this.#router(isBound))
    let found = await survey(this.#selection, this.#context, routers)
    if (!(await target.tryBodySize(found.largest))) found = await survey(this.#selection, this.#context, routers)
    this.count = found.count
    this.isLate = !isStream && (found.expiring > 0 || Math.min(limits.ttl, limits.expires) < Infinity)
    const { exchanges, rerouted } = found.routes[Number(this.isLate)]
    this.#exchanges = exchanges
    if (rerouted > 0) {
      await topology.need('write', 'Queue', queue.name)
      this.#warn(
        `gets ${messagesText(rerouted)} through the exchange '${EXCHANGE}', which consumers see instead of the original one. The routing keys are kept`,
      )
    }
    if (limits.expires < Infinity && this.count > 0)
      this.#warn(`is deleted with its messages if it is unused for ${limits.expires} ms`)
    reportSurvey(found, target, 'queue', this.#name)
    const action = this.#isBegun ? (this.count > 0 ? 'resume' : 'none') : counts ? 'reuse' : 'create'
    target.findings.items.push({
      kind: isStream ? 'stream' : 'queue',
      name: this.#name,
      action,
      counts: { messages: this.count },
    })
    return found
  }

  /**
   * Reports how the target's queue differs from what the source has now.
   * @param {number} released by the virtual host's queues
   */
  async compare(released) {
    if (!this.#counts) return
    const { source, target, topology, isDryRun } = this.#context
    const conflict = (/** @type {string} */ text) => topology.conflict('queue', this.#queue.name, text)
    const { messageCount: length, consumerCount } = this.#counts
    const { count, expired } = this.#expected
    const { copied, cursors, isShort } = this.state
    // Only retention removes records from the source's stream.
    const most = this.#isStream ? copied : count
    const repeated = Math.max(0, Math.min(this.state.repeated, length - (copied - expired)))
    this.state = { ...this.state, repeated }
    const missing = this.#missingAt(length)
    const surplus = length - most - repeated - released
    // AMQP does not tell which tabmq this is, and purging the source would lose the messages.
    const mayBeSource = !this.#isBegun && target.isTabmq && source.isLive
    const first = mayBeSource ? "first, but only if the target is not the source's own queue server" : 'first'
    const causes = `Clients have used one of the two${'transient' in cursors ? ', or the source has lost its transient messages' : ''}`
    if (isShort) conflict(`has lost messages on the target. ${START_OVER}`)
    else if (consumerCount > 0 && (!this.#isBegun || this.count > 0))
      conflict(`has consumers on the target. Stop them ${first}`)
    else if (surplus > 0 && copied === 0)
      conflict(`has ${messagesText(surplus)} of its own on the target. Consume or purge them ${first}`)
    else if (surplus > 0)
      conflict(`has ${messagesText(surplus)} on the target that the source does not have. ${causes}. ${START_OVER}`)
    else if (missing > 0) {
      const text = `lacks ${messagesText(missing)} on the target that an earlier run has copied or left out. Accept that only if your consumers have processed them. ${START_OVER}`
      target.findings.leftOut.push({ kind: 'queue', name: this.#name, text, losesMessages: true })
      this.#expected.count -= missing
    } else if (length > 0 && !this.#isStream && !isDryRun) {
      // A quorum queue would count the read towards its delivery limit.
      const canRead = count > expired && !(released > 0 && length > count) && (await topology.isClassic(this.#queue))
      const isSame = canRead
        ? await beginsWith(this.#connection, this.#queue, copiedBefore(this.#selection, this.#context))
        : undefined
      if (isSame === false)
        conflict(`begins with another message on the target than on the source. ${causes}. ${START_OVER}`)
      if (isSame === undefined) this.#warn('is compared with the source only by its length')
    }
    if (repeated > 0) this.#warn(`may have ${messagesText(repeated)} twice, because a run was interrupted`)
  }

  /**
   * @param {Session} session
   * @param {(count: number) => void} onCopied
   */
  async run(session, onCopied) {
    const { connection, progress } = session
    const { topology } = this.#context
    const queue = this.#queue.name
    await topology.ensureQueue(this.#queue)
    const held = await this.#measure(session)
    if (!this.isLate && !this.#isBegun) this.#checkAtMost(held, this.#counts?.messageCount ?? 0)
    const bound = [...this.#exchanges].flatMap((source) => {
      if (source === EXCHANGE) return [{ queue, source, key: '' }]
      return this.isLate ? [] : topology.temporaryBindings(source, queue).map(({ key }) => ({ queue, source, key }))
    })
    this.state = { ...this.state, bound }
    if (bound.length > 0) await progress.save(this.key, this.state)
    for (const { source, key } of bound) await connection.ask((channel) => channel.bindQueue(queue, source, key))
    /** @type {import('./copy.js').Destination} */
    const destination = {
      name: this.#name,
      key: this.key,
      exchangeOf: this.#router(this.isLate),
      isMandatory: true,
      expected: this.#expected,
      check: async () => this.#isStream || this.#measure(session),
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

  /**
   * @param {Session} session
   * @param {() => number} released by the virtual host's queues so far
   */
  async verify(session, released) {
    if (this.#limits.expires < Infinity && this.#missingAt(0) === 0) return
    const length = await this.#measure(session)
    const most = (this.#counts?.messageCount ?? 0) + this.count
    if (length > most) this.#checkAtMost(length, most + released())
  }

  get #isStream() {
    return this.#queue.type === 'stream'
  }

  get #connection() {
    return /** @type {Connection} */ (this.#context.topology.connection)
  }

  /**
   * Retention removes any number of a stream's segments, but never the last one.
   * @param {number} length
   */
  #missingAt(length) {
    return this.#hasRetention && length > 0 ? 0 : this.#expected.missingAt(length)
  }

  #countsWhenFull() {
    const isEnough = (/** @type {number} */ length) => this.#expected.missingAt(length) === 0
    const lagMs = this.#isStream ? LAG_MS.stream : LAG_MS.queue
    return countsOf(this.#connection, this.#queue.name, isEnough, lagMs, this.#context.target.signal)
  }

  /**
   * Resolves with the queue's length, unless it lacks messages.
   * @param {Session} session
   */
  async #measure({ progress }) {
    const { messageCount: length } = await this.#countsWhenFull()
    const missing = this.#missingAt(length)
    if (missing === 0) return length
    await progress.save(this.key, { ...this.state, isShort: this.count > 0 })
    throw this.#difference(length, length + missing, 'A client has taken the others, or a policy has dropped them')
  }

  /**
   * @param {number} length
   * @param {number} most
   */
  #checkAtMost(length, most) {
    if (length > most) throw this.#difference(length, most, 'It has got messages of its own since the plan was made')
  }

  /**
   * @param {number} length
   * @param {number} wanted
   * @param {string} cause
   */
  #difference(length, wanted, cause) {
    return new KafkaJSNonRetriableError(
      `The queue '${this.#name}' has ${messagesText(length)} on the target instead of ${wanted}. ${cause}. ${START_OVER}.`,
    )
  }

  /** @param {boolean} isBound */
  #router(isBound) {
    const { name } = this.#queue
    return routerFor(name, (exchange) => this.#context.topology.routing(exchange, name, isBound))
  }

  /** Adds the records of a stream, or those that a queue with `x-kafka-topic` has not taken yet. */
  async #planTopic() {
    const { source, backlog, topology } = this.#context
    const { name, topic, topic_id: readId, positions: read = [] } = this.#queue
    const found = topic ? await backlog.topic(topic) : undefined
    if (!topic || !found) return
    const id = await source.topicId(topic)
    /** @type {Record<string, number>} */
    const positions = Object.fromEntries(!readId || readId === found.id ? read : [])
    const { cursors, topic: before = { id } } = this.state
    const hasCopied = found.spans.some(({ partition }) => partition in cursors)
    if (hasCopied && before.id !== id)
      return topology.conflict(
        'queue',
        name,
        `has got the records of another topic called '${topic}', or of another snapshot of it. ${START_OVER}`,
      )
    this.state = { ...this.state, topic: { id } }
    const spans = found.spans.map((span) => ({ ...span, start: Math.max(span.start, positions[span.partition] ?? 0) }))
    this.#selection.topic = { name: topic, spans }
    if (this.#isStream && !hasCopied && (spans.length > 1 || spans[0].start > 0))
      this.#warn('gets new offsets from 0, so consumers must not use the offsets that they have stored')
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
  /** @type {QueueState} */
  state = UNTOUCHED
  #context
  #exchange
  #expected = new Expected(({ ttl }) => ttl)
  /** @type {import('./contents.js').Selection} */
  #selection

  /**
   * @param {Context} context
   * @param {import('./definitions.js').Exchange} exchange
   */
  constructor(context, exchange) {
    this.#context = context
    this.#exchange = exchange
    this.name = nameIn(context.vhost, exchange.name)
    this.key = `${exchange.id} ${exchange.name}`
  }

  get released() {
    return this.#expected.expired
  }

  /** @param {QueueState | undefined} stored */
  async plan(stored) {
    const { target, topology } = this.#context
    if (stored && topology.connection) this.state = await settled(stored, topology.connection)
    this.#selection = { id: Number(this.#exchange.id), isDelayed: true, cursors: this.state.cursors, room: NO_LIMIT }
    for await (const messages of copiedBefore(this.#selection, this.#context)) this.#expected.add(messages)
    let found = await survey(this.#selection, this.#context, [])
    if (!(await target.tryBodySize(found.largest))) found = await survey(this.#selection, this.#context, [])
    reportSurvey(found, target, 'exchange', this.name)
    this.count = found.count
    if (this.count === 0) return
    await topology.need('write', 'Exchange', this.#exchange.name)
    const action = this.state.copied > 0 ? 'resume' : 'create'
    target.findings.items.push({ kind: 'delayed messages', name: this.name, action, counts: { messages: this.count } })
  }

  /**
   * @param {Session} session
   * @param {(count: number) => void} onCopied
   */
  async run(session, onCopied) {
    const { name, key } = this
    // RabbitMQ's plugin returns every mandatory message that it delays.
    const destination = {
      name,
      key,
      exchangeOf: () => this.#exchange.name,
      isMandatory: false,
      expected: this.#expected,
    }
    this.state = await copy(selected(this.#selection, this.#context), destination, session, this.state, onCopied)
    await session.progress.save(key, this.state)
  }

  async compare() {
    if (this.state.copied + this.count > 0)
      this.#context.target.findings.warnings.push(
        `The messages that wait in the exchange '${this.name}' are confirmed, but can't be counted on the target.`,
      )
  }

  async verify() {}
}

/**
 * @param {Connection} connection
 * @param {QueueState['bound']} bound
 */
export async function unbind(connection, bound = []) {
  for (const { queue, source, key } of bound)
    await connection.attempt((channel) => channel.unbindQueue(queue, source, key))
}

/**
 * @param {Awaited<ReturnType<typeof survey>>} found
 * @param {import('./target.js').Target} target
 * @param {string} kind
 * @param {string} name
 */
function reportSurvey({ tooLarge, tooMany, otherUsers, openWireBodies, jobFiles, converted }, target, kind, name) {
  /** @type {[number, boolean, string][]} */
  const omissions = [
    [tooLarge, true, `beyond the target's limit of ${target.sizeLimits}`],
    [tooMany, true, 'beyond its length limit on the target. Run this again when consumers have made room'],
    [jobFiles, true, 'of jobs whose files would stay in the browser. Migrate a snapshot, which has them'],
    [converted, true, 'of AMQP 1.0, which would move over 0-9-1 and lose what that lacks, such as subject and to'],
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
