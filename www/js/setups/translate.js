// Translates a system into the usual means of another broker. It needs no cluster.
import { read } from './scenario.js'
import { defaultsOf } from '../services/check.js'
import { LIMITS, byteLength } from '../services/checks.js'
import { aliasOf, canFail, deadLettersOf, isSource } from '../services/model.js'
import { flowsOf, systemOf } from './translate-flows.js'

/**
 * @typedef {import('../services/types.js').Broker} Broker
 * @typedef {import('../services/types.js').Place} Place
 * @typedef {import('../services/types.js').Service} Service
 * @typedef {import('./translate-flows.js').Flow} Flow
 * @typedef {import('./translate-flows.js').AddNote} AddNote
 * @typedef {import('./scenario.js').Scenario} Scenario
 * @typedef {{ kind: string, names: string[], isLoss: boolean }} Note its text is `runs.note.KIND`
 */

const LOSSES = ['lost', 'filter', 'selector', 'temporary', 'rate', 'sharedDead']
/** The flows express these. */
const ROUTING_OPTIONS = ['group', 'kind', 'partitions', 'durable']
const QUEUE_RATE_MAX = 1000

/**
 * Each service gets the same messages as before, or a note says why not.
 * @param {Scenario} scenario
 * @param {Broker} to
 * @returns {{ scenario: Scenario, notes: Note[] }}
 * @throws {SetupError} if the result exceeds a limit
 */
export function translate(scenario, to) {
  const from = scenario.broker
  const services = systemOf(scenario)
  if (from === to) return { scenario, notes: [] }
  /** @type {Map<string, Set<string>>} */
  const noted = new Map()
  /** @type {AddNote} */
  const note = (kind, ...names) => names.forEach((name) => noted.set(kind, (noted.get(kind) ?? new Set()).add(name)))
  const { flows, flowTo } = flowsOf(scenario, note)
  const serviceName = namer(note, (name) => byteLength(name) <= LIMITS.clientNameBytes)
  const copies = services.map((one) => ({ ...carriedOver(one, from, to, note), name: serviceName(one.name) }))
  const copyOf = (/** @type {Service} */ service) => copies[services.indexOf(service)]
  const failing = services.filter((one) => deadLettersOf(from, one))
  const target = new Target(to, note)
  /** @type {Map<Flow, Place>} */
  const outputs = new Map()

  for (const flow of flows) {
    const dead = failing
      .filter((one) => deadLettersOf(from, one)?.name === flow.place.name)
      .flatMap((one) => deadLettersOf(to, { ...one, name: copyOf(one).name }) ?? [])
    const places = dead.length ? null : target.add(flow)
    outputs.set(flow, places?.output ?? dead[0])
    const isShared =
      (to !== 'kafka' && flow.subscriptions.length > 1) || (to === 'activemq' && failing.length > dead.length)
    for (const [at, { readers, inputs }] of flow.subscriptions.entries()) {
      const own = readers.map(copyOf)
      for (const reader of readers) {
        const alias = aliasOf(inputs.get(reader) ?? flow.place)
        copyOf(reader).inputs.push(...(places ? [places.inputs[at]] : dead).map((place) => ({ ...place, alias })))
      }
      if (dead.length && isShared) note('sharedDead', ...own.map(({ name }) => name))
      if (to !== 'kafka' || own.length === 1) continue
      // A service has only one group, so groups that overlap become one.
      const groups = own.map(({ name, options }) => options.group ?? name)
      for (const { name, options } of copies) if (groups.includes(options.group ?? name)) options.group = groups[0]
      note('group', ...own.map(({ name }) => name))
    }
  }
  for (const one of services)
    copyOf(one).outputs = one.outputs.flatMap((place) => {
      const output = outputs.get(flowTo(place))
      return output ? { ...output, alias: aliasOf(place) } : []
    })

  const { topics, exchanges, queues, bindings } = target
  const setups = {
    kafka: { topics, shown: topics[0]?.topic, services: copies },
    rabbitmq: {
      rabbitmq: [
        { vhost: slug(copies[0]?.name ?? ''), definitions: { exchanges, queues, bindings }, services: copies },
      ],
    },
    activemq: { activemq: [{ services: copies }] },
  }
  const losses = from === 'rabbitmq' && routesByKey(scenario) ? [...LOSSES, 'handlerKey'] : LOSSES
  return {
    scenario: read({ brokers: scenario.brokers, broker: to, ...setups[to] }).scenario,
    notes: [...noted].map(([kind, names]) => ({ kind, names: [...names], isLoss: losses.includes(kind) })),
  }
}

/**
 * False if a routing key is at most the name of a queue.
 * @param {Scenario} scenario of RabbitMQ
 */
function routesByKey(scenario) {
  const places = systemOf(scenario).flatMap(({ inputs, outputs }) => [...inputs, ...outputs])
  return (
    places.some(({ kind, name, routingKey }) => routingKey || (kind === 'exchange' && /^(amq\.|$)/.test(name))) ||
    scenario.rabbitmq[0]?.definitions.exchanges.some(({ type }) => type !== 'fanout')
  )
}

/**
 * A service without its places.
 * @param {Service} service
 * @param {Broker} from
 * @param {Broker} to
 * @param {AddNote} note
 */
