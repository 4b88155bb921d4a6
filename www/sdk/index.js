// tabmq: a Kafka-compatible cluster in a browser tab. Importing this file does nothing else.
export {
  AclOperationTypes,
  AclPermissionTypes,
  AclResourceTypes,
  CompressionTypes,
  ConfigResourceTypes,
  ConfigSource,
  KafkaJSAggregateError,
  KafkaJSConnectionError,
  KafkaJSCreateTopicError,
  KafkaJSDeleteGroupsError,
  KafkaJSError,
  KafkaJSNonRetriableError,
  KafkaJSNumberOfRetriesExceeded,
  KafkaJSProtocolError,
  KafkaJSRequestTimeoutError,
  KafkaJSSASLAuthenticationError,
  KafkaJSTimeout,
  RejectError,
  ResourcePatternTypes,
  TabmqClusterInUseError,
  TabmqFileError,
  TabmqListenError,
  TabmqOptionError,
  TabmqReloadError,
  TabmqSnapshotError,
  TabmqStartError,
  TabmqStorageDeletedError,
  Value,
  flattened,
  restored,
  typed,
} from './base/index.js'
export {
  AssignerProtocol,
  PartitionAssigners,
  Partitioners,
  clientOf,
  decodeBatches,
  inspectBatch,
  logLevel,
  partitionOfKey,
} from './kafka/index.js'
export { checkTopicFiles } from './files/index.js'
export { connectKafka, mirror } from './remote/index.js'
export { migrate, salvage } from './rare.js'
export { createCluster, joinCluster } from './tabs/index.js'
