// Where the wasm comes from if it is not a file. The browser's bundles export this object as `_wasm`, which is not part
// of the API: lazy.js uses it to give index.js the wasm of inline.js (scripts/bundle-sdk.mjs).
import { wasmText } from './embedded.js'

/**
 * `load` resolves with the wasm, gzipped and in base64.
 * @type {{ load: (() => Promise<string | undefined>) | undefined }}
 */
export const embeddedWasm = { load: wasmText ? async () => wasmText : undefined }
