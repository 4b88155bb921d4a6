// Checks the names of the fields in a call's arguments, so that a misspelt one changes nothing.
import { objectOf, unknownOption } from './options.js'

/** The fields of the offsets that an admin returns. Programs pass those objects on to calls that set offsets. */
export const OFFSET_RESULT_FIELDS = ['high', 'low', 'lag', 'metadata']

/**
 * Returns the object, unless it has an unknown field.
 * @template {object} T
 * @param {T} given
 * @param {string[]} names
 * @param {string[]} [passedOn] other fields of a result that a program may pass on whole
 */
export function withOnly(given, names, passedOn = []) {
  for (const name of Object.keys(objectOf(given)))
    if (!names.includes(name) && !passedOn.includes(name)) throw unknownOption(name, names)
  return given
}

/**
 * For a call that may serve as a callback: an event or an error as its argument is no attempt to give options.
 * @param {unknown} given
 * @param {string[]} [except] the options that the call has
 */
export function refuseOptions(given, except = []) {
  if (given === null || typeof given !== 'object') return
  const prototype = Object.getPrototypeOf(given)
  if (prototype === null || Object.getPrototypeOf(prototype) === null) withOnly(given, except)
}
