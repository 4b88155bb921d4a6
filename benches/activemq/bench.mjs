// The same clients with ActiveMQ Classic and with tabmq in Node, over STOMP and OpenWire.
//
// The clients are a minimal STOMP client and activemq-client 6, with the default prefetch. There are 2 warm-up rounds.
// During the selector's search, the other consumer reads 20,000 messages.
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { jarsOf, java, lacksJava, startActiveMq } from '../../tests/support/activemq.mjs'
import { median, ratio, spread, timed, whole } from '../harness/figures.js'
import { Skip, progress, report, rounds, sized } from '../harness/job.mjs'
import { fromRoot } from '../harness/tools.mjs'
import { startTabmq, stopAll } from '../kafka/servers.mjs'
import { read, send } from './stomp.mjs'

/**
 * @typedef {object} Broker
 * @property {string} stompUrl
 * @property {string} openwireUrl
 */

const COUNT = sized(30_000, 300)
const BACKLOG = sized(100_000, 2000)
/** Rounds that do not count. Java needs them to compile its code. */
const WARM_UPS = sized(2, 0)
const JAVA_FLAGS = ['-Xms1g', '-Xmx1g']

export async function prepare() {
  if (lacksJava()) throw new Skip('ActiveMQ needs a JDK 17 or later and Maven: install them.')
  for (const profile of ['broker', 'client']) await jarsOf(profile)
}

export async function measure() {
  await compare()
  await search()
}

/**
 * @param {number} brokers
 * @returns {Promise<Broker>}
 */
async function inNode(brokers) {
  const args = ['--brokers', `${brokers}`, '--stomp-port', '0', '--openwire-port', '0']
  const urls = await startTabmq(args, /(stomp:\S+\s.* tcp:\S+)\s/s)
  const [stompUrl, openwireUrl] = urls.match(/\w+:\/\/\S+/g) ?? ['']
  return { stompUrl, openwireUrl }
}

async function compare() {
  const activemq = await startActiveMq(JAVA_FLAGS)
  /** @type {[string, Broker][]} */
  const brokers = [
    ['ActiveMQ', activemq],
    ['Node, 1 broker', await inNode(1)],
    ['Node, 3 brokers', await inNode(3)],
  ]
  const client = await java('client', fromRoot('benches/activemq/Speed.java'), [], JAVA_FLAGS)
  const lines = createInterface({ input: client.child.stdout })
  /**
   * Each gives the rates of sending and of reading.
   * @type {Record<string, (broker: Broker, queue: string) => Promise<number[]>>}
   */
  const protocols = {
    STOMP: async ({ stompUrl }, queue) => [await send(stompUrl, queue, COUNT), await read(stompUrl, queue, COUNT)],
    async OpenWire({ openwireUrl }, queue) {
      client.child.stdin.write(`${openwireUrl} ${queue} ${COUNT}\n`)
      const [line] = await Promise.race([once(lines, 'line'), client.output()])
      return String(line).split(' ').map(Number)
    },
  }
  const rows = []
  for (const [protocol, work] of Object.entries(protocols)) {
    /**
     * By broker and round.
     * @type {number[][][]}
     */
    const rates = brokers.map(() => [])
    for (let round = -WARM_UPS; round < rounds(5).length; round++) {
      progress(`${protocol}: ${round < 0 ? 'warming up' : `round ${round + 1}`}`)
      for (const [at, [, broker]] of brokers.entries()) rates[at][round] = await work(broker, `${protocol}${round}`)
    }
    for (const [at, [name]] of brokers.entries()) {
      const cells = [0, 1].flatMap((what) => {
        const ratios = rates[at].map((own, round) => own[what] / rates[0][round][what])
        return [whole(median(rates[at].map((own) => own[what]))), at === 0 ? '' : spread(ratios, ratio)]
      })
      rows.push([protocol, name, ...cells])
    }
  }
  client.child.stdin.end()
  await Promise.all([client.output(), activemq.close(), stopAll()])
  await report(
    'activemq',
    ['protocol', 'setup', 'send, messages/s', 'of ActiveMQ', 'read, messages/s', 'of ActiveMQ'],
    rows,
  )
}

/** One consumer reads the head of a backlog: alone, and while another looks for the last message. */
async function search() {
  const { stompUrl } = await inNode(1)
  /** @type {number[]} */
  const found = []
  /** @type {number[]} */
  const alone = []
  /** @type {number[]} */
  const beside = []
  const readHead = () => read(stompUrl, 'backlog', BACKLOG / 5, "kind = 'usual'")
  await send(stompUrl, 'backlog', BACKLOG)
  for (const round of rounds(3)) {
    progress(`selector: round ${round}`)
    await send(stompUrl, 'backlog', (2 * BACKLOG) / 5)
    await send(stompUrl, 'backlog', 1, 'rare')
    alone.push(await readHead())
    const [ms, rate] = await Promise.all([timed(() => read(stompUrl, 'backlog', 1, "kind = 'rare'")), readHead()])
    found.push(ms)
    beside.push(rate / alone[round - 1])
  }
  await stopAll()
  await report(
    'activemq-selector',
    ['found in, ms', 'another consumer alone, messages/s', 'meanwhile, of that'],
    [[spread(found, whole), whole(median(alone)), spread(beside, ratio)]],
  )
}
