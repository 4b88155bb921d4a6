// The exchanges, queues and bindings of one virtual host. They are compared and declared over AMQP.
import { KafkaJSNonRetriableError } from '../../../base/index.js'
import { pathOf } from './api.js'
import { ACCESS_REFUSED, NOT_FOUND, PRECONDITION_FAILED } from './connection.js'
import { bindingOfJson, canonical, digestOf, isBuiltIn, nameIn } from './definitions.js'
import { isPermitted } from './probes.js'

/**
 * @typedef {import('./definitions.js').Exchange} Exchange
 * @typedef {import('./definitions.js').Queue} Queue
 * @typedef {import('./definitions.js').Binding} Binding
 * @typedef {import('./connection.js').Connection} Connection
 * @typedef {{ messageCount: number, consumerCount: number }} Counts
 */

const digestOfExchange = (/** @type {Exchange} */ { name, type, durable, auto_delete: autoDelete, internal, args }) =>
  digestOf('exchange', name, type, durable, autoDelete, internal, args.plain)
const digestOfQueue = (/** @type {Queue} */ { name, type, durable, auto_delete: autoDelete, args }) =>
  digestOf('queue', name, type, durable, autoDelete, args.plain)
const endsOf = (/** @type {Omit<Binding, 'args'>} */ { source, destination, isToQueue, key }) =>
  JSON.stringify([source, destination, isToQueue, key])
const digestOfBinding = (/** @type {Binding} */ binding) => digestOf(endsOf(binding), binding.args.plain)

export class Topology {
  /** Undefined until a new virtual host is made. @type {Connection | undefined} */ connection
  /** What the progress gets at the end. @type {string[]} */ digests = []
  #target
  #vhost
  #name
  /** Those that the target will have. @type {Map<string, Exchange>} */ #exchanges = new Map()
  /** @type {Exchange[]} */ #newExchanges = []
  /** By name, and whether each is still to be declared. @type {Map<string, { queue: Queue, isNew: boolean }>} */
  #queues = new Map()
  /** @type {Binding[]} */ #newBindings = []
  /** By source. @type {Map<string, Binding[]>} */ #newBySource = new Map()
  /** The target's bindings, for the exchanges of which they are known. @type {Map<string, Binding[]>} */ #existing =
    new Map()
  /** @type {Map<string, boolean>} */ #permitted = new Map()
  /** @type {Set<string>} */ #reported = new Set()

  /**
   * @param {import('./target.js').Target} target @param {import('./definitions.js').Vhost} vhost
   * @param {string} name on the target @param {Connection | undefined} connection
   */
  constructor(target, vhost, name, connection) {
    this.#target = target
    this.#vhost = vhost
    this.#name = name
    this.connection = connection
  }

