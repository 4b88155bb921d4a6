/**
 * The same exports as `tabmq`, with the wasm embedded in the script.
 * @module tabmq/inline
 */
export * from './index.js'
