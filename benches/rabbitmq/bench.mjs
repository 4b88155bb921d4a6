// The same amqplib with RabbitMQ's classic queue and with tabmq, in Node and in a tab. Then the same rhea, with a data
// folder.
//
// The publisher and the consumer have a connection each. The backlog's "memory" is the anonymous memory of the tab's
// process after a garbage collection. It includes the client, the broker and the queue server.
import { readFile } from 'node:fs/promises'
import amqplib from 'amqplib'
import { startRabbitMq } from '../../tests/support/rabbitmq.mjs'
import { callsOf, openChromium } from '../harness/browser.mjs'
import { median, ratio, spread, timed, whole } from '../harness/figures.js'
import { Skip, progress, report, rounds, scratchFolder, sized } from '../harness/job.mjs'
import { shell } from '../harness/tools.mjs'
import { startTabmq, stopAll } from '../kafka/servers.mjs'
import { consume, publish, rateOf } from './rhea.mjs'
import { workload } from './workload.js'

/** @typedef {import('./workload.js').Round} Round */
/** @typedef {ReturnType<typeof workload>} Setup */

const MANY = { count: sized(30_000, 500) }
const ONE_BY_ONE = { count: sized(2000, 50), unconfirmed: 1 }
const MILLION = sized(1_000_000, 5000)

export function prepare() {
  if (shell('command -v micromamba >/dev/null || echo none') === 'none')
    throw new Skip('RabbitMQ is installed with micromamba: install that.')
  shell('scripts/unix/rabbitmq.sh')
}

export async function measure() {
  await compareAmqp1()
  await compare()
  await underLoad()
  await backlog()
}

/**
 * @param {string} url
 * @returns {Setup}
 */
const overTcp = (url) => workload(() => amqplib.connect(url, { noDelay: true }), Buffer)

/**
 * @param {string[]} flags
 * @param {string} [dist]
 */
const startQueues = (flags, dist) => startTabmq([...flags, '--amqp-port', '0'], /(amqp:\/\/\S+)\s/, dist)

/**
 * @param {number} brokers
 * @param {string} [dist]
 */
export const inNode = async (brokers, dist) => overTcp(await startQueues(['--brokers', `${brokers}`], dist))

/** @param {number} brokers */
async function inTab(brokers) {
  const browser = await openChromium()
  const page = await browser.open()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  await call('open', brokers)
  /** @type {Setup} */
  const setup = {
    flow: (round) => call('flow', round),
    fill: (round) => call('fill', round),
    empty: (round) => call('empty', round),
  }
  async function reload() {
    await page.reload()
    await call('open', brokers)
  }
  return { browser, page, setup, reload }
}

/**
 * The rates of each kind of work, round by round. They take turns, so that other load slows all.
 * @param {(() => Promise<number>)[]} works
 */
async function inTurns(works) {
  /** @type {number[][]} */
  const rates = works.map(() => [])
  for (const round of [0, ...rounds(3)]) {
    progress(round ? `round ${round}` : 'warming up')
    for (const [at, work] of works.entries()) rates[at].push(await work())
  }
  const [peer] = rates
  return rates.map((own) => [
    whole(median(own.slice(1))),
    own === peer ? '' : spread(own.map((rate, round) => rate / peer[round]).slice(1), ratio),
  ])
}

async function compare() {
  const rabbitmq = await startRabbitMq()
  const tab = await inTab(1)
  const setups = {
    'RabbitMQ, classic queue': overTcp(rabbitmq.amqpUrl),
    'Node, 1 broker': await inNode(1),
    'Node, 3 brokers': await inNode(3),
    'in the page, on IndexedDB, 1 broker': tab.setup,
  }
  const many = await inTurns(Object.values(setups).map((setup) => () => setup.flow(MANY)))
  const single = await inTurns(Object.values(setups).map((setup) => () => setup.flow(ONE_BY_ONE)))
  await Promise.all([rabbitmq.close(), tab.browser.close(), stopAll()])
  await report(
    'rabbitmq',
    ['setup', 'messages/s', 'of RabbitMQ', 'one by one, messages/s', 'of RabbitMQ'],
    Object.keys(setups).map((name, at) => [name, ...many[at], ...single[at]]),
  )
}

async function compareAmqp1() {
  const rabbitmq = await startRabbitMq()
  const urls = {
    'RabbitMQ, classic queue': rabbitmq.amqpUrl,
    'Node, 1 broker with a data folder': await startQueues(['--brokers', '1', '--data-dir', await scratchFolder()]),
  }
  // This declares the queue.
  for (const url of Object.values(urls)) await overTcp(url).flow({ count: 1, name: 'rhea' })
  /** @param {import('./rhea.mjs').Work} work */
  const rates = (work) => inTurns(Object.values(urls).map((url) => () => rateOf(work, url, 'rhea-0', MANY.count)))
  const published = await rates(publish)
  const consumed = await rates(consume)
  await Promise.all([rabbitmq.close(), stopAll()])
  await report(
    'rabbitmq-amqp1',
    ['setup', 'published/s', 'of RabbitMQ', 'consumed/s', 'of RabbitMQ'],
    Object.keys(urls).map((name, at) => [name, ...published[at], ...consumed[at]]),
  )
}

async function underLoad() {
  const plain = await inNode(1)
  const many = await inNode(1)
  const filled = await inNode(1)
  await filled.fill({ count: MILLION, bytes: 16 })
  const rates = await inTurns([
    () => plain.flow(MANY),
    () => many.flow({ ...MANY, queues: sized(1000, 10) }),
    () => filled.flow(MANY),
  ])
  await stopAll()
  const names = ['one empty queue', '1,000 queues', 'a queue in which a million messages wait']
  await report(
    'rabbitmq-load',
    ['in Node, 1 broker', 'messages/s', 'of one empty queue'],
    names.map((name, at) => [name, ...rates[at]]),
  )
}

async function backlog() {
  const { browser, page, setup, reload } = await inTab(1)
  /** The memory of the tab's process, which has the page, the broker and the queue server. */
  async function megabytes() {
    await page.requestGC()
    const tabs = (await browser.processes()).filter(({ type }) => type === 'renderer')
    const statuses = await Promise.all(tabs.map(({ id }) => readFile(`/proc/${id}/status`, 'utf8')))
    return Math.max(...statuses.map((status) => (Number(/RssAnon:\s*(\d+)/.exec(status)?.[1]) * 1024) / 1e6))
  }
  const empty = await megabytes()
  progress('filling the tab')
  const written = await timed(() => setup.fill({ count: MILLION }))
  const filled = await megabytes()
  progress('reloading the tab')
  const loaded = await timed(reload)
  const reloaded = await megabytes()
  progress('emptying the queue')
  const read = await timed(() => setup.empty({ count: MILLION }))
  await browser.close()
  await report(
    'rabbitmq-backlog',
    [
      'published in, s',
      'reloaded in, s',
      'consumed in, s',
      'memory when empty, MB',
      'when full, MB',
      'after the reload, MB',
    ],
    [[written / 1000, loaded / 1000, read / 1000, empty, filled, reloaded].map(whole)],
  )
}