  /** @param {import('./probes.js').Operation} operation @param {string} name */
  async may(operation, name) {
    const key = `${operation} ${name}`
    if (this.connection && !this.#permitted.has(key))
      this.#permitted.set(key, await isPermitted(this.connection, operation, name))
    return this.#permitted.get(key) ?? true
  }

  /** Reports it if it is missing. @param {import('./probes.js').Operation} operation @param {'Queue' | 'Exchange'} resourceType @param {string} name */
  async need(operation, resourceType, name) {
    if ((await this.may(operation, name)) || this.#reported.has(`${operation} ${name}`)) return
    this.#reported.add(`${operation} ${name}`)
    const shown = nameIn({ name: this.#name }, name || 'amq.default')
    this.#target.findings.missingPermissions.push({ on: 'rabbitmq', operation, resourceType, name: shown })
  }

  /** @param {Exchange[]} exchanges @param {Set<string>} done */
  async planExchanges(exchanges, done) {
    /** @type {{ name: string, arguments: object }[] | undefined} */
    const listed =
      this.connection && (await this.#target.api?.list(`${pathOf('exchanges', this.#name)}?disable_stats=true`))
    const argumentsOf = new Map(listed?.map((exchange) => [exchange.name, { ...exchange.arguments }]))
    for (const exchange of exchanges) {
      const { name, args } = exchange
      const exists = Boolean(this.connection && (isBuiltIn(name) || (await this.#exchangeExists(name))))
      if (!exists) this.#existing.set(name, [])
      const isDone = done.has(digestOfExchange(exchange))
      if (exists || !isDone) this.#exchanges.set(name, exchange)
      if (isBuiltIn(name)) continue
      const action = isDone ? 'none' : exists ? 'reuse' : 'create'
      this.#target.findings.items.push({ kind: 'exchange', name: nameIn(this.#vhost, name), action, counts: {} })
      if (isDone) continue
      this.digests.push(digestOfExchange(exchange))
      if (!exists) {
        this.#newExchanges.push(exchange)
        await this.#needToDeclare('Exchange', name, args.plain['alternate-exchange'])
      } else if (this.#compared('exchange', name, await this.#declareExchange(exchange))) {
        // RabbitMQ itself compares only `alternate-exchange`.
        const theirs = argumentsOf.get(name)
        if (theirs && canonical(theirs) !== canonical(args.plain))
          this.conflict('exchange', name, `exists on the target with other arguments: ${canonical(theirs)}`)
      }
    }
  }

  /**
   * Resolves with the queue's counts on the target, if it exists.
   * @param {Queue} queue @param {Set<string>} done
   */
  async planQueue(queue, done) {
    const found = await this.connection?.attempt((channel) => channel.checkQueue(queue.name))
    const isDone = done.has(digestOfQueue(queue))
    this.#queues.set(queue.name, { queue, isNew: !found?.value && !isDone })
    if (!isDone) this.digests.push(digestOfQueue(queue))
    if (found?.refusal && found.refusal.code !== NOT_FOUND) this.conflict('queue', queue.name, found.refusal.text)
    else if (found?.value && !isDone) this.#compared('queue', queue.name, await this.#declareQueue(queue))
    else if (!isDone) await this.#needToDeclare('Queue', queue.name, queue.args.plain['x-dead-letter-exchange'])
    return { counts: found?.value, isDone }
  }

  /** @param {Binding[]} bindings @param {Set<string>} done @param {{ queue: string, source: string, key: string }[]} temporary */
  async planBindings(bindings, done, temporary) {
    const listed = await this.#listBindings()
    const leftOver = new Set(
      temporary.map(({ queue, ...rest }) => endsOf({ ...rest, destination: queue, isToQueue: true })),
    )
    const lasting = listed?.filter((binding) => !leftOver.has(endsOf(binding)))
    if (lasting) for (const name of this.#exchanges.keys()) this.#existing.set(name, [])
    for (const binding of lasting ?? []) this.#existing.get(binding.source)?.push(binding)
    const present = new Set(lasting?.map(digestOfBinding))
    const open = bindings.filter((binding) => !done.has(digestOfBinding(binding)))
    for (const binding of open) {
      this.digests.push(digestOfBinding(binding))
      if (present.has(digestOfBinding(binding))) continue
      this.#newBindings.push(binding)
      if (!this.#newBySource.get(binding.source)?.push(binding)) this.#newBySource.set(binding.source, [binding])
      await this.need('write', binding.isToQueue ? 'Queue' : 'Exchange', binding.destination)
      await this.need('read', 'Exchange', binding.source)
    }
    const action = open.length === 0 ? 'none' : this.#newBindings.length === 0 ? 'reuse' : 'create'
    const counts = { bindings: this.#newBindings.length }
    if (bindings.length > 0) this.#target.findings.items.push({ kind: 'bindings', name: this.#name, action, counts })
    for (const name of this.#existing.keys()) await this.may('write', name)
  }

  /**
   * How an exchange routes while a queue is filled. Undefined if that is not known, or the user can't publish to it.
   * @param {string} name @param {string} queue @param {boolean} isBound all bindings are made by then
   */
  routing(name, queue, isBound) {
    const [exchange, existing] = [this.#exchanges.get(name), this.#existing.get(name)]
    if (!exchange || !existing || exchange.internal || this.#permitted.get(`write ${name}`) === false) return undefined
    const added = isBound ? (this.#newBySource.get(name) ?? []) : this.temporaryBindings(name, queue)
    return { type: exchange.type, bindings: [...existing, ...added] }
  }

  /** A queue's own bindings, which it has while it is filled. @param {string} source @param {string} queue */
  temporaryBindings(source, queue) {
    // Removing the last binding would delete such an exchange.
    if (this.#exchanges.get(source)?.auto_delete) return []
    const isOwn = (/** @type {Binding} */ { isToQueue, destination, args }) =>
      isToQueue && destination === queue && Object.keys(args.plain).length === 0
    return this.#newBySource.get(source)?.filter(isOwn) ?? []
  }

  async declareExchanges() {
    for (const exchange of this.#newExchanges) this.#must(await this.#declareExchange(exchange))
  }

  /** Declares a queue that is missing, or has expired since the plan. @param {Queue} queue */
  async ensureQueue(queue) {
    const { refusal } = await this.#open.attempt((channel) => channel.checkQueue(queue.name))
    if (refusal) this.#must(await this.#declareQueue(queue))
  }

  /** Declares the remaining queues, and all bindings. */
  async bind() {
    for (const { queue, isNew } of this.#queues.values()) if (isNew) await this.ensureQueue(queue)
    for (const { source, destination, isToQueue, key, args } of this.#newBindings)
      await this.#open.ask((channel) =>
        channel[isToQueue ? 'bindQueue' : 'bindExchange'](destination, source, key, args.typed),
      )
  }

  /** @param {(queue: string) => boolean} mayExpire */
  async verify(mayExpire) {
    const missing = (/** @type {string} */ what) => new KafkaJSNonRetriableError(`The ${what} is missing on the target`)
    for (const { name } of this.#newExchanges)
      if (!(await this.#exchangeExists(name))) throw missing(`exchange '${nameIn(this.#vhost, name)}'`)
    for (const [name, { isNew }] of this.#queues)
      if (isNew && !mayExpire(name) && (await this.#open.attempt((channel) => channel.checkQueue(name))).refusal)
        throw missing(`queue '${nameIn(this.#vhost, name)}'`)
    const listed = await this.#listBindings()
    const present = new Set(listed?.map(endsOf))
    for (const binding of listed ? this.#newBindings : [])
      if (!present.has(endsOf(binding)) && !mayExpire(binding.destination))
        throw missing(`binding from '${nameIn(this.#vhost, binding.source)}' to '${binding.destination}'`)
  }

  /** @param {string} kind @param {string} name @param {string} text */
  conflict(kind, name, text) {
    this.#target.findings.conflicts.push({ kind, name: nameIn(this.#vhost, name), text })
  }

  get #open() {
    return /** @type {Connection} */ (this.connection)
  }

  /** @param {string} name */
  async #exchangeExists(name) {
    return (await this.#open.attempt((channel) => channel.checkExchange(name))).refusal?.code !== NOT_FOUND
  }

  async #listBindings() {
    /** @type {Parameters<typeof bindingOfJson>[0][] | undefined} */
    const listed = this.connection && (await this.#target.api?.list(pathOf('bindings', this.#name)))
    return listed?.map(bindingOfJson)
  }

  /** @param {Exchange} exchange */
  async #declareExchange({ name, type, durable, auto_delete: autoDelete, internal, args }) {
    const options = { durable, autoDelete, internal, arguments: args.typed }
    return (await this.#open.attempt((channel) => channel.assertExchange(name, type, options))).refusal
  }

  /**
   * A queue that was declared without a type is declared so again. The application will do the same, and RabbitMQ refuses
   * that unless the queue has the virtual host's default type.
   * @param {Queue} queue
   */
  async #declareQueue({ name, type, durable, auto_delete: autoDelete, args }) {
    const declare = async (/** @type {object} */ more) => {
      const options = { durable, autoDelete, arguments: { ...args.typed, ...more } }
      return (await this.#open.attempt((channel) => channel.assertQueue(name, options))).refusal
    }
    const typed = { 'x-queue-type': type }
    if ('x-queue-type' in args.plain || this.#target.vhosts.get(this.#name)?.default_queue_type === 'stream')
      return declare(typed)
    const refusal = await declare({})
    return refusal?.code === PRECONDITION_FAILED ? declare(typed) : refusal
  }

  /** @param {'Queue' | 'Exchange'} type @param {string} name @param {unknown} other its dead-letter or alternate exchange */
  async #needToDeclare(type, name, other) {
    await this.need('configure', type, name)
    if (typeof other !== 'string') return
    await this.need('read', type, name)
    await this.need('write', 'Exchange', other)
  }

  /**
   * Declaring what exists changes nothing, and fails if it differs. True if it is equal.
   * @param {string} kind @param {string} name @param {import('./connection.js').Refusal | undefined} refusal
   */
  #compared(kind, name, refusal) {
    if (refusal?.code === ACCESS_REFUSED) {
      const text = `The ${kind} '${nameIn(this.#vhost, name)}' is used as it is on the target. Comparing it needs the permission to configure it.`
      this.#target.findings.warnings.push(text)
    } else if (refusal) this.conflict(kind, name, `exists on the target, and differs: ${refusal.text}`)
    return !refusal
  }

  /** @param {import('./connection.js').Refusal | undefined} refusal */
  #must(refusal) {
    if (refusal) throw this.#open.refused(refusal.text)
  }
}
