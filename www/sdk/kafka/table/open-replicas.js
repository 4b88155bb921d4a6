// The tables that this thread has open. An outbox that starts later reads their rows, and needs no copy.

/** @import { Replica } from './replica.js' */

/** The replicas of one cluster. Each adds and deletes itself. */
class OpenReplicas {
  /** @type {Set<Replica>} */
  #all = new Set()
  /** @type {Set<(opened: Replica) => void>} */
  #listeners = new Set()

  /** @param {Replica} replica */
  add(replica) {
    this.#all.add(replica)
    for (const listener of this.#listeners) listener(replica)
  }

  /** @param {Replica} replica */
  delete(replica) {
    this.#all.delete(replica)
  }

  /** @param {string} topic */
  of(topic) {
    return [...this.#all].filter((replica) => replica.topic === topic)
  }

  /**
   * @param {(opened: Replica) => void} listener
   * @param {AbortSignal} ended removes it
   */
  watch(listener, ended) {
    this.#listeners.add(listener)
    ended.addEventListener('abort', () => this.#listeners.delete(listener))
  }
}

/** @type {WeakMap<AbortSignal, OpenReplicas>} */
const byCluster = new WeakMap()

/** @param {AbortSignal} closed stands for the cluster */
export function openReplicas(closed) {
  const replicas = byCluster.get(closed) ?? new OpenReplicas()
  byCluster.set(closed, replicas)
  return replicas
}
