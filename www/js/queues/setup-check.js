// Checks a setup (types.d.ts) that comes from a link, a preset or localStorage, and fills in its defaults. It needs no cluster.
import { isLong } from '../formats/exact-json.js'
import { addTexts, t } from '../i18n/index.js'

await addTexts('queues-setup')

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Setups} Setups
 */
/** @template Value @typedef {(given: unknown, place: string) => Value} Check */

export const LIMITS = {
  /** Of names, keys and ids, as in AMQP. */ nameBytes: 255,
  clientNameBytes: 60,
  /** Of a body, a reply and a selector. */ textBytes: 10_000,
  headers: 20,
  headerBytes: 150,
  argumentsBytes: 10_000,
  /** Each of exchanges, queues, topics and policies. */ declared: 2000,
  bindings: 5000,
  temporaryBindings: 20,
  consumers: 40,
  producers: 10,
  samples: 6,
  prefetch: 1000,
  workMs: 60_000,
  everyMsMin: 100,
  everyMs: 3_600_000,
  delayMs: 86_400_000,
}
const DEFAULT_VHOST = 'play'
/** Headers that STOMP itself needs. */
export const RESERVED_PROPERTIES = ['destination', 'receipt', 'transaction', 'content-length']
/** Headers that the broker accepts only as arrays, which a setup's messages can't have. */
export const ARRAY_HEADERS = ['CC', 'BCC']
const PLACE_CHARS_MAX = 120

export class SetupError extends Error {
  name = 'SetupError'

  /** @param {string} place such as `consumers[1].prefetch` @param {string} reason */
  constructor(place, reason) {
    super(t('setup.wrong', { place: place.slice(0, PLACE_CHARS_MAX), reason }))
    this.place = place
  }
}

/** @param {string} text */
export const byteLength = (text) => new TextEncoder().encode(text).length

/** False for a name that a JMS client would take for several destinations, a pattern, or a temporary one. @param {string} name */
export const isPlainName = (name) => name === name.trim() && !/,|:\/\/|(^|\.)[*>](\.|$)/.test(name)

/** @template Value @param {Check<Value>} check @param {(value: Value) => boolean} isValid @param {() => string} reason @returns {Check<Value>} */
const where = (check, isValid, reason) => (given, place) => {
  const value = check(given, place)
  if (isValid(value)) return value
  throw new SetupError(place, reason())
}

/** @template Value @param {(given: unknown) => boolean} isValid @param {() => string} reason @returns {Check<Value>} */
const typed = (isValid, reason) => where((given) => /** @type {Value} */ (given), isValid, reason)

/** @template Value @param {Check<Value>} check @param {unknown} fallback @returns {Check<Value>} */
const or = (check, fallback) => (given, place) => check(given === undefined ? fallback : given, place)

/** @template Value @param {Check<Value>} check @returns {Check<Value | null>} */
const optional = (check) => (given, place) => (given === undefined || given === null ? null : check(given, place))

/** @param {number} max bytes @returns {Check<string>} */
const text = (max) =>
  typed(
    (given) => typeof given === 'string' && byteLength(given) <= max,
    () => t('setup.text', { max }),
  )

/** @param {number} min @param {number} max @returns {Check<number>} */
const whole = (min, max) =>
  typed(
    (given) => Number.isInteger(given) && Number(given) >= min && Number(given) <= max,
    () => t('setup.whole', { min, max }),
  )

/** @template {string | boolean} const Value @param {Value[]} values @returns {Check<Value>} */
const oneOf = (...values) =>
  typed(
    (given) => values.some((value) => value === given),
    () => t('setup.oneOf', { values: values.join(', ') }),
  )

/** @type {Check<Record<string, unknown>>} */
const object = typed(
  (given) => typeof given === 'object' && given !== null && !Array.isArray(given) && !isLong(given),
  () => t('setup.object'),
)

/** @template Value @param {Check<Value>} check @param {number} max @returns {Check<Value[]>} */
const list =
  (check, max) =>
  (given = [], place) => {
    if (!Array.isArray(given) || given.length > max) throw new SetupError(place, t('setup.list', { max }))
    return given.map((one, at) => check(one, `${place}[${at}]`))
  }

