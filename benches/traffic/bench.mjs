// What the recording of traffic and its view cost an app, and how smoothly a long queue scrolls beside a topic.
//
// The workload is that of benches/rabbitmq, with 30,000 messages in each of 7 rounds. The page runs on the same cores.
// `--baseline DIR` adds a row for another build. Scrolling turns the mouse wheel for 3 seconds in each of 3 rounds.
import { join } from 'node:path'
import amqplib from 'amqplib'
import { openChromium } from '../harness/browser.mjs'
import { median, ratio, sleep, spread, until, whole } from '../harness/figures.js'
import { job, nodePackage, progress, report, rounds, sized } from '../harness/job.mjs'
import { start, stopAll } from '../kafka/servers.mjs'
import { workload } from '../rabbitmq/workload.js'

/** @typedef {import('playwright-core').Page} Page */

const FLOW = { count: sized(30_000, 500) }
const BACKLOG = sized(100_000, 2000)
/** The page's start does not count. */
const SETTLE_MS = sized(1000, 1)
const SCROLL_MS = sized(3000, 300)
const WHEEL_PX = 240
const BATCH = 1000

export async function measure() {
  const browser = await openChromium()
  const page = await browser.open()
  const watched = await serve(['--ui'])
  await throughput(page, watched)
  await scrolling(page, watched)
  await Promise.all([browser.close(), stopAll()])
}

/**
 * Runs `npx tabmq` with one broker.
 * @param {string[]} args
 * @param {string} dist
 */
async function serve(args, dist = job.dist) {
  const printed = start(process.execPath, [join(dist, 'sdk/cli.js'), '--port', '0', '--amqp-port', '0', ...args])
  await until(() => /^ready$/m.test(printed()))
  const [amqpUrl, pageUrl, broker] = [/(amqp:\/\/\S+)/, /page is at (\S+)/, /broker 1 is at (\S+)/].map(
    (address) => address.exec(printed())?.[1] ?? '',
  )
  return { pageUrl, broker, ...workload(() => amqplib.connect(amqpUrl, { noDelay: true }), Buffer) }
}

/**
 * @param {Page} page
 * @param {Awaited<ReturnType<typeof serve>>} watched
 */
async function throughput(page, watched) {
  const plain = await serve([])
  const other = job.baseline && (await serve([], job.baseline))
  async function withViewer() {
    await page.goto(`${watched.pageUrl}&lang=en#/traffic/rabbitmq`)
    await page.waitForSelector('tabmq-recent-messages .virtual-row')
    await sleep(SETTLE_MS)
    const rate = await watched.flow(FLOW)
    await page.goto('about:blank')
    await sleep(SETTLE_MS / 2)
    return rate
  }
  /** @type {{ what: string, run: () => Promise<number>, rates: number[] }[]} */
  const cases = [
    { what: 'without `--ui`', run: () => plain.flow(FLOW), rates: [] },
    { what: 'with `--ui`, no page open', run: () => watched.flow(FLOW), rates: [] },
    { what: 'with `--ui`, Traffic open', run: withViewer, rates: [] },
    ...(other ? [{ what: 'the build of `--baseline`', run: () => other.flow(FLOW), rates: [] }] : []),
  ]
  for (const round of [0, ...rounds(7)]) {
    progress(round ? `round ${round}` : 'warming up')
    // Each case follows the browser's work in some rounds.
    for (const { run, rates } of round % 2 ? cases.toReversed() : cases) {
      const rate = await run()
      if (round) rates.push(rate)
    }
  }
  const [first] = cases
  await report(
    'traffic',
    ['in Node, 1 broker', 'messages/s', 'of the first row'],
    cases.map(({ what, rates }) => {
      const ratios = rates.map((rate, round) => rate / first.rates[round])
      return [what, whole(median(rates)), rates === first.rates ? '' : spread(ratios, ratio)]
    }),
  )
}

/**
 * @param {Page} page
 * @param {Awaited<ReturnType<typeof serve>>} server
 */
async function scrolling(page, server) {
  progress('filling a queue and a topic')
  await server.fill({ count: BACKLOG, name: 'scroll', bytes: 100 })
  const kafka = await (await nodePackage()).connectKafka({ brokers: [server.broker] })
  const admin = kafka.admin()
  const producer = kafka.producer()
  await admin.createTopics({ topics: [{ topic: 'scroll', numPartitions: 1 }] })
  for (let sent = 0; sent < BACKLOG; sent += BATCH) {
    const messages = Array.from({ length: BATCH }, () => ({ value: crypto.getRandomValues(new Uint8Array(100)) }))
    await producer.send({ topic: 'scroll', messages })
  }
  await Promise.all([admin.disconnect(), producer.disconnect()])
  const lists = [
    { what: `${whole(BACKLOG)} records of a topic`, view: 'records?topic=scroll&partition=0&order=oldest' },
    { what: `${whole(BACKLOG)} messages of a queue`, view: 'queues/scroll-0' },
  ].map((list) => ({ ...list, runs: /** @type {Awaited<ReturnType<typeof scroll>>[]} */ ([]) }))
  for (const round of rounds(3)) {
    progress(`scrolling, round ${round}`)
    for (const { view, runs } of lists) {
      await page.goto('about:blank')
      await page.goto(`${server.pageUrl}&lang=en#/${view}`)
      await page.waitForFunction(() => document.querySelectorAll('.virtual-row').length > 5)
      await sleep(SETTLE_MS)
      runs.push(await scroll(page))
    }
  }
  await report(
    'traffic-scrolling',
    ['scrolling', 'frames/s', 'the longest frame, ms', 'frames with an unread row, %'],
    lists.map(({ what, runs }) => [
      what,
      ...[runs.map((run) => run.perSecond), runs.map((run) => run.longestMs), runs.map((run) => run.unread)].map(
        (values) => spread(values),
      ),
    ]),
  )
}

/**
 * Turns the wheel above the list as fast as the page takes it.
 * @param {Page} page
 */
async function scroll(page) {
  await page.hover('.virtual')
  const frames = page.evaluate(async (ms) => {
    const frame = () => /** @type {Promise<number>} */ (new Promise(requestAnimationFrame))
    const begun = await frame()
    let last = begun
    let count = 0
    let longestMs = 0
    let unread = 0
    for (; last - begun < ms; count++) {
      const now = await frame()
      ;[longestMs, last] = [Math.max(longestMs, now - last), now]
      if ([...document.querySelectorAll('.virtual-row')].some((row) => row.textContent.trim() === '…')) unread++
    }
    if (!document.querySelector('.virtual')?.scrollTop) throw new Error('The list has not scrolled.')
    return { perSecond: (count * 1000) / (last - begun), longestMs, unread: (100 * unread) / count }
  }, SCROLL_MS)
  for (const end = performance.now() + SCROLL_MS; performance.now() < end;) await page.mouse.wheel(0, WHEEL_PX)
  return frames
}
