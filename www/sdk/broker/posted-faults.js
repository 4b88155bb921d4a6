// The injected faults of a worker that shares no memory with the cluster's owner, as in a browser page. The owner posts
// the faults to the worker, and the worker posts each hit back.

/** @import { FaultHit } from '../index.js' */
/** @import { PendingFault } from './faults.js' */
/** @import { FaultsChanged, FaultHasHit } from '../messages.js' */

/** A worker's own copy of the pending faults. It has the methods of `FaultSlots` that a worker needs. */
export class PostedFaults {
  /** @type {Map<number, PendingFault>} */
  #byId = new Map()
  #post

  /** @param {(message: FaultHasHit) => void} post */
  constructor(post) {
    this.#post = post
  }

  /** @param {FaultsChanged} message */
  handleMessage({ pending }) {
    // A fault that is already here keeps its count, because the owner may not know of this worker's last hits yet.
    this.#byId = new Map(pending.map((one) => [one.rule.id, this.#byId.get(one.rule.id) ?? one]))
  }

  /** @param {number} [api] */
  pending(api) {
    if (this.#byId.size === 0) return []
    return [...this.#byId.values()].filter(({ rule, hitCount }) => rule.key === api && hitCount !== rule.count)
  }

  /**
   * @param {PendingFault} found
   * @param {FaultHit} hit
   */
  claim(found, hit) {
    if (found.hitCount === found.rule.count) return false
    found.hitCount++
    this.#post({ type: 'faultHit', found, hit })
    return true
  }
}
