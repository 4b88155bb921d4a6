// Validates a service (types.d.ts) that comes from a form, a link or localStorage, and fills in its defaults. It needs
// no cluster.
import { t } from '../i18n/index.js'
import { isReservedTopic } from '../state/internal-topics.js'
import {
  LIMITS,
  SENDING,
  SetupError,
  between,
  destination,
  flag,
  headers,
  list,
  messageHeaders,
  name,
  nonEmpty,
  oneOf,
  optional,
  or,
  properties,
  record,
  shortText,
  text,
  where,
  whole,
} from './checks.js'
import { deadLettersOf, readersAmong } from './model.js'

/**
 * @typedef {import('./types.js').Broker} Broker
 * @typedef {import('./types.js').Place} Place
 * @typedef {import('./types.js').Service} Service
 */
/**
 * @template Value
 * @typedef {import('./checks.js').Check<Value>} Check
 */
/**
 * @template {Broker} Name
 * @typedef {import('./types.js').Service<Name extends 'kafka' ? import('./types.js').KafkaOptions :
 *   import('./types.js').QueueOptions>} ServiceOf
 */

const HOUR_MS = 3_600_000

const topic = record({
  kind: or(oneOf('topic'), 'topic'),
  name: where(
    name,
    (one) => /^(?!\.\.?$)[\w.-]{1,249}$/.test(one),
    () => t('produce.wrongTopic'),
  ),
})

/** @type {Check<Place>} */
function amqpPlace(given, place) {
  const fields = { kind: oneOf('queue', 'exchange'), name: shortText, routingKey: shortText, arguments: headers }
  const { kind, routingKey, arguments: table, ...rest } = record(fields)(given, place)
  if (kind === 'queue') return { kind, name: name(rest.name, `${place}.name`) }
  return { kind, ...rest, ...(routingKey && { routingKey }), ...(Object.keys(table).length && { arguments: table }) }
}

const queueOptions = {
  prefetch: or(whole(0, LIMITS.prefetch), 1),
  ack: or(oneOf('auto', 'work', 'manual'), 'work'),
  reply: optional(text(LIMITS.textBytes)),
  ...SENDING,
}

/**
 * @param {Check<Place>} check
 * @returns {Check<Place>}
 */
const withAlias = (check) => (given, place) => {
  if (!Object.hasOwn(Object(given), 'alias')) return check(given, place)
  const { alias: wanted, ...rest } = Object(given)
  const one = check(rest, place)
  const alias = optional(shortText)(wanted, `${place}.alias`)
  return alias === null || alias === one.name ? one : { ...one, alias }
}

/**
 * Refuses invisible characters, because the user must see all the code that would run. U+2028, for example, ends a
 * comment in the middle of a line.
 */
const visibleCode = where(
  text(LIMITS.handlerBytes),
  (one) => !/[^\P{Cc}\n\t]|[\u2028-\u202e\u2066-\u2069\ufeff]/u.test(one),
  () => t('setup.hidden'),
)

/**
 * Patterns of code that is wrapped in a function: `handle` anywhere, or any function at the start. The first group
 * captures the function's name.
 */
