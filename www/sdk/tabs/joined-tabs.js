// The owner's side of its links with joined tabs. It admits tabs, passes their connections to the brokers, sends them
// all events, and carries out their calls. The messages are in messages.d.ts.
import { PACKAGE_VERSION, flattened } from '../base/index.js'
import { hostOf } from './client-hosts.js'
import { COMMANDS } from './joined-cluster.js'
import { meet, whyUnshared } from './owner-discovery.js'

/** How many meeting ids are remembered. A tab asks repeatedly, and each meeting is attended once. */
const MEETINGS_MAX = 100

/** @typedef {import('../messages.js').FromOwner} FromOwner */
/** @template M @typedef {import('../messages.js').To<M>} To */

export class Guests {
  #presence
  #cluster
  #feed
  #epoch
  #commands
  #departed
  #returned
  #router
  /** @type {Map<string, { port: MessagePort, tab: To<FromOwner>, left: AbortController }>} By tab. */
  #links = new Map()
  #meetings = new Set()
  /** Events that are sent to the joined tabs after this turn. @type {any[]} */
  #events = []
  /** The message for joined tabs, once all brokers run. @type {FromOwner | null} */ #ready = null
  #unwatch
  #ended = false

  /**
   * @param {{ presence: Pick<import('./presence.js').Presence, 'id' | 'say' | 'gone'>, cluster: import('../cluster/cluster.js').Cluster,
   *   feed: import('../events/feed.js').Feed, epoch: number,
   *   commands: Record<string, (...args: any[]) => any>, router: import('./queue-router.js').QueueRouter,
   *   departed: (host: string) => void, returned: (host: string) => void }} parts departed: called with the host of
   *   each tab or worker that has ended; returned: with that of each tab that joins
   */
  constructor({ presence, cluster, feed, epoch, commands, router, departed, returned }) {
    this.#router = router
    this.#presence = presence
    this.#cluster = cluster
    this.#feed = feed
    this.#epoch = epoch
    this.#commands = commands
    this.#departed = departed
    this.#returned = returned
    this.#unwatch = feed.watch((/** @type {any} */ event) => this.#tell(event), true)
  }

  /** Answers a tab that looks for the owner. @param {{ tab: string, meeting: string, hub: string }} message */
  async seek({ tab, meeting, hub }) {
    const why = whyUnshared()
    if (why) return this.#presence.say({ type: 'refused', to: tab, why })
    this.#presence.say({ type: 'met', to: tab })
    if (this.#meetings.has(meeting)) return
    this.#meetings.add(meeting)
    if (this.#meetings.size > MEETINGS_MAX) this.#meetings.delete(this.#meetings.values().next().value)
    this.admit(tab, await meet(meeting, hub).port)
  }

  /** Lets a tab join through this port. @param {string} tab @param {MessagePort} port */
  admit(tab, port) {
    if (this.#ended) return port.close()
    this.#drop(tab)
    this.#returned(hostOf(tab))
    const link = { port, tab: port, left: new AbortController() }
    this.#links.set(tab, link)
    port.onmessage = ({ data, ports }) => this.#heard(tab, link, data, ports)
    this.#presence.gone(tab, link.left.signal).then(
      () => this.#gone(tab),
      () => {},
    )
    // The snapshot contains these events, so the new tab must not get them again.
    this.#flush()
    link.tab.postMessage({
      type: 'welcome',
      tab: this.#presence.id,
      version: PACKAGE_VERSION,
      epoch: this.#epoch,
      unstoredSettings: this.#cluster.unstoredSettings,
      known: this.#feed.snapshot(),
      reach: this.#cluster.reach(),
    })
    if (this.#ready) link.tab.postMessage(this.#ready)
  }

  /**
   * @param {string} tab @param {any} link @param {import('../messages.js').ToOwner} message
   * @param {readonly MessagePort[]} ports
   */
  #heard(tab, link, message, ports) {
    switch (message.type) {
      case 'ping':
        link.tab.postMessage({ type: 'pong' })
        break
      case 'connect':
        this.#cluster.connectClient(message.broker, ports[0], message.host)
        break
      case 'disconnect':
        this.#cluster.disconnectHost(message.host)
        break
      case 'departed':
        for (const host of message.hosts) this.#departed(host)
        break
      case 'leave':
        this.#gone(tab)
        break
      case 'queues':
        this.#router.take(
          hostOf(tab),
          (message, port) => link.tab.postMessage({ type: 'queues', message }, port ? [port] : []),
          message.message,
          ports[0],
        )
        break
      case 'call':
        this.#carryOut(link, message)
    }
  }

  /** @param {any} link @param {Extract<import('../messages.js').ToOwner, { type: 'call' }>} message */
  async #carryOut(link, { id, name, args }) {
    try {
      if (!Object.hasOwn(COMMANDS, name)) throw new Error(`'${name}' is nothing that one tab can ask of another`)
      link.tab.postMessage({ type: 'result', id, value: await this.#commands[name](...args) })
    } catch (error) {
      link.tab.postMessage({ type: 'result', id, error: flattened(error) })
    }
  }

  /** Sends all events of a turn in one message. @param {any} event */
  #tell(event) {
    if (this.#links.size === 0) return
    if (this.#events.length === 0) queueMicrotask(() => this.#flush())
    this.#events.push(event)
  }

  #flush() {
    if (this.#events.length === 0) return
    /** @type {FromOwner} */
    const message = { type: 'events', events: this.#events, memory: this.#feed.memory, reach: this.#cluster.reach() }
    this.#events = []
    for (const { tab } of this.#links.values()) tab.postMessage(message)
  }

  /** Handles a tab that was closed, or has closed the cluster. @param {string} tab */
  #gone(tab) {
    this.#drop(tab)
    this.#departed(hostOf(tab))
  }

  /** Ends the link with a tab, which may join again. @param {string} tab */
  #drop(tab) {
    const link = this.#links.get(tab)
    if (!link) return
    this.#links.delete(tab)
    link.left.abort()
    link.port.onmessage = null
    link.port.close()
    this.#cluster.disconnectHost(hostOf(tab))
    this.#router.gone(hostOf(tab))
  }

  /** Tells the joined tabs that all brokers are running. */
  ready() {
    const { created, pulse, settings, clusterId } = this.#cluster
    this.#ready = { type: 'ready', created, pulse, settings, clusterId }
    for (const { tab } of this.#links.values()) tab.postMessage(this.#ready)
  }

  /** Tells the joined tabs that this tab no longer runs the brokers. @param {string} reason */
  end(reason) {
    this.#unwatch()
    this.#ended = true
    this.#flush()
    for (const [tab, link] of this.#links) {
      link.tab.postMessage({ type: 'bye', reason })
      this.#drop(tab)
    }
  }
}
