// Copies committed records from one cluster to another. `mirror` and `migrate` share the reading and writing of
// chunks.js.
export { STALL_TIMEOUT_MS, appendChunk, hasRecords, readChunk } from './chunks.js'
export { RecordCopier } from './record-copier.js'
export { configsOf, offsetsOf, packingOf, partitionsOf, retentionOf, warnOfOpenTransaction } from './topics.js'
