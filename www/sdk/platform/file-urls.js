// The URLs of the package's other files, which are in the same folder as the bundle. Bundlers such as webpack and Vite
// recognise `new URL('…', import.meta.url)` only in exactly this form, and copy the files.
export const wasmFile = () => new URL('./tabmq_bg.wasm', import.meta.url)
export const workerFile = () => new URL('./worker.js', import.meta.url)
export const hubFile = () => new URL('./hub.js', import.meta.url)
