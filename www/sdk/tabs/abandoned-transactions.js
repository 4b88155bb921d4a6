// Aborts the open transactions of tabs and workers that have ended. Until its timeout, such a transaction would hold up
// `read_committed` consumers, and the group whose offsets it has.
//
// A coordinator stores the host of each of tabmq's producers, and reports those that have an open transaction. The tab
// that owns the cluster watches these hosts, and tells the brokers which have ended. The coordinator compares the host
// as it aborts, so a successor with the same transactional id is never fenced.
//
// Claiming the transactional id at `connect` would also end such a transaction, but a standby instance would then fence
// the active one.
import { isCached } from './cached-tabs.js'
import { hostOf, tabOf } from './client-hosts.js'

/** Watches the hosts of open transactions, in the tab that owns the cluster. */
export class AbandonedTransactions {
  #cluster
  #presence
  #endedWorkers

  /**
   * The hosts that the brokers have reported, and that may be alive.
   * @type {Set<string>}
   */
  #watched = new Set()

  /**
   * The reported hosts that have ended.
   * @type {Set<string>}
   */
  #ended = new Set()

  #closing = new AbortController()

  /**
   * @param {import('../cluster/cluster.js').Cluster} cluster
   * @param {Pick<import('./presence.js').Presence, 'id' | 'living' | 'gone'>} presence
   * @param {string[]} endedWorkers their hosts
   */
  constructor(cluster, presence, endedWorkers) {
    this.#cluster = cluster
    this.#presence = presence
    this.#endedWorkers = new Set(endedWorkers)
  }

  /** @param {string} host a tab or worker that has an open transaction */
  watch(host) {
    if (this.#watched.has(host) || this.#ended.has(host)) return
    this.#watched.add(host)

    if (this.#endedWorkers.has(host)) this.#abort(host)
    else void this.#abortAfterTab(host)
  }

  /** @param {string} host */
  hostEnded(host) {
    // A tab also departs when it enters the back/forward cache, so `#abortAfterTab` decides about tabs.
    if (host === tabHostOf(host)) return

    this.#endedWorkers.add(host)
    if (this.#watched.has(host)) this.#abort(host)
  }

  /**
   * Watches a tab again, because it may be back from the back/forward cache.
   * @param {string} tabHost
   */
  tabJoined(tabHost) {
    for (const host of this.#watched) if (tabHostOf(host) === tabHost) void this.#abortAfterTab(host)
  }

  end() {
    this.#closing.abort()
  }

  /** @param {string} host */
  async #abortAfterTab(host) {
    const tab = tabOf(host)
    if (tab === null || tab === this.#presence.id) return

    try {
      // A page may return from the cache, and remove its mark, while the locks are queried.
      const wasCached = isCached(tab)
      const living = await this.#presence.living()
      // `gone` takes the tab's lock for a moment, during which a tab that has long ended would look alive to others.
      if (living.has(tab)) await this.#presence.gone(tab, this.#closing.signal)
      else if (wasCached) return

      if (!isCached(tab)) this.#abort(host)
    } catch {
      // This tab no longer owns the cluster. The brokers of the next owner report the host again.
    }
  }

  /** @param {string} host */
  #abort(host) {
    this.#watched.delete(host)
    this.#ended.add(host)
    this.#cluster.setEndedHosts([...this.#ended])
  }
}

/** @param {string} host a tab or one of its workers */
const tabHostOf = (host) => hostOf(tabOf(host) ?? '')
