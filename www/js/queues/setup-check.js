// Checks a setup (types.d.ts) that comes from a link, a preset or localStorage, and fills in its defaults. It needs no
// cluster.
import { t } from '../i18n/index.js'
import { checkServices } from '../services/check.js'
import {
  LIMITS,
  SENDING,
  SetupError,
  anyArguments,
  destination,
  destinationName,
  flag,
  list,
  messageHeaders,
  name,
  object,
  oneOf,
  optional,
  or,
  properties,
  record,
  shortText,
  text,
  whole,
} from '../services/checks.js'
import { fromQueueClient } from '../services/legacy.js'

export { ARRAY_HEADERS, LIMITS, RESERVED_PROPERTIES, SetupError, byteLength, isPlainName } from '../services/checks.js'

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Setups} Setups
 */
/**
 * @template Value
 * @typedef {import('../services/checks.js').Check<Value>} Check
 */

export const DEFAULT_VHOST = 'play'

const message = { text: or(text(LIMITS.textBytes), ''), ...SENDING }

/**
 * @template Message
 * @param {Check<Message>} message
 */
const partsOf = (message) => ({
  message,
  form: { composer: optional(message), samples: list(message, LIMITS.samples) },
})

/** The checks of single parts, which throw a `SetupError`. */
export const PARTS = {
  rabbitmq: partsOf(record({ exchange: shortText, key: shortText, headers: messageHeaders, ...message })),
  activemq: partsOf(
    record({ to: destination, properties, group: shortText, delayMs: or(whole(0, LIMITS.delayMs), 0), ...message }),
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

/** @type {Check<Omit<Setups['rabbitmq'], 'services'>>} */
function rabbitSetup(given, place) {
  const fields = { vhost: or(name, DEFAULT_VHOST), definitions: or(definitions, {}), ...PARTS.rabbitmq.form }
  const setup = record(fields)(given, place)
  const known = {
    exchange: new Set([...BUILT_IN, ...setup.definitions.exchanges.map((one) => one.name)]),
    queue: new Set(setup.definitions.queues.map((one) => one.name)),
  }
  /** @type {(kind: 'queue' | 'exchange', name: string, at: string) => void} */
  const requireExisting = (kind, name, at) => {
    if (!known[kind].has(name)) throw new SetupError(`${place}.${at}`, t(`setup.missing.${kind}`, { name }))
  }
  for (const [at, { source, destination, destination_type }] of setup.definitions.bindings.entries()) {
    requireExisting('exchange', source, `definitions.bindings[${at}].source`)
    requireExisting(destination_type, destination, `definitions.bindings[${at}].destination`)
  }
  return setup
}

const destinations = list(destinationName, LIMITS.declared)
/** @type {{ [Name in Broker]: Check<Omit<Setups[Name], 'services'>> }} */
const SETUPS = {
  rabbitmq: rabbitSetup,
  activemq: record({ queues: destinations, topics: destinations, ...PARTS.activemq.form }),
}

/**
 * Returns a copy with all defaults. The queue server checks the meaning of arguments and selectors later.
 * @template {Broker} Name
 * @param {Name} broker
 * @param {unknown} given
 * @param {string} [place] its name in errors
 * @returns {Setups[Name]}
 * @throws {SetupError}
 */
export function checkSetup(broker, given, place = broker) {
  const { services, consumers, producers, ...rest } = object(given, place)
  const clients = list((one, at) => fromQueueClient(broker, one, at), LIMITS.allInstances)
  const legacyServices = [...clients(consumers, `${place}.consumers`), ...clients(producers, `${place}.producers`)]
  const all = checkServices(/** @type {Broker} */ (broker), services, `${place}.services`, legacyServices)
  return /** @type {Setups[Name]} */ ({ ...SETUPS[broker](rest, place), services: all })
}
