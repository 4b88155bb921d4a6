// The parts that all Kafka clients share: events, the logger, retries, and the packing of records for the wasm.
export { ClientEvents, eventNames } from './client-events.js'
export { DeliveredOffsets, topicReplaced } from './delivered-offsets.js'
export { NETWORK_OPTIONS, allBecause, warningsFor } from './ignored-options.js'
export { createLogger, logLevel } from './logger.js'
export { Calls, choosePartitions, unpack } from './packed.js'
export { Lease } from './pool.js'
export { Backoff, isRecoverable, ratio, retryOptions } from './retry.js'
export { blameStorage } from './storage-problem.js'