const WRAPPERS = [
  /\bfunction\s+(handle)\b/,
  /^(?:async\s+)?function\s+(\w+)/,
  /^(?:(?:const|let|var)\s+(\w+)\s*=\s*)?(?:async\s+)?(?:function\s*\(|(?:\([^()]*\)|\w+)\s*=>)/,
]

/**
 * Whether a handler's code is inside a function that nothing calls.
 * @param {string} text
 */
function isWrapped(text) {
  const code = text.replace(/^[ \t]*\/\/.*|^[ \t]*\/\*[^]*?\*\//gm, '').trim()
  return WRAPPERS.some((wrapper) => {
    const [head, name] = wrapper.exec(code) ?? []
    return head && code.split(/\W+/).filter((word) => word === name).length <= 1
  })
}

const handler = where(
  visibleCode,
  (one) => !isWrapped(one),
  () => t('setup.wrapped'),
)

/**
 * @param {Check<Place>} place
 * @param {Record<string, Check<unknown>>} options
 * @param {{ nameBytes: number, rate: number }} max
 */
const serviceWith = (place, options, max = { nameBytes: LIMITS.clientNameBytes, rate: 1000 }) =>
  record({
    name: nonEmpty(max.nameBytes),
    instances: or(whole(1, LIMITS.instances), 1),
    running: flag(true),
    inputs: list(withAlias(place), LIMITS.inputs),
    workMs: or(between(0, HOUR_MS), 0),
    failureRate: or(between(0, 1), 0),
    retry: or(
      record({ retries: or(whole(0, 100), 2), delayMs: or(whole(0, HOUR_MS), 1000), deadLetters: flag(true) }),
      {},
    ),
    outputs: list(
      where(
        withAlias(place),
        (one) => !isReservedTopic(one.name),
        () => t('produce.reservedTopic'),
      ),
      LIMITS.outputs,
    ),
    handler: optional(handler),
    text: optional(text(LIMITS.templateBytes)),
    rate: or(between(0.0001, max.rate), 1),
    count: or(whole(0, 1_000_000_000), 0),
    key: or(text(LIMITS.templateBytes), ''),
    keys: or(whole(0, 1_000_000), 0),
    options: or(record(options), {}),
  })

const SERVICES = {
  kafka: serviceWith(
    topic,
    {
      group: or(text(32_767), ''),
      kind: or(oneOf('classic', 'consumer', 'share'), 'classic'),
      assignor: or(oneOf('range', 'roundrobin', 'uniform'), 'range'),
      // The shortest that Kafka allows by default, so that a group notices a crash soon.
      sessionTimeout: or(whole(1, HOUR_MS / 2), 6000),
      maxPollInterval: or(whole(1, 24 * HOUR_MS), 60_000),
      commit: or(oneOf('auto', 'manual', 'none'), 'auto'),
      commitInterval: or(whole(1, HOUR_MS), 1000),
      fromBeginning: flag(true),
      partitions: or(whole(1, 24), 3),
      acks: or(whole(-1, 1), -1),
      linger: or(whole(0, 60_000), 0),
      batchSize: or(whole(1, 16 << 20), 1 << 20),
      compression: or(whole(0, 4), 0),
      idempotent: flag(true),
      size: or(whole(0, 900_000), 0),
      distribution: or(oneOf('cycle', 'uniform', 'zipf', 'hot'), 'cycle'),
    },
    { nameBytes: 249, rate: 1_000_000 },
  ),
  rabbitmq: serviceWith(amqpPlace, { ...queueOptions, headers: messageHeaders }),
  activemq: serviceWith(destination, {
    ...queueOptions,
    headers: properties,
    selector: or(text(LIMITS.textBytes), ''),
    durable: optional(record({ clientId: name, name })),
    delayMs: or(whole(0, LIMITS.delayMs), 0),
  }),
}

/** @param {boolean} isSource */
export const defaultText = (isSource) => (isSource ? 'message {n}' : '{body}')

/**
 * The default of each field. `text` is null, since its default depends on the inputs.
 * @param {Broker} broker
 */
export const defaultsOf = (broker) => ({ ...SERVICES[broker]({ name: '-' }, ''), name: '', handler: undefined })

/** @param {Place[]} places */
const distinct = (places) => [...new Map(places.map((one) => [JSON.stringify(one), one])).values()]

/**
 * Validates a service, and returns a copy with all defaults.
 * @template {Broker} Name
 * @param {Name} broker
 * @param {unknown} given
 * @param {string} [place] its name in errors
 * @throws {SetupError}
 */
export function checkService(broker, given, place = 'service') {
  const { handler: code, ...service } = SERVICES[broker](given, place)
  const hasHandler = Boolean(code?.trim()) && service.inputs.length > 0

  const [inputs, outputs] = [service.inputs, service.outputs].map((places) => {
    if (!hasHandler) for (const one of places) delete one.alias
    return distinct(places)
  })
  if (!inputs.length && !outputs.length) throw new SetupError(`${place}.inputs`, t('setup.idle'))
  if (service.options.durable && (service.instances > 1 || inputs.filter(({ kind }) => kind === 'topic').length !== 1))
    throw new SetupError(`${place}.options.durable`, t('setup.durable'))

  /** @type {unknown} */
  const checked = {
    ...service,
    inputs,
    outputs,
    text: service.text ?? defaultText(!inputs.length),
    ...(hasHandler && { handler: code }),
  }
  return /** @type {ServiceOf<Name>} */ (checked)
}

/**
 * Validates the services of one system, each alone and all together.
 * @template {Broker} Name
 * @param {Name} broker
 * @param {unknown} given
 * @param {string} place
 * @param {ServiceOf<Name>[]} [more] the services that were converted from an earlier version's clients
 */
export function checkServices(broker, given, place, more = []) {
  const services = [...list((one, at) => checkService(broker, one, at), LIMITS.allInstances)(given, place), ...more]
  for (const [at, { name }] of services.entries())
    if (services.findIndex((one) => one.name === name) < at)
      throw new SetupError(`${place}[${at}].name`, t('setup.twice', { name }))
  if (services.reduce((sum, { instances }) => sum + instances, 0) > LIMITS.allInstances)
    throw new SetupError(place, t('setup.instances', { max: LIMITS.allInstances }))

  const circling = inDeadCycle(broker, services)
  if (circling) throw new SetupError(place, t('setup.deadCycle', { name: circling.name }))
  return services
}

/**
 * The first service that would get its own dead letters back. Such a cycle would never end, because the limit for
 * runaways counts only outputs.
 * @param {Broker} broker
 * @param {Service[]} all
 */
export function inDeadCycle(broker, all) {
  const deadLetterReaders = new Map(all.map((one) => [one, readersAmong(all, deadLettersOf(broker, one))]))
  return all.find((service) => {
    const reached = new Set(deadLetterReaders.get(service))
    for (const one of reached) for (const next of deadLetterReaders.get(one) ?? []) reached.add(next)
    return reached.has(service)
  })
}

/**
 * @param {object} values
 * @param {object} defaults
 */
const withoutDefaults = (values, defaults) =>
  Object.fromEntries(
    Object.entries(values).filter(
      ([field, value]) => JSON.stringify(value) !== JSON.stringify(Reflect.get(defaults, field)),
    ),
  )

/**
 * A service without its default values, for a link.
 * @param {Broker} broker
 * @param {Service} service
 */
export function briefService(broker, service) {
  const defaults = defaultsOf(broker)
  return withoutDefaults(
    {
      ...service,
      retry: withoutDefaults(service.retry, defaults.retry),
      options: withoutDefaults(service.options, defaults.options),
    },
    { ...defaults, retry: {}, options: {}, text: defaultText(!service.inputs.length) },
  )
}
