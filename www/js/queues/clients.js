// The services of RabbitMQ or of ActiveMQ, and the producers behind Play's form.
import { app } from '../app.js'
import { host } from '../host.js'
import { explain, t } from '../i18n/index.js'
import { fromQueueClient } from '../services/legacy.js'
import { isActive, isSamePlace, isSource, placesOf, retryQueueOf } from '../services/model.js'
import { Registry } from '../services/registry.js'
import { changes, ownerOf } from './client.js'
import { formsOf } from './forms.js'
import { QueueInstance } from './instance.js'
import { VHOST } from './jms/destination.js'
import { Sender } from './producer.js'
import { path, server } from './server.js'
import { DEFAULT_VHOST, PARTS } from './setup-check.js'
import { topologyOf } from './topology.js'

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Destination} Destination
 * @typedef {import('../services/types.js').Service} Service
 * @typedef {import('../services/types.js').Place} Place
 */

/** A refused start is tried again, since the connection of a tab that has just gone may still have its client id. */
const STARTS_MAX = 5
const RETRY_MS = 400

/**
 * The queues and exchanges of a scene, which are none if its virtual host does not exist.
 * @param {string} address
 * @returns {Promise<Pick<import('../views/picture/queues/types.js').Scene, 'queues' | 'exchanges'>>}
 */
export async function listsOf(address) {
  try {
    return await server.api('GET', `${address}?messages=0`)
  } catch (error) {
    if (error.status !== 404) throw error
    return { queues: [], exchanges: [] }
  }
}

/** @extends {Registry<QueueInstance>} */
export class Clients extends Registry {
  /**
   * By virtual host.
   * @type {Map<string, Sender>}
   */
  #senders = new Map()

  /**
   * ActiveMQ: the destinations that were made in its Play. The server forgets a topic without subscriptions.
   * @type {Destination[]}
   */
  destinations = []

