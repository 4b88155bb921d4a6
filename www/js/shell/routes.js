// The views, in the order of the navigation. To add one, create a file in js/views/ that defines a custom element, and
// add a line here, its name in both catalogues (`nav.<name>`), and an icon (a path in a box of 24). The view is loaded
// when it is first opened, and gets the route as its properties `param` (the part after the view's name) and `query`.
import { option } from '../app.js'

/**
 * @typedef {{ name: string, tag: string, load: () => Promise<unknown>, icon: string, isSimulated?: boolean }} ViewRoute
 *   isSimulated: the view has the Lab's brokers, and needs no open cluster
 */

/** @type {ViewRoute[]} */
const ALL = [
  {
    name: 'cluster',
    tag: 'tabmq-cluster',
    load: () => import('../views/network/network.js'),
    icon: 'M12 3v4M12 17v4M3 12h4M17 12h4M12 9a3 3 0 1 0 0 6 3 3 0 0 0 0-6z',
  },
  {
    name: 'topics',
    tag: 'tabmq-topics',
    load: () => import('../views/topics/topics.js'),
    icon: 'M4 6h16M4 12h16M4 18h10',
  },
  {
    name: 'records',
    tag: 'tabmq-records',
    load: () => import('../views/records/records.js'),
    icon: 'M5 4h14v16H5zM8 8h8M8 12h8M8 16h5',
  },
  {
    name: 'produce',
    tag: 'tabmq-produce',
    load: () => import('../views/produce/produce.js'),
    icon: 'M5 12h13M12 5l7 7-7 7',
  },
  {
    name: 'groups',
    tag: 'tabmq-groups',
    load: () => import('../views/groups/groups.js'),
    icon: 'M8 12a3 3 0 1 0 0-6 3 3 0 0 0 0 6zM16 12a3 3 0 1 0 0-6M3 19c0-3 2-5 5-5s5 2 5 5M16 14c3 0 5 2 5 5',
  },
  {
    name: 'transactions',
    tag: 'tabmq-transactions',
    load: () => import('../views/transactions/transactions.js'),
    icon: 'M7 4H4v16h3M17 4h3v16h-3M8 12l3 3 5-6',
  },
  { name: 'watch', tag: 'tabmq-watch', load: () => import('../views/charts/charts.js'), icon: 'M3 13h4l3-8 4 14 3-6h4' },
  {
    name: 'note',
    tag: 'tabmq-note',
    load: () => import('../views/note.js'),
    icon: 'M12 6c-2-1.5-5-2-8-1.5v13c3-.5 6 0 8 1.5 2-1.5 5-2 8-1.5v-13c-3-.5-6 0-8 1.5zM12 6v13',
  },
  {
    name: 'lessons',
    tag: 'tabmq-lessons',
    load: () => import('../views/learn/learn.js'),
    icon: 'M2 9l10-5 10 5-10 5zM6 11v5c3 3 9 3 12 0v-5',
    isSimulated: true,
  },
  {
    name: 'lab',
    tag: 'tabmq-lab',
    load: () => import('../views/lab/lab.js'),
    icon: 'M9 3h6M10 3v6l-5 10a1 1 0 0 0 1 2h12a1 1 0 0 0 1-2L14 9V3M7.5 15h9',
    isSimulated: true,
  },
  { name: 'code', tag: 'tabmq-code', load: () => import('../views/code/code.js'), icon: 'M9 6l-6 6 6 6M15 6l6 6-6 6' },
  {
    name: 'share',
    tag: 'tabmq-share',
    load: () => import('../views/share/share.js'),
    icon: 'M12 15V4M8 8l4-4 4 4M5 12v7h14v-7',
  },
]

const KAFKA_CLUSTER = { tag: 'tabmq-kafka-cluster', load: () => import('../views/network/kafka.js') }

/** A real Kafka cluster has no ring, and no experiments: they kill brokers. @type {ViewRoute[]} */
export const ROUTES =
  option('pipe') && option('source') !== 'lab'
    ? ALL.filter(({ name }) => name !== 'note').map((one) =>
        one.name === 'cluster' ? { ...one, ...KAFKA_CLUSTER } : one,
      )
    : ALL
