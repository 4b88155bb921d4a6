// Converts what earlier releases have stored into services. Links up to version 3, and version 1 in localStorage, had
// lists of consumers and producers instead.
import { checkService } from './check.js'
import { LIMITS, byteLength, list, object, text, whole } from './checks.js'
import { asTemplate, hasBlanks, numbered } from './model.js'

/** @typedef {Record<string, unknown>} Json */

/**
 * The demo's producer, which those versions had as a flag. In this order, its keys go to the three partitions in turn.
 */
export const DEMO = {
  name: 'demo',
  outputs: [/** @type {const} */ ({ kind: 'topic', name: 'coffee-orders' })],
  // Slow enough for the eye to follow each message.
  rate: 1 / 1.5,
  key: '{하나|Jun|Ann|Emil|Fatou|Bob}',
  text: '{latte|mocha|tea|cocoa|chai}',
}

/** The defaults of a consumer, which those versions did not store. */
export const MEMBER = {
  ...{ group: 'readers', topics: [], clientId: 'reader', kind: 'classic', assignor: 'range', perSecond: 0 },
  ...{ sessionTimeout: 10_000, maxPollInterval: 60_000, commit: 'auto', commitInterval: 1000, fromBeginning: true },
}
export const GENERATOR = {
  ...{ topic: 'generated', rate: 100, count: 0, distribution: 'uniform', keys: 100, size: 100, producers: 1 },
  ...{ acks: -1, linger: 5, batchSize: 1 << 20, compression: 0, idempotent: true, clientId: 'generator' },
}
const LIST_MAX = 100
/** So many characters fit into the name of a service, with a number. */
const NAME_CHARS = 80
const interval = whole(100, 3_600_000)
/**
 * Escapes the placeholders that those versions did not fill in. A value that is not a string is left for the service's
 * check to refuse.
 * @param {unknown} given
 */
const template = (given, kept = ['{n}']) => (typeof given === 'string' ? asTemplate(given, kept) : given)

/** @type {Record<string, (given: Json, place: string) => Json>} */
const KAFKA = {
  members(given, place) {
    const { clientId, topics, perSecond, group, kind, commit, fromBeginning, ...rest } = { ...MEMBER, ...given }
    // The form left the fields empty that a kind of group does not use.
    const optional = /** @type {const} */ (['assignor', 'sessionTimeout', 'maxPollInterval', 'commitInterval'])
    return {
      name: clientId,
      inputs: list((name) => ({ name }), LIST_MAX)(topics, `${place}.topics`),
      workMs: perSecond && typeof perSecond === 'number' ? Math.min(1000 / perSecond, 3_600_000) : perSecond,
      options: {
        group,
        kind,
        commit,
        fromBeginning,
        ...Object.fromEntries(optional.map((name) => [name, rest[name] || MEMBER[name]])),
      },
    }
  },
  producers: ({ name = 'producer', topic, key, text = 'tick {n}', intervalMs = 1000 }, place) => ({
    ...{ name, key: template(key), text: template(text), outputs: [{ name: topic }] },
    rate: 1000 / interval(intervalMs, `${place}.intervalMs`),
  }),
  generators(given, place) {
    const { clientId, topic, rate, count, keys, producers, distribution, ...rest } = { ...GENERATOR, ...given }
    const { size, acks, linger, batchSize, compression, idempotent } = rest
    whole(1, 1_000_000)(rate, `${place}.rate`)
    whole(0, 1_000_000_000)(count, `${place}.count`)
    whole(1, LIMITS.instances)(producers, `${place}.producers`)

    const instances = count % producers ? 1 : producers
    const hasKeys = distribution !== 'none' && keys !== 0
    return {
      ...{ name: clientId, instances, outputs: [{ name: topic }], rate: rate / instances, count: count / instances },
      ...(hasKeys && { key: 'key-{n}', keys }),
      options: {
        size,
        acks,
        linger,
        batchSize,
        compression,
        idempotent,
        partitions: 6,
        ...(hasKeys && { distribution }),
      },
    }
  },
}
export const KAFKA_LISTS = Object.keys(KAFKA)

/**
 * Converts Kafka's clients into services. Clients could share a name, so later ones get a number.
 * @param {Json} clients with `members`, `producers`, `generators` and `demo`
 * @param {string[]} [taken] gets their names
 */
export function fromKafkaClients(clients, taken = []) {
  /**
   * @param {Json} draft
   * @param {string} place
   */
  function named(draft, place) {
    const name = text(LIMITS.textBytes)(draft.name, place).slice(0, NAME_CHARS) || 'client'
    taken.push(taken.includes(name) ? numbered(name, taken, 2) : name)
    return checkService('kafka', { ...draft, name: taken.at(-1) }, place)
  }

  const services = KAFKA_LISTS.flatMap((kind) =>
    list(object, LIST_MAX)(clients[kind], kind).map((one, at) =>
      named({ ...KAFKA[kind](one, `${kind}[${at}]`), running: one.running }, `${kind}[${at}]`),
    ),
  )
  return clients.demo ? [...services, named(DEMO, 'demo')] : services
}

/**
 * Escapes the placeholders in routing keys, since links up to version 4 and localStorage up to version 2 sent them
 * literally.
 * @param {import('./types.js').Service} service
 */
export function keepRoutingKeys({ outputs }) {
  for (const output of outputs.filter(hasBlanks)) {
    const kept = asTemplate(output.routingKey ?? '', [])
    // A longer key would keep the whole setup from opening.
    if (byteLength(kept) <= LIMITS.nameBytes) output.routingKey = kept
  }
}

/**
 * The fields of a source that repeats a message of Play's form.
 * @param {object} message
 * @returns {import('./types.js').Draft}
 */
export function repeating(message) {
  const {
    text = '',
    exchange = '',
    key,
    to,
    group,
    properties,
    ...options
  } = /** @type {Partial<import('../queues/types.js').AmqpMessage & import('../queues/types.js').JmsMessage>} */ (
    message
  )
  if (to) return { text, key: group, outputs: [to], options: { ...options, headers: properties } }
  const isQueue = !exchange && key && typeof key === 'string' && !key.startsWith('amq.')
  return {
    text,
    options,
    outputs: [isQueue ? { kind: 'queue', name: key } : { kind: 'exchange', name: exchange, routingKey: key }],
  }
}

/**
 * Converts a queue's consumer or a repeating producer into a service.
 * @param {'rabbitmq' | 'activemq'} broker
 * @param {unknown} given
 * @param {string} place
 */
export function fromQueueClient(broker, given, place) {
  const {
    name,
    running,
    message,
    everyMs = 1000,
    workMs = 1000,
    queue,
    bindings,
    from,
    ...options
  } = object(given, place)

  if (message) {
    const rate = 1000 / interval(everyMs, `${place}.everyMs`)
    const fields = repeating(object(message, `${place}.message`))
    const texts = { text: template(fields.text), key: template(fields.key, []) }
    return checkService(broker, { name, running, rate, ...fields, ...texts }, place)
  }

  const bound = list(object, LIST_MAX)(bindings, `${place}.bindings`)
  const exchanges = (bound.length ? bound : [{}]).map(({ exchange, key, ...rest }) => ({
    kind: 'exchange',
    name: exchange,
    routingKey: key,
    ...rest,
  }))
  const inputs = broker === 'activemq' ? [from] : queue ? [{ kind: 'queue', name: queue }] : exchanges
  return checkService(broker, { name, running, workMs, inputs, options }, place)
}
