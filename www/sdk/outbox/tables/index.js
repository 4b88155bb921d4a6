// The outbox of tables: see docs/dev/sync.md.
export { RecordOutbox as TableOutbox } from '../record-outbox.js'
