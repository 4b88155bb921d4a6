// The consumer, and the parts that the share consumer has in common with it.
export { AssignerProtocol, PartitionAssigners } from './assigners.js'
export { Consumer } from './consumer.js'
export { DeadLetters, KEEP, letterTopicOf } from './dead-letters.js'
export { decoded, decoder } from './decoding.js'
export { SHARE_EVENTS } from './events.js'
export { Handlers } from './handlers.js'
export { Runs, startedLate, stoppedEarly } from './lifecycle.js'
export { watchRebalances } from './rebalances.js'
