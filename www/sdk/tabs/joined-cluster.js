// A cluster whose brokers run in another tab, the owner. Clients connect directly to the brokers' workers; calls on the
// cluster itself go to the owner's page over one port (messages.d.ts).
//
// If the owner's tab is closed or crashes, its lock becomes free. If it is frozen, it stops answering.
import { KafkaJSConnectionError, KafkaJSTimeout, coded, restored, unproxied } from '../base/index.js'
import { Connections } from '../cluster/index.js'
import { Heartbeat } from './heartbeat.js'
import { OwnerHeartbeat } from './owner-liveness.js'
import { ownerReason } from './owner-reasons.js'

/** The calls that a joined tab can make, with their timeouts in ms. Each is a little longer than the owner's own.
 *  @type {Readonly<Record<string, number>>} */
export const COMMANDS = Object.freeze({
  kill: 10000,
  pause: 10000,
  resume: 10000,
  stop: 35000,
  start: 65000,
  addBroker: 65000,
  decommission: 30 * 60000,
  setLink: 10000,
  listen: 10000,
  attach: 15000,
  detach: 10000,
  destroy: 60000,
  folderUsage: 10000,
  memoryBytes: 10000,
  startAcls: 10000,
  authorization: 10000,
  storeAuthorizer: 35000,
  resetUsers: 35000,
  endFaults: 10000,
  noteDeletedTopics: 10000,
  empty: 35000,
  acceptLoss: 35000,
  progress: 10000,
  nextTurn: 10000,
  holdClients: 10000,
  holdQueues: 10 * 60000,
})

/** @typedef {import('../messages.js').FromOwner} FromOwner */

export class Joined {
  #port
  /** @type {import('../messages.js').To<import('../messages.js').ToOwner>} */ #owner
  #feed
  #presence
  #on
  #connections = new Connections()
  /** @type {import('../messages.js').Reachability} */
  #reach = { up: [], silent: [] }
  /** @type {Map<number, (result: any) => void>} */
  #calls = new Map()
  #nextCall = 0
  #beats
  /** @type {OwnerHeartbeat | undefined} */ #pulse
  #ping = () => this.#owner.postMessage({ type: 'ping' })
  #left = new AbortController()
  /** The owner's tab; null before its first message. @type {string | null} */
  owner = null
  /** The cluster's stored settings, once its brokers run. @type {import('../cluster/settings.js').Settings | null} */
  settings = null

  /**
   * @param {{ port: MessagePort, feed: import('../events/feed.js').Feed, presence: Pick<import('./presence.js').Presence, 'gone'>,
   *   welcomed: (welcome: Extract<FromOwner, { type: 'welcome' }>) => boolean,
   *   ready: (ready: Extract<FromOwner, { type: 'ready' }>) => void,
   *   queues: import('./queue-router.js').Deliver, ended: (reason: string) => void, mayPause?: boolean,
   *   isBusy?: () => Promise<boolean> }} parts welcomed: returns false if this tab knows a newer
   *   owner; mayPause: an owner that does not answer is waited for, because no other can take its place
   */
  constructor({ port, feed, presence, mayPause = false, isBusy, ...on }) {
    this.#port = port
    this.#owner = port
    this.#feed = feed
    this.#presence = presence
    this.#on = on
    port.onmessage = ({ data, ports }) => this.#heard(data, ports?.[0])
    this.#beats = mayPause ? null : new Heartbeat(this.#ping, () => this.end('silent'), { isBusy })
  }

