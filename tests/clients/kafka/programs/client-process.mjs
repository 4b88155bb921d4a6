// The process in which one client runs the seeds that the test sends it: `client-process.mjs CLIENT DIST`.
import { join } from 'node:path'
import { pathToFileURL } from 'node:url'
import { PROGRAMS, caseOf } from './seeds.mjs'
import { Trial } from './trial.mjs'

/**
 * @typedef {object} Order
 * @property {number} seed
 * @property {number} patienceMs
 *
 * @typedef {object} Result
 * @property {number} seed
 * @property {unknown} [outcome] is missing if a break has ended the program
 * @property {{ kind: import('./trial.mjs').BreakKind, message: string }[]} breaks
 * @property {string[]} logged the client's last warnings and errors
 */

const client = /** @type {import('./trial.mjs').Client} */ (process.argv[2])
/** @type {import('./trial.mjs').Sdk} */
const sdk = await import(pathToFileURL(join(process.argv[3], 'sdk/node.js')).href)

const CONFIG = {
  'auto.create.topics.enable': false,
  'group.initial.rebalance.delay.ms': 0,
  'group.consumer.assignment.interval.ms': 0,
  'group.consumer.heartbeat.interval.ms': 100,
  'group.consumer.min.heartbeat.interval.ms': 100,
  'offsets.topic.num.partitions': 3,
}
/** No broker of the shared cluster stops, so it needs no replicas, and must not fence a broker that is only slow. */
const SHARED = { ...CONFIG, 'offsets.topic.replication.factor': 1, 'broker.session.timeout.ms': 600_000 }
const REPLICATED = {
  ...CONFIG,
  'default.replication.factor': 3,
  'min.insync.replicas': 2,
  'broker.heartbeat.interval.ms': 300,
  'broker.session.timeout.ms': 3000,
}

const shared = sdk.createCluster({ name: 'shared', brokers: 3, config: SHARED })

/**
 * @param {Order} order
 * @returns {Promise<Result>}
 */
async function runSeed({ seed, patienceMs }) {
  const { name: program, plan } = caseOf(seed)
  const name = `seed${seed}`
  const isOwn = 'stopsBroker' in plan && plan.stopsBroker
  const cluster = await (isOwn ? sdk.createCluster({ name, brokers: 3, config: REPLICATED }) : shared)

  const trial = new Trial({ client, sdk, cluster, name, patienceMs })
  const outcome = await trial.run(() => PROGRAMS[program].run(trial, /** @type {never} */ (plan)))
  if (isOwn) await cluster.close()

  const breaks = trial.breaks.map(({ kind, message }) => ({ kind, message }))
  return { seed, outcome, breaks, logged: trial.logged.slice(-5) }
}

process.on('message', async (/** @type {Order} */ order) => process.send(await runSeed(order)))
process.on('disconnect', () => process.exit())

// kafkajs leaves some of its own promises unhandled, for example when a consumer restarts.
process.on('unhandledRejection', (error) => {
  if (client === 'tabmq' || !/node_modules.kafkajs/.test(/** @type {Error} */ (error)?.stack)) throw error
})
process.send('ready')
