// The names of the package's files, for error messages. scripts/bundle-sdk.mjs substitutes other names in the bundles
// of tabmq/amqp and tabmq/registry.
export const WASM_NAME = 'tabmq_bg.wasm'
export const WORKER_NAME = 'worker.js'
export const INLINE_NAME = "'tabmq/inline'"
/** The function that takes the `wasmUrl`. */
export const OPENER_NAME = 'createCluster'
