// The sizes that a script or a lesson may have. The engine checks their meaning, but the page draws and stores some
// before that.
import { t } from '../i18n/index.js'
import { SCRIPT_VERSION } from './commands.js'
import { ScriptError } from './engine.js'
import { NEWEST_VERSION } from './lesson-format.js'

/** The most bytes of a script or a lesson. */
export const JSON_MAX = 4_000_000
const DEPTH_MAX = 16
/** The most entries of a list or an object, unless `ENTRIES_MAX_OF` has its name. */
const ENTRIES_MAX = 100
/** The most entries of all lists of that name together. */
const ENTRIES_MAX_OF = new Map([
  ['commands', 5000],
  ['keys', 100_000],
])
/** The most characters of each text but the `frame` of a request. */
const CHARS_MAX = 20_000

/**
 * Returns the JSON text, or throws the place that is too large.
 * @param {string} text
 */
export function withinLimits(text) {
  let json
  try {
    json = JSON.parse(text)
  } catch {
    // The engine says where.
    return text
  }
  // The engine refuses a later version, whose limits are not known here.
  if (json?.version > (json?.steps ? NEWEST_VERSION : SCRIPT_VERSION)) return text
  /** @type {Map<string, number>} */
  const totals = new Map()
  /** @type {(value: unknown, place: string, name: string, depth: number) => void} */
  const check = (value, place, name, depth) => {
    const over = (/** @type {string} */ limit, /** @type {number} */ max) =>
      new ScriptError({ place, what: t(`lab.limit.${limit}`, { max }) })
    if (typeof value === 'string' && name !== 'frame' && value.length > CHARS_MAX) throw over('chars', CHARS_MAX)
    if (value === null || typeof value !== 'object') return
    if (depth > DEPTH_MAX) throw over('depth', DEPTH_MAX)
    const isList = Array.isArray(value)
    const max = isList ? ENTRIES_MAX_OF.get(name) : undefined
    const count = (isList ? value.length : Object.keys(value).length) + (max ? (totals.get(name) ?? 0) : 0)
    if (count > (max ?? ENTRIES_MAX)) throw over('entries', max ?? ENTRIES_MAX)
    if (max) totals.set(name, count)
    for (const [key, part] of Object.entries(value)) {
      const within = isList ? `${place}[${key}]` : place ? `${place}.${key}` : key
      check(part, within, isList || key === 'byRun' ? name : key, depth + 1)
    }
  }
  check(json, '', '', 1)
  return text
}
