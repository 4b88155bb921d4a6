// The views, and the entries that lead to them. To add a view, create a file in js/views/ that defines a custom
// element, and add a line here and its name to both catalogues (`nav.<name>`). The view is loaded when it is first
// opened, and gets the route as its properties `param` (the part after the view's name) and `query`.
import { option } from '../app.js'
import { host } from '../host.js'
import { BROKERS } from './broker.js'

/**
 * @typedef {import('./broker.js').Broker} Broker
 * @typedef {object} ViewRoute
 * @property {string} entry
 * @property {string} tag
 * @property {() => Promise<unknown>} load
 * @property {string} [broker] whose view it is; Kafka's by default. With `each`, the address names the broker
 *   (`#/code/rabbitmq`), and each broker gets an element of its own, with the property `broker`
 * @property {boolean} [isSimulated] the view has the Lab's brokers, and needs no open cluster
 * @property {boolean} [fills] the view has the window's whole width and height
 */

/** Share is a dialog, so it has no view. */
export const ENTRIES = host?.mode === 'devtools' ? ['play', 'inspect'] : ['play', 'learn', 'inspect', 'code', 'share']

const isPiped = Boolean(option('pipe')) && option('source') !== 'lab'
const learn = {
  entry: 'learn',
  tag: 'tabmq-learn',
  load: () => import('../views/learn/learn.js'),
  isSimulated: true,
  fills: true,
}

/** By their names in the address. @type {Map<string, ViewRoute>} */
export const ROUTES = new Map(
  Object.entries({
    play: { entry: 'play', tag: 'tabmq-play', load: () => import('../views/play/play.js'), fills: true },
    rabbitmq: {
      entry: 'play',
      broker: 'rabbitmq',
      tag: 'tabmq-rabbitmq',
      load: () => import('../views/queues/play.js'),
      fills: true,
    },
    activemq: {
      entry: 'play',
      broker: 'activemq',
      tag: 'tabmq-activemq',
      load: () => import('../views/queues/jms/play.js'),
      fills: true,
    },
    map: { entry: 'play', broker: 'each', tag: 'tabmq-map', load: () => import('../views/map/map.js'), fills: true },
    produce: { entry: 'play', tag: 'tabmq-produce', load: () => import('../views/produce/produce.js') },
    learn,
    lessons: learn,
    lab: { ...learn, tag: 'tabmq-lab', load: () => import('../views/lab/lab.js') },
    traffic: {
      entry: 'inspect',
      broker: 'each',
      tag: 'tabmq-traffic',
      load: () => import('../views/traffic/traffic.js'),
    },
    topics: { entry: 'inspect', tag: 'tabmq-topics', load: () => import('../views/topics/topics.js') },
    records: { entry: 'inspect', tag: 'tabmq-records', load: () => import('../views/records/records.js') },
    groups: { entry: 'inspect', tag: 'tabmq-groups', load: () => import('../views/groups/groups.js') },
    schemas: { entry: 'inspect', tag: 'tabmq-schemas', load: () => import('../views/schemas/schemas.js') },
    transactions: {
      entry: 'inspect',
      tag: 'tabmq-transactions',
      load: () => import('../views/transactions/transactions.js'),
    },
    exchanges: {
      entry: 'inspect',
      broker: 'rabbitmq',
      tag: 'tabmq-exchanges',
      load: () => import('../views/queues/exchanges.js'),
    },
    queues: {
      entry: 'inspect',
      broker: 'rabbitmq',
      tag: 'tabmq-queues',
      load: () => import('../views/queues/queues.js'),
    },
    destinations: {
      entry: 'inspect',
      broker: 'activemq',
      tag: 'tabmq-destinations',
      load: () => import('../views/queues/jms/destinations.js'),
    },
    subscriptions: {
      entry: 'inspect',
      broker: 'activemq',
      tag: 'tabmq-jms-topics',
      load: () => import('../views/queues/jms/topics.js'),
    },
    charts: { entry: 'inspect', tag: 'tabmq-charts', load: () => import('../views/charts/charts.js') },
    // The page cannot see the links between real Kafka brokers.
    network: isPiped
      ? { entry: 'inspect', tag: 'tabmq-kafka-cluster', load: () => import('../views/network/kafka.js') }
      : { entry: 'inspect', tag: 'tabmq-network', load: () => import('../views/network/network.js') },
    code: {
      entry: 'code',
      broker: 'each',
      tag: 'tabmq-code',
      load: () => import('../views/code/code.js'),
      fills: true,
    },
  }).filter(([, { entry }]) => ENTRIES.includes(entry)),
)

/**
 * The tabs of Inspect. A tab with several views opens at the first, and shows the others beside it.
 * @type {Record<Broker, { label: string, views: string[] }[]>}
 */
export const TABS = {
  kafka: [
    { label: 'nav.traffic', views: ['traffic'] },
    { label: 'nav.topics', views: ['topics'] },
    { label: 'nav.records', views: ['records'] },
    { label: 'nav.groups', views: ['groups'] },
    { label: 'nav.schemas', views: ['schemas'] },
    { label: 'nav.cluster', views: ['network', 'charts', 'transactions'] },
  ],
  rabbitmq: [
    { label: 'nav.traffic', views: ['traffic/rabbitmq'] },
    { label: 'nav.queues', views: ['queues'] },
    { label: 'nav.exchanges', views: ['exchanges'] },
  ],
  activemq: [
    { label: 'nav.traffic', views: ['traffic/activemq'] },
    { label: 'nav.queues', views: ['destinations'] },
    { label: 'nav.topics', views: ['subscriptions'] },
  ],
}

/** The broker that an address names; undefined for the course. @param {ViewRoute} view @param {string} param */
export function brokerOf(view, param) {
  if (view.isSimulated) return undefined
  const named = view.broker === 'each' ? param.split('/')[0] : view.broker
  return BROKERS.find((one) => one === named) ?? 'kafka'
}
