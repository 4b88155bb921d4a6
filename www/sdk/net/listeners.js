// TCP for Kafka clients outside this process: each broker has a port of its own. In Node, this process opens the ports
// (node/ports/kafka/broker-ports.js). For a page, `npx tabmq attach` opens them (cluster/attach.js).
//
// A port is open while its broker runs. When the broker crashes or stops, the port closes with all its connections, as
// if a process had ended, and it opens again with the broker. A broker that was killed silently keeps its port open,
// and its connections too.
import { PORT_MAX, TabmqOptionError, addressOf } from '../base/index.js'

/** How long a restarting broker waits for its port if another program has taken it, in ms. */
const PORT_WAIT_MS = 2000

/**
 * What a listener needs of a cluster.
 * @typedef {Object} ListenerBackend
 * @property {() => import('../events/model.js').Broker[]} brokers
 * @property {(id: number) => boolean} isSilent true for a broker that was killed silently
 * @property {(listener: (event: any) => void) => () => void} watch
 * @property {(id: number, client: string, reached: string) => MessagePort} accept accepts a connection, like `connect`
 *   of BrokerPort
 * @property {(id: number, port: MessagePort) => void} addAcceptor gives a broker its end of an acceptor
 *   (node/ports/acceptors.js), now or when it starts
 * @property {(ports: [number, number][], hosts: [number, string][], listener?: number) => void} advertise tells the
 *   brokers the port of each broker on a listener, and the host of those that advertise one
 * @property {(users: [name: string, password: string, mechanism?: string][]) => void} setUsers tells the brokers
 *   who can log in
 * @property {AbortSignal} closed
 * @property {() => Record<string, unknown>} config the brokers' configs, as the user has given them
 * @property {() => Record<string, string>} runningConfig those with which the brokers run, including the stored ones
 * @property {import('../cluster/external-listener.js').LoadQueues} loadQueues
 */

/**
 * A broker's port. `port`: its number, also while it is closed.
 * @typedef {{ port: number, readonly isOpen: boolean, open: (port: number, patience?: number) => Promise<void>,
 *   shut: () => void }} BrokerPortHandle
 */

/** @typedef {(client: string, reached: string) => MessagePort} Connect as in BrokerPort */

/**
 * What a broker tells clients in place of its own host and port.
 * @typedef {object} Advertised
 * @property {string} [host]
 * @property {number} [port]
 */

/**
 * Where a listener has its ports.
 * @typedef {Object} Plan
 * @property {string} host
 * @property {(id: number) => number} portOf the port of a broker; 0 for a free one
 * @property {(id: number, port: number) => Advertised} advertisedOf port: the one that the broker has got
 * @property {boolean} [isMovable] a broker takes a free port if it can't have its own
 * @property {number} [number] by which the brokers know the listener
 * @property {(port: number) => boolean} [isTaken] true if a broker has this port on any listener, even while it is down
 */

/** The ports of one listener. */
export class ListenerPorts {
  #backend
  #plan
  #newBrokerPort
  #end = () => {}

  /**
   * The TCP port of each broker, by its id.
   * @type {Map<number, BrokerPortHandle>}
   */
  #brokerPorts = new Map()

  /**
   * Ports that are being opened, by broker.
   * @type {Map<number, Promise<void>>}
   */
  #opening = new Map()

  /**
   * The URLs of the queue server's ports.
   * @type {import('../node/ports/queues/queue-ports.js').QueuePorts['urls']}
   */
  urls = {}

  /**
   * @param {ListenerBackend} backend
   * @param {Plan} plan
   * @param {(id: number, connect: Connect) => BrokerPortHandle} newBrokerPort makes the port of broker `id`
   */
  constructor(backend, plan, newBrokerPort) {
    this.#backend = backend
    this.#plan = plan
    this.#newBrokerPort = newBrokerPort
  }

