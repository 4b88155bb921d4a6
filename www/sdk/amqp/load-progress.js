// A large journal takes long to load. The server's state says how far it is, and a time limit counts from the last
// step.

const STEP_MIB = 8
const PREFIX = 'its journal is being loaded, and '
/**
 * The minimum timeout once a server may have fenced its predecessor, in ms. If it gave up then, no server would be left
 * running.
 */
const TAKING_MS_MIN = 60000

/** The reason of the state `loading` once a server may fence another. */
export const TAKING = 'it is taking the journal'

/**
 * The reason of the state `loading` after this many bytes from the brokers; none before the first step.
 * @param {number} bytes
 */
export function progressOf(bytes) {
  const mebibytes = Math.floor(bytes / 2 ** 20 / STEP_MIB) * STEP_MIB
  return mebibytes > 0 ? `${PREFIX}${mebibytes} MiB are read` : undefined
}

/**
 * Calls `end` when loading has made no progress for `timeout` ms.
 * @param {number} timeout
 * @param {() => void} end
 */
export function loadTimer(timeout, end) {
  let timer = setTimeout(end, timeout)
  const stop = () => clearTimeout(timer)
  return {
    stop,
    /** @param {string | undefined} reason the new reason of the state `loading` */
    changed(reason) {
      if (reason === TAKING) timeout = Math.max(timeout, TAKING_MS_MIN)
      else if (!reason?.startsWith(PREFIX)) return
      stop()
      timer = setTimeout(end, timeout)
    },
  }
}
