// The generators of this page. A spec is plain data: it can be stored, put into a link, and started again.
import { app } from '../app.js'
import { Crew } from './crew.js'

/**
 * @typedef {object} GeneratorSpec
 * @property {string} topic created if it does not exist
 * @property {number} rate records a second
 * @property {number} count the total number of records; 0: no limit
 * @property {'uniform' | 'zipf' | 'hot' | 'none'} distribution of keys
 * @property {number} keys the number of different keys
 * @property {number} size of a value, in bytes
 * @property {number} producers
 * @property {-1 | 0 | 1} acks
 * @property {number} linger in ms
 * @property {number} batchSize in bytes
 * @property {0 | 1 | 2 | 3 | 4} compression of CompressionTypes
 * @property {boolean} idempotent
 * @property {string} clientId
 *
 * @typedef {{ sent: number, acked: number, failed: number, inFlight: number, perSecond: number,
 *   medianMs: number | null, highMs: number | null, seconds: number, skipped: number, error: any,
 *   waiting: { topic: string, partition: number | null, ms: number, error: string | null } | null }} GeneratorFigures
 *   perSecond: acked records, or sent ones with acks=0. waiting: a wait for an ack of two seconds or more
 */

/** @type {GeneratorSpec} */
export const DEFAULTS = Object.freeze({
  topic: 'generated',
  rate: 100,
  count: 0,
  distribution: 'uniform',
  keys: 100,
  size: 100,
  producers: 1,
  acks: -1,
  linger: 5,
  batchSize: 1 << 20,
  compression: 0,
  idempotent: true,
  clientId: 'generator',
})

const PARTITIONS = 6
/** @type {Crew<GeneratorSpec>} */
const crew = new Crew('generator', (entry, { took = [] }) => {
  tellPartitions(entry)
  for (const ms of took) app.source.latency?.record(ms)
})

export const onGenerators = (/** @type {() => void} */ listener) => crew.onChange(listener)
/** @returns {{ id: string, spec: GeneratorSpec, state: string, error: any, figures: GeneratorFigures | null }[]} */
export const list = () => crew.list()
/** Stops a generator. Resolves when it has ended. @param {string} id */
export const stop = (id) => crew.stop(id)
/** @param {string} id */
export const remove = (id) => crew.remove(id)

/**
 * Starts a generator. Missing values of the spec are taken from DEFAULTS. Rejects if its topic can't be created.
 * @param {Partial<GeneratorSpec>} given @param {string} [again] the id of a generator that has ended, to start it again
 * @returns {Promise<string>} its id
 */
export async function start(given, again = undefined) {
  const spec = { ...DEFAULTS, ...given }
  await ensureTopic(spec.topic)
  app.actions.add('generate', [spec])
  const id = crew.launch(spec, {}, again)
  tellPartitions(crew.get(id))
  return id
}

/** Lists a generator as stopped. @param {GeneratorSpec} spec */
export const park = (spec) => crew.park(spec, {})

/**
 * Ends a generator at once, without waiting for its acks. @param {string} id
 * @public knip misses the call in clients.js
 */
export const crash = (id) => crew.crash(id)

/**
 * @param {string} id @param {number} rate records a second
 * @public knip misses the call in clients.js
 */
export function pace(id, rate) {
  const entry = crew.get(id)
  entry.spec = { ...entry.spec, rate }
  entry.post({ type: 'pace', perSecond: rate })
  crew.changed()
}

/** A generator needs the number of partitions for its receipts. @param {any} entry */
function tellPartitions(entry) {
  const count = app.store.model.topics.get(entry.spec.topic)?.length ?? PARTITIONS
  if (count !== entry.partitions) entry.post({ type: 'partitions', count })
  entry.partitions = count
}

/** @param {string} topic */
export async function ensureTopic(topic) {
  if (app.store.model.topics.has(topic)) return
  const replicationFactor = Math.min(3, app.store.model.brokers.size)
  await app.admin.createTopics({ topics: [{ topic, numPartitions: PARTITIONS, replicationFactor }] }).catch((error) => {
    // The topic was just created, and its event has not arrived yet.
    if (error.type !== 'TOPIC_ALREADY_EXISTS') throw error
  })
}
