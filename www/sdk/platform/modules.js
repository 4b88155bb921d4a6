// The compiled wasm of tabmq/amqp or tabmq/registry.
import { compile } from './browser.js'

/**
 * The compiled modules by URL, with '' for the one in the package.
 * @type {Map<string, Promise<WebAssembly.Module>>}
 */
const modules = new Map()

/**
 * Compiles the wasm once, unless that fails.
 * @param {string | URL | undefined} url
 */
export function moduleAt(url) {
  const key = String(url ?? '')
  const module = modules.get(key) ?? compile(url)
  modules.set(key, module)
  module.catch(() => modules.delete(key))
  return module
}