  /** Opens the ports of all brokers, or none. */
  async open() {
    const { brokers, watch, closed } = this.#backend
    const { portOf, isMovable } = this.#plan
    const highestPort = portOf(Math.max(...brokers().map(({ id }) => id)))
    if (highestPort > PORT_MAX && !isMovable)
      throw new TabmqOptionError('port', `the last broker would get port ${highestPort}`)

    const unwatch = watch((event) => this.#handleEvent(event))
    this.#end = () => {
      closed.removeEventListener('abort', this.#end)
      unwatch()
      for (const brokerPort of this.#brokerPorts.values()) brokerPort.shut()
    }
    closed.addEventListener('abort', this.#end)
    try {
      await Promise.all(brokers().map(({ id }) => (isMovable ? this.#openAny(id) : this.#add(id).open(portOf(id)))))
      closed.throwIfAborted()
    } catch (error) {
      this.end()
      throw error
    }
    this.#advertise()
    // A broker that is down keeps its port for its return.
    for (const { id, state } of brokers()) if (isDown(state)) this.#close(id)
  }

  /** Closes all ports. */
  end() {
    this.#end()
  }

  /** The address of each broker, with `urls` as properties of the list. */
  addresses() {
    return Object.assign(
      [...this.#brokerPorts.values()].map(({ port }) => addressOf(this.#plan.host, port)),
      this.urls,
    )
  }

  /** @returns {[id: number, port: number][]} */
  byBroker() {
    return [...this.#brokerPorts].map(([id, { port }]) => [id, port])
  }

  /**
   * True if a broker has this port, even while it is down.
   * @param {number} port
   */
  has(port) {
    return this.byBroker().some(([, assigned]) => assigned === port)
  }

  /** Resolves when the ports of all running brokers are open. Rejects if one can't be opened. */
  async settled() {
    await Promise.all(this.#opening.values())
  }

  /** @param {any} event */
  #handleEvent({ type, broker, facts }) {
    if (type === 'brokerRemoved') {
      this.#brokerPorts.get(broker)?.shut()
      this.#brokerPorts.delete(broker)
      this.#opening.delete(broker)
      this.#advertise()
    } else if (type === 'workerState' && facts.state === 'starting') this.#start(broker)
    else if (type === 'workerState' && isDown(facts.state)) this.#close(broker)
  }

  /**
   * Opens the port of a broker that is starting, for the first time or again.
   * @param {number} id
   */
  #start(id) {
    const brokerPort = this.#brokerPorts.get(id)
    if (brokerPort?.isOpen) return
    const opening = brokerPort ? this.#reopen(brokerPort) : this.#openAny(id).then(() => this.#advertise())
    // `settled` reports the failure.
    opening.catch(() => {})
    this.#opening.set(id, opening)
  }

  /** @param {BrokerPortHandle} brokerPort */
  async #reopen(brokerPort) {
    try {
      await brokerPort.open(brokerPort.port, PORT_WAIT_MS)
    } catch (error) {
      if (!this.#plan.isMovable) throw error
      await brokerPort.open(0)
      this.#advertise()
    }
  }

  /**
   * Gives a broker its port, or a free one if another listener or program has that.
   * @param {number} id
   */
  async #openAny(id) {
    const port = this.#plan.portOf(id)
    const brokerPort = this.#add(id)
    await brokerPort.open(port > PORT_MAX || this.#plan.isTaken?.(port) ? 0 : port).catch(() => brokerPort.open(0))
  }

  /** @param {number} id */
  #add(id) {
    const brokerPort = this.#newBrokerPort(id, (client, reached) => this.#backend.accept(id, client, reached))
    this.#brokerPorts.set(id, brokerPort)
    return brokerPort
  }

  /**
   * Closes the port of a broker that is down, unless it was killed silently.
   * @param {number} id
   */
  #close(id) {
    if (!this.#backend.isSilent(id)) this.#brokerPorts.get(id)?.shut()
  }

  #advertise() {
    /** @type {[number, number][]} */
    const ports = []
    /** @type {[number, string][]} */
    const hosts = []
    for (const [id, brokerPort] of this.#brokerPorts) {
      // The port of an added broker is still being opened.
      if (!brokerPort.port) continue
      const { host, port = brokerPort.port } = this.#plan.advertisedOf(id, brokerPort.port)
      ports.push([id, port])
      if (host) hosts.push([id, host])
    }
    this.#backend.advertise(ports, hosts, this.#plan.number)
  }
}

/** @param {string} state */
export const isDown = (state) => state === 'crashed' || state === 'stopped'
