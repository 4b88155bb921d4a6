// The options of `openQueues`, and the arguments of the management API.
import {
  DAY_MS,
  JOURNAL_HOST,
  TabmqOptionError,
  abortSignal,
  anything,
  by,
  check,
  flag,
  oneOf,
  placeAt,
  rabbitmqVersion,
  text,
  unproxied,
  url,
  whole,
} from '../base/index.js'
import { credentialsOf } from '../sasl/index.js'

/** The maximum length of a request's body, and of definitions, in characters. */
const BODY_LENGTH_MAX = 32 << 20
export const CACHE_BYTES = 16 << 20

/**
 * @template T
 * @typedef {import('../base/options.js').Rule<T>} Rule
 */

/** @type {Rule<string | object | undefined>} */
const definitions = {
  check: (v) => v === undefined || typeof v === 'string' || (typeof v === 'object' && isPlain(v)),
  want: "RabbitMQ's definitions, as an object or as the text of definitions.json",
}
/** @type {Rule<string | string[]>} */
const journal = {
  check: (v) => serversOf(v).length > 0 && serversOf(v).every((server) => placeAt(server)),
  want: "the address of a Kafka broker, such as 'localhost:9092', or a list of them",
}
/** @type {Rule<import('../node/ports/tcp.js').Tls>} */
const ssl = {
  default: false,
  check: (v) => typeof v === 'boolean' || (typeof v === 'object' && isCloneable(v)),
  want: 'true, or options of node:tls without functions and without a secureContext',
}

export const stompDialect = oneOf('activemq', 'rabbitmq')

const COMMON_RULES = {
  definitions,
  stompDialect,
  cacheBytes: whole(1 << 20, 1 << 30),
  timeout: by(whole(100, DAY_MS), 60000),
  signal: abortSignal,
  wasmUrl: url,
  workerUrl: url,
}

/**
 * The options of `openQueues` after they were checked.
 * @typedef {ReturnType<typeof checkOptions>} Options
 */
/** @param {unknown} given */
export function checkOptions(given) {
  const options = check(given, COMMON_RULES)
  return {
    ...options,
    definitions: options.definitions === undefined ? undefined : jsonOf(options.definitions, 'definitions'),
  }
}

/**
 * The first option of a later `openQueues` that contradicts how the queues were opened.
 * @param {Options} first
 * @param {Options} later
 */
export function contradictingOption(first, later) {
  const current = { ...first, cacheBytes: first.cacheBytes ?? CACHE_BYTES }
  const names = /** @type {const} */ (['cacheBytes', 'wasmUrl', 'workerUrl'])
  return names.find((name) => later[name] !== undefined && String(later[name]) !== String(current[name]))
}

/** @param {unknown} given */
export function checkJournalOptions(given) {
  const journalRules = {
    journal,
    ssl,
    sasl: anything,
    standby: by(flag, false),
    sessionTimeout: by(whole(500, 1800000), 6000),
  }
  const {
    journal: addresses,
    ssl: tls,
    sasl,
    standby,
    sessionTimeout,
    rabbitmqVersion: version,
    ...rest
  } = check(given, { ...journalRules, rabbitmqVersion, ...COMMON_RULES })
  // `sasl` is checked here, because the worker would find a mistake in it too late.
  if (sasl) credentialsOf(sasl)
  /** @type {import('./messages.js').Journal} */
  const journalAccess = unproxied({ servers: serversOf(addresses), tcp: { ssl: tls, sasl } })
  /** @type {import('./messages.js').JournalHost | undefined} */
  const host = Object(given)[JOURNAL_HOST]
  return {
    journal: journalAccess,
    isStandby: standby,
    sessionTimeout,
    rabbitmqVersion: version,
    host,
    options: checkOptions(rest),
  }
}

/**
 * @param {unknown} given
 * @returns {import('./messages.js').ApiRequest}
 */
export function checkRequest(given) {
  const { method, path, body, login } = check(given, { method: text, path: text, body: anything, login: anything })
  if (login !== undefined && !(typeof login.user === 'string' && typeof login.password === 'string'))
    throw new TabmqOptionError('login', 'must be { user, password }')
  return {
    method: method.toUpperCase(),
    path,
    body: body === undefined ? '' : jsonOf(body, 'body'),
    login: login && { user: login.user, password: login.password },
  }
}

/**
 * Converts a value to JSON. A string counts as JSON already.
 * @param {unknown} value
 * @param {string} option
 */
function jsonOf(value, option) {
  let json
  try {
    json = typeof value === 'string' ? value : JSON.stringify(value)
  } catch (error) {
    throw new TabmqOptionError(option, `can't be written as JSON: ${error.message}`)
  }
  if (json === undefined) throw new TabmqOptionError(option, "can't be written as JSON")
  if (json.length > BODY_LENGTH_MAX)
    throw new TabmqOptionError(option, `must be at most ${BODY_LENGTH_MAX} characters of JSON`)
  return json
}

/**
 * @param {unknown} value
 * @returns {string[]}
 */
function serversOf(value) {
  return typeof value === 'string' ? value.split(',') : Array.isArray(value) ? value : []
}

/**
 * False for arrays, bytes, URLs and promises.
 * @param {object} value
 */
function isPlain(value) {
  return ['[object Object]', '[object Module]'].includes(Object.prototype.toString.call(value))
}

/** @param {object} value */
function isCloneable(value) {
  return !('secureContext' in value) && Object.values(value).every((part) => typeof part !== 'function')
}
