// tabmq/jobs on a data folder, beside BullMQ on Redis. Both flush before they answer, once for all calls that wait.
import { createRequire } from 'node:module'
import { FLUSH } from '../harness/cluster.js'
import { median, ratiosTo, timed, until, whole } from '../harness/figures.js'
import { Skip, jobsPackage, nodePackage, report, scratchFolder, sized } from '../harness/job.mjs'
import { checkRecord, makeRecords } from '../harness/records.js'
import { isInstalled, shell } from '../harness/tools.mjs'
import { inTurns } from '../harness/turns.mjs'
import { freePorts, start } from '../kafka/servers.mjs'

/**
 * @typedef {import('../harness/records.js').TextRecord & { number: number }} Data
 *
 * @typedef {object} System
 * @property {(data: Data) => Promise<unknown>} add
 * @property {(handler: (job: { data: Data }) => Promise<void>) => { close(): Promise<void> }} work
 * @property {() => Promise<object>} counts
 */

const COUNT = sized(10_000, 200)
const ONE_BY_ONE = sized(500, 20)
const CONCURRENCY = 100
const RECORDS = makeRecords(COUNT, 100)

const REDIS_VERSION = '8.8.0'
const REDIS_FOLDER = `$CACHE/redis-${REDIS_VERSION}`

const redisPath = () => shell(`PATH="$PATH:${REDIS_FOLDER}/bin"; command -v redis-server || true`)

export function prepare() {
  if (!redisPath()) {
    if (!isInstalled('micromamba')) throw new Skip('Redis is missing: install the package redis-server, or micromamba.')
    shell(`micromamba create -qy -p "${REDIS_FOLDER}" -c conda-forge --override-channels redis-server=${REDIS_VERSION}`)
  }
  shell('cd benches/jobs && npm install --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel error')
}

export async function measure() {
  const [port] = await freePorts(1)
  const host = '127.0.0.1'
  const storage = ['--dir', await scratchFolder(), '--appendonly', 'yes', '--appendfsync', 'always', '--save', '']
  const printed = start(redisPath(), ['--bind', host, '--port', `${port}`, ...storage])
  await until(() => printed().includes('Ready to accept'))
  // With the name `require`, TypeScript would look for this package, which only this benchmark installs.
  const load = createRequire(import.meta.url)
  const { Queue, Worker } = load('bullmq')
  const connection = { host, port }
  const defaultJobOptions = { attempts: 5, backoff: { type: 'exponential', delay: 1000 }, removeOnComplete: true }
  const queue = new Queue('bench', { connection, defaultJobOptions })
  /** @type {System} */
  const bullmq = {
    add: (data) => queue.add('job', data),
    work: (handler) => new Worker('bench', handler, { connection, concurrency: CONCURRENCY }),
    counts: () => queue.getJobCounts(),
  }

  const { createCluster } = await nodePackage()
  const cluster = await createCluster({ brokers: 1, dataDir: await scratchFolder(), config: FLUSH })
  /** @type {import('/sdk/jobs.js').Jobs<Data>} */
  const jobs = await (await jobsPackage()).openJobs(cluster, 'bench')
  /** @type {System} */
  const tabmq = {
    add: (data) => jobs.add(data),
    work: (handler) => jobs.work(handler, { concurrency: CONCURRENCY }),
    counts: () => jobs.counts(),
  }

  const results = await inTurns('jobs', 3, [bullmq, tabmq], async (system) => {
    const single = await add(system, ONE_BY_ONE, 1)
    await work(system, ONE_BY_ONE)
    return [single, await add(system, COUNT, CONCURRENCY), await work(system, COUNT)]
  })
  const rows = ['add, one by one', `add, ${CONCURRENCY} outstanding`, 'work'].map((name, at) => {
    const [peer, own] = results.map((rounds) => rounds.map((rates) => rates[at]))
    return [name, whole(median(peer)), whole(median(own)), ratiosTo(own, peer)]
  })
  await report(
    'jobs',
    ['jobs/s', `BullMQ on Redis ${/version=([\d.]+)/.exec(printed())?.[1]}`, 'tabmq', 'of BullMQ'],
    rows,
  )
}

/**
 * Returns jobs per second.
 * @param {System} system
 * @param {number} count
 * @param {number} outstanding
 */
async function add(system, count, outstanding) {
  let added = 0
  const loop = async () => {
    while (added < count) await system.add({ ...RECORDS[added], number: added++ })
  }
  return (1000 * count) / (await timed(() => Promise.all(Array.from({ length: outstanding }, loop))))
}

/**
 * Returns jobs per second, until the server has recorded all jobs as done.
 * @param {System} system
 * @param {number} count
 */
async function work(system, count) {
  /** @type {Data[]} */
  const handled = []
  const begun = performance.now()
  const worker = system.work(async ({ data }) => void handled.push(data))
  await until(async () => handled.length >= count && !Object.values(await system.counts()).some(Boolean))
  const ms = performance.now() - begun
  await worker.close()

  if (handled.length !== count) throw new Error(`${count} jobs have run ${handled.length} times.`)
  handled.sort((one, other) => one.number - other.number).forEach((data, at) => checkRecord(data, RECORDS[at]))
  return (1000 * count) / ms
}
