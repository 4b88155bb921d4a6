// The Kafka clients, in kafkajs's shape over the Rust clients.
export { logLevel, ratio } from './common/index.js'
export {
  Admin,
  NO_COMPACTION,
  POLICY,
  appTopicOf,
  askAllUntil,
  askUntil,
  authorizedOperations,
  checkTopics,
  growthRefusal,
  hasRows,
  listAcls,
  ownConfigs,
  replicationFactorOf,
  sparingOutbox,
  topicConfigs,
  topicIdOf,
  unlessUnknown,
} from './admin/index.js'
export { Partitioners, Sends, mayLinger, partitionOfKey } from './producer/index.js'
export {
  AssignerProtocol,
  DeadLetters,
  Handlers,
  KEEP,
  PartitionAssigners,
  letterTopicOf,
  localReaders,
  shareReaders,
  sharedReaders,
  watchRebalances,
  withPromptCommits,
} from './consumer/index.js'
export { openReplicas } from './table/index.js'
export { BatchReader, decodeBatches, inspectBatch } from './batches.js'
export { Kafka } from './kafka.js'
export { clientOf, lend } from './worker-client.js'
