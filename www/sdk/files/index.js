// Topics as Kafka's own files, and snapshots of a whole cluster.
export { folderOf, written } from './manifest.js'
export { restore } from './restore.js'
export { takeSnapshot } from './snapshot.js'
export { checkTopicFiles, exportTopic, importTopic, joined } from './topic-files.js'
export { UnfinishedRestores } from './unfinished.js'
