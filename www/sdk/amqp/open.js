// `openQueues`, for a cluster and for a journal in a Kafka cluster that tabmq does not run.
import { PACKAGE_VERSION, QUEUE_LINK, TabmqOptionError, flattened, otherScript } from '../base/index.js'
import { checkJournalOptions, checkOptions } from './options.js'
import { Queues } from './queues.js'

/** @typedef {import('./messages.js').Link} Link */

/**
 * @param {unknown} cluster
 * @returns {Link | undefined}
 */
export const linkOf = (cluster) => Object(cluster)[QUEUE_LINK]

/**
 * @param {unknown} cluster
 * @param {unknown} [given]
 */
export async function openOnCluster(cluster, given = {}) {
  const link = linkOf(cluster)
  if (!link && 'journal' in Object(cluster))
    throw new TabmqOptionError('journal', 'works in Node only, because a page has no TCP')
  if (!link) throw new TabmqOptionError('cluster', 'must be what createCluster or joinCluster of this tabmq has given')
  let options
  try {
    if (link.version !== PACKAGE_VERSION) throw new TabmqOptionError('cluster', otherScript('amqp.js'))
    options = checkOptions(given)
  } catch (error) {
    throw link.restored(flattened(error))
  }
  return Queues.open(link, options)
}

/**
 * @param {unknown} given
 * @param {Link['restored']} restored rebuilds an error with the classes that 'tabmq' exports
 */
export async function openOnJournal(given, restored) {
  let checked
  try {
    checked = checkJournalOptions(given)
  } catch (error) {
    throw restored(flattened(error))
  }
  return Queues.open(standaloneLink(checked, restored), checked.options)
}

/**
 * The link of a process that is its own host, and has no cluster.
 * @param {ReturnType<typeof checkJournalOptions>} checked
 * @param {Link['restored']} restored
 * @returns {Link}
 */
function standaloneLink({ journal, isStandby, sessionTimeout, rabbitmqVersion, host, options }, restored) {
  const sharing = { isStandby, hasStarted: false, host }
  const tab = '/process'
  /** @type {Link} */
  const link = {
    version: PACKAGE_VERSION,
    tab,
    closed: new AbortController().signal,
    receive: undefined,
    post(message, port) {
      if (message.type === 'leave' || message.type === 'done' || message.type === 'pong') return
      /** @type {import('./messages.js').Incoming} */
      const incoming =
        message.type === 'join'
          ? { type: 'route', host: tab, mode: undefined, step: 0 }
          : 'to' in message
            ? message
            : { ...message, from: tab }
      Promise.resolve().then(() => link.receive?.(incoming, port))
    },
    watch: () => () => {},
    sharing,
    rabbitmqVersion,
    journal() {
      // Only the first start may be refused. Later, nobody would be there to correct it.
      const isFirst = !sharing.hasStarted
      const [definitions, refusesGuest] = isFirst
        ? [options.definitions, host?.refusesGuest ?? false]
        : [undefined, false]
      return {
        ...journal,
        sharing: { isStandby, sessionTimeout, definitions, refusesGuest, isPatient: isStandby && !isFirst },
      }
    },
    connect() {
      throw new Error('The worker connects by TCP')
    },
    disconnect() {},
    restored,
  }
  return link
}
