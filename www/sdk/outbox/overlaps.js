// An outbox sends only while it has all of its topics, because their order matters. So a later one must not take some.
import { TabmqOptionError } from '../base/index.js'

/** @type {WeakMap<AbortSignal, Set<string[]>>} */
const running = new WeakMap()

/**
 * Throws if another outbox of this thread has some of these topics, and further ones.
 * @param {AbortSignal} closed stands for the cluster
 * @param {string[]} topics
 * @param {AbortSignal} stopped frees them
 */
export function claimTopics(closed, topics, stopped) {
  const all = running.get(closed) ?? new Set()
  for (const others of all) {
    const shared = others.find((topic) => topics.includes(topic))
    const left = others.find((topic) => !topics.includes(topic))
    if (shared !== undefined && left !== undefined)
      throw new TabmqOptionError(
        'topics',
        `has '${shared}', which another outbox sends with '${left}'. Stop that one, or name all its topics`,
      )
  }
  running.set(closed, all.add(topics))
  stopped.addEventListener('abort', () => all.delete(topics))
}
