// Generated from src/base/event.rs by scripts/event-types.mjs.

/** The events that report a current state. */
export const FREQUENT = new Set([
  'partitionProgress',
  'logSegments',
  'logCompacting',
  'consumerFetched',
  'offsetsCommitted',
  'sharedRecords',
  'transactionState',
])
