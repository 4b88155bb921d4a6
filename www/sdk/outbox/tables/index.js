// The outbox of tables: see docs/dev/sync.md.
export { TableOutbox } from './table-outbox.js'
