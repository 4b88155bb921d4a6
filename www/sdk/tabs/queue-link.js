// The interface through which tabmq/amqp uses a cluster's tab. tabmq/amqp is bundled by itself, so it can't import the
// cluster's classes.
import { JOURNAL_TOPIC, PACKAGE_VERSION, hasAuthorizer, restored } from '../base/index.js'
import { refusesBlobs, trusted } from '../platform/index.js'
import { workerOn } from './client-hosts.js'

/**
 * @param {import('./cluster-tab.js').ClusterTab} cluster
 * @param {import('../events/feed.js').Feed} feed
 * @param {import('./ownership.js').Ownership | import('./websocket-join.js').WebSocketJoin} ownership
 * @returns {import('../amqp/messages.js').Link}
 */
export function queueLink(cluster, feed, ownership) {
  const tab = ownership.host
  // The queue server is worker 0 of this tab. Lent clients count from 1.
  const worker = workerOn(tab, 0)
  let resets = 0
  let isSeparate = false
  const unstoredDefaults = 'defaults' in ownership ? ownership.defaults : undefined
  let servers = cluster.bootstrapServers()
  // A new owner may name this tab as the host before it knows its brokers, and a server without any would load for
  // ever.
  const refreshServers = () => cluster.model.brokers.size > 0 && (servers = cluster.bootstrapServers())
  feed.watch(({ type }) => type === 'ownerGone' && refreshServers())
  /** @param {() => void} listener */
  const onReset = (listener) =>
    feed.watch(({ type, topic }) => type === 'topicDeleted' && topic === JOURNAL_TOPIC && listener())
  onReset(() => resets++)
  return {
    version: PACKAGE_VERSION,
    tab,
    worker,
    neverHosts: !('loadQueues' in ownership),
    closed: cluster.closed,
    receive: undefined,
    post: (message, port) => ownership.toQueues(message, port),
    watch: (changed) =>
      feed.watch(({ type }) => /^owner(Changed|Gone|Failed)$/.test(type) && changed(type === 'ownerChanged')),
    storageProblem: () => feed.model.storageProblem(),
    resets: () => resets,
    onReset,
    storedAs: 'storedAs' in ownership ? ownership.storedAs : undefined,
    get rabbitmqVersion() {
      return 'rabbitmqVersion' in ownership ? ownership.rabbitmqVersion : undefined
    },
    // The queue server is not checked by the authorizer, so it must not pass topics on to its clients.
    get isSeparate() {
      return isSeparate || hasAuthorizer((ownership.settings ?? unstoredDefaults)?.config)
    },
    set isSeparate(value) {
      isSeparate = value
    },
    isDeleted: () => 'isDeleted' in ownership && ownership.isDeleted,
    journal() {
      refreshServers()
      return { servers }
    },
    connect: (host, port, end) => ownership.connect(host, port, worker, end),
    disconnect: () => cluster.closed.aborted || ownership.workerEnded(worker, false),
    restored,
    trusted,
    refusesBlobs,
  }
}
