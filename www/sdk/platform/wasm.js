// Loads the wasm module, compiles it once per page, and initialises the glue code with it.
import init, { useWallClock } from '../tabmq.js'
import { realDateClass } from '../clocks/index.js'
import { KafkaJSNonRetriableError, TabmqStartError, coded } from '../base/index.js'
import { compile } from './browser.js'

/**
 * The compiled modules by URL, with '' for the one in the package.
 * @type {Map<string, Promise<WebAssembly.Module>>}
 */
const compiled = new Map()
let isLoaded = false
/**
 * The absolute `wasmUrl` of each module that a program has given one for.
 * @type {WeakMap<WebAssembly.Module, string>}
 */
const urls = new WeakMap()

/** @param {WebAssembly.Module} module */
export const wasmUrlOf = (module) => urls.get(module)

/**
 * Compiles the module at the first call, and passes it to the glue code.
 * @param {string | URL} [wasmUrl]
 * @param {() => Promise<void>} [meanwhile] called only if a browser has to compile it: see `compile`
 */
export async function openModule(wasmUrl, meanwhile) {
  const key = String(wasmUrl ?? '')
  const module = compiled.get(key) ?? compile(wasmUrl, meanwhile)
  compiled.set(key, module)
  try {
    const base = globalThis.document?.baseURI ?? globalThis.location?.href
    const opened = await useModule(await module)
    if (key && URL.canParse?.(key, base) && !urls.has(opened)) urls.set(opened, new URL(key, base).href)
    return opened
  } catch (error) {
    // The next call tries again.
    compiled.delete(key)
    throw error
  }
}

/**
 * Passes a module that another thread compiled to the glue code.
 * @param {WebAssembly.Module} module
 */
export async function useModule(module) {
  await init({ module_or_path: module }).catch((error) => {
    // It is a TypeError if the module imports from other glue code.
    if (!(error instanceof WebAssembly.LinkError || error instanceof TypeError)) throw error
    const files = 'could not be loaded, because it is another file or has another version of tabmq than this script'
    throw new TabmqStartError(
      coded('otherScript', `{script} ${files}: use the files of one version, and reload the page`, {
        script: 'tabmq_bg.wasm',
      }),
      { cause: error },
    )
  })
  useWallClock(realDate)
  isLoaded = true
  return module
}

/** The date with which the Rust clients stamp records. Brokers would refuse or expire those with a test's fake date. */
function realDate() {
  const RealDate = realDateClass(globalThis)
  // In Node, the bundle's `Date.now` is the function that was there when the package was loaded.
  return RealDate === Date ? Date.now() : RealDate?.now()
}

/**
 * Throws if the wasm module is not loaded yet. For functions that need it, but no cluster.
 * @param {string} name the name of the function
 */
export function needsModule(name) {
  if (isLoaded) return
  throw new KafkaJSNonRetriableError(`${name} needs the wasm module: open a cluster first (createCluster, or clientOf)`)
}
