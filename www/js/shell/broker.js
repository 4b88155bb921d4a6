// The broker whose views the page shows. The address decides it: each view of Play, Inspect and Code belongs to one
// broker. The choice is also stored, for the addresses that name no broker, such as a lesson's.
import { app, isEmbedded } from '../app.js'
import { store, stored } from '../kit/settings.js'

/** @typedef {'kafka' | 'rabbitmq' | 'activemq'} Broker */

/** @type {Broker[]} */
export const BROKERS = ['kafka', 'rabbitmq', 'activemq']
/** @type {Record<Broker, string>} */
export const BROKER_NAMES = { kafka: 'Kafka', rabbitmq: 'RabbitMQ', activemq: 'ActiveMQ' }

/** @type {Broker | undefined} */
let chosen

/**
 * Always Kafka for a source without queues.
 * @returns {Broker}
 */
export function broker() {
  if (app.source && !app.source.can('queues')) return 'kafka'
  return (chosen ??= BROKERS.find((one) => !isEmbedded() && one === stored('broker')) ?? 'kafka')
}

/**
 * The shell calls this for each address. To show another broker, navigate to one of its views.
 * @param {Broker} wanted
 */
export function chooseBroker(wanted) {
  const before = broker()
  chosen = wanted
  if (broker() === before) return
  if (!isEmbedded()) store('broker', wanted)
}

/**
 * The path of a view that all brokers have, such as `code/rabbitmq`.
 * @param {'play' | 'map' | 'traffic' | 'code'} view
 * @param {Broker} of
 */
export const pathOf = (view, of = broker()) => (of === 'kafka' ? view : view === 'play' ? of : `${view}/${of}`)

/** @param {Broker} [of] */
export const playAddress = (of) => `#/${pathOf('play', of)}`
