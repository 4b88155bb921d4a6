// How many messages each client of the queue server has published and consumed, and their rates. Every message counts,
// also under a load in which the page lists only the newest.
import { server } from './server.js'
import { Rates } from './traffic-rates.js'
import { Poller, shortenName } from './traffic-watch.js'

/**
 * @typedef {import('./traffic-types.js').AllCounts} AllCounts
 * @typedef {import('./traffic-types.js').CountedClient} CountedClient
 * @typedef {import('./traffic-types.js').Flow} Flow
 */

const EVERY_MS = 1000
/** The first rates come sooner. */
const FIRST_MS = 500
/** Above this many messages a second, the page draws less often, since it shares the processor with the app. */
const BUSY_RATE = 1000
const BUSY_EVERY_MS = 2000

/** Each point of the chart has two values for each of these. */
const FAMILIES = /** @type {const} */ (['amqp', 'jms', 'all'])

/**
 * The name of a flow's count in `rates`.
 * @param {CountedClient} client
 * @param {Flow} flow
 */
export const keyOf = (client, { exchange, name }) => JSON.stringify([client.id, exchange, name])

/** @param {Flow} flow */
export const totalOf = ({ exchange, counts }) => (exchange === null ? counts.delivered : counts.published)

/**
 * True for one of ActiveMQ's clients.
 * @param {{ jms: boolean }} client
 */
export const isJms = ({ jms }) => jms

/** @returns {Promise<AllCounts>} */
export const askCounts = () => server.api('GET', 'tabmq/traffic/counts')

/** Polls the queue server for each client's message counts, and derives their rates. */
class Counts extends Poller {
  /** @type {AllCounts | null} */
  value = null
  rates = new Rates({ startsAtZero: true })
  /** The time at which the value was loaded, on the page's clock. */
  #loadedAt = 0

  /**
   * Why the value is out of date, for `lastKnown`. It is null while the value is current.
   * @returns {import('../state/sources.js').Silence | null}
   */
  get silence() {
    return this.value && (!server.isUp || this.error) ? { since: this.#loadedAt, why: 'queues', params: {} } : null
  }

  /**
   * The rates of publishes and of deliveries.
   * @param {(typeof FAMILIES)[number]} family
   * @param {number} seconds
   */
  chart(family, seconds) {
    const first = FAMILIES.indexOf(family) * 2
    return this.rates.chart(seconds, [first, first + 1])
  }

  async ask() {
    const value = await askCounts()
    if (value.began_at !== this.value?.began_at) this.rates.restart()

    /** @type {Map<string, number>} */
    const counts = new Map()
    for (const family of /** @type {const} */ (['amqp', 'jms']))
      counts.set(`${family} published`, value[family].published).set(`${family} delivered`, value[family].delivered)
    for (const client of value.clients) {
      shortenName(client)
      for (const flow of client.flows) counts.set(keyOf(client, flow), totalOf(flow))
    }
    this.rates.take(value.now, counts)

    /** @param {string[]} families */
    const ratesOf = (...families) =>
      ['published', 'delivered'].map((count) => this.rates.of(families.map((family) => `${family} ${count}`)))
    this.rates.plot([...ratesOf('amqp'), ...ratesOf('jms'), ...ratesOf('amqp', 'jms')])
    this.value = value
    this.error = null
    this.#loadedAt = Date.now()
    this.changed()

    const [published, delivered] = ratesOf('amqp', 'jms')
    if (published === null || delivered === null) return FIRST_MS
    return Math.max(published, delivered) > BUSY_RATE ? BUSY_EVERY_MS : EVERY_MS
  }
}

export const counts = new Counts()
