// What a producer waits for while a record has no acknowledgement.

/**
 * @typedef {{ topic: string, partition: number | null, error: string | null }} Delay of `producer.waiting()`
 * @typedef {{ why: 'storage' | 'formerLeader' | 'leaderDown' | 'noLeader' | 'follower' | 'followerStays' | 'replicas'
 *   | 'slowLink' | 'ack', params: Record<string, string | number> }} Cause its text is `delay.<why>`
 */

/**
 * @param {Pick<import('./store.js').Store, 'sources' | 'link' | 'refuses'>} store
 * @param {Delay} delay
 * @returns {{ cause: Cause | null, needsController: boolean }} needsController: only the controller can end the wait
 */
export function causeOf(store, { topic, partition: index, error }) {
  const { sources } = store
  const partition = index === null ? undefined : sources.partitions(topic)[index]
  if (index === null || !partition || sources.owner()) return { cause: null, needsController: true }
  /**
   * @param {Cause['why']} why
   * @param {Cause['params']} params
   */
  const because = (why, params, needsController = false) => ({
    cause: { why, params: { partition: String(index), ...params } },
    needsController,
  })
  const { leader, ledBy, told, replicas, progress } = partition
  const { controller } = sources.quorum()
  const isCutOff = (/** @type {number} */ id) => controller !== null && !sources.reaches(id, controller)
  // A broker learns of elections only from the controller. Until then it accepts records that no follower fetches.
  const former = replicas.find(
    (id) => id !== ledBy && progress[id]?.role === 'leader' && sources.isUp(id) && isCutOff(id),
  )
  if (leader === null)
    return ledBy === null ? because('noLeader', {}, true) : because('leaderDown', { id: ledBy }, true)
  if (error === 'NOT_ENOUGH_REPLICAS' || error === 'NOT_ENOUGH_REPLICAS_AFTER_APPEND')
    return because('replicas', { count: partition.isr.length, replicas: replicas.length }, true)
  if (store.refuses(leader)) return because('storage', { id: leader })
  const absent = told.filter((id) => !sources.isUp(id) || !sources.reaches(id, leader, Infinity))
  if (absent.length) {
    // The controller fences a broker that it does not hear. Any other stays in the ISR until the leader gives it up.
    const stays = controller !== null && !isCutOff(leader) && absent.some((id) => sources.isUp(id) && !isCutOff(id))
    return because(stays ? 'followerStays' : 'follower', { id: leader, ids: absent.join(', ') }, true)
  }
  if (former !== undefined) return because('formerLeader', { id: former, leader })
  const slow = told.find((id) =>
    [store.link(id, leader), store.link(leader, id)].some(({ delayMs, lossRatio }) => delayMs > 0 || lossRatio > 0),
  )
  return slow === undefined ? because('ack', { id: leader }) : because('slowLink', { id: leader, follower: slow })
}
