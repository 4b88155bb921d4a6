// Tells a tab's consumers when their groups rebalance. Members learn the details from the response to a heartbeat, so
// each consumer sends one at once instead of waiting for the next.

/** States of a group whose members have to do something. */
const REBALANCING = new Set(['PreparingRebalance', 'Assigning', 'Reconciling'])
/**
 * In a group of the new protocol (KIP-848) a member gets a partition after another member has given it up. Only members
 * in the same tab report that (handover.js). So until the group is stable, the listener is called again after each of
 * these pauses, in ms. After the last one, consumers wait for their next heartbeat.
 */
const REPEAT_PAUSES_MS = [50, 100, 200, 400, 800, 1600]

/**
 * Calls `listener` with a group whenever its members should send a heartbeat. Returns a function that ends this.
 * @param {{ watch: (listener: (event: any) => void) => () => void }} feed
 * @param {(group: string) => void} listener
 */
export function watchRebalances(feed, listener) {
  /** @type {Map<string, ReturnType<typeof setTimeout>>} */
  const timers = new Map()
  /**
   * @param {string} group
   * @param {number} round
   */
  const scheduleRepeat = (group, round) => {
    if (round === REPEAT_PAUSES_MS.length) return timers.delete(group)
    const notify = () => {
      listener(group)
      scheduleRepeat(group, round + 1)
    }
    timers.set(group, setTimeout(notify, REPEAT_PAUSES_MS[round]))
  }
  const unwatch = feed.watch((event) => {
    if (event.type !== 'groupState') return
    clearTimeout(timers.get(event.group))
    timers.delete(event.group)
    if (!REBALANCING.has(event.state)) return
    listener(event.group)
    if (event.state !== 'PreparingRebalance') scheduleRepeat(event.group, 0)
  })
  return () => {
    unwatch()
    for (const timer of timers.values()) clearTimeout(timer)
  }
}
