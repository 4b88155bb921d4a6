// Deletes the data of a cluster that tabs share. Only the tab with the owner's lock may do that.
//
// Neither a request to a frozen owner nor one to IndexedDB can be taken back. So a deletion that fails still closes the
// cluster in all tabs, or they would acknowledge writes that it may yet delete.
import { sleep } from '../platform/index.js'
import { READY_WAIT_MS, deleteData, isDeleted, notDeleted, storedIdOf } from '../cluster/index.js'

/** The pause between two attempts of `destroy` while the owner changes, in ms. */
const DESTROY_RETRY_MS = 20

/** @typedef {import('./presence.js').Hold} Hold */
/**
 * What a deletion needs of ownership.js. The state can change at each `await`.
 * @typedef {object} Tab
 * @property {AbortSignal} closed
 * @property {() => { owning: import('./owned-cluster.js').OwnedCluster | null,
 *   joined: import('./joined-cluster.js').Joined |
 *   null, starting: Promise<void> | null, released: Promise<void> | undefined, reason: string,
 *   clusterId: string | undefined }} state
 * @property {(reason: string) => void} close
 */

/** Carries out the deletion of a cluster's data in this tab. */
export class Deletion {
  #name
  #presence
  #lock
  #tab

  /**
   * The result of `run`, until it settles.
   * @type {Promise<void> | null}
   */
  pending = null

  /** True once this tab has begun to delete the data itself. */
  hasBegun = false

  /**
   * @param {string} name the name of the cluster
   * @param {import('./presence.js').Presence} presence
   * @param {import('./owner-lock.js').OwnerLock} lock
   * @param {Tab} tab
   */
  constructor(name, presence, lock, tab) {
    this.#name = name
    this.#presence = presence
    this.#lock = lock
    this.#tab = tab
  }

  run() {
    this.pending ??= (this.#tab.closed.aborted ? this.#destroyClosed() : this.#destroyOpen()).finally(() => {
      this.pending = null
      this.#giveUp()
    })
    return this.pending
  }

  /** Closes the cluster in all tabs, unless this one has closed it already. */
  #giveUp() {
    if (this.#tab.closed.aborted) return
    this.#presence.say({ type: 'notDestroyed', clusterId: this.#tab.state().clusterId })
    this.#tab.close('destroyed')
  }

  /** For another tab. If this one was frozen and has lost the lock, the data may be newer than the request. */
  async runIfOwner() {
    if ((await this.#presence.owners())?.includes(this.#presence.id)) await this.run()
    else this.#tab.close('destroyed')
  }

  /**
   * Deletes the data, or asks the owner to. If the owner is changing, it waits for the next one.
   * @returns {Promise<void>}
   */
  async #destroyOpen() {
    const { closed, state } = this.#tab
    const deadline = performance.now() + READY_WAIT_MS
    while (!closed.aborted) {
      while (state().starting) await state().starting
      const { owning, joined } = state()
      if (owning?.hold) return this.#delete(owning.hold)
      if (performance.now() > deadline) throw notDeleted(`'${this.#name}'`)
      if (joined) {
        // The owner ends the link when it is done, which comes before the result.
        await joined.call('destroy', []).catch((error) => {
          if (state().joined === joined) throw error
        })
      } else {
        const hold = await this.#presence.claimIfFree()
        if (hold) return this.#delete(hold)
      }
      await sleep(DESTROY_RETRY_MS, closed)
    }
    // An owner ends the link in the same way if its deletion has failed.
    const { reason, clusterId = '' } = state()
    if (reason !== 'destroyed' || !(await isDeleted(this.#name, clusterId))) await this.#destroyClosed()
  }

  async #destroyClosed() {
    await this.#tab.state().released
    if (await this.#isReplaced()) return
    const hold = await this.#lock.claimSoon('this tab has closed it')
    try {
      // The tab that had the lock may have created one.
      if (!(await this.#isReplaced())) await this.#delete(hold)
    } finally {
      hold.release()
    }
  }

  /** True if this tab's cluster is gone already, and a later one has its name, as after the next login. */
  async #isReplaced() {
    const { clusterId } = this.#tab.state()
    if (!clusterId) return false
    const stored = await storedIdOf(this.#name)
    if (stored === undefined) throw notDeleted(`'${this.#name}'`)
    return stored !== null && stored !== clusterId
  }

  /** @param {Hold} hold */
  async #delete(hold) {
    this.hasBegun = true
    this.#presence.say({ type: 'destroying' })
    this.#tab.state().owning?.cluster?.end()
    try {
      await deleteData(this.#name)
    } catch (error) {
      this.#giveUp()
      throw error
    } finally {
      this.#tab.close('destroyed')
      hold.release()
    }
  }
}
