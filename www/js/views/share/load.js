// How much a scenario asks of the tab. A link that asks for more than a light load starts only when the visitor agrees.
import { LIGHT_LOAD, isLight, loadOf } from '../../services/model.js'

/** @typedef {import('../../setups/scenario.js').Scenario} Scenario */

const REPLICAS_MAX = 900
/** Exchanges, queues, bindings, policies and destinations together. */
const DEFINITIONS_MAX = 1000
/** If each message went to every queue. */
const COPIES_PER_SECOND_MAX = 2000

/**
 * @template Item
 * @param {Item[]} items
 * @param {(item: Item) => number} amountOf
 */
const sum = (items, amountOf) => items.reduce((total, item) => total + amountOf(item), 0)

/**
 * A reply or an output may repeat its input's body many times.
 * @param {import('../../services/types.js').Service} service
 */
const extraBodies = ({ text, options }) =>
  Math.max(0, `${text}${'reply' in options ? options.reply : ''}`.split('{body}').length - 2)

/** @param {Scenario} scenario */
export function isHeavy({ topics, rabbitmq, activemq, services }) {
  const ofQueues = [...rabbitmq, ...activemq].flatMap((setup) => setup.services)
  const all = [...services, ...ofQueues]
  const definitions =
    sum(rabbitmq, ({ definitions }) => 10 + sum(Object.values(definitions), (list) => list.length)) +
    sum(activemq, (setup) => setup.queues.length + setup.topics.length) +
    sum(ofQueues, ({ inputs, outputs }) => inputs.length + outputs.length)
  const queues = sum(rabbitmq, ({ definitions }) => definitions.queues.length) + ofQueues.length
  // A service creates the topics that the scenario does not declare.
  const replicas = new Map(
    services.flatMap(({ inputs, outputs, options }) =>
      [...inputs, ...outputs].map(({ name }) => [name, 3 * options.partitions]),
    ),
  )
  for (const one of topics) replicas.set(one.topic, one.partitions * one.replicas)
  return (
    sum([...replicas.values()], Number) > REPLICAS_MAX ||
    definitions > DEFINITIONS_MAX ||
    !isLight(all) ||
    loadOf(all).bytesPerSecond * (1 + sum(all, extraBodies)) > LIGHT_LOAD.bytesPerSecond ||
    loadOf(ofQueues).perSecond * queues > COPIES_PER_SECOND_MAX
  )
}

/**
 * @param {Scenario} scenario
 * @returns {Scenario}
 */
export function withClientsStopped(scenario) {
  /**
   * @template {{ services: object[] }} Setup
   * @param {Setup} setup
   * @returns {Setup}
   */
  const quiet = (setup) => ({ ...setup, services: setup.services.map((service) => ({ ...service, running: false })) })
  return { ...quiet(scenario), rabbitmq: scenario.rabbitmq.map(quiet), activemq: scenario.activemq.map(quiet) }
}
