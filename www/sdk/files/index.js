// Topics as Kafka's own files, and snapshots of a whole cluster.
export { folderOf, written } from './manifest.js'
export { UnpackedSnapshot, restore } from './restore.js'
export { markersWritten, takeSnapshot } from './snapshot.js'
export { checkTopicFiles, exportTopic, importTopic, joined } from './topic-files.js'
export { RESTORE_TOPIC, UnfinishedRestores } from './unfinished.js'
