// The consumers and repeating producers that the user has added for one broker. They are saved, and one tab runs them:
// the first, or the one in which the user has last changed one. In an app's cluster, only the user starts them.
import { app } from '../app.js'
import { host } from '../host.js'
import { explain, t } from '../i18n/index.js'
import { toast } from '../kit/toasts.js'
import { changes } from './client.js'
import { Consumer } from './consumer.js'
import { RepeatingProducer, Sender } from './producer.js'
import { Saved } from './saved.js'
import { path, server } from './server.js'
import { LIMITS, PARTS } from './setup-check.js'
import { TabLock } from './tab-lock.js'

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Destination} Destination
 * @typedef {import('./types.js').ConsumerSetup | import('./producer.js').Setup} Setup
 * @typedef {Consumer | RepeatingProducer} Own
 */

/** A refused start is tried again, since the connection of a tab that has just gone may still have its client id. */
const STARTS_MAX = 5
const RETRY_MS = 400

/**
 * The queues and exchanges of a scene, which are none if its virtual host does not exist.
 * @param {string} address @returns {Promise<Pick<import('../views/picture/queues/types.js').Scene, 'queues' | 'exchanges'>>}
 */
export async function listsOf(address) {
  try {
    return await server.api('GET', `${address}?messages=0`)
  } catch (error) {
    if (error.status !== 404) throw error
    return { queues: [], exchanges: [] }
  }
}

export class Clients {
  #saved
  /** @type {TabLock | null} */ #lock = null
  /** @type {Promise<void> | undefined} */ #opening
  /** By virtual host. @type {Map<string, Sender>} */ #senders = new Map()
  /** @type {Own[]} */ all = []
  /** ActiveMQ: the destinations that were made in its Play. The server forgets a topic without subscriptions. @type {Destination[]} */
  destinations = []
  /** True until anything is saved. */ isNew = true

  /** Reads what is saved, and starts nothing. @param {Broker} broker */
  constructor(broker) {
    this.broker = broker
    this.#saved = new Saved(broker)
    this.#read()
    this.#saved.watch(() => {
      if (!this.#lock?.isHeld) this.#read()
    })
    host?.signal.addEventListener('abort', () =>
      [...this.all, ...this.#senders.values()].forEach((one) => one.end('crashed')),
    )
  }

  /** True if all tabs of the cluster have the same clients. */
  get isShared() {
    return this.#lock !== null
  }

  get isElsewhere() {
    return this.#lock?.isHeld === false
  }

  /** @param {string} vhost */
  consumers(vhost) {
    return this.all.filter((one) => one instanceof Consumer).filter((one) => one.vhost === vhost)
  }

  /** @param {string} vhost */
  producers(vhost) {
    return this.all.filter((one) => one instanceof RepeatingProducer).filter((one) => one.vhost === vhost)
  }

  /** @param {string} vhost @param {string} name */
  find(vhost, name) {
    return this.all.find((one) => one.vhost === vhost && one.name === name)
  }

  /** The producer behind Play's form, which each tab has. @param {string} vhost */
  sender(vhost) {
    const sender = this.#senders.get(vhost) ?? new Sender(this.broker, vhost, '')
    this.#senders.set(vhost, sender)
    return sender
  }

  /** A name that no client has. @param {string} vhost @param {string} stem @param {string[]} [taken] further names */
  freeName(vhost, stem, taken = []) {
    let number = 1
    while (this.find(vhost, `${stem}-${number}`) || taken.includes(`${stem}-${number}`)) number++
    return `${stem}-${number}`
  }