/**
 * @template {Record<string, Check<unknown>>} Fields @param {Fields} fields
 * @param {{ isOpen?: boolean }} [options] isOpen: other fields are dropped, not refused
 * @returns {Check<{ [Name in keyof Fields]: ReturnType<Fields[Name]> }>}
 */
const record =
  (fields, { isOpen = false } = {}) =>
  (given, place) => {
    const values = object(given, place)
    const unknown = Object.keys(values).find((name) => !Object.hasOwn(fields, name))
    if (unknown !== undefined && !isOpen) throw new SetupError(`${place}.${unknown}`, t('setup.unknown'))
    const entries = Object.entries(fields).map(([name, check]) => [name, check(values[name], `${place}.${name}`)])
    return Object.fromEntries(entries)
  }

/** @template Value @param {Check<string>} key @param {Check<Value>} check @returns {Check<Record<string, Value>>} */
const table =
  (key, check) =>
  (given = {}, place) => {
    const entries = Object.entries(object(given, place))
    if (entries.length > LIMITS.headers) throw new SetupError(place, t('setup.table', { max: LIMITS.headers }))
    return Object.fromEntries(entries.map(([name, one]) => [key(name, place), check(one, `${place}.${name}`)]))
  }

/** @param {number} max bytes */
const nonEmpty = (max) => where(text(max), Boolean, () => t('setup.empty'))
const name = nonEmpty(LIMITS.nameBytes)
const shortText = or(text(LIMITS.nameBytes), '')
const flag = (/** @type {boolean} */ fallback) => or(oneOf(true, false), fallback)

/** @type {Check<import('./types.js').Headers[string]>} */
const headerValue = (given, place) =>
  typeof given === 'boolean' || isLong(given) || (typeof given === 'number' && Number.isFinite(given))
    ? given
    : text(LIMITS.headerBytes)(given, place)
const headers = table(nonEmpty(LIMITS.headerBytes), headerValue)
const messageHeaders = where(
  headers,
  (given) => !ARRAY_HEADERS.some((name) => Object.hasOwn(given, name)),
  () => t('setup.arrayHeader'),
)

/** @param {unknown} value */
function jsonLength(value) {
  try {
    return JSON.stringify(value).length
  } catch {
    // It is nested too deeply.
    return Infinity
  }
}
const anyArguments = where(
  or(object, {}),
  (value) => jsonLength(value) <= LIMITS.argumentsBytes,
  () => t('setup.large', { max: LIMITS.argumentsBytes }),
)

const destinationName = where(name, isPlainName, () => t('setup.destination'))
const destination = record({ kind: oneOf('queue', 'topic'), name: destinationName })
const propertyName = where(
  nonEmpty(LIMITS.headerBytes),
  (one) => !RESERVED_PROPERTIES.includes(one),
  () => t('setup.reserved', { names: RESERVED_PROPERTIES.join(', ') }),
)

const message = {
  text: or(text(LIMITS.textBytes), ''),
  persistent: flag(true),
  awaitsReply: flag(false),
  replyTo: shortText,
  correlationId: shortText,
}
const consumer = {
  name: nonEmpty(LIMITS.clientNameBytes),
  prefetch: or(whole(0, LIMITS.prefetch), 1),
  ack: or(oneOf('auto', 'work', 'manual'), 'work'),
  workMs: or(whole(0, LIMITS.workMs), 1000),
  reply: optional(text(LIMITS.textBytes)),
  running: flag(true),
}

/** @template Consumer, Message @param {Check<Consumer>} consumer @param {Check<Message>} message */
function partsOf(consumer, message) {
  const everyMs = or(whole(LIMITS.everyMsMin, LIMITS.everyMs), 1000)
  const producer = record({ name: nonEmpty(LIMITS.clientNameBytes), message, everyMs, running: flag(true) })
  const clients = {
    consumers: list(consumer, LIMITS.consumers),
    producers: list(producer, LIMITS.producers),
    composer: optional(message),
    samples: list(message, LIMITS.samples),
  }
  return { consumer, producer, message, clients }
}

