// A producer or consumer of Play, in any protocol. It has a connection of its own, and continues while another view is
// shown.
import { addTexts } from '../i18n/index.js'
import { Notifier } from '../notifier.js'
import { TAB, server } from './server.js'

await addTexts('queues-build')

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Connection} Connection
 * @typedef {'starting' | 'running' | 'stopped' | 'crashed'} State `stopped`: it has lost its connection, or waits for
 *   one. `crashed`: it was killed.
 */

const TEXT_MAX = 100
/** The page's consumer tags. The queue server tells a consumer with such a tag the id of each message. */
const TAG = /^tabmq-page\.(.*)\.([^.]+)-\d+$/s

/** Notifies of anything that a client has done or received. */
export const changes = new Notifier()

let serials = 0

/**
 * The beginning of a body.
 * @param {Uint8Array | null} body
 */
export const textOf = (body, max = TEXT_MAX) =>
  new TextDecoder()
    .decode(body?.subarray(0, max * 4))
    .slice(0, max)
    .replace(/[\uD800-\uDBFF]$/, '')

/**
 * @param {import('./types.js').Received} received
 * @returns {import('../views/picture/queues/types.js').Delivery}
 */
export const deliveryOf = ({ id, body, routingKey, redelivered, group }) => ({
  id,
  text: textOf(body),
  ...(routingKey !== undefined && { routing_key: routingKey }),
  redelivered,
  group,
  outcome: null,
})

/**
 * The client and the tab that a consumer tag belongs to, or null if the tag is not from a tab of this page.
 * @param {string} tag
 */
export function ownerOf(tag) {
  const [, name, tab] = TAG.exec(tag) ?? []
  return tab ? { name, isOfThisTab: tab === TAB } : null
}

/** The base class of Play's producers and consumers, each with its own connection. */
export class Client {
  /** Counts the starts and ends, so that nothing of an earlier connection has an effect. */
  #generation = 0
  /** Takes the place of its id in the picture while the server has given it none. */
  serial = ++serials
  /** @type {State} */
  state = 'crashed'
  /** @type {Connection | null} */
  connection = null
  /** The tag with which it consumes replies on this connection. */
  tag = ''
  /** Called when the server has closed the client's connection or cancelled its consumer. */
  onLost = () => {}
  onState = () => changes.changed()

  /**
   * @param {Broker} broker
   * @param {string} vhost
   * @param {string} name
   */
  constructor(broker, vhost, name) {
    this.broker = broker
    this.vhost = vhost
    this.name = name
  }

  /** @returns {Partial<import('./types.js').ConnectOptions>} */
  get connectOptions() {
    return {}
  }

  /**
   * What it does on a new connection.
   * @param {Connection} _connection
   * @param {() => boolean} _isCurrent
   */
  async opened(_connection, _isCurrent) {}

  /** Forgets what belongs to the connection that has ended. */
  ended() {}

  /** Connects, and rejects if the server refuses. If the server is down, the client becomes `stopped` instead. */
  async connect() {
    this.end('starting')
    const generation = this.#generation
    const isCurrent = () => generation === this.#generation

    const { vhost, name } = this
    let hasClosed = false
    const closed = () => {
      hasClosed = true
      if (isCurrent() && this.state === 'running') this.lose()
    }
    this.tag = this.newTag()

    try {
      const { connect } = await (this.broker === 'rabbitmq' ? import('./connection.js') : import('./jms/connection.js'))
      const connection = /** @type {Connection} */ (await connect({ vhost, name, closed, ...this.connectOptions }))
      if (!isCurrent()) return connection.cut()
      this.connection = connection
      await this.opened(connection, isCurrent)
      if (!isCurrent()) return
      this.state = 'running'
      if (hasClosed) this.lose()
      this.onState()
    } catch (error) {
      if (!isCurrent()) return
      this.end('stopped')
      if (server.isUp) throw error
    }
  }

  newTag() {
    return `tabmq-page.${this.name}.${TAB}-${++serials}`
  }

  lose() {
    this.end('stopped')
    this.onLost()
  }

  /**
   * Cuts its connection.
   * @param {State} state
   */
  end(state) {
    this.#generation++
    const { connection } = this
    this.connection = null
    this.state = state
    connection?.cut()
    this.ended()
    this.onState()
  }
}
