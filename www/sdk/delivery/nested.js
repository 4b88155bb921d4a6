// Finds the errors and HTTP responses inside a result, such as `{ photo: response, parts: [response, error] }`.
import { tagOf } from '../base/index.js'
import { HttpResponse } from './response.js'

/**
 * The errors, responses and promises at any depth of an object's plain objects and lists. JSON has none of them,
 * whatever its fields.
 * @param {object} result
 * @param {Set<unknown>} seen what has been looked at, because a result may contain itself
 */
export function nestedOutcomes(result, seen) {
  const found = []
  const pending = [result]
  for (let parent; (parent = pending.pop());)
    for (const value of isList(parent) ? parent.values() : fieldsOf(parent)) {
      if (!isObject(value) || seen.has(value)) continue
      seen.add(value)
      if (isError(value) || isResponse(value) || tagOf(value) === 'Promise') found.push(value)
      // The inside of another class is its own business.
      else if (isList(value) || isPlain(value)) pending.push(value)
    }
  return found
}

/**
 * Getters are not called, because they may throw or make new objects without end.
 * @param {object} object
 * @returns {unknown[]}
 */
const fieldsOf = (object) => Object.keys(object).map((key) => Object.getOwnPropertyDescriptor(object, key)?.value)

/**
 * Only axios responds with a plain object, which has a `config`.
 * @param {object} value
 */
const isResponse = (value) => (!isPlain(value) || 'config' in value) && Boolean(HttpResponse.ofClient(value))

/**
 * True also for an object of another realm.
 * @param {object} value
 */
const isPlain = (value) => Object.getPrototypeOf(Object.getPrototypeOf(value) ?? value) === null

/**
 * @param {unknown} value
 * @returns {value is unknown[] | Set<unknown> | Map<unknown, unknown>}
 */
export const isList = (value) => Array.isArray(value) || value instanceof Set || value instanceof Map

/**
 * @param {unknown} value
 * @returns {value is Record<string, unknown>}
 */
export const isObject = (value) => typeof value === 'object' && value !== null

/**
 * True for an error, also for one from another realm.
 * @param {unknown} value
 * @returns {value is Error}
 */
export const isError = (value) => value instanceof Error || ['Error', 'DOMException'].includes(tagOf(value))