  /**
   * Reads what is saved, and starts nothing.
   * @param {Broker} broker
   */
  constructor(broker) {
    super(broker, (name, service, owner) => this.#watch(new QueueInstance(broker, name, service, owner)))
    /** @type {Broker} */
    this.broker = broker
    this.read()
    this.onChange(() => changes.changed())
    // As a real worker does, an instance connects again when the server is back.
    let wasUp = server.isUp
    server.onChange(() => {
      if (server.isUp && !wasUp) this.resume()
      wasUp = server.isUp
    })
    host?.signal.addEventListener('abort', () => this.#senders.forEach((one) => one.end('crashed')))
  }

  /**
   * The instances that have inputs.
   * @param {string} vhost
   */
  consumers(vhost) {
    return this.system(vhost).instances.filter(({ service }) => !isSource(service))
  }

  /**
   * The instances of sources.
   * @param {string} vhost
   */
  producers(vhost) {
    return this.system(vhost).instances.filter(({ service }) => isSource(service))
  }

  /**
   * @param {string} vhost
   * @param {string} name of an instance
   */
  find(vhost, name) {
    return this.system(vhost).instances.find((one) => one.name === name)
  }

  /**
   * The producer behind Play's form, which each tab has.
   * @param {string} vhost
   */
  sender(vhost) {
    const sender = this.#senders.get(vhost) ?? new Sender(this.broker, vhost, '')
    this.#senders.set(vhost, sender)
    return sender
  }

  /**
   * Notes that ActiveMQ's Play has made or deleted destinations.
   * @param {Destination[]} changed
   * @param {boolean} exist
   */
  async setDestinations(changed, exist) {
    await this.runHere()
    const keys = new Set(changed.map(({ kind, name }) => `${kind}/${name}`))
    const others = this.destinations.filter(({ kind, name }) => !keys.has(`${kind}/${name}`))
    this.destinations = exist ? [...others, ...changed] : others
    this.save()
  }

  /**
   * @param {string} vhost
   * @returns {Promise<(Place & { type?: string })[]>}
   */
  async places(vhost) {
    const isJms = this.broker === 'activemq'
    const { queues, exchanges } = await listsOf(isJms ? 'tabmq/jms/scene' : path`tabmq/scene/${vhost}`)
    return [
      ...queues.map(({ name }) => /** @type {const} */ ({ kind: 'queue', name })),
      ...exchanges.map(({ name, type }) => /** @type {const} */ ({ kind: isJms ? 'topic' : 'exchange', name, type })),
    ]
  }

  /**
   * @param {string} vhost
   * @param {Service} service
   * @returns {Promise<void>}
   */
  async prepare(vhost, service) {
    let known = await this.places(vhost)
    const isMissing = (/** @type {Place} */ place) => !known.some((one) => isSamePlace(one, place))
    if (this.broker === 'activemq') {
      const missing = /** @type {Destination[]} */ (placesOf('activemq', service).filter(isMissing))
      await Promise.all(missing.map(({ kind, name }) => server.api('PUT', path`tabmq/jms/${kind}s/${name}`)))
      return this.setDestinations(missing, true)
    }
    const retries = service.inputs.flatMap((input) => retryQueueOf('rabbitmq', service, input)?.name ?? [])
    for (const { name, dead_letter_exchange: back } of retries.length
      ? (await listsOf(path`tabmq/scene/${vhost}`)).queues
      : [])
      if (retries.includes(name) && back === null) throw new Error(t('service.noWayBack', { name }))
    if (!known.length) known = await server.api('PUT', path`vhosts/${vhost}`, {}).then(() => this.places(vhost))
    for (const { kind, name, routingKey } of placesOf('rabbitmq', service).filter(isMissing)) {
      const retried = service.inputs.find((input) => retryQueueOf('rabbitmq', service, input)?.name === name)
      const back = retried && { arguments: { 'x-dead-letter-exchange': '', 'x-dead-letter-routing-key': retried.name } }
      const settings = kind === 'queue' ? back : { type: routingKey ? 'topic' : 'fanout' }
      await server.api('PUT', path`${kind}s/${vhost}/${name}`, { durable: true, ...settings })
    }
  }

  /** @param {{ vhost: string, instances: QueueInstance[] }} system */
  async topology(system) {
    if (!server.isUp) return null
    const address = this.broker === 'activemq' ? 'tabmq/jms/scene' : path`tabmq/scene/${system.vhost}`
    return topologyOf(await server.api('GET', `${address}?messages=0`), system.instances, ownerOf)
  }

  /** @param {Service} service */
  claimsOf({ inputs, options }) {
    const taken = [...inputs.filter(({ kind }) => kind === 'queue'), 'durable' in options && options.durable]
    return taken.flatMap((one) => (one ? { name: one.name, mayBeInUse: true } : []))
  }

  /**
   * RabbitMQ: takes the queues and exchanges that are gone out of the services.
   * @param {string} vhost
   */
  async prune(vhost) {
    if (this.broker !== 'rabbitmq') return
    const system = this.system(vhost)
    // A service may be added before the answer is here.
    const named = system.list().flatMap((service) => placesOf('rabbitmq', service))
    const known = await this.places(vhost)
    const gone = named.filter((place) => !known.some((one) => isSamePlace(one, place)))
    const isGone = (/** @type {Place} */ place) => gone.some((one) => isSamePlace(one, place))
    await system.forget(isGone)
    // Retry queues and dead-letter queues are created again.
    for (const service of system.list())
      if (placesOf('rabbitmq', service).some(isGone)) await this.prepare(vhost, service)
  }

  resume() {
    if (!this.isHere || !server.isUp) return
    for (const instance of this.all) this.#start(instance)
    if (!app.isPlayground) return
    // Whatever fails here, the topic's next use lists it again.
    for (const { kind, name } of this.destinations)
      if (kind === 'topic') server.api('PUT', path`tabmq/jms/topics/${name}`).catch(() => {})
  }

  get extras() {
    return { destinations: this.destinations }
  }

  /** @param {Record<string, unknown> | null} saved */
  restore(saved) {
    this.destinations = this.saved.intact(saved?.destinations, (to) => PARTS.activemq.message({ to }, 'to').to)
    if (saved?.version !== 1) return saved?.services
    return [saved.consumers, saved.producers].flatMap((clients) =>
      this.saved.intact(clients, ({ vhost, ...client }) => ({
        vhost,
        service: fromQueueClient(this.broker, client, ''),
      })),
    )
  }

  /** @param {QueueInstance} instance */
  async #start(instance, starts = 1) {
    const isDue = () => instance.isWanted && !isActive(instance) && this.isHere && server.isUp
    if (!isDue()) return
    try {
      await instance.connect()
    } catch (error) {
      if (starts > 1) await this.prune(instance.vhost).catch(() => {})
      if (!isDue()) return
      if (starts < STARTS_MAX) setTimeout(() => this.#start(instance, starts + 1), RETRY_MS * starts)
      else instance.fail(t('queues.notConsuming', { name: instance.name, reason: explain(error) }))
    }
  }

  /** @param {QueueInstance} instance */
  #watch(instance) {
    instance.onState = () => this.changed()
    instance.onLost = async () => {
      // Its queue or exchange may have been deleted.
      if (server.isUp) await this.prune(instance.vhost).catch(() => {})
      setTimeout(() => this.#start(instance), RETRY_MS)
    }
    return instance
  }
}

/** @type {Partial<Record<Broker, Clients>>} */
const byBroker = {}

/** @param {Broker} broker */
export const clientsOf = (broker) => (byBroker[broker] ??= new Clients(broker))

/**
 * @param {Broker} broker
 * @param {string} [vhost] RabbitMQ's; by default the one that its Play shows
 */
export const queueServices = (broker, vhost) =>
  clientsOf(broker).system(broker === 'activemq' ? VHOST : vhost || formsOf(broker).vhost || DEFAULT_VHOST)

/** Starts the clients that an earlier visit has left. */
export function resumeClients() {
  for (const clients of [clientsOf('rabbitmq'), clientsOf('activemq')]) if (!clients.isNew) clients.open()
}
