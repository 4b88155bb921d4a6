// The latest attempts of this tab's services: what a handler got, sent and changed. The map shows them along a route.
/** @import { Attempted, Call, Handled } from './types.js' */
import { idOf } from './messages.js'

const MAX = { attempts: 2000, entries: 20, chars: 500 }

/**
 * The oldest first.
 * @type {{ trace: string, handled: Handled }[]}
 */
const kept = []

/**
 * A slice alone would keep the whole text in memory.
 * @param {string} text
 */
const cut = (text) => (text.length > MAX.chars ? [...text.slice(0, MAX.chars)].with(-1, '…').join('') : text)

/**
 * @param {Call} call
 * @param {Attempted} how
 */
export function noteHandled(call, how) {
  const { service, input, traceparent, attempt } = call
  const trace = idOf({ key: null, value: null, headers: { traceparent } })
  if (!trace) return
  const { sends = [], changes = [], error = '', isUnlucky = false, isPlain = false, at = Date.now() } = how
  const headers = Object.entries(call.headers).slice(0, MAX.entries)
  /** @type {Handled} */
  const handled = {
    service,
    input,
    traceparent,
    attempt,
    at,
    key: cut(call.key),
    text: cut(call.text),
    headers: Object.fromEntries(headers.map((header) => header.map(cut))),
    sends: sends.slice(0, MAX.entries).map(({ value, ...rest }) => ({ ...rest, text: cut(value) })),
    sendCount: sends.length,
    changes: changes
      .slice(0, MAX.entries)
      .map(({ key, before, after }) => ({ key: cut(key), before: before && cut(before), after: after && cut(after) })),
    changeCount: changes.length,
    error,
    isUnlucky,
    isPlain,
  }
  if (kept.push({ trace, handled }) > MAX.attempts) kept.shift()
}

/**
 * The oldest first.
 * @param {string} traceId
 */
export const handledIn = (traceId) => kept.flatMap(({ trace, handled }) => (trace === traceId ? handled : []))
