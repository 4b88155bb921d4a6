// Which broker's Traffic a page opens with when it shows the cluster of an app.
import { app } from '../../app.js'
import { host } from '../../host.js'
import { broker, pathOf } from '../../shell/broker.js'
import { endOf } from '../../state/lag.js'

/** @typedef {import('../../shell/broker.js').Broker} Broker */

/**
 * How sure it is that the app uses a broker: it has data, had traffic earlier, has a client now, or has traffic now.
 */
const NOTHING = 0
const STORED = 1
const EARLIER = 2
const CONNECTED = 3
const ACTIVE = 4
/** The first view does not wait longer for the queue server, in ms. */
const WAIT_MS = 2000
const EVERY_MS = 700

/**
 * It starts no queue server in a cluster that has none.
 * @returns {Promise<Broker>}
 */
export async function brokerInUse() {
  return bestOf(await signs())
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
  async function look() {
    const found = isWanted() && (await signs())
    if (!found || !isWanted()) return stop()
    const best = bestOf(found)
    // Kafka's traffic that has begun together with that of a queue's client is that of a stream.
    const shown = broker() === 'kafka' ? Math.min(kafkaBefore, found.kafka) : found[broker()]
    kafkaBefore = found.kafka
    if (best !== broker() && found[best] > shown) location.replace((hash = `#/${pathOf('traffic', best)}`))
    if (broker() !== 'kafka' && found[broker()] === ACTIVE) stop()
    else setTimeout(look, EVERY_MS)
  }
  setTimeout(look, EVERY_MS)
}

/**
 * Of equals, the queues win, because a stream's messages are also Kafka's records.
 * @param {Record<Broker, number>} found
 * @returns {Broker}
 */
function bestOf(found) {
  const best = Math.max(...Object.values(found))
  if (best === NOTHING) return 'kafka'
  return found.rabbitmq === best ? 'rabbitmq' : found.activemq === best ? 'activemq' : 'kafka'
}

/** @returns {Promise<Record<Broker, number>>} */
async function signs() {
  const none = { rabbitmq: NOTHING, activemq: NOTHING }
  const hasQueues = app.source.can('queues') && app.store.model.topics.has('__queues')
  /** @type {Promise<typeof none>} */
  const late = new Promise((resolve) => setTimeout(resolve, WAIT_MS, none))
  const queues = hasQueues ? await Promise.race([queueSigns().catch(() => none), late]) : none
  return { ...queues, kafka: kafkaSign() }
}

function kafkaSign() {
  const { store } = app
  const topics = /** @type {string[]} */ (store.userTopics())
  if (topics.some((topic) => store.rate(`records/${topic}`) > 0)) return ACTIVE
  if ([...store.model.groups.values()].some(({ members }) => members.length)) return CONNECTED
  if (topics.some((topic) => store.sources.partitions(topic).some(endOf))) return EARLIER
  return topics.length ? STORED : NOTHING
}

async function queueSigns() {
  const [{ server }, { askCounts, isJms }] = await Promise.all([
    import('../../queues/server.js'),
    import('../../queues/traffic-counts.js'),
  ])
  if (server.waitsForUser) return { rabbitmq: NOTHING, activemq: NOTHING }
  const { clients, queues, amqp, jms } = await askCounts()
  /** @param {boolean} ofJms */
  const sign = (ofJms) => {
    const connected = clients.filter((client) => client.protocol && !client.closed_at && isJms(client) === ofJms)
    const { published, delivered } = ofJms ? jms : amqp
    if (connected.length) return published + delivered ? ACTIVE : CONNECTED
    if (published + delivered) return EARLIER
    return queues.some(({ topics }) => Boolean(topics) === ofJms) ? STORED : NOTHING
  }
  return { rabbitmq: sign(false), activemq: sign(true) }
}
