// Tells the console what is wrong with the storage of a broker, and what helps.
import { isOfStorage } from '../base/index.js'

/** @typedef {Pick<import('../index.js').Broker, 'id' | 'state' | 'coded' | 'storageFull' | 'storageProblem'>} Broker */

/**
 * After the end of a problem, the console says nothing about that broker for this many ms, and then only its latest
 * state.
 */
const QUIET_MS = 10000
const EVENTS = ['workerState', 'brokerState', 'storageFull', 'storageHasRoom', 'storageFailed', 'storageRecovered']

/**
 * Warns in the console when a broker's storage has a problem, and when that is over. Programs seldom listen for events.
 * @param {import('../events/feed.js').Feed} feed
 * @param {{ name: string, dataDir?: string }} cluster
 * @param {AbortSignal} closed
 */
export function warnOfStorage(feed, cluster, closed) {
  /**
   * The kind of each broker's problem, as last printed.
   * @type {Map<number, string | undefined>}
   */
  const printed = new Map()
  /** @type {Map<number, ReturnType<typeof setTimeout>>} */
  const quietTimers = new Map()
  /** @param {number} id */
  function report(id) {
    const broker = feed.model.brokers.get(id)
    if (!broker) return
    const kind = kindOf(broker)
    const before = printed.get(id)
    if (kind === before || (quietTimers.has(id) && kind !== 'down') || (!kind && broker.state !== 'running')) return

    printed.set(id, kind)
    if (kind === 'down') return console.warn(`tabmq: broker ${id} is down: ${causeAndRemedy(broker, cluster)}`)
    const recovery = before === 'full' ? 'Its storage has room again.' : 'Its storage works again.'
    console.warn(`tabmq: broker ${id}: ${broker.storageProblem ?? recovery}`)
    if (before)
      quietTimers.set(
        id,
        setTimeout(() => quietTimers.delete(id) && report(id), QUIET_MS),
      )
  }

  if (closed.aborted) return
  for (const id of feed.model.brokers.keys()) report(id)
  const unwatch = feed.watch((event) => EVENTS.includes(event.type) && report(event.broker))
  closed.addEventListener('abort', () => {
    unwatch()
    for (const timer of quietTimers.values()) clearTimeout(timer)
  })
}

/** @param {Broker} broker */
function kindOf({ coded, storageFull, storageProblem }) {
  if (isOfStorage(coded)) return 'down'
  return storageFull ? 'full' : storageProblem && 'failing'
}

/**
 * @param {Broker} broker
 * @param {{ name: string, dataDir?: string }} cluster
 */
function causeAndRemedy({ id, coded }, { name, dataDir }) {
  const cause = `${coded?.text.replace(/\.$/, '')}.`
  if (coded?.code === 'storageLate') return cause
  if (coded?.cause?.code === 'quota') return `${cause} Free some space, and start the broker again.`
  const [salvage, wipe] = dataDir
    ? [`npx tabmq salvage ${dataDir} OUT.zip`, `move the folder broker-${id} out of ${dataDir}`]
    : [`salvage({ name: '${name}' })`, `delete the database tabmq/${name}/${id}`]
  return (
    `${cause} Its data is untouched. If the data is damaged, ${wipe} and start the broker again: it then refills from the ` +
    `other replicas. If a partition has no other replica, first close the cluster and save its records with \`${salvage}\`.`
  )
}
