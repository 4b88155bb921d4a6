// Preloaded in every thread. Moves only the wall clock, as sleep does, or a user who sets the date.
const { getEnvironmentData, setEnvironmentData } = require('node:worker_threads')

const shared = /** @type {SharedArrayBuffer} */ (getEnvironmentData('hours') ?? new SharedArrayBuffer(4))
setEnvironmentData('hours', shared)
const hours = new Int32Array(shared)
const { now } = Date
Date.now = () => now() + Atomics.load(hours, 0) * 3_600_000

exports.moveDate = (by) => Atomics.add(hours, 0, by)
