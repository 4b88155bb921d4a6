// The same kafkajs against Apache Kafka and against tabmq: in Node (`listen`), in a tab through `npx tabmq attach`, and in that tab
// itself. All take turns in each round, so that a busy machine slows down all of them. After `make build`:
//
//   [STORAGE=memory] node benches/beside-kafka/speed.mjs [BROKERS...]
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { loadavg } from 'node:os'
import { test } from 'node:test'
import { WebSocketServer } from 'ws'
import { CHROMIUM, defer, fromRoot, startSite, temporaryProfile } from '../../tests/support/browser.mjs'
import '../../tests/support/kafkajs/build.mjs'
import { startKafka } from '../../tests/support/apache.mjs'
import { fetchRequest, freePorts, gateway, kafkajs, socketTo, tabmq, until } from '../../tests/support/node.mjs'
import { median, timeOfFetch, writeAndRead } from './workload.js'

/** The first rounds let Java and JavaScript compile their code, and do not count. */
const [WARM_UP, ROUNDS, BATCHES] = [3, 5, 200]
const CONFIG = 'group.initial.rebalance.delay.ms'
// Instead of the flags for tools that run only briefly.
process.env.JAVA_FLAGS = '-Xms1g -Xmx1g -XX:+UseG1GC'

/** @typedef {Parameters<typeof writeAndRead>[2]} Round */

/** A fetch of the last ten batches: they are the likeliest to be in memory. @param {Round} round */
function lastMebibyte({ topic, batches }) {
  const request = fetchRequest(topic, 1 << 20)
  request.writeBigInt64BE(BigInt((batches - 9) * 100), request.length - 12)
  return request
}

/** @param {string} address */
const overTcp = (address) => async (/** @type {Round} */ round) => {
  const rates = await writeAndRead(kafkajs([address]), Buffer, round)
  return { ...rates, fetch: round.replicas > 1 ? NaN : await timeOfFetch(socketTo(address), lastMebibyte(round)) }
}

/**
 * Opens speed.html, and resolves with a function that calls it. Not with Playwright: that copies each message of a WebSocket to its
 * own process, which makes `attach` much slower.
 * @param {import('node:test').TestContext} t
 */
async function openTab(t) {
  const site = await startSite(t, { '/beside/': fromRoot('benches/beside-kafka') })
  const port = Number(await freePorts(1))
  const server = new WebSocketServer({ host: '127.0.0.1', port })
  const flags = [
    '--headless',
    '--disable-gpu',
    '--no-first-run',
    '--disable-background-networking',
    '--disable-component-update',
  ]
  if (process.getuid?.() === 0) flags.push('--no-sandbox')
  flags.push(`--user-data-dir=${await temporaryProfile(t)}`)
  const browser = spawn(CHROMIUM, [...flags, `${site.url}/beside/speed.html?${port}`], { stdio: 'ignore' })
  const closed = once(browser, 'close')
  defer(t, () => {
    server.close()
    browser.kill()
    return closed
  })
  const [tab] = await once(server, 'connection')
  return async (/** @type {string} */ name, /** @type {object} */ given) => {
    tab.send(JSON.stringify([name, given]))
    const answer = JSON.parse((await once(tab, 'message'))[0])
    if (answer.error) throw new Error(answer.error)
    return answer
  }
}

/** @param {import('node:test').TestContext} t @param {number} brokers */
async function startAll(t, brokers) {
  const kafka = await startKafka(t, { brokers })
  const { printed } = tabmq(t, '--port', '0', '--brokers', `${brokers}`, '--config', `${CONFIG}=0`)
  const listening = await until('tabmq is ready', () => /^broker 1 is at (\S+)/m.exec(printed.out)?.[1])
  const call = await openTab(t)
  const { url } = await gateway(t, 'attach', '--port', '0')
  const storage = process.env.STORAGE ?? 'indexeddb'
  const [attached] = await call('open', { url: url(), brokers, storage, config: { [CONFIG]: 0 } })
  return {
    'Apache Kafka': overTcp(kafka),
    listen: overTcp(listening),
    attach: overTcp(attached),
    'in the page': (/** @type {Round} */ round) => call('kafkajs', { round, request: [...lastMebibyte(round)] }),
    "in the page, tabmq's client": (/** @type {Round} */ round) => call('own', round),
  }
}

for (const brokers of process.argv.length > 2 ? process.argv.slice(2).map(Number) : [1, 3])
  test(`brokers: ${brokers}`, async (t) => {
    const ways = Object.entries(await startAll(t, brokers)).map(([name, measure]) => ({ name, measure, rounds: [] }))
    for (let round = 0; round < WARM_UP + ROUNDS; round++) {
      for (const [at, { measure, rounds }] of ways.entries()) {
        const found = await measure({ topic: `speed-${round}-${at}`, replicas: brokers, batches: BATCHES })
        if (round >= WARM_UP) rounds.push(found)
      }
    }
    console.log('| brokers | way | write, records/s | of Kafka | read, records/s | of Kafka | fetch of 1 MiB |')
    for (const { name, rounds } of ways) {
      const cells = ['write', 'read'].flatMap((what) => {
        const ratios = rounds.map((found, at) => found[what] / ways[0].rounds[at][what])
        const [middle, least, most] = [median(ratios), Math.min(...ratios), Math.max(...ratios)].map((one) =>
          one.toFixed(2),
        )
        const rate = Math.round(median(rounds.map((found) => found[what])) / 100) * 100
        return [rate.toLocaleString('en'), name === ways[0].name ? '' : `${middle} (${least} to ${most})`]
      })
      const ms = median(rounds.map(({ fetch = NaN }) => fetch))
      console.log(`| ${[brokers, name, ...cells, Number.isNaN(ms) ? '' : `${ms.toFixed(1)} ms`].join(' | ')} |`)
    }
    console.log(`load average: ${loadavg()[0]}`)
  })
