// TCP for Kafka clients outside this process: each broker has a port of its own, its gate. In Node the gates are this
// process's own (node/ports/kafka/gates.js); a page has the gates of `npx tabmq attach` (cluster/attach.js).
//
// A port is open while its broker runs. When the broker crashes or stops, the port closes with all its connections, as
// that of a process which ends, and it opens again with the broker. A broker that was killed silently keeps both.
import { PORT_MAX, TabmqOptionError, addressOf } from '../base/index.js'

/** The time for which a broker that starts again waits for its port, if another program has taken it, in ms. */
const PORT_WAIT_MS = 2000

/**
 * What a listener needs of a cluster.
 * @typedef {Object} Door
 * @property {() => import('../events/model.js').Broker[]} brokers
 * @property {(id: number) => boolean} isSilent true for a broker that was killed silently
 * @property {(listener: (event: any) => void) => () => void} watch
 * @property {(id: number, client: string, reached: string) => MessagePort} accept as `connect` of Gate
 * @property {(id: number, port: MessagePort) => void} addAcceptor gives a broker its end of an acceptor
 *   (node/ports/acceptors.js), now or when it starts
 * @property {(ports: [number, number][], hosts: [number, string][]) => void} advertise tells the brokers the port of
 *   each broker, and the host of those that advertise one
 * @property {AbortSignal} closed
 * @property {() => Record<string, unknown>} config the brokers' configs, as the user has given them
 * @property {import('../cluster/external-listener.js').LoadQueues} loadQueues
 */

/**
 * A broker's port. `port`: its number, also while it is closed.
 * @typedef {{ port: number, readonly isOpen: boolean, open: (port: number, patience?: number) => Promise<void>,
 *   shut: () => void }} BrokerGate
 */

/** @typedef {(client: string, reached: string) => MessagePort} Connect as in Gate */

/** What a broker tells clients in place of its own host and port. @typedef {{ host?: string, port?: number }} Advertised */

export class Listening {
  #door
  /** The port of broker 1; 0 for free ports. */ #first
  #host
  #newGate
  #advertisedOf
  #end = () => {}
  /** By broker. @type {Map<number, BrokerGate>} */ #gates = new Map()
  /** Ports that are being opened, by broker. @type {Map<number, Promise<void>>} */ #opening = new Map()

  /** Of the queue server's ports. @type {import('../node/ports/queues/queue-ports.js').QueuePorts['urls']} */ urls = {}
  /** Undoes what clients have changed at the ports, for `cluster.reset`. */ reset = async () => {}

  /**
   * @param {Door} door @param {number} first @param {string} host
   * @param {(id: number, connect: Connect) => BrokerGate} newGate makes the gate of broker `id`
   * @param {(id: number) => Advertised} [advertisedOf]
   */
  constructor(door, first, host, newGate, advertisedOf = () => ({})) {
    this.#advertisedOf = advertisedOf
    this.#door = door
    this.#first = first
    this.#host = host
    this.#newGate = newGate
  }

  /** Opens the ports of all brokers, or none. */
  async open() {
    const { brokers, watch, closed } = this.#door
    const last = this.#portOf(Math.max(...brokers().map(({ id }) => id)))
    if (last > PORT_MAX) throw new TabmqOptionError('port', `the last broker would get port ${last}`)
    const unwatch = watch((event) => this.#changed(event))
    this.#end = () => {
      closed.removeEventListener('abort', this.#end)
      unwatch()
      for (const gate of this.#gates.values()) gate.shut()
    }
    closed.addEventListener('abort', this.#end)
    try {
      await Promise.all(brokers().map(({ id }) => this.#add(id).open(this.#portOf(id))))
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
      [...this.#gates.values()].map(({ port }) => addressOf(this.#host, port)),
      this.urls,
    )
  }

  /** Resolves when the ports of all running brokers are open. Rejects if one can't be opened. */
  async settled() {
    await Promise.all(this.#opening.values())
  }

  /** @param {any} event */
  #changed({ type, broker, facts }) {
    if (type === 'brokerRemoved') {
      this.#gates.get(broker)?.shut()
      this.#gates.delete(broker)
      this.#opening.delete(broker)
      this.#advertise()
    } else if (type === 'workerState' && facts.state === 'starting') this.#start(broker)
    else if (type === 'workerState' && isDown(facts.state)) this.#close(broker)
  }

  /** A broker is starting, for the first time or again. @param {number} id */
  #start(id) {
    const gate = this.#gates.get(id)
    if (gate?.isOpen) return
    const opening = gate ? gate.open(gate.port, PORT_WAIT_MS) : this.#openNew(id)
    // `settled` reports the failure.
    opening.catch(() => {})
    this.#opening.set(id, opening)
  }

  /** Gives an added broker its port, or a free one if another program has that. @param {number} id */
  async #openNew(id) {
    const gate = this.#add(id)
    await gate.open(this.#portOf(id)).catch(() => gate.open(0))
    this.#advertise()
  }

  /** @param {number} id */
  #add(id) {
    const gate = this.#newGate(id, (client, reached) => this.#door.accept(id, client, reached))
    this.#gates.set(id, gate)
    return gate
  }

  /** Closes the port of a broker that is down, unless it was killed silently. @param {number} id */
  #close(id) {
    if (!this.#door.isSilent(id)) this.#gates.get(id)?.shut()
  }

  /** @param {number} id */
  #portOf(id) {
    return this.#first && this.#first + id - 1
  }

  #advertise() {
    /** @type {[number, number][]} */ const ports = []
    /** @type {[number, string][]} */ const hosts = []
    for (const [id, gate] of this.#gates) {
      const { host, port = gate.port } = this.#advertisedOf(id)
      ports.push([id, port])
      if (host) hosts.push([id, host])
    }
    this.#door.advertise(ports, hosts)
  }
}

/** @param {string} state */
export const isDown = (state) => state === 'crashed' || state === 'stopped'
