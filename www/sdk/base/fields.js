// Checks the names of the fields in a call's arguments, so that a misspelt one changes nothing.
import { TabmqOptionError } from './errors.js'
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
 * For a call without options. An event or an error is no attempt to give some, because the call may be a callback.
 * @param {unknown} given
 */
export function refuseOptions(given) {
  if (given === null || typeof given !== 'object') return
  const prototype = Object.getPrototypeOf(given)
  const [name] = prototype === null || Object.getPrototypeOf(prototype) === null ? Object.keys(given) : []
  if (name !== undefined) throw new TabmqOptionError(name, 'is not an option here; this call has none')
}
