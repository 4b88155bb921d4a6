// A record that lingers in a producer is on its way, although no broker can know of it. `drained` has to give it time.

let hasLinger = false

/** @param {number} lingerMs the linger time of a producer that begins to send */
export function noteLinger(lingerMs) {
  hasLinger ||= lingerMs > 0
}

/** True if a producer of this thread has sent with the option `linger`. */
export const mayLinger = () => hasLinger
