// Reads names and values from any of the usual collections. `Object.entries` would find nothing in a Map.
import { tagOf } from './bytes.js'
import { TabmqOptionError } from './errors.js'

/**
 * @param {unknown} pair
 * @returns {pair is [string, unknown]}
 */
const isEntry = (pair) => Array.isArray(pair) && pair.length === 2 && typeof pair[0] === 'string'

/**
 * True for an instance whose contents only its methods or its prototype give.
 * @param {object} value
 */
function isOpaque(value) {
  const prototype = Object.getPrototypeOf(value)
  if (prototype === null || Object.getPrototypeOf(prototype) === null) return false
  return tagOf(value) !== 'Object' || Object.getOwnPropertyNames(prototype).some((name) => name !== 'constructor')
}

/**
 * The entries of an object, or of a Map, Headers or another iterable of pairs. Throws for any other value.
 * @param {unknown} value
 * @param {string} option its name in an error
 * @returns {[string, unknown][]}
 */
export function entriesOf(value, option) {
  if (typeof value === 'object' && value !== null) {
    if (Symbol.iterator in value) {
      const pairs = [.../** @type {Iterable<unknown>} */ (value)]
      if (pairs.every(isEntry)) return pairs
    } else {
      const entries = Object.entries(value)
      if (entries.length > 0 || !isOpaque(value)) return entries
    }
  }
  throw new TabmqOptionError(option, 'must be an object, a Map or a list of [name, value] pairs, with texts as names')
}
