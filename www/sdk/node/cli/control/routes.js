// The routes by which the control port acts on the cluster (docs/node/tests.md).
import { JOURNAL_TOPIC } from '../../../base/index.js'
import { WRITE } from '../../../files/index.js'
import { SnapshotFile } from '../../migrate/snapshot-file.js'
import { received, restorerOf } from '../snapshots.js'
import { HttpError, switchesIn, withoutParameters } from './port.js'
import { faultRoutes, refuseFailedWait } from './faults.js'
import { checkHealth, problemsOf } from './health.js'

/**
 * @param {import('../../../index.js').Cluster} cluster
 * @param {{ addresses?: import('../../../index.js').Addresses, urls: object, services: { name: string, urls: object
 *   }[], snapshot: Awaited<ReturnType<typeof import('../snapshots.js').snapshotToLoad>> | null, queues?:
 *   import('./health.js').QueueState, afterReset: () => Promise<unknown>, afterLoad: () => Promise<void> }} start
 *   - `services`: the services of a compose file
 *   - `snapshot`: the snapshot that `--load` names
 *   - `afterLoad`: applies `--topic` to that snapshot's topics
 * @returns {import('./port.js').Routes}
 */
export function controlRoutes(cluster, { addresses, urls, services, snapshot, queues, afterReset, afterLoad }) {
  /** @type {Promise<unknown>} */
  let lastTask = Promise.resolve()
  /**
   * Runs resets, restores and snapshots one at a time. A reset during a restore would undo half of it.
   * @template T
   * @param {() => Promise<T>} work
   */
  function serialized(work) {
    const turn = lastTask.then(work)
    lastTask = turn.catch(() => {})
    return turn
  }
  /** @param {number} id */
  function checkedBroker(id) {
    if (!cluster.brokers().some((broker) => broker.id === id)) throw new HttpError(404, `There is no broker ${id}.`)
    return id
  }
  const states = () => cluster.brokers().map(({ id, state }) => ({ id, state }))

  /** @param {import('./port.js').Call} call */
  async function reset({ switches }) {
    const { keepDefinitions } = await switches('keepDefinitions')
    return serialized(keepDefinitions ? resetData : resetToStart)
  }

  async function resetData() {
    await startBrokers()
    await cluster.reset({ keepDefinitions: true })
  }

  async function resetToStart() {
    const restore = await snapshot?.checkAgain().catch((error) => {
      throw new HttpError(409, `Nothing was reset, because the file of --load can't be read again: ${error.message}`)
    })
    await resetTo(restore)
    if (restore) await afterLoad()
  }

  async function startBrokers() {
    cluster.clearFaults()
    const ids = states().map(({ id }) => id)
    // The links are restored first, because a broker that starts needs the quorum.
    for (const from of ids) for (const to of ids) if (from !== to) cluster.setLink(from, to)
    await Promise.allSettled(ids.map((id) => cluster.resume(id)))
    const down = states().filter(({ state }) => state === 'crashed' || state === 'stopped')
    await Promise.all(down.map(({ id }) => cluster.start(id)))
  }

  /** @param {Awaited<ReturnType<typeof restorerOf>> | undefined} restore */
  async function resetTo(restore) {
    await startBrokers()
    const topics = new Set()
    const onProgress = (/** @type {{ topic: string }} */ { topic }) => topics.add(topic)
    const summary = await (restore ? restore(cluster, { reset: true, onProgress }) : cluster.reset()).catch(
      async (error) => {
        if (error.why !== 'afterReset') throw error
        // A failure of `afterReset` must not hide that the data is gone.
        await afterReset().catch(() => {})
        throw new HttpError(500, error.message)
      },
    )
    // A snapshot's queues bring their own users.
    if (!topics.has(JOURNAL_TOPIC)) await afterReset()
    return summary
  }

  /**
   * @param {(bytes: Uint8Array) => Promise<void>} write
   * @param {AbortSignal} signal
   */
  async function snapshotNow(write, signal) {
    // Without a broker the snapshot would wait for its timeout, and so would any reset that is queued behind it.
    if (!states().some(({ state }) => state === 'running')) throw new HttpError(409, 'No broker is running.')
    await cluster.snapshot({ signal, ...{ [WRITE]: write } })
  }

  /** @param {import('./port.js').Call} call */
  async function restoreUpload({ request, query }) {
    const { reset: resets } = switchesIn([...query], ['reset'])

    const { persisted } = await cluster.storage()
    const body = request.iterator({ destroyOnReturn: false })
    const size = Number(request.headers['content-length'] ?? 0)
    const copy = await received('the file', body, persisted, size).catch((error) => {
      throw new HttpError(error.why === 'zip' ? 400 : 413, error.message)
    })
    const file = new SnapshotFile('the file', copy)

    return serialized(async () => {
      const restore = await restorerOf(file, persisted)
      return resets ? resetTo(restore) : restore(cluster)
    })
      .catch((error) => {
        throw error.type === 'INVALID_CONFIG' ? new HttpError(400, error.message) : error
      })
      .finally(() => file.close())
  }

  return {
    'GET /ready': () => ({
      bootstrapServers: addresses?.join(',') ?? '',
      listeners: Object.entries(addresses?.listeners ?? {}).map(([name, listenerAddresses]) => ({
        name,
        protocol: addresses?.protocols?.[name],
        bootstrapServers: listenerAddresses.join(','),
      })),
      brokers: states(),
      problems: problemsOf(cluster, queues),
      ...urls,
      services: services.map((service) => ({ name: service.name, ...service.urls })),
    }),
    'GET /health': () => checkHealth(problemsOf(cluster, queues)),
    'POST /wait-for': async (call) => cluster.waitFor(await waitOptions(call)).catch(refuseFailedWait),
    'POST /drained': async (call) => cluster.drained(await waitOptions(call)).catch(refuseFailedWait),
    'POST /accept-loss': withoutParameters(async () => ({ accepted: await cluster.acceptLoss() })),
    'POST /reset': reset,
    'GET /snapshot': ({ download, signal }) => download((write) => serialized(() => snapshotNow(write, signal))),
    'POST /restore': restoreUpload,
    'POST /brokers/ID/kill': withoutParameters(({ ids }) => cluster.kill(checkedBroker(ids[0]))),
    'POST /brokers/ID/stop': withoutParameters(({ ids }) => cluster.stop(checkedBroker(ids[0]))),
    'POST /brokers/ID/start': withoutParameters(({ ids }) => cluster.start(checkedBroker(ids[0]))),
    'POST /brokers/ID/pause': withoutParameters(({ ids }) => cluster.pause(checkedBroker(ids[0]))),
    'POST /brokers/ID/resume': withoutParameters(({ ids }) => cluster.resume(checkedBroker(ids[0]))),
    'PUT /links/ID/ID': async ({ ids: [from, to], json }) => {
      if (from === to) throw new HttpError(400, 'A link is between two brokers.')
      cluster.setLink(checkedBroker(from), checkedBroker(to), await json())
    },
    'POST /advance-time': async (call) => {
      const { ms, ...options } = await waitOptions(call)
      await cluster.advanceTime(ms, options).catch(refuseFailedWait)
    },
    ...faultRoutes(cluster),
  }
}

/**
 * The options of a call that waits.
 * @param {import('./port.js').Call} call
 */
const waitOptions = async ({ json, signal }) => ({ signal, ...(await json()) })
