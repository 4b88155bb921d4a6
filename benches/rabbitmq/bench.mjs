// The same amqplib with RabbitMQ's quorum queue and with tabmq, in a data folder and in a tab. Then the same rhea. All
// of them flush before they confirm. RabbitMQ's classic queue does not, so it is no peer.
//
// The backlog's "memory" is the anonymous memory of the tab's process after a garbage collection. It includes the
// client, the broker and the queue server.
import { readFile } from 'node:fs/promises'
import { startRabbitMq } from '../../tests/support/queues/rabbitmq.mjs'
import { callsOf, openChromium } from '../harness/browser.mjs'
import { column, median, ratiosTo, timed, whole } from '../harness/figures.js'
import { progress, report, sized, startOnDisk } from '../harness/job.mjs'
import { inTurns } from '../harness/turns.mjs'
import { flushingFolder, stopAll } from '../kafka/servers.mjs'
import { consume, publish, rateOf } from './rhea.mjs'
import { overTcp, startQueues } from './servers.mjs'

export { installRabbitMq as prepare } from './servers.mjs'

/** @typedef {Omit<ReturnType<typeof overTcp>, 'withQueue'>} Setup */

const MANY = { count: sized(10_000, 500) }
const ONE_BY_ONE = { count: sized(300, 50), unconfirmed: 1 }
const AMQP1_COUNT = sized(5000, 300)
const BACKLOG = { count: sized(100_000, 2000) }

export async function measure() {
  const rabbitmq = await startOnDisk(startRabbitMq)
  const urls = [rabbitmq.amqpUrl, await startQueues(await flushingFolder(1))]
  await compare(urls)
  await compareAmqp1(urls)
  await Promise.all([rabbitmq.close(), stopAll()])
  await backlog()
}

async function inTab() {
  const browser = await openChromium()
  const page = await browser.open()
  /** @type {import('../harness/browser.mjs').Call<typeof import('./page.js')>} */
  const call = callsOf(page)
  await call('open', 1)
  /** @type {Setup} */
  const setup = {
    flow: (round) => call('flow', round),
    fill: (round) => call('fill', round),
    empty: (round) => call('empty', round),
  }
  async function reload() {
    await page.reload()
    await call('open', 1)
  }
  return { browser, page, setup, reload }
}

/** @param {string[]} urls of RabbitMQ and tabmq */
async function compare([rabbitmq, folder]) {
  const tab = await inTab()
  const setups = {
    RabbitMQ: overTcp(rabbitmq),
    'a data folder': overTcp(folder),
    'in the page, on IndexedDB': tab.setup,
  }
  const many = await inTurns('256 outstanding', 3, Object.values(setups), ({ flow }) => flow(MANY))
  const single = await inTurns('one by one', 3, Object.values(setups), ({ flow }) => flow(ONE_BY_ONE))
  await tab.browser.close()
  await report(
    'rabbitmq',
    ['all flush', 'one by one, messages/s', 'of RabbitMQ', '256 outstanding, messages/s', 'of RabbitMQ'],
    Object.keys(setups).map((name, at) => [
      name,
      ...[single, many].flatMap((rates) => [whole(median(rates[at])), at ? ratiosTo(rates[at], rates[0]) : '']),
    ]),
  )
}

/** @param {string[]} urls of RabbitMQ and tabmq */
async function compareAmqp1(urls) {
  const results = await inTurns('AMQP 1.0', 3, urls, (url) =>
    overTcp(url).withQueue(async () => ({
      publish: await rateOf(publish, url, AMQP1_COUNT),
      consume: await rateOf(consume, url, AMQP1_COUNT),
    })),
  )
  const rows = /** @type {const} */ (['publish', 'consume']).map((step) => {
    const [peer, own] = results.map((rounds) => column(rounds, step))
    return [step, whole(median(peer)), whole(median(own)), ratiosTo(own, peer)]
  })
  await report('rabbitmq-amqp1', ['messages/s', 'RabbitMQ', 'a data folder', 'of RabbitMQ'], rows)
}

async function backlog() {
  const { browser, page, setup, reload } = await inTab()
  /** The memory of the tab's process, which has the page, the broker and the queue server. */
  async function megabytes() {
    await page.requestGC()
    const tabs = (await browser.processes()).filter(({ type }) => type === 'renderer')
    const statuses = await Promise.all(tabs.map(({ id }) => readFile(`/proc/${id}/status`, 'utf8')))
    return Math.max(...statuses.map((status) => (Number(/RssAnon:\s*(\d+)/.exec(status)?.[1]) * 1024) / 1e6))
  }
  const empty = await megabytes()
  progress('filling the tab')
  const written = await timed(() => setup.fill(BACKLOG))
  const filled = await megabytes()
  progress('reloading the tab')
  const loaded = await timed(reload)
  progress('emptying the queue')
  const read = await timed(() => setup.empty(BACKLOG))
  await browser.close()
  await report(
    'rabbitmq-backlog',
    ['published in, s', 'reloaded in, s', 'consumed in, s', 'memory when empty, MB', 'when full, MB'],
    [[...[written, loaded, read].map((ms) => (ms / 1000).toFixed(1)), whole(empty), whole(filled)]],
  )
}
