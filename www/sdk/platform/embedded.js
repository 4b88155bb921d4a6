// The package's other files as texts. A build (scripts/bundle-sdk.mjs) fills them in.

/**
 * The script of a broker's worker.
 * @type {string | undefined}
 */
export const workerText = undefined
/**
 * The script of the SharedWorker in which tabs meet.
 * @type {string | undefined}
 */
export const hubText = undefined
/**
 * The wasm, gzipped and in base64: set only in `tabmq/inline`.
 * @type {string | undefined}
 */
export const wasmText = undefined
