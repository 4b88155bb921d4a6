// The registry's wasm. Each user has its own instance, and drops it after a trap or to free its memory.
import { TabmqStartError, otherScript } from '../base/index.js'
import { WASM_NAME, moduleAt } from '../platform/index.js'
import { newGlue } from './glue.js'

/** @typedef {ReturnType<typeof newGlue>} Wasm */

/**
 * Resolves with a function that makes an instance.
 * @param {string | URL} [url]
 */
export async function loadWasm(url) {
  const module = await moduleAt(url)
  return () => {
    const wasm = newGlue()
    try {
      wasm.initSync({ module })
    } catch (cause) {
      throw cause.name === 'RangeError' ? cause : new TabmqStartError(otherScript(WASM_NAME), { cause })
    }
    return wasm
  }
}
