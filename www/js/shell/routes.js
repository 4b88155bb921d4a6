// The views, and the five entries that lead to them. To add a view, create a file in js/views/ that defines a custom
// element, and add a line here and its name to both catalogues (`nav.<name>`). The view is loaded when it is first
// opened, and gets the route as its properties `param` (the part after the view's name) and `query`.
import { option } from '../app.js'
import { host } from '../host.js'

/**
 * @typedef {object} ViewRoute
 * @property {string} entry
 * @property {string} tag
 * @property {() => Promise<unknown>} load
 * @property {boolean} [isSimulated] the view has the Lab's brokers, and needs no open cluster
 * @property {boolean} [fills] the view has the window's whole width and height
 */

export const ENTRIES = host?.mode === 'devtools' ? ['play', 'inspect'] : ['play', 'learn', 'inspect', 'code', 'share']

const isKafka = Boolean(option('pipe')) && option('source') !== 'lab'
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
    rabbitmq: { entry: 'play', tag: 'tabmq-rabbitmq', load: () => import('../views/queues/play.js'), fills: true },
    activemq: { entry: 'play', tag: 'tabmq-activemq', load: () => import('../views/queues/jms/play.js'), fills: true },
    produce: { entry: 'play', tag: 'tabmq-produce', load: () => import('../views/produce/produce.js') },
    learn,
    lessons: learn,
    lab: { ...learn, tag: 'tabmq-lab', load: () => import('../views/lab/lab.js') },
    topics: { entry: 'inspect', tag: 'tabmq-topics', load: () => import('../views/topics/topics.js') },
    records: { entry: 'inspect', tag: 'tabmq-records', load: () => import('../views/records/records.js') },
    groups: { entry: 'inspect', tag: 'tabmq-groups', load: () => import('../views/groups/groups.js') },
    transactions: {
      entry: 'inspect',
      tag: 'tabmq-transactions',
      load: () => import('../views/transactions/transactions.js'),
    },
    exchanges: { entry: 'inspect', tag: 'tabmq-exchanges', load: () => import('../views/queues/exchanges.js') },
    queues: { entry: 'inspect', tag: 'tabmq-queues', load: () => import('../views/queues/queues.js') },
    destinations: {
      entry: 'inspect',
      tag: 'tabmq-destinations',
      load: () => import('../views/queues/jms/destinations.js'),
    },
    charts: { entry: 'inspect', tag: 'tabmq-charts', load: () => import('../views/charts/charts.js') },
    // The page cannot see the links between real Kafka brokers.
    network: isKafka
      ? { entry: 'inspect', tag: 'tabmq-kafka-cluster', load: () => import('../views/network/kafka.js') }
      : { entry: 'inspect', tag: 'tabmq-network', load: () => import('../views/network/network.js') },
    code: { entry: 'code', tag: 'tabmq-code', load: () => import('../views/code/code.js') },
    share: { entry: 'share', tag: 'tabmq-share', load: () => import('../views/share/share.js') },
  }).filter(([, { entry }]) => ENTRIES.includes(entry)),
)

export const PRODUCTS = ['Kafka', 'RabbitMQ', 'ActiveMQ']
/** The addresses of a switch, in the order of `PRODUCTS`: of Play, and of Code. */
export const SWITCHES = [
  ['play', 'rabbitmq', 'activemq'],
  ['code', 'code/rabbitmq'],
]

/** The views of Inspect, in the order of its tabs. */
export const TABS = [...ROUTES].filter(([, { entry }]) => entry === 'inspect').map(([name]) => name)
