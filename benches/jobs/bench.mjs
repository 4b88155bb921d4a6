// tabmq/jobs on a data folder, beside BullMQ on Redis. The CPU time is that of this process's threads and of Redis.
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { median, ratio, spread, timed, until, whole } from '../harness/figures.js'
import { Skip, job, nodePackage, progress, report, rounds, scratchFolder, sized } from '../harness/job.mjs'
import { isInstalled, shell } from '../harness/tools.mjs'
import { freePorts, start } from '../kafka/servers.mjs'

/**
 * @typedef {{ add(data: object): Promise<unknown>, work(handler: () => Promise<void>): { close(): Promise<void> },
 *   counts(): Promise<object> }} System
 */

const COUNT = sized(10_000, 200)
const CONCURRENCY = 100
const TEXT = 'x'.repeat(100)

const redisPath = () => shell('PATH="$PATH:$CACHE/redis/bin"; command -v redis-server || true')

export function prepare() {
  if (!redisPath()) {
    if (!isInstalled('micromamba')) throw new Skip('Redis is missing: install the package redis-server, or micromamba.')
    shell('micromamba create -qy -p "$CACHE/redis" -c conda-forge --override-channels redis-server=8.8.0')
  }
  shell('cd benches/jobs && npm install --no-package-lock --ignore-scripts --no-audit --no-fund --loglevel error')
}

export async function measure() {
  const [port] = await freePorts(1)
  const host = '127.0.0.1'
  const storage = ['--dir', await scratchFolder(), '--appendonly', 'yes', '--save', '']
  const printed = start(redisPath(), ['--bind', host, '--port', `${port}`, ...storage])
  await until(() => printed().includes('Ready to accept'))
  // With the name `require`, TypeScript would look for these packages, which only this benchmark installs.
  const load = createRequire(import.meta.url)
  const { Queue, Worker } = load('bullmq')
  const Redis = load('ioredis')
  const connection = { host, port }
  const redis = new Redis(port, host)
  const defaultJobOptions = { attempts: 5, backoff: { type: 'exponential', delay: 1000 }, removeOnComplete: true }
  const queue = new Queue('bench', { connection, defaultJobOptions })
  /** @type {System} */
  const bullmq = {
    add: (data) => queue.add('job', data),
    work: (handler) => new Worker('bench', handler, { connection, concurrency: CONCURRENCY }),
    counts: () => queue.getJobCounts(),
  }

  const cluster = await (await nodePackage()).createCluster({ brokers: 1, dataDir: await scratchFolder() })
  /** @type {import('/sdk/jobs.js').Jobs} */
  const jobs = await (await import(join(job.dist, 'sdk/jobs.node.js'))).openJobs(cluster, 'bench')
  /** @type {System} */
  const tabmq = {
    add: (data) => jobs.add(data),
    work: (handler) => jobs.work(handler, { concurrency: CONCURRENCY }),
    counts: () => jobs.counts(),
  }

  async function cpuMicroseconds() {
    const { user, system } = process.cpuUsage()
    const seconds = [...(await redis.info('cpu')).matchAll(/used_cpu_(?:sys|user):(\S+)/g)]
    return seconds.reduce((sum, [, each]) => sum + each * 1e6, user + system)
  }
  /** @type {{ step: typeof add, system: System, rate: number, cpu: number }[]} */
  const results = []
  for (const round of [0, ...rounds(5)]) {
    progress(round ? `round ${round}` : 'warming up')
    for (const system of round % 2 ? [bullmq, tabmq] : [tabmq, bullmq])
      for (const step of [add, work]) {
        const before = await cpuMicroseconds()
        const rate = (1000 * COUNT) / (await timed(() => step(system)))
        if (round) results.push({ step, system, rate, cpu: ((await cpuMicroseconds()) - before) / COUNT })
      }
  }
  const rows = Object.entries({ 'jobs/s': 'rate', 'CPU time per job, µs': 'cpu' }).flatMap(([unit, field]) =>
    [add, work].map((step) => {
      const [peer, own] = [bullmq, tabmq].map((system) =>
        results
          .filter((each) => each.step === step && each.system === system)
          .map((each) => (field === 'rate' ? each.rate : each.cpu)),
      )
      const ratios = own.map((value, round) => value / peer[round])
      return [`${step.name}, ${unit}`, whole(median(peer)), whole(median(own)), spread(ratios, ratio)]
    }),
  )
  await report('jobs', ['', `BullMQ on Redis ${/version=([\d.]+)/.exec(printed())?.[1]}`, 'tabmq', 'of BullMQ'], rows)
}

/** @param {System} system */
async function add(system) {
  let added = 0
  const loop = async () => {
    while (added < COUNT) await system.add({ number: added++, text: TEXT })
  }
  await Promise.all(Array.from({ length: CONCURRENCY }, loop))
}

/**
 * Ends when the server has recorded all jobs as done.
 * @param {System} system
 */
async function work(system) {
  let handled = 0
  const worker = system.work(async () => void handled++)
  await until(async () => handled >= COUNT && !Object.values(await system.counts()).some(Boolean))
  await worker.close()
  if (handled !== COUNT) throw new Error(`${COUNT} jobs have run ${handled} times.`)
}
