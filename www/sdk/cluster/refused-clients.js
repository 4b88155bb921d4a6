// Tells the console and the waits why a broker has refused a client. As in Kafka, the client itself only sees its
// socket close, or an error that names neither its principal nor the operation.
import { limitedWarnings, printable } from '../base/index.js'

/** @import { BrokerProgress, Denial } from '../waits/progress.js' */

/** How `describe_unserved_version` in src/kafka/protocol/wire.rs begins. */
const UNSERVED_VERSION = /^\w+ version \d+ is not served\. /
/** Beyond this many denials, the oldest is forgotten. */
const DENIALS_MAX = 1000

/** Warns once of each request whose version is not served, and once between resets of each right that is missing. */
export class RefusedClients {
  #warnOfDenial = limitedWarnings('denied access')
  #warnings = 0

  /** @type {Map<string, { denial: Denial, sources: string[] }>} each source is a broker and a client's host */
  #denials = new Map()

  /**
   * @param {import('../events/feed.js').Feed} feed
   * @param {AbortSignal} closed
   */
  watch(feed, closed) {
    const warnOfVersion = limitedWarnings('versions of requests')
    const unwatch = feed.watch((event) => {
      if (event.type === 'connectionRefused' && UNSERVED_VERSION.test(event.reason))
        warnOfVersion(`closed a Kafka connection: ${event.reason}`)
      if (event.type === 'accessDenied') this.#note(event)
    })
    closed.addEventListener('abort', unwatch)
  }

  /** @param {Omit<Denial, 'text'> & { principal: string, host: string }} event */
  #note({ principal, operation, resourceType, resourceName: name, host, api, broker, at }) {
    const resourceName = printable(name)
    const right = `${printable(principal)} the operation ${operation} on ${resourceType} '${resourceName}'`
    const text = `denied ${right} (${api ? `${api} ` : ''}from ${host})`
    const source = `${broker} ${host}`

    // A source repeats itself only after a reset or a change of the ACLs.
    const known = this.#denials.get(right)?.sources
    const sources = known && !known.includes(source) ? [...known, source] : [source]
    if (sources.length === 1) this.#warnOfDenial(text, String(this.#warnings++))

    this.#denials.delete(right)
    this.#denials.set(right, { denial: { operation, resourceType, resourceName, api, broker, at, text }, sources })
    if (this.#denials.size > DENIALS_MAX) this.#denials.delete([...this.#denials.keys()][0])
  }

  reset() {
    this.#denials.clear()
    this.#warnOfDenial = limitedWarnings('denied access')
  }

  /**
   * The denials since the last reset, the oldest first. The event of an earlier one can arrive after that reset.
   * @param {BrokerProgress[]} brokers
   */
  denials(brokers) {
    return [...this.#denials.values()]
      .map(({ denial }) => denial)
      .filter(({ broker, at }) => !brokers.some(({ id, resetAt }) => id === broker && at < resetAt))
  }
}