/** The checks of single parts, which throw a `SetupError`. */
export const PARTS = {
  rabbitmq: partsOf(
    where(
      record({
        ...consumer,
        queue: optional(name),
        bindings: list(record({ exchange: name, key: shortText, arguments: headers }), LIMITS.temporaryBindings),
      }),
      ({ queue, bindings }) => queue === null || !bindings.length,
      () => t('setup.bindings'),
    ),
    record({ exchange: shortText, key: shortText, headers: messageHeaders, ...message }),
  ),
  activemq: partsOf(
    where(
      record({
        ...consumer,
        from: destination,
        selector: or(text(LIMITS.textBytes), ''),
        durable: optional(record({ clientId: name, name })),
      }),
      ({ from, durable }) => from.kind === 'topic' || !durable,
      () => t('setup.durable'),
    ),
    record({
      to: destination,
      properties: table(propertyName, text(LIMITS.headerBytes)),
      group: shortText,
      delayMs: or(whole(0, LIMITS.delayMs), 0),
      ...message,
    }),
  ),
}

const OPEN = { isOpen: true }
const declared = { name, durable: flag(true), auto_delete: flag(false), arguments: anyArguments }
const binding = {
  source: name,
  destination: name,
  destination_type: or(oneOf('queue', 'exchange'), 'queue'),
  routing_key: shortText,
  arguments: anyArguments,
}
const policy = {
  name,
  pattern: text(LIMITS.textBytes),
  'apply-to': or(name, 'all'),
  priority: or(whole(-(2 ** 31), 2 ** 31 - 1), 0),
  definition: anyArguments,
}
const definitions = record(
  {
    exchanges: list(record({ ...declared, type: or(name, 'direct'), internal: flag(false) }, OPEN), LIMITS.declared),
    queues: list(record(declared, OPEN), LIMITS.declared),
    bindings: list(record(binding, OPEN), LIMITS.bindings),
    policies: list(record(policy, OPEN), LIMITS.declared),
  },
  OPEN,
)

/** The exchanges that each virtual host has. */
const BUILT_IN = ['', 'amq.direct', 'amq.fanout', 'amq.topic', 'amq.headers', 'amq.match']

/** @type {Check<Setups['rabbitmq']>} */
function rabbitSetup(given, place) {
  const fields = { vhost: or(name, DEFAULT_VHOST), definitions: or(definitions, {}), ...PARTS.rabbitmq.clients }
  const setup = record(fields)(given, place)
  const known = {
    exchange: new Set([...BUILT_IN, ...setup.definitions.exchanges.map((one) => one.name)]),
    queue: new Set(setup.definitions.queues.map((one) => one.name)),
  }
  /** @type {(kind: 'queue' | 'exchange', name: string, at: string) => void} */
  const exists = (kind, name, at) => {
    if (!known[kind].has(name)) throw new SetupError(`${place}.${at}`, t(`setup.missing.${kind}`, { name }))
  }
  for (const [at, { source, destination, destination_type }] of setup.definitions.bindings.entries()) {
    exists('exchange', source, `definitions.bindings[${at}].source`)
    exists(destination_type, destination, `definitions.bindings[${at}].destination`)
  }
  for (const [at, { queue, bindings }] of setup.consumers.entries()) {
    if (queue !== null) exists('queue', queue, `consumers[${at}].queue`)
    bindings.forEach(({ exchange }, n) => exists('exchange', exchange, `consumers[${at}].bindings[${n}].exchange`))
  }
  setup.producers.forEach(({ message }, at) =>
    exists('exchange', message.exchange, `producers[${at}].message.exchange`),
  )
  return setup
}

const destinations = list(destinationName, LIMITS.declared)
/** @type {{ [Name in Broker]: Check<Setups[Name]> }} */
const SETUPS = {
  rabbitmq: rabbitSetup,
  activemq: record({ queues: destinations, topics: destinations, ...PARTS.activemq.clients }),
}

/**
 * Returns a copy with all defaults. The queue server checks the meaning of arguments and selectors later.
 * @template {Broker} Name @param {Name} broker @param {unknown} given @param {string} [place] its name in errors
 * @returns {Setups[Name]} @throws {SetupError}
 */
export function checkSetup(broker, given, place = broker) {
  const setup = SETUPS[broker](given, place)
  const names = new Set()
  for (const kind of /** @type {const} */ (['consumers', 'producers']))
    for (const [at, { name }] of setup[kind].entries()) {
      if (names.has(name)) throw new SetupError(`${place}.${kind}[${at}].name`, t('setup.twice', { name }))
      names.add(name)
    }
  return setup
}
