/**
 * The script of the SharedWorker that connects the tabs. Don't import it, but pass its URL as `hubUrl`.
 * @module tabmq/hub.js
 */
export {}
