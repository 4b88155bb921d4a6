// A lock for each table, which its updates hold.

/**
 * Where there are no Web Locks, there are no other tabs either. Each promise is that of the last holder.
 * @type {Map<string, Promise<void>>}
 */
const lines = new Map()

/**
 * Resolves with the function that releases the lock.
 * @param {string} topicId
 * @param {AbortSignal} waiting ends the wait
 * @returns {Promise<() => void>}
 */
export function lockTable(topicId, waiting) {
  return new Promise((resolve, reject) => {
    /** @returns {Promise<void> | undefined} */
    const hold = () => (waiting.aborted ? undefined : new Promise((release) => resolve(release)))
    const locks = globalThis.navigator?.locks
    if (locks) return void locks.request(`tabmq table ${topicId}`, { signal: waiting }, hold).catch(reject)

    const held = Promise.resolve(lines.get(topicId)).then(hold)
    lines.set(topicId, held)
    held.then(() => lines.get(topicId) === held && lines.delete(topicId))
  })
}
