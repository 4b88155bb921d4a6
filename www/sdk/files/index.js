// Topics as Kafka's own files, and snapshots of a whole cluster.
export { restore } from './restore.js'
export { takeSnapshot } from './snapshot.js'
export { checkTopicFiles, exportTopic, importTopic } from './topic-files.js'
