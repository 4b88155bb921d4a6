// Starts the brokers when a cluster is opened. A broker whose storage fails is left out, provided that a majority of
// the voters runs.
import { TabmqStartError, coded, isOfStorage } from '../base/index.js'
import { asking, sleep } from '../platform/index.js'

/** @typedef {import('../events/model.js').ClusterModel} Model */
/** @typedef {Pick<import('./catalog.js').Catalog, 'brokers' | 'voters'>} Members */

const FENCED_WAIT_MS = 20000
const FENCED_PAUSE_MS = 100

/**
 * Resolves when each worker has opened its storage, or has failed to. Rejects as soon as no majority is left.
 * @param {import('./workers.js').Workers} workers
 * @param {Members} members
 */
export async function startAll(workers, { brokers, voters }) {
  /** @type {number[]} */
  const down = []
  await Promise.all(
    brokers.map((id) =>
      workers.start(id).catch((error) => {
        down.push(id)
        if (!isOfStorage(error.coded?.cause) || !isMajorityWithout(down, voters)) throw error
      }),
    ),
  )
}

/**
 * True when there is a controller, and all brokers whose storage works are running. Throws if one has crashed.
 * @param {Model} model
 */
export function isReady(model) {
  const brokers = [...model.brokers.values()]
  const waiting = brokers.filter(({ state, coded }) => state !== 'running' && !isOfStorage(coded))
  const failed = waiting.find(({ state }) => state === 'crashed')
  if (failed)
    throw new TabmqStartError(
      coded('brokerCrashed', 'Broker {id} crashed: {cause}', { id: failed.id, cause: failed.coded }),
    )

  // If a broker runs, a majority of the voters must be up. A broker whose storage is full is still waited for, because
  // such a storage has enough room for it to start.
  return (
    model.controller !== null &&
    brokers.some(({ state }) => state === 'running') &&
    waiting.every(({ storageProblem, storageFull }) => storageProblem && !storageFull)
  )
}

/**
 * The state of each broker, for the error of a cluster that is not ready.
 * @param {Model} model
 */
export const statesOf = (model) =>
  [...model.brokers.values()]
    .map(({ id, state, reason, storageProblem: why = reason }) => `broker ${id} is ${state}${why ? ` (${why})` : ''}`)
    .join(', ')

/**
 * Waits until the controller has fenced the brokers that do not run, for at most `FENCED_WAIT_MS`. Before that it would
 * give them new partitions, which could never be used.
 * @param {import('../kafka/admin/admin.js').Admin} admin
 * @param {Model} model
 * @param {AbortSignal} closed
 */
export async function untilFenced(admin, model, closed) {
  const signal = AbortSignal.timeout(FENCED_WAIT_MS)
  while (!signal.aborted) {
    closed.throwIfAborted()
    /** @type {{ brokers: { nodeId: number }[] } | null} */
    const listed = await asking(() => admin.describeCluster(), signal).catch(() => null)
    if (listed?.brokers.every(({ nodeId }) => model.brokers.get(nodeId)?.state === 'running')) return
    await sleep(FENCED_PAUSE_MS, signal)
  }
}

/**
 * @param {number[]} down
 * @param {number[]} voters
 */
const isMajorityWithout = (down, voters) => voters.filter((id) => !down.includes(id)).length > voters.length / 2
