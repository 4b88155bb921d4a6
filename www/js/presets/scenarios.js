// The presets, in the format of a link (setups/scenario.js). Each one for RabbitMQ has a virtual host of its own.
import { CONFIG, SERVICES, TOPIC } from '../demo.js'
import { CAFE } from '../queues/cafe.js'
import { read } from '../setups/scenario.js'

/**
 * @param {string} vhost
 * @param {object} setup
 * @param {object[]} samples the form begins with the first
 */
const rabbitmq = (vhost, setup, ...samples) => ({
  rabbitmq: [{ vhost, ...setup, composer: samples[0], samples: samples.length > 1 ? samples : [] }],
})

/**
 * A consumer with a temporary queue.
 * @param {string} name
 * @param {string} exchange
 * @param {string[]} keys
 */
const subscriber = (name, exchange, ...keys) => ({
  name,
  queue: null,
  bindings: keys.map((key) => ({ exchange, key })),
  prefetch: 0,
  ack: 'auto',
  workMs: 500,
})

/**
 * @param {string} key
 * @param {string} text
 */
const forecast = (key, text) => ({ exchange: 'weather', key, text })

/**
 * By broker and id, in the order of the menu.
 * @type {Record<'kafka' | 'rabbitmq' | 'activemq', Record<string, object>>}
 */
const PRESETS = {
  kafka: {
    cafe: {
      topics: [{ topic: TOPIC, partitions: 3, configs: CONFIG }],
      services: SERVICES,
      shown: TOPIC,
    },
    tasks: {
      topics: [{ topic: 'photos', configs: CONFIG }],
      services: [
        { name: 'camera', rate: 0.6, text: 'photo {n}', outputs: [{ name: 'photos' }] },
        { name: 'photo-worker', instances: 3, inputs: [{ name: 'photos' }], workMs: 4000, options: { kind: 'share' } },
      ],
      shown: 'photos',
    },
  },
  rabbitmq: {
    hello: rabbitmq(
      'hello-world',
      {
        definitions: { queues: [{ name: 'greetings' }] },
        consumers: [{ name: 'receiver', queue: 'greetings', prefetch: 0, ack: 'auto', workMs: 0 }],
      },
      { key: 'greetings', text: 'hello', persistent: false },
    ),
    work: rabbitmq(
      'work-queue',
      {
        definitions: { queues: [{ name: 'tasks' }] },
        consumers: [
          { name: 'fast-worker', queue: 'tasks', workMs: 1500 },
          { name: 'slow-worker', queue: 'tasks', workMs: 5000 },
        ],
        producers: [{ name: 'dispatcher', message: { key: 'tasks', text: 'task {n}' }, everyMs: 1500 }],
      },
      { key: 'tasks', text: 'my task' },
    ),
    fanout: rabbitmq(
      'publish-subscribe',
      {
        definitions: { exchanges: [{ name: 'news', type: 'fanout' }] },
        consumers: [subscriber('website', 'news', ''), subscriber('newsletter', 'news', '')],
      },
      { exchange: 'news', text: 'we are open', persistent: false },
    ),
    routing: rabbitmq(
      'routing',
      {
        definitions: { exchanges: [{ name: 'logs', type: 'direct' }] },
        consumers: [subscriber('pager', 'logs', 'error'), subscriber('console', 'logs', 'info', 'warning', 'error')],
      },
      { exchange: 'logs', key: 'error', text: 'disk full' },
      { exchange: 'logs', key: 'info', text: 'started' },
      { exchange: 'logs', key: 'debug', text: 'details' },
    ),
    topics: rabbitmq(
      'topics',
      {
        definitions: { exchanges: [{ name: 'weather', type: 'topic' }] },
        consumers: [subscriber('korea-desk', 'weather', 'korea.#'), subscriber('rain-desk', 'weather', '*.*.rain')],
      },
      forecast('korea.seoul.rain', 'rain in Seoul'),
      forecast('korea.busan.sun', 'sun in Busan'),
      forecast('norway.oslo.rain', 'rain in Oslo'),
    ),
    rpc: rabbitmq(
      'rpc',
      {
        definitions: { queues: [{ name: 'requests' }] },
        consumers: [{ name: 'server', queue: 'requests', workMs: 1500, reply: 'Hello, {body}!' }],
      },
      { key: 'requests', text: 'Ann', awaitsReply: true, persistent: false },
    ),
    cafe: { rabbitmq: [CAFE.rabbitmq] },
  },
  activemq: {
    cafe: { activemq: [CAFE.activemq] },
  },
}

/** @param {keyof typeof PRESETS} broker */
export const presetsOf = (broker) =>
  Object.entries(PRESETS[broker]).map(([id, json]) => ({
    id,
    scenario: read({ brokers: 3, broker, ...json }).scenario,
  }))
