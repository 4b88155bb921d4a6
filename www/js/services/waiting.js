// Keeps the balance's waiting messages over a reload, as the brokers keep the messages themselves.
import { Saved } from '../state/saved.js'

/**
 * @import { Waiting } from './balance.js'
 * @import { System } from './system.js'
 * @typedef {Pick<System<never>, 'vhost' | 'listWaiting' | 'restoreWaiting'>} Holder
 */

/** Of each system. Further ones count once a service has finished with them. */
const PARTS_MAX = 1000
/** A browser has about 5 million characters for all that the page saves. */
const CHARS_MAX = 300_000

export class SavedWaiting {
  #saved

  /** @param {string} broker */
  constructor(broker) {
    this.#saved = new Saved(`${broker}.waiting`)
  }

  /** @param {Holder[]} systems */
  save(systems) {
    let room = CHARS_MAX
    const parts = systems
      .flatMap((system) => system.listWaiting(PARTS_MAX).map((part) => ({ vhost: system.vhost, ...part })))
      .filter((part) => (room -= JSON.stringify(part).length) > 0)
    if (this.#saved.isShared && parts.length) this.#saved.write({ parts })
  }

  /** @param {Holder[]} systems */
  restore(systems) {
    const parts = this.#saved.intact(this.#saved.read()?.parts, checked)
    for (const system of systems) system.restoreWaiting(parts.filter(({ vhost }) => vhost === system.vhost))
    // They would be out of date for the next tab that takes over.
    if (parts.length) this.#saved.write({ parts: [] })
  }
}

/**
 * @param {Record<string, unknown>} part
 * @returns {Waiting & { vhost: unknown }}
 */
function checked({ vhost, id, route, subscription, routingKey, count, due }) {
  const isNamed = typeof id === 'string' && typeof route === 'string' && typeof subscription === 'string'
  if (!isNamed || typeof count !== 'number' || !Number.isInteger(count) || count < 1) throw new TypeError()
  return { vhost, id, route, subscription, routingKey: routingKey?.toString(), count, due: Number(due) || 0 }
}
