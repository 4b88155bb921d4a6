// Keeps the balance's waiting messages over a reload, as the brokers keep the messages themselves.
import { Saved } from '../state/saved.js'

/**
 * @import { SavedDelivery } from './balance.js'
 * @import { System } from './system.js'
 * @typedef {Pick<System<never>, 'vhost' | 'listWaiting' | 'restoreWaiting'>} LedgerOwner
 */

/** The most deliveries that are saved for each system. Further ones count once a service has finished with them. */
const DELIVERIES_MAX = 1000
/** A browser has about 5 million characters for all that the page saves. */
const CHARS_MAX = 300_000

/** Saves the waiting deliveries of one broker's systems, and restores them once. */
export class SavedWaiting {
  #saved

  /** @param {string} broker */
  constructor(broker) {
    this.#saved = new Saved(`${broker}.waiting`)
  }

  /** @param {LedgerOwner[]} systems */
  save(systems) {
    let charsLeft = CHARS_MAX
    const parts = systems
      .flatMap((system) => system.listWaiting(DELIVERIES_MAX).map((part) => ({ vhost: system.vhost, ...part })))
      .filter((part) => (charsLeft -= JSON.stringify(part).length) > 0)
    if (this.#saved.isShared && parts.length) this.#saved.write({ parts })
  }

  /** @param {LedgerOwner[]} systems */
  restore(systems) {
    const parts = this.#saved.intact(this.#saved.read()?.parts, checked)
    for (const system of systems) system.restoreWaiting(parts.filter(({ vhost }) => vhost === system.vhost))
    // They would be out of date for the next tab that takes over.
    if (parts.length) this.#saved.write({ parts: [] })
  }
}

/**
 * @param {Record<string, unknown>} part
 * @returns {SavedDelivery & { vhost: unknown }}
 */
function checked({ vhost, id, route, subscription, routingKey, count, due }) {
  const isNamed = typeof id === 'string' && typeof route === 'string' && typeof subscription === 'string'
  if (!isNamed || typeof count !== 'number' || !Number.isInteger(count) || count < 1) throw new TypeError()
  return { vhost, id, route, subscription, routingKey: routingKey?.toString(), count, due: Number(due) || 0 }
}