  /** Starts the saved clients, unless another tab runs them. Further calls do nothing more. */
  open() {
    return (this.#opening ??= this.#open())
  }

  /** Makes this tab the one that runs the clients. */
  async runHere() {
    await this.open()
    await this.#lock?.steal()
  }

  /**
   * Adds a client, or changes the one of that name. If the server refuses it, this rejects, and all is as it was.
   * @param {string} vhost @param {Setup} setup
   */
  async put(vhost, setup) {
    await this.runHere()
    const kind = 'message' in setup ? 'producers' : 'consumers'
    const namesake = this.find(vhost, setup.name)
    const known = this[kind](vhost).find((one) => one === namesake)
    if (!known && this[kind](vhost).length >= LIMITS[kind])
      throw new Error(t(`build.many.${kind}`, { max: LIMITS[kind] }))
    if (namesake && !known) this.#drop(namesake)
    const before = known?.setup
    const client = known ?? this.#create(vhost, setup)
    if (!known) this.all.push(client)
    try {
      const changing = this.#change(client, setup)
      // A reload must find what the picture already shows.
      this.save()
      await changing
    } catch (error) {
      if (before) this.#assign(client, before).end(before.running ? 'stopped' : 'crashed')
      else this.#drop(client)
      this.save()
      this.#resume()
      throw error
    }
  }

  /** @param {Own} client */
  async remove(client) {
    await this.runHere()
    this.#drop(client)
    this.save()
  }

  /** Notes that ActiveMQ's Play has made or deleted destinations. @param {Destination[]} changed @param {boolean} exist */
  async setDestinations(changed, exist) {
    await this.runHere()
    const keys = new Set(changed.map(({ kind, name }) => `${kind}/${name}`))
    const others = this.destinations.filter(({ kind, name }) => !keys.has(`${kind}/${name}`))
    this.destinations = exist ? [...others, ...changed] : others
    this.save()
  }

  /** RabbitMQ: removes the clients and bindings whose queue or exchange is gone. @param {string} vhost */
  async prune(vhost) {
    if (this.broker !== 'rabbitmq') return
    const setups = new Map(this.all.flatMap((one) => (one.vhost === vhost ? [[one, one.setup]] : [])))
    const { queues, exchanges } = await listsOf(path`tabmq/scene/${vhost}`)
    const hasExchange = (/** @type {{ exchange: string }} */ { exchange }) =>
      exchanges.some((one) => one.name === exchange)
    const isGone = (/** @type {Setup} */ setup) =>
      'message' in setup
        ? 'exchange' in setup.message && !hasExchange(setup.message)
        : 'queue' in setup &&
          (setup.queue === null ? !exchanges.length : !queues.some(({ name }) => name === setup.queue))
    for (const [client, setup] of setups) {
      const bindings = 'bindings' in setup ? setup.bindings : []
      if (client.setup !== setup || (!isGone(setup) && bindings.every(hasExchange))) continue
      await this.runHere()
      if (isGone(setup)) this.#drop(client)
      else this.#assign(client, { ...setup, bindings: bindings.filter(hasExchange) })
      this.save()
    }
  }

  async #open() {
    // As a real worker does, a client connects again when the server is back.
    let wasUp = server.isUp
    server.onChange(() => {
      if (server.isUp && !wasUp) this.#resume()
      wasUp = server.isUp
    })
    if (!this.#saved.isShared) return this.#resume()
    this.#lock = new TabLock(this.#saved.key, () => {
      for (const client of this.all) client.end('stopped')
      this.#read()
      this.#resume()
    })
    await this.#lock.request()
    changes.changed()
  }

  #resume() {
    if (this.isElsewhere || !server.isUp) return
    for (const client of this.all) if (client.state === 'stopped') this.#start(client)
    if (!app.isPlayground) return
    // Whatever fails here, the topic's next use lists it again.
    for (const { kind, name } of this.destinations)
      if (kind === 'topic') server.api('PUT', path`tabmq/jms/topics/${name}`).catch(() => {})
  }

  /** @param {Own} client */
  async #start(client, starts = 1) {
    const isDue = () => client.state === 'stopped' && this.all.includes(client) && !this.isElsewhere && server.isUp
    if (!isDue()) return
    try {
      await client.connect()
    } catch (error) {
      if (starts > 1) await this.prune(client.vhost).catch(() => {})
      if (!isDue()) return
      if (starts < STARTS_MAX) return void setTimeout(() => this.#start(client, starts + 1), RETRY_MS * starts)
      toast(t('queues.notConsuming', { name: client.name, reason: explain(error) }), 'bad')
      client.end('crashed')
    }
  }

  /** @param {Own} client @param {Setup} setup */
  async #change(client, setup) {
    if (!setup.running) return this.#assign(client, setup).end('crashed')
    const own = /** @type {{ change: (setup: Setup) => Promise<boolean> }} */ (client)
    if (!(await own.change(setup))) await client.connect()
  }

  /** @param {Own} client @param {Setup} setup of its kind */
  #assign(client, setup) {
    return Object.assign(client, { setup })
  }

  /** @param {string} vhost @param {Setup} setup @returns {Own} */
  #create(vhost, setup) {
    const client =
      'message' in setup ? new RepeatingProducer(this.broker, vhost, setup) : new Consumer(this.broker, vhost, setup)
    client.onLost = async () => {
      // Its queue or exchange may have been deleted.
      if (server.isUp) await this.prune(vhost).catch(() => {})
      setTimeout(() => this.#start(client), RETRY_MS)
    }
    return client
  }

  /** @param {Own} client */
  #drop(client) {
    this.all = this.all.filter((one) => one !== client)
    client.end('crashed')
  }

  #read() {
    const saved = this.#saved.read()
    this.isNew &&= !saved
    const parts = PARTS[this.broker]
    /** @type {Own[]} */
    const all = []
    for (const kind of /** @type {const} */ (['consumer', 'producer']))
      this.#saved.intact(saved?.[`${kind}s`], ({ vhost, ...given }) => {
        const checked = parts[kind](given, kind)
        const setup = { ...checked, running: checked.running && app.isPlayground }
        const neighbours = all.filter((one) => one.vhost === vhost)
        const isTaken = neighbours.some(({ name }) => name === setup.name)
        if (typeof vhost !== 'string' || isTaken || neighbours.length >= LIMITS.consumers + LIMITS.producers)
          throw new TypeError()
        // A view may still refer to the object.
        const known = this[`${kind}s`](vhost).find(({ name }) => name === setup.name)
        const client = known ? this.#assign(known, setup) : this.#create(vhost, setup)
        client.state = setup.running ? 'stopped' : 'crashed'
        all.push(client)
      })
    this.all = all
    this.destinations = this.#saved.intact(saved?.destinations, (to) => PARTS.activemq.message({ to }, 'to').to)
    changes.changed()
  }

  save() {
    if (this.isElsewhere) return
    const entries = this.all.map(({ vhost, setup }) => ({ vhost, ...setup }))
    this.isNew = false
    this.#saved.write({
      consumers: entries.filter((one) => !('message' in one)),
      producers: entries.filter((one) => 'message' in one),
      destinations: this.destinations,
    })
    changes.changed()
  }
}

/** @type {Partial<Record<Broker, Clients>>} */
const byBroker = {}

/** @param {Broker} broker */
export const clientsOf = (broker) => (byBroker[broker] ??= new Clients(broker))

/** Starts the clients that an earlier visit has left. */
export function resumeClients() {
  for (const clients of [clientsOf('rabbitmq'), clientsOf('activemq')]) if (!clients.isNew) clients.open()
}