  /** @param {import('../messages.js').FromOwner} message @param {MessagePort} [port] */
  #heard(message, port) {
    this.#beats?.answered()
    this.#pulse?.answered()
    switch (message.type) {
      case 'welcome':
        this.owner = message.tab
        this.#reach = message.reach
        if (!this.#on.welcomed(message)) return this.end('outdated')
        this.#presence.gone(message.tab, this.#left.signal).then(
          () => this.end('gone'),
          () => {},
        )
        break
      case 'events':
        this.#feed.memory = message.memory
        this.#reached(message.reach)
        for (const event of message.events) this.#feed.emit(event)
        break
      case 'ready':
        if (message.pulse) this.#pulse = new OwnerHeartbeat(message.pulse, this.#ping, () => this.#noPulse())
        this.settings = message.settings ?? null
        this.#on.ready(message)
        break
      case 'result':
        this.#calls.get(message.id)?.(message)
        break
      case 'queues':
        this.#on.queues(message.message, port)
        break
      case 'bye':
        this.end(message.reason)
        break
    }
  }

  /** If no broker runs, the owner may only be busy. */
  #noPulse() {
    if (this.#reach.up.length > 0) this.end('silent')
  }

  /**
   * Closes connections to brokers that have ended. The owner can't close them, because they don't go through it.
   * @param {import('../messages.js').Reachability} reach
   */
  #reached(reach) {
    const { up } = this.#reach
    this.#reach = reach
    const gone = up.filter((id) => !reach.up.includes(id) && !reach.silent.includes(id))
    const back = reach.up.filter((id) => !up.includes(id))
    for (const id of [...gone, ...back]) this.#connections.hangUp(id)
  }

  /**
   * As `Cluster.connect`.
   * @param {string} host @param {number} port @param {string} from @param {MessagePort | null} [given]
   * @returns {MessagePort}
   */
  connect(host, port, from, given = null) {
    return this.#connections.open(
      host,
      port,
      (id) => this.#reach.up.includes(id),
      (id) => this.#reach.silent.includes(id),
      (id, end) => this.#owner.postMessage({ type: 'connect', broker: id, host: from }, [end]),
      given,
    )
  }

  /** Closes the connections of a worker that has ended. The worker had a client of this tab. @param {string} host */
  disconnectHost(host) {
    this.#owner.postMessage({ type: 'disconnect', host })
  }

  /** Asks the owner to remove the group members on these hosts, which have ended. @param {string[]} hosts */
  departed(hosts) {
    this.#owner.postMessage({ type: 'departed', hosts })
  }

  /** @param {import('../amqp/messages.js').Outgoing} message @param {MessagePort} [port] */
  toQueues(message, port) {
    this.#owner.postMessage({ type: 'queues', message }, port ? [port] : [])
  }

  /** Asks the owner for one of COMMANDS. @param {string} name @param {any[]} args */
  call(name, args) {
    const id = ++this.#nextCall
    return new Promise((resolve, reject) => {
      const timer = setTimeout(() => {
        this.#calls.delete(id)
        reject(
          new KafkaJSTimeout(
            coded('tabSilent', "The tab that runs the cluster did not answer '{name}' within {seconds} s", {
              name,
              seconds: COMMANDS[name] / 1000,
            }),
          ),
        )
      }, COMMANDS[name])
      this.#calls.set(id, ({ value, error }) => {
        clearTimeout(timer)
        this.#calls.delete(id)
        if (error) reject(restored(error))
        else resolve(value)
      })
      this.#owner.postMessage({ type: 'call', id, name, args: unproxied(args) })
    })
  }

  /** Tells the owner that this tab leaves the cluster. */
  leave() {
    this.#owner.postMessage({ type: 'leave' })
    this.#close('left')
  }

  /** Ends the link, because the owner is gone or has lost the cluster. @param {string} reason */
  end(reason) {
    if (this.#left.signal.aborted) return
    this.#close(reason)
    this.#on.ended(reason)
  }

  /** @param {string} reason */
  #close(reason) {
    this.#left.abort()
    this.#beats?.stop()
    this.#pulse?.stop()
    this.#port.onmessage = null
    this.#port.close()
    // A client reconnects as soon as its connection closes. This refuses it, because the old brokers never answer.
    this.#reach = { up: [], silent: [] }
    this.#connections.hangUpAll()
    const error = new KafkaJSConnectionError(
      coded('tabGone', 'The tab that ran the cluster is gone ({cause}): the call may or may not have taken effect', {
        cause: ownerReason(reason),
      }),
    )
    for (const answer of [...this.#calls.values()]) answer({ error })
  }
}
