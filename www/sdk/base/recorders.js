// Counts the users of the queue server's recording of recent traffic: tabmq's page, the devtools and `cluster.ui()`.
// They are bundled separately and may start before the queues are open, so the count is kept on the one object that
// they all share, the cluster's `closed` signal.

const RECORDERS = Symbol.for('tabmq.trafficRecorders')

/**
 * @param {AbortSignal} closed the cluster's
 * @returns {{ count: number, changed?: () => void }}
 */
export function recordersOf(closed) {
  if (!(RECORDERS in closed)) Reflect.set(closed, RECORDERS, { count: 0 })
  return Reflect.get(closed, RECORDERS)
}

/**
 * Makes the cluster's queue server record, whenever it runs, until the returned function is called. It starts no
 * server.
 * @param {AbortSignal} closed the cluster's
 */
export function recordTraffic(closed) {
  const recorders = recordersOf(closed)
  let isEnded = false
  if (++recorders.count === 1) recorders.changed?.()
  return () => {
    if (!isEnded && --recorders.count === 0) recorders.changed?.()
    isEnded = true
  }
}