function carriedOver(service, from, to, note) {
  const { name, key, retry } = service
  const [usual, known] = [from, to].map((broker) => defaultsOf(broker).options)
  /** @type {Record<string, unknown>} */
  const options = {}
  for (const [option, value] of Object.entries(service.options)) {
    if (ROUTING_OPTIONS.includes(option) || JSON.stringify(value) === JSON.stringify(usual[option])) continue
    if (option === 'selector') note('selector', name)
    else if (option in known) options[option] = value
    else note('lost', `${option} (${name})`)
  }
  // STOMP's headers are texts.
  options.headers &&= Object.fromEntries(
    Object.entries(options.headers).map(([name, value]) => [
      name,
      typeof value === 'string' ? value : JSON.stringify(value),
    ]),
  )
  const rate = to === 'kafka' ? service.rate : Math.min(service.rate, QUEUE_RATE_MAX)
  if (rate < service.rate) note('rate', name)
  if (from === 'rabbitmq' && service.handler) note('handlerKey', name)
  if (isSource(service) && key) note(`${to}Key`, name)
  if (!isSource(service) && canFail(service) && retry.retries)
    note(to === 'rabbitmq' ? 'retryLater' : 'retryInPlace', name)
  const dead = deadLettersOf(to, service)
  if (dead) note(to === 'activemq' ? 'brokersDead' : 'ownDead', dead.name)
  return { ...service, rate, options, inputs: /** @type {Place[]} */ ([]) }
}

/**
 * A name that every broker takes, and that means nothing special to one.
 * @param {string} name
 */
const slug = (name) =>
  name
    // The blanks of a routing key, such as `{info|error}`.
    .replace(/\.?\{[^{}]*\}/g, '')
    .replace(/[^\w.-]+/g, '-')
    .replace(/^([_.-]|amq\.|ActiveMQ\.|VirtualTopic\.|Consumer\.)+|[.-]+$/g, '')
    .slice(0, 50) || 'messages'

/**
 * Returns a function that gives out each name only once.
 * @param {AddNote} note
 * @param {(name: string) => boolean} isValid
 */
function namer(note, isValid) {
  const taken = new Set()
  // To Kafka, `a.b` and `a_b` collide.
  const keyOf = (/** @type {string} */ name) => name.replaceAll('_', '.')
  return (/** @type {string} */ wanted) => {
    let name = isValid(wanted) ? wanted : slug(wanted)
    for (let number = 2; taken.has(keyOf(name)); number++) name = `${slug(wanted)}-${number}`
    taken.add(keyOf(name))
    if (name !== wanted) note('renamed', `${wanted} → ${name}`)
    return name
  }
}

/** Collects what the other broker has to declare. */
class Target {
  /** @type {{ topic: string, partitions: number }[]} */
  topics = []
  /** @type {object[]} */
  exchanges = []
  /** @type {object[]} */
  queues = []
  /** @type {object[]} */
  bindings = []

  /**
   * @param {Broker} broker
   * @param {AddNote} note
   */
  constructor(broker, note) {
    this.broker = broker
    this.note = note
    this.free = namer(note, (name) => broker !== 'kafka' && /^[\p{L}\d-]{1,50}$/u.test(name))
  }

  /**
   * Returns where to send, and what each subscription reads.
   * @param {Flow} flow
   * @returns {{ output: Place, inputs: Place[] }}
   */
  add({ name: wanted, subscriptions }) {
    const { broker, note } = this
    const name = this.free(wanted)
    const lasting = subscriptions.filter(({ isTemporary }) => !isTemporary)
    /**
     * @param {Place['kind']} kind
     * @param {string} noted
     */
    const onePlace = (kind, noted) => {
      note(noted, name)
      return { output: { kind, name }, inputs: subscriptions.map(() => ({ kind, name })) }
    }
    if (broker === 'kafka') {
      const members = subscriptions.map(({ readers }) => readers.reduce((sum, { instances }) => sum + instances, 0))
      this.topics.push({ topic: name, partitions: Math.max(3, ...members) })
      for (const { readers, isTemporary } of subscriptions) if (isTemporary) note('temporary', readers[0].name)
      return onePlace('topic', 'topic')
    }
    if (subscriptions.length <= 1 && lasting.length === subscriptions.length) {
      this.queues.push({ name })
      return onePlace('queue', 'queue')
    }
    if (broker === 'activemq' && !lasting.length) return onePlace('topic', 'jmsTopic')
    /** @type {Place} */
    const output = broker === 'rabbitmq' ? { kind: 'exchange', name } : { kind: 'topic', name: `VirtualTopic.${name}` }
    note(broker === 'rabbitmq' ? 'fanout' : 'virtual', output.name)
    this.exchanges.push({ name, type: 'fanout' })
    const consumerName = namer(
      () => {},
      () => false,
    )
    const inputs = subscriptions.map(({ readers, isTemporary }) => {
      if (isTemporary) return output
      const reader = consumerName(readers[0].name.replaceAll('.', '-'))
      const queue = broker === 'rabbitmq' ? this.free(`${name}.${reader}`) : `Consumer.${reader}.${output.name}`
      this.queues.push({ name: queue })
      this.bindings.push({ source: name, destination: queue })
      return /** @type {const} */ ({ kind: 'queue', name: queue })
    })
    return { output, inputs }
  }
}
