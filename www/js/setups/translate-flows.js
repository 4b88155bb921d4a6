// Who gets whose messages in a system, whatever its broker.
import { delayOf } from '../services/delays.js'
import { VIRTUAL, deadLettersOf, groupOf, hasBlanks, isSamePlace, retryQueueOf } from '../services/model.js'

/**
 * @typedef {import('../services/types.js').Place} Place
 * @typedef {import('../services/types.js').Service} Service
 * @typedef {Pick<import('./scenario.js').Scenario, 'broker' | 'topics' | 'services' | 'rabbitmq' | 'activemq'>} Setups
 * @typedef {{ readers: Service[], inputs: Map<Service, Place>, isTemporary: boolean }} Subscription Its readers share
 *   one copy of each message. A temporary one exists for each instance, and only while that runs
 * @typedef {{ name: string, place: Place, subscriptions: Subscription[] }} Flow the messages that are sent to one place
 * @typedef {(kind: string, ...names: string[]) => void} AddNote
 */

/**
 * The services of its broker; for RabbitMQ, those of the first virtual host.
 * @param {Setups} scenario
 * @returns {Service[]}
 */
export const systemOf = (scenario) =>
  (scenario.broker === 'kafka' ? scenario : scenario[scenario.broker][0])?.services ?? []

/**
 * True for a place that only holds the delayed messages of handlers, which create it again when they need it.
 * @param {Setups} scenario
 * @param {string} name
 */
export const isForDelays = (scenario, name) =>
  delayOf(scenario.broker, name) !== null &&
  !systemOf(scenario).some(({ inputs, outputs }) => [...inputs, ...outputs].some((place) => place.name === name))

/**
 * @param {Setups} scenario
 * @param {AddNote} note called for anything that the flows leave out
 */
export function flowsOf(scenario, note) {
  const { broker } = scenario
  const services = systemOf(scenario)
  const reaches = broker === 'rabbitmq' ? amqpRouting(scenario, note) : plainRouting(scenario, note)
  /** @type {Flow[]} */
  const flows = []
  /** @type {Map<string, Subscription>} */
  const subscriptions = new Map()

  /** @param {Place} place */
  function flowTo(place) {
    const known = flows.find((one) => isSamePlace(one.place, place) && one.place.routingKey === place.routingKey)
    const name = [place.name.replace(/^VirtualTopic\./, ''), place.routingKey].filter(Boolean).join('.')
    return known ?? flows[flows.push({ name, place, subscriptions: [] }) - 1]
  }

  for (const { outputs } of services) outputs.forEach(flowTo)
  for (const place of services.flatMap((one) => deadLettersOf(broker, one) ?? [])) flowTo(place)

  const written = [...flows]
  for (const service of services)
    for (const input of service.inputs) {
      const hasPrivateQueue = broker !== 'kafka' && input.kind !== 'queue'
      const id = input.kind === 'queue' ? `queue ${input.name}` : `group ${groupOf(service)}`
      const isTemporary = hasPrivateQueue && !('durable' in service.options && service.options.durable)
      const feeding = written.filter(({ place }) => reaches(place, input))
      if (!feeding.length) note('unfed', service.name)
      for (const flow of feeding.length ? feeding : [flowTo(input)]) {
        const key = `${flows.indexOf(flow)} ${id}`
        /** @type {Subscription} */
        const subscription = subscriptions.get(key) ?? { readers: [], inputs: new Map(), isTemporary }
        if (!subscriptions.has(key)) flow.subscriptions.push(subscription)
        subscriptions.set(key, subscription)
        if (!subscription.readers.includes(service)) subscription.readers.push(service)
        subscription.inputs.set(service, input)
      }
    }

  return { flows, flowTo }
}

/**
 * @param {Setups} scenario
 * @param {AddNote} note
 * @returns {(output: Place, input: Place) => boolean}
 */
function plainRouting({ broker, topics, services }, note) {
  const used = services.flatMap(({ inputs, outputs }) => [...inputs, ...outputs].map(({ name }) => name))
  if (broker === 'kafka')
    for (const { topic, configs } of topics.filter(({ topic }) => used.includes(topic)))
      for (const name of Object.keys(configs))
        if (!/^(retention|segment)\./.test(name)) note('lost', `${name} (${topic})`)

  return (output, input) =>
    isSamePlace(output, input) ||
    (output.kind === 'topic' && input.kind === 'queue' && VIRTUAL.exec(input.name)?.[1] === output.name)
}

/**
 * The routing of RabbitMQ. Only the broker evaluates patterns and headers, so such a binding passes everything here.
 * @type {typeof plainRouting}
 */
function amqpRouting(scenario, note) {
  const [setup] = scenario.rabbitmq
  if (!setup) return isSamePlace
  const { exchanges, queues, bindings, policies } = setup.definitions
  const retryQueues = setup.services.flatMap((one) =>
    one.inputs.map((input) => retryQueueOf('rabbitmq', one, input)?.name),
  )
  for (const { name, arguments: given } of [...exchanges, ...queues])
    for (const [key, value] of Object.entries(given))
      if (!retryQueues.includes(name) && !isForDelays(scenario, name) && value !== 'classic')
        note('lost', `${key} (${name})`)
  for (const { name, definition } of policies) note('lost', ...Object.keys(definition).map((key) => `${key} (${name})`))

  /**
   * True if the routing key differs from message to message. A handler may choose one that its output leaves open.
   * @param {Place} output
   */
  const varies = (output) =>
    hasBlanks(output) ||
    (!output.routingKey &&
      setup.services.some(({ handler, outputs }) => handler && outputs.some((one) => isSamePlace(one, output))))

  /**
   * @param {string} exchange
   * @param {string | null} routingKey null if it varies
   */
  function passes(exchange, bindingKey = '', routingKey = '') {
    const type = exchanges.find(({ name }) => name === exchange)?.type ?? /^amq\.(.+)/.exec(exchange)?.[1] ?? 'topic'
    const isExact = type === 'direct' || (type === 'topic' && !/[*#]/.test(bindingKey))
    if (isExact && routingKey !== null) return bindingKey === routingKey
    if (type !== 'fanout' && bindingKey !== '#') note('filter', exchange)
    return true
  }

  return (output, input) => {
    const { kind, name } = output
    const routingKey = varies(output) ? null : output.routingKey
    if (kind === 'queue' || !name) return input.kind === 'queue' && input.name === (name || routingKey)
    const reached = new Set([name])
    for (const exchange of reached)
      for (const { source, destination, destination_type: type, routing_key: key } of bindings) {
        if (source !== exchange) continue
        const isInput = input.kind === 'queue' && type === 'queue' && destination === input.name
        if (isInput && passes(exchange, key, routingKey)) return true
        if (type === 'exchange' && passes(exchange, key, routingKey)) reached.add(destination)
      }
    return input.kind === 'exchange' && reached.has(input.name) && passes(input.name, input.routingKey, routingKey)
  }
}
