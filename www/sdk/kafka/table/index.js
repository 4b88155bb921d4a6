// The table: a topic as the latest value of each key.
export { Table } from './table.js'
export { openReplicas } from './open-replicas.js'
