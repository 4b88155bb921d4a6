// The messages that services send.
import { fill } from './model.js'

/**
 * @typedef {import('./types.js').Service} Service
 * @typedef {import('./types.js').Outgoing} Outgoing
 */

/** The share of all messages that have the hot key. */
const HOT_SHARE = 0.8
const FILLER = 'the quick brown fox jumps over the lazy dog; '
const TRACEPARENT = /^00-([\da-f]{32})-[\da-f]{16}-[\da-f]{2}$/
const utf8 = new TextDecoder('utf-8', { ignoreBOM: true })
const { random, floor } = Math

/** The number of the n-th message's key, from 1. @type {Record<string, (keys: number, n: number) => number>} */
const DISTRIBUTIONS = {
  cycle: (keys, n) => ((n - 1) % keys) + 1,
  uniform: (keys) => 1 + floor(random() * keys),
  // The n-th key is about 1/n as frequent as the first.
  zipf: (keys) => Math.round((2 * keys + 1) ** random() / 2),
  hot: (keys) => (keys === 1 || random() < HOT_SHARE ? 1 : 2 + floor(random() * (keys - 1))),
}

/** @param {Outgoing['value']} value */
export const asText = (value) => (typeof value === 'string' ? value : value ? utf8.decode(value) : '')

/** @param {number} digits a multiple of 8 */
export const randomHex = (digits) =>
  Array.from({ length: digits / 8 }, () =>
    floor(random() * 2 ** 32)
      .toString(16)
      .padStart(8, '0'),
  ).join('')

/** Sets a key, and forgets the one that was set longest ago. @template Value @param {Map<string, Value>} map @param {string} key @param {Value} value @param {number} max */
export function remember(map, key, value, max) {
  map.delete(key)
  if (map.set(key, value).size > max) map.delete(map.keys().next().value ?? '')
}

/** Its part of a route. That of a handler ends with `*`. @param {Service} service */
export const stepOf = ({ name, handler }) =>
  name.replace(/[%/]/g, encodeURIComponent).replace(/\*$/, '%2A') + (handler ? '*' : '')

/** @param {Outgoing} message */
export const stepsOf = ({ headers }) => headers?.tabmq_route?.split('/') ?? []

/** The id of the sent message that it has come of; '' if it has none. @param {Outgoing} message */
export const idOf = ({ headers }) => headers?.tabmq_id ?? TRACEPARENT.exec(headers?.traceparent ?? '')?.[1] ?? ''

/** A message that no service has sent has no route, so its span tells it from others of its trace. @param {Outgoing} message */
export const routeOf = ({ headers }) => headers?.tabmq_route ?? `/${headers?.traceparent}`

/** @param {string} route */
export const isFromOutside = (route) => route.startsWith('/')

/** A number from 0 to 1 that depends only on these facts: FNV-1a, with MurmurHash3's last step. @param {unknown[]} facts */
export function chanceOf(facts) {
  let hash = 0x811c9dc5
  for (const char of facts.join(' ')) hash = Math.imul(hash ^ char.charCodeAt(0), 0x01000193)
  for (const factor of [0x85ebca6b, 0xc2b2ae35]) hash = Math.imul(hash ^ (hash >>> 15), factor)
  return ((hash ^ (hash >>> 16)) >>> 0) / 2 ** 32
}

/** @param {string} [parent] */
const traceAfter = (parent = '') => `00-${TRACEPARENT.exec(parent)?.[1] ?? randomHex(32)}-${randomHex(16)}-01`

/** The headers of services among those of a message. @param {Record<string, unknown>} [headers] @returns {import('./types.js').Stamp} */
export const stampOf = ({ traceparent, tabmq_id, tabmq_route, tabmq_attempt } = {}) => ({
  traceparent: traceparent?.toString(),
  tabmq_id: tabmq_id?.toString(),
  tabmq_route: tabmq_route?.toString(),
  tabmq_attempt: tabmq_attempt?.toString(),
})

/** True if it is this service's own output again, and no handler has sent it there. @param {Service} service @param {Outgoing} message */
export function hasPassed(service, message) {
  const steps = stepsOf(message)
  return steps.lastIndexOf(stepOf(service)) > steps.findLastIndex((step) => step.endsWith('*'))
}

/** The n-th message of a source. @param {Service} service @param {string} source its id @param {number} n @returns {Outgoing} */
export function messageOf(service, source, n) {
  const { options, keys } = service
  const { size, distribution } = 'size' in options ? options : { size: 0, distribution: 'cycle' }
  const key = fill(service.key, keys ? DISTRIBUTIONS[distribution](keys, n) : n) || null
  if (size) {
    const head = `{"n":${n},"at":${Date.now()},"text":"`
    return { key, value: `${head.padEnd(size - 2, FILLER)}"}` }
  }
  const headers = { traceparent: traceAfter(), tabmq_id: `${source}.${n}`, tabmq_route: stepOf(service) }
  return { key, value: fill(service.text, n), headers }
}

/** What a service makes of an input. @param {Service} service @param {Outgoing} input @param {number} n @returns {Outgoing} */
export function resultOf(service, { key, value, headers = {}, correlationId }, n) {
  const { traceparent, tabmq_id, tabmq_route } = headers
  return {
    key,
    value: service.text === '{body}' ? value : fill(service.text, n, asText(value)),
    headers: {
      traceparent: traceAfter(traceparent),
      ...(tabmq_id && { tabmq_id }),
      tabmq_route: tabmq_route ? `${tabmq_route}/${stepOf(service)}` : stepOf(service),
    },
    ...(correlationId && { correlationId }),
  }
}
