// How much a scenario asks of the tab. A link that asks for more than a light load starts only when the visitor agrees.
import { LIGHT_LOAD } from '../../work/saved.js'

/** @typedef {import('./scenario.js').Scenario} Scenario */

const REPLICAS_MAX = 900
/** Exchanges, queues, bindings, policies and destinations together. */
const DEFINITIONS_MAX = 1000
/** The clients on the page's own thread, and what their producers send. */
const PAGE_CLIENTS_MAX = 60
const PAGE_MESSAGES_PER_SECOND_MAX = 50
/** If each message went to every queue. */
const COPIES_PER_SECOND_MAX = 2000

/** @template Item @param {Item[]} items @param {(item: Item) => number} amountOf */
const sum = (items, amountOf) => items.reduce((total, item) => total + amountOf(item), 0)
/** @template {{ running: boolean }} Client @param {Client[]} clients */
const running = (clients) => clients.filter((client) => client.running)

/** @param {Scenario} scenario */
export function isHeavy({ topics, rabbitmq, activemq, ...kafka }) {
  const [generators, producers] = [running(kafka.generators), running(kafka.producers)]
  const setups = [...rabbitmq, ...activemq]
  /** @param {(typeof setups)[number]} setup */
  const rateOf = (setup) =>
    sum(
      setup.producers.map(({ everyMs, running }) => (running ? 1000 / everyMs : 0)),
      Number,
    )
  /** A reply may repeat the request's body many times. @param {(typeof setups)[number]} setup */
  const bytesOf = ({ producers, consumers }) =>
    sum(
      producers.map(({ everyMs, running, message }) => (running ? (1000 / everyMs) * message.text.length : 0)),
      Number,
    ) *
    (1 +
      sum(
        consumers.map(({ reply }) => (reply ?? '').split('{body}').length - 1),
        Number,
      ))
  const definitions =
    sum(rabbitmq, ({ definitions }) => 10 + sum(Object.values(definitions), (list) => list.length)) +
    sum(activemq, (setup) => setup.queues.length + setup.topics.length)
  const queues =
    sum(rabbitmq, ({ definitions }) => definitions.queues.length) + sum(setups, (one) => one.consumers.length)
  return (
    sum(topics, ({ partitions, replicas }) => partitions * replicas) > REPLICAS_MAX ||
    definitions > DEFINITIONS_MAX ||
    running(kafka.members).length + sum(generators, (one) => one.producers) > LIGHT_LOAD.workers ||
    sum(generators, ({ rate }) => rate) > LIGHT_LOAD.recordsPerSecond ||
    sum(generators, ({ rate, size }) => rate * size) + sum(setups, bytesOf) > LIGHT_LOAD.bytesPerSecond ||
    producers.length + sum(setups, (one) => one.consumers.length + one.producers.length) > PAGE_CLIENTS_MAX ||
    sum(producers, ({ intervalMs }) => 1000 / intervalMs) + sum(setups, rateOf) > PAGE_MESSAGES_PER_SECOND_MAX ||
    sum(setups, rateOf) * queues > COPIES_PER_SECOND_MAX
  )
}

/** @param {Scenario} scenario @returns {Scenario} */
export function withClientsStopped(scenario) {
  /** @template {{ running: boolean }} Client @param {Client[]} clients */
  const stopped = (clients) => clients.map((client) => ({ ...client, running: false }))
  /** @template {Scenario['rabbitmq' | 'activemq'][number]} Setup @param {Setup} setup @returns {Setup} */
  const quiet = (setup) => ({
    ...setup,
    consumers: setup.consumers.map((client) => ({ ...client, running: false })),
    producers: setup.producers.map((client) => ({ ...client, running: false })),
  })
  return {
    ...scenario,
    demo: false,
    generators: stopped(scenario.generators),
    members: stopped(scenario.members),
    producers: stopped(scenario.producers),
    rabbitmq: scenario.rabbitmq.map(quiet),
    activemq: scenario.activemq.map(quiet),
  }
}
