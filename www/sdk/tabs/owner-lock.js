// The ways in which a tab gets the owner's lock while another tab has it: it waits briefly, queues, or takes it.
import { KafkaJSConnectionError, TabmqClusterInUseError, coded } from '../base/index.js'

/** The time for which a closing tab may keep the lock before the cluster counts as in use, in ms. */
export const LOCK_WAIT_MS = 1500
/** The time in which an owner must stop before another tab takes its lock, in ms. */
const HAND_OVER_WAIT_MS = 3000
/** The time for which this tab waits while other tabs take over, in ms. */
const TURN_WAIT_MS = 15000
/** The pause between two checks of the owner's version while this tab waits without sharing, in ms. */
const VERSION_CHECK_MS = 1000

/** @typedef {import('./presence.js').Hold} Hold */

/**
 * Keeps the lock for the tab that has asked for it, so that no queued tab gets it first.
 * @param {Hold} hold
 */
export async function releaseWhenTaken(hold) {
  await Promise.race([hold.stolen, new Promise((resolve) => setTimeout(resolve, HAND_OVER_WAIT_MS))])
  hold.release()
}

/** This tab's requests for the Web Lock whose holder owns the cluster. */
export class OwnerLock {
  #name
  #presence

  /**
   * Aborts this tab's wait for the lock.
   * @type {AbortController | null}
   */
  #queued = null

  /** True while this tab takes over. Then it neither waits for the lock nor searches for an owner. */
  isTaking = false
  /** Ends the wait for the owner to hand over. */
  stopAsking = () => {}
  /** Set when the owner answers that it is deleting the data. It can't hand over until it has finished. */
  isOwnerDeleting = false

  /**
   * @param {string} name the name of the cluster
   * @param {import('./presence.js').Presence} presence
   */
  constructor(name, presence) {
    this.#name = name
    this.#presence = presence
  }

  /**
   * Waits for the lock until the signal is aborted.
   * @param {string | undefined} why the reason that the tabs can't share the cluster, for the error if the wait fails
   */
  claimSoon(why, signal = AbortSignal.timeout(LOCK_WAIT_MS)) {
    // A tab up to 0.9.0 stays in the queue after an update, and may get the lock first.
    const timer = setInterval(async () => {
      const to = await this.#presence.olderOwners()
      if (to.length > 0) this.#presence.say({ type: 'handOver', to })
    }, VERSION_CHECK_MS)
    return this.#presence
      .claim({ signal })
      .catch((error) => {
        throw signal.aborted ? new TabmqClusterInUseError(this.#name, why) : error
      })
      .finally(() => clearInterval(timer))
  }

  /**
   * Queues for the lock, unless this tab is queued already.
   * @param {(hold: Hold) => Promise<void>} granted
   */
  queue(granted) {
    if (this.#queued) return
    const queued = (this.#queued = new AbortController())
    this.#presence.claim({ signal: queued.signal }).then(
      (hold) => {
        if (this.#queued !== queued) return hold.release()
        this.#queued = null
        return granted(hold)
      },
      () => {},
    )
  }

  leaveQueue() {
    this.#queued?.abort()
    this.#queued = null
  }

  /**
   * Takes the lock from the owner. The owner is first asked to stop, and has `HAND_OVER_WAIT_MS` for that.
   * @param {string | undefined} from an owner that does not respond, and is not asked. The result is null if it is no
   *   longer the owner, or if the lock has become needless
   * @param {{ isNeedless: () => boolean, onlyFromOlder?: boolean, beforeAsking: () => void,
   *   beforeStealing: () => void }} tab
   */
  async take(from, { isNeedless, onlyFromOlder, beforeAsking, beforeStealing }) {
    const signal = AbortSignal.timeout(TURN_WAIT_MS)
    const turn = await this.#presence.turnToTakeOver(signal).catch((error) => {
      throw signal.aborted
        ? new KafkaJSConnectionError(coded('takenMeanwhile', 'Other tabs are taking the cluster over'))
        : error
    })
    this.isTaking = true
    try {
      const owners = (await this.#presence.owners())?.filter((id) => id !== this.#presence.id) ?? []
      // Another tab of this version may have had its turn first.
      if (onlyFromOlder && (await this.#presence.olderOwners()).length === 0) return null
      if (isNeedless() || (from && !owners.includes(from))) return null
      beforeAsking()
      if (!from && owners.length > 0) await this.#requestHandOver(owners)
      // The owner may have ended meanwhile, and a tab of this version may have followed it.
      const hasSuccessor = onlyFromOlder && (await this.#presence.isOwnedByPeer())
      if (isNeedless() || hasSuccessor) return null
      this.leaveQueue()
      beforeStealing()
      return await this.#presence.claim({ steal: true })
    } finally {
      this.isTaking = false
      turn.release()
    }
  }

  /**
   * @param {string[]} owners
   * @returns {Promise<void>}
   */
  #requestHandOver(owners) {
    return new Promise((resolve) => {
      const timer = setTimeout(
        () => resolve(this.isOwnerDeleting ? this.#requestHandOver(owners) : undefined),
        HAND_OVER_WAIT_MS,
      )
      this.stopAsking = () => {
        clearTimeout(timer)
        resolve(undefined)
      }
      this.isOwnerDeleting = false
      this.#presence.say({ type: 'handOver', to: owners })
      // Only an owner that has not handed over answers this.
      this.#presence.say({ type: 'seek', to: owners })
    })
  }
}
