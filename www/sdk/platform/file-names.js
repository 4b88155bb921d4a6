// The names of the package's files, for errors. The bundles of tabmq/amqp and tabmq/registry have others
// (scripts/bundle-sdk.mjs).
export const WASM_NAME = 'tabmq_bg.wasm'
export const WORKER_NAME = 'worker.js'
export const INLINE_NAME = 'tabmq/inline'
