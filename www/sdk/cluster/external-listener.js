// The cluster's ports for Kafka clients outside this process: `listen` in Node, or `attach` in a page.
import { KafkaJSNonRetriableError, TabmqOptionError, because } from '../base/index.js'
import { listen } from '../platform/index.js'
import { attach } from './attach.js'
import { HOST_PREFIX, PORT } from './connections.js'
import { resetCredentials } from './credentials.js'

/**
 * Loads tabmq/amqp. `tab`: the cluster, for `module.openQueues`.
 * @typedef {() => Promise<{ module: typeof import('../amqp.js'), tab: import('../index.js').Cluster }>} LoadQueues
 */

/**
 * @typedef {{ addresses(): string[], settled(): Promise<void> }} OpenPorts
 */

/** Opens and closes the ports through which clients outside this process reach one cluster. */
export class ExternalListener {
  /**
   * The ports that `listen` or `attach` has opened, or is opening.
   * @type {Promise<OpenPorts> | null}
   */
  #listening = null

  /** True while the cluster has restored data whose access rules its brokers don't enforce. */
  lacksAuthorizer = false

  /** Ends what `attach` has begun. */
  #detach = () => {}
  #workers
  #feed
  #closed
  #loadQueues
  #config

  /**
   * @param {import('./workers.js').Workers} workers
   * @param {import('../events/feed.js').Feed} feed
   * @param {AbortSignal} closed
   * @param {LoadQueues} loadQueues
   * @param {import('../net/listeners.js').ListenerBackend['config']} config
   */
  constructor(workers, feed, closed, loadQueues, config = () => ({})) {
    this.#config = config
    this.#loadQueues = loadQueues
    this.#workers = workers
    this.#feed = feed
    this.#closed = closed
  }

  get isOpen() {
    return this.#listening !== null
  }

  /** Resolves when the ports of the brokers that have started are open. */
  async settled() {
    await (await this.#listening)?.settled()
  }

  /** Leaves only the users that `listen` has named, with their passwords. */
  async reset() {
    const running = this.#feed.brokers().flatMap(({ id, state }) => (state === 'running' ? id : []))
    await resetCredentials(this.#workers, running)
  }

  /** @param {unknown} options */
  async listen(options) {
    return this.#open(listen(this.#backend, options))
  }

  /** @param {string} url */
  async attach(url) {
    const attaching = attach(this.#backend, url, (reason) => {
      this.#listening = null
      this.#feed.emit({ type: 'detached', broker: null, ...because(reason) })
    })
    const addresses = await this.#open(attaching.then(({ listening }) => listening))
    this.#detach = (await attaching).detach
    this.#feed.emit({ type: 'attached', broker: null, addresses })
    return addresses
  }

  detach() {
    this.#detach()
  }

  /**
   * What a listener needs of this cluster.
   * @returns {import('../net/listeners.js').ListenerBackend}
   */
  get #backend() {
    if (this.#listening)
      throw new KafkaJSNonRetriableError(
        'The cluster listens already, through `listen` or `attach`; `detach` ends the latter',
      )
    if (this.lacksAuthorizer)
      throw new TabmqOptionError(
        'config',
        "the ports stay closed, because a restored snapshot has Kafka's access rules. Set authorizer.class.name",
      )
    return {
      brokers: () => this.#feed.brokers(),
      isSilent: (id) => this.#workers.isSilent(id),
      watch: (listener) => this.#feed.watch(listener),
      accept: (id, from, reached) => this.#workers.connect(HOST_PREFIX + id, PORT, { from, reached }),
      addAcceptor: (id, port) => this.#workers.addAcceptor(id, port),
      advertise: (ports, hosts, listener) => this.#workers.advertise(ports, hosts, listener),
      setUsers: (users) => this.#workers.setUsers(users),
      config: this.#config,
      runningConfig: () => this.#workers.config,
      closed: this.#closed,
      loadQueues: this.#loadQueues,
    }
  }

  /**
   * Resolves with the addresses when the ports are open.
   * @param {Promise<OpenPorts>} opening
   */
  async #open(opening) {
    this.#listening = opening
    try {
      return (await opening).addresses()
    } catch (error) {
      this.#listening = null
      throw error
    }
  }
}
