// In the bundles of tabmq/amqp, this file takes the place of platform/file-urls.js.
export const wasmFile = () => new URL('./queues_bg.wasm', import.meta.url)
export const workerFile = () => new URL('./amqp-worker.js', import.meta.url)
export const hubFile = () => undefined
