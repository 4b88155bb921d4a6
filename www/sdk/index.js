// tabmq: a Kafka-compatible cluster in a browser tab. Importing this file does nothing else.
export { createCluster, joinCluster } from './tab.js'
export { decodeBatches, inspectBatch } from './batches.js'
export {
  KafkaJSAggregateError,
  KafkaJSConnectionError,
  KafkaJSCreateTopicError,
  KafkaJSDeleteGroupsError,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSProtocolError,
  KafkaJSRequestTimeoutError,
  KafkaJSTimeout,
  RejectError,
  TabmqClusterInUseError,
  TabmqFileError,
  TabmqListenError,
  TabmqOptionError,
  TabmqSnapshotError,
  TabmqStartError,
  TabmqStorageDeletedError,
  flattened,
  restored,
  typed,
} from './errors.js'
export { AssignerProtocol, PartitionAssigners } from './assigners.js'
export { CompressionTypes, ConfigResourceTypes, ConfigSource } from './constants.js'
export { logLevel } from './logger.js'
export { Partitioners, partitionOfKey } from './partitioners.js'
export { clientOf } from './lent.js'
export { connectKafka } from './remote.js'
export { mirror } from './mirror.js'
export { Value } from './value.js'
export { checkTopicFiles } from './files.js'
