// An instance of a service on RabbitMQ or ActiveMQ: the runner on a real connection. What it holds and has done is what
// that connection really received.
import { explain, t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'
import { LIMITS } from '../services/checks.js'
import { noteHandled } from '../services/handled.js'
import { sendIdOf, sentAtOf, stampOf } from '../services/messages.js'
import { deadLettersOf, isActive, isSource, retryQueueOf } from '../services/model.js'
import { Runner, newSeries } from '../services/runner.js'
import { warnOnce } from '../state/warnings.js'
import { changes, deliveryOf, textOf } from './client.js'
import { Sender } from './producer.js'
import { inputOf, messageTo, subscriptionsOf } from './subscriptions.js'
import { readsOf } from './topology.js'
import { WaitingQueues } from './waiting-queues.js'

/**
 * @typedef {import('./types.js').QueueService} Service
 * @typedef {import('./types.js').Received} Received
 * @typedef {import('./types.js').Outcome} Outcome
 * @typedef {import('../views/picture/queues/types.js').Delivery & { subscription: number }} Delivery
 */

const LOG_MAX = 50
/** The most groups whose names are remembered. */
const GROUPS_MAX = 20
/** Without a prefetch, a slow consumer would fill the tab's memory. It is killed beyond so many messages. */
const HELD_MAX = 200_000
/**
 * Dead-letter exchanges can form a cycle that multiplies messages. An instance rejects at most so many dead letters in
 * this time.
 */
const REJECTS = { max: 100, ms: 10_000 }
const REPLY_CHARS_MAX = 100_000
/** How long a stop waits for confirms, in ms. */
const STOP_WAIT_MS = 3000

/** @param {import('./types.js').Subscription[]} all */
const bindingsOf = (all) =>
  new Map(all.flatMap((one) => ('bindings' in one ? one.bindings : [])).map((one) => [JSON.stringify(one), one]))

/**
 * A delay and a retry also leave an x-death, but only a rejection closes a cycle.
 * @param {Received['headers']} headers
 */
const wasRejected = ({ 'x-death': deaths }) => Array.isArray(deaths) && deaths.some((one) => one?.reason === 'rejected')

export class QueueInstance extends Sender {
  #owner
  /** @type {Runner | null} */
  #runner = null
  /** @type {Promise<unknown> | null} */
  #stopping = null
  #isBusy = false

  /**
   * When it has lately rejected dead letters.
   * @type {number[]}
   */
  #rejects = []

  #series = newSeries()
  /** @type {WeakMap<Delivery, Received>} */
  #received = new WeakMap()
  isWanted = false
  isFinished = false
  lastNumber = 0
  failure = ''

  /**
   * What it has not finished, the oldest first.
   * @type {Delivery[]}
   */
  held = []

  /**
   * Its last deliveries, also of earlier connections, the oldest first.
   * @type {Delivery[]}
   */
  deliveries = []

  /**
   * The deliveries that it has finished last, the newest first.
   * @type {Delivery[]}
   */
  done = []

  /**
   * Its work on the oldest held message.
   * @type {{ startedAt: number, ms: number } | undefined}
   */
  work

  /**
   * The message groups that it has got on this connection.
   * @type {Set<string>}
   */
  groups = new Set()

  /** AMQP: the name of its last temporary queue. */
  temporaryQueue = ''

  /**
   * The consumer tag of each subscription.
   * @type {string[]}
   */
  tags = []

  /**
   * @param {import('./types.js').Broker} broker
   * @param {string} name
   * @param {import('../services/types.js').Service} service
   * @param {import('../services/types.js').Owner} owner
   */
  constructor(broker, name, service, owner) {
    super(broker, owner.vhost, name)
    this.service = /** @type {Service} */ (service)
    this.subscriptions = subscriptionsOf(broker, this.service)
    this.#owner = owner
  }

  get connectOptions() {
    return { ...super.connectOptions, clientId: this.service.options.durable?.clientId }
  }

  /** @returns {import('../services/types.js').State} */
  get status() {
    if (this.#stopping) return 'stopping'
    if (this.isWanted) return this.state === 'running' ? 'running' : 'starting'
    return this.failure ? 'failed' : this.tag ? this.state : 'stopped'
  }

  get reads() {
    return readsOf(this)
  }

  async start() {
    if (this.#stopping) await this.#stopping
    if (isActive(this) || !this.isWanted) return
    await this.connect().catch((error) => {
      // It tries again, unless its caller takes the start back.
      this.onLost()
      throw error
    })
  }

  async stop() {
    if (!isActive(this)) return
    const late = new Promise((resolve) => setTimeout(resolve, STOP_WAIT_MS))
    await (this.#stopping ??= Promise.race([this.#runner?.end(), late]).then(() => {
      this.#stopping = null
      if (isActive(this)) this.end('stopped')
    }))
  }

  /**
   * Ends it for good, and tells the user why.
   * @param {string} reason
   */
  fail(reason) {
    this.isWanted = false
    this.end('crashed')
    toast((this.failure = reason), 'bad')
    this.#owner.changed()
  }

  /**
   * @param {import('./types.js').Connection} connection
   * @param {() => boolean} isCurrent
   */
  async opened(connection, isCurrent) {
    const { broker, name } = this
    this.isFinished = false
    const waiting = new WaitingQueues(this.vhost)
    this.#runner = new Runner(this.service, {
      broker,
      send: (output, messages, delay) => {
        const send = () =>
          isCurrent()
            ? Promise.all(messages.map((one) => this.send(messageTo(broker, this.service, output, one))))
            : Promise.reject(new Error(t('build.noConfirm')))
        return delay && broker === 'rabbitmq' ? waiting.use(output, delay, send) : send()
      },
      attempted: noteHandled,
      seed: this.#owner.seed,
      killAt: this.#owner.killAt,
      awaitsKill: this.#owner.awaitsKill,
      decide: this.#owner.decide,
      report: this.#owner.report,
      hindered: (error) => {
        this.failure = error ? t('build.notProducing', { name, reason: explain(error) }) : ''
        if (error) warnOnce(this.failure)
      },
      finished: () => {
        this.#series = newSeries()
        this.isWanted = false
        this.isFinished = true
        this.end('stopped')
        this.#owner.changed()
      },
    })
    if (!this.service.count) this.#series.n = Math.max(this.#series.n, this.lastNumber)
    if (isSource(this.service)) this.#runner.produce(this.#series)
    this.tags = this.subscriptions.map(() => this.newTag())
    for (const [at, subscription] of this.subscriptions.entries()) {
      const received = (/** @type {Received} */ message) => isCurrent() && this.#take(message, at)
      const queue = await connection.consume(subscription, this.tags[at], received, () => isCurrent() && this.lose())
      if (queue && isCurrent()) this.temporaryQueue = queue
    }
  }

  ended() {
    super.ended()
    this.#runner?.end()
    for (const delivery of this.held) delivery.outcome = 'lost'
    ;[this.#runner, this.#isBusy, this.work, this.failure] = [null, false, undefined, '']
    ;[this.held, this.groups] = [[], new Set()]
  }

  /** @param {import('../services/types.js').Service} service */
  async change(service) {
    const fixedPart = () =>
      JSON.stringify([this.service.options.awaitsReply, this.subscriptions.map((one) => ({ ...one, bindings: [] }))])
    const before = fixedPart()
    const had = bindingsOf(this.subscriptions)
    this.service = /** @type {Service} */ (service)
    this.subscriptions = subscriptionsOf(this.broker, this.service)
    if (this.state !== 'running' || before !== fixedPart()) return false
    this.#runner?.change(service)
    // Its temporary queue would not outlast the connection.
    const has = bindingsOf(this.subscriptions)
    for (const [key, binding] of new Map([...had, ...has]))
      if (had.has(key) !== has.has(key)) await this.connection?.setBinding?.(this.temporaryQueue, binding, has.has(key))
    return true
  }

  /**
   * Settles its oldest message for the user.
   * @param {Outcome} outcome
   */
  settle(outcome) {
    const [delivery] = this.held
    if (!delivery || this.#isBusy) return
    const message = this.#incoming(delivery)
    if (outcome === 'ack') return void this.#occupy((runner) => runner.complete([message]))
    if (outcome === 'reject')
      this.#runner?.report(this.#keepsRejected(delivery, message.input) ? 'deadLettered' : 'dropped', [message])
    this.#finish(delivery, outcome)
  }

  /**
   * @param {Received} message
   * @param {number} subscription
   */
  #take(message, subscription) {
    if (this.held.length === HELD_MAX) return this.fail(t('build.holdsTooMany', { name: this.name, max: HELD_MAX }))
    const delivery = { ...deliveryOf(message), subscription }
    message.timestamp = sentAtOf(message.headers) || message.timestamp || Date.now()
    this.#received.set(delivery, message)
    this.held.push(delivery)
    if (this.deliveries.push(delivery) > LOG_MAX) this.deliveries.shift()
    if (message.group && message.endsGroup) this.groups.delete(message.group)
    else if (message.group && this.groups.size < GROUPS_MAX) this.groups.add(message.group)
    this.#continue()
  }

  /** Begins the work on its oldest messages. */
  #continue() {
    const { workMs: ms, options } = this.service
    if (options.ack !== 'manual' && this.held.length && !this.#isBusy)
      this.#occupy((runner) => {
        if (ms) this.work = { startedAt: Date.now(), ms }
        return runner.handle(this.held.slice(0, runner.batchSize).map((delivery) => this.#incoming(delivery)))
      })
    changes.changed()
  }

  /** @param {(runner: Runner) => Promise<unknown>} work */
  async #occupy(work) {
    const runner = this.#runner
    if (!runner || runner.isEnded) return
    this.#isBusy = true
    await work(runner)
    if (runner.isEnded) return
    ;[this.#isBusy, this.work] = [false, undefined]
    this.#continue()
  }

  /**
   * @param {Delivery} delivery
   * @returns {import('../services/types.js').Incoming}
   */
  #incoming(delivery) {
    const { broker, service } = this
    const message = /** @type {Received} */ (this.#received.get(delivery))
    const { body, headers, group, correlationId, copyTo, timestamp, messageId, id } = message
    const input = inputOf(service, this.subscriptions[delivery.subscription], message)
    const retries = retryQueueOf(broker, service, service.inputs[input])
    const dead = deadLettersOf(broker, service)
    /** @type {NonNullable<Received['copyTo']>} */
    const moveTo = async (queue, retry) => {
      await copyTo?.(queue, retry)
      this.#finish(delivery, 'ack')
    }
    // The way back from a retry queue replaces it.
    const routingKey = broker === 'rabbitmq' ? String(headers.tabmq_routing_key ?? message.routingKey) : ''
    /**
     * @param {string} queue
     * @param {number} attempt
     */
    const retry = (queue, attempt) => {
      const kept = {
        tabmq_routing_key: routingKey,
        tabmq_send_id: sendIdOf(incoming),
        tabmq_sent_at: String(timestamp),
      }
      return moveTo(queue, { attempt, delayMs: service.retry.delayMs, headers: service.handler ? kept : {} })
    }
    /** @type {import('../services/types.js').Incoming} */
    const incoming = {
      ...{
        input,
        value: body,
        key: group ?? headers.tabmq_key?.toString() ?? null,
        routingKey,
        headers: stampOf(headers),
        correlationId,
      },
      timestamp,
      allHeaders: headers,
      origin: `${messageId || id} ${headers.traceparent} ${delivery.text}`,
      ack: () => this.#succeed(delivery, message),
      retryLater: retries && ((attempt) => retry(retries.name, attempt)),
      giveUp: async () => {
        if (broker === 'rabbitmq') {
          await (dead ? moveTo(dead.name) : this.#finish(delivery, 'reject'))
          if (!dead && wasRejected(headers)) this.#rejectedAgain()
          return dead !== null
        }
        const isKept = dead !== null && this.#keepsRejected(delivery, input)
        this.#finish(delivery, dead ? 'reject' : 'ack')
        return isKept
      },
    }
    // A copy in a retry queue keeps all three. A sender's repeat has the same send id, but another span.
    incoming.outboxKey = `${this.reads[input]} ${sendIdOf(incoming)} ${headers.traceparent}`
    return incoming
  }

  /**
   * True if ActiveMQ makes a dead letter of it. It discards any other rejected message.
   * @param {Delivery} delivery
   * @param {number} input
   */
  #keepsRejected(delivery, input) {
    const { inputs, options } = this.service
    const isPersistent = this.broker === 'activemq' && this.#received.get(delivery)?.headers.persistent === 'true'
    return isPersistent && options.ack !== 'auto' && Boolean(inputs[input].kind === 'queue' || options.durable)
  }

  #rejectedAgain() {
    this.#rejects = [...this.#rejects.filter((at) => at > Date.now() - REJECTS.ms), Date.now()]
    if (this.#rejects.length > REJECTS.max) this.fail(t('service.rejectsAgain', { name: this.name }))
  }

  /**
   * @param {Delivery} delivery
   * @param {Received} message
   */
  #succeed(delivery, message) {
    if (delivery.outcome) return
    const { reply } = this.service.options
    if (reply !== null && message.reply) {
      delivery.reply = reply.split('{body}').join(textOf(message.body, LIMITS.textBytes)).slice(0, REPLY_CHARS_MAX)
      message.reply(delivery.reply)
    }
    this.done = [delivery, ...this.done.slice(0, 3)]
    this.#finish(delivery, 'ack')
  }

  /**
   * @param {Delivery} delivery its oldest, unless that was lost with the connection
   * @param {Outcome} outcome
   */
  #finish(delivery, outcome) {
    if (delivery.outcome) return
    const isAuto = this.service.options.ack === 'auto'
    if (!isAuto) this.#received.get(delivery)?.settle(outcome)
    this.#received.delete(delivery)
    this.held.shift()
    delivery.outcome = isAuto ? 'auto' : outcome
    changes.changed()
  }
}
