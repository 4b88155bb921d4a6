// Which broker's Traffic a page opens with when it shows the cluster of an app.
import { app } from '../../app.js'
import { host } from '../../host.js'
import { broker, pathOf } from '../../shell/broker.js'
import { endOf } from '../../state/lag.js'

/** @typedef {import('../../shell/broker.js').Broker} Broker */

/**
 * The levels of evidence that the app uses a broker, from the weakest: none, it has data, it had traffic earlier, it
 * has a client now, it has traffic now, or it has an outbox, whose unsent changes come first.
 */
const NOTHING = 0
const STORED = 1
const EARLIER = 2
const CONNECTED = 3
const ACTIVE = 4
const OUTBOX = 5
/** The first view does not wait longer for the queue server, in ms. */
const WAIT_MS = 2000
const EVERY_MS = 700

/**
 * Guesses which broker the app uses. It starts no queue server in a cluster that has none.
 * @returns {Promise<Broker>}
 */
export async function brokerInUse() {
  return bestOf(await gatherEvidence())
}

/**
 * Goes to the Traffic of another broker if the app begins to use that one. It ends when a client of the queues has
 * traffic, and when the user clicks or types in the page.
 */
export function followApp() {
  const ended = new AbortController()
  const stop = () => ended.abort()
  const { signal } = ended
  for (const type of ['click', 'input']) document.addEventListener(type, stop, { capture: true, signal })
  host?.signal.addEventListener('abort', stop, { signal })
  let { hash } = location
  const isWanted = () => !signal.aborted && location.hash === hash
  let kafkaBefore = NOTHING
  async function poll() {
    const evidence = isWanted() && (await gatherEvidence())
    if (!evidence || !isWanted()) return stop()
    const best = bestOf(evidence)
    // If Kafka's traffic begins together with that of a queue's client, it comes from a stream, so it does not count.
    const shown = broker() === 'kafka' ? Math.min(kafkaBefore, evidence.kafka) : evidence[broker()]
    kafkaBefore = evidence.kafka
    if (best !== broker() && evidence[best] > shown) location.replace((hash = `#/${pathOf('traffic', best)}`))
    if (broker() !== 'kafka' && evidence[broker()] === ACTIVE) stop()
    else setTimeout(poll, EVERY_MS)
  }
  setTimeout(poll, EVERY_MS)
}

/**
 * The broker with the strongest evidence. In a tie the queues win, as a stream's messages are also Kafka's records.
 * @param {Record<Broker, number>} evidence
 * @returns {Broker}
 */
function bestOf(evidence) {
  const best = Math.max(...Object.values(evidence))
  if (best === NOTHING) return 'kafka'
  return evidence.rabbitmq === best ? 'rabbitmq' : evidence.activemq === best ? 'activemq' : 'kafka'
}

/** @returns {Promise<Record<Broker, number>>} */
async function gatherEvidence() {
  const none = { rabbitmq: NOTHING, activemq: NOTHING }
  const hasQueues = app.source.can('queues') && app.store.model.topics.has('__queues')
  /** @type {Promise<typeof none>} */
  const late = new Promise((resolve) => setTimeout(resolve, WAIT_MS, none))
  const queues = hasQueues ? await Promise.race([queueEvidence().catch(() => none), late]) : none
  return { ...queues, kafka: kafkaEvidence() }
}

function kafkaEvidence() {
  const { store } = app
  const topics = /** @type {string[]} */ (store.userTopics())
  const members = [...store.model.groups.values()].flatMap(({ members }) => members)
  if (members.some(({ clientId }) => clientId === 'tabmq-upstream')) return OUTBOX
  if (topics.some((topic) => store.rate(`records/${topic}`) > 0)) return ACTIVE
  if (members.length) return CONNECTED
  if (topics.some((topic) => store.sources.partitions(topic).some(endOf))) return EARLIER
  return topics.length ? STORED : NOTHING
}

async function queueEvidence() {
  const [{ server }, { askCounts, isJms }] = await Promise.all([
    import('../../queues/server.js'),
    import('../../queues/traffic-counts.js'),
  ])
  if (server.waitsForUser) return { rabbitmq: NOTHING, activemq: NOTHING }
  const { clients, queues, amqp, jms } = await askCounts()
  /** @param {boolean} ofJms */
  const evidenceOf = (ofJms) => {
    const connected = clients.filter((client) => client.protocol && !client.closed_at && isJms(client) === ofJms)
    const { published, delivered } = ofJms ? jms : amqp
    if (connected.length) return published + delivered ? ACTIVE : CONNECTED
    if (published + delivered) return EARLIER
    return queues.some(({ topics }) => Boolean(topics) === ofJms) ? STORED : NOTHING
  }
  return { rabbitmq: evidenceOf(false), activemq: evidenceOf(true) }
}
