// A data folder on a disk whose flushes each take 4 ms longer, which a fast disk would hide: how many flushes a send
// waits for, whether they stall the brokers, and confirms beside RabbitMQ's quorum queue on the same disk.
//
// The servers run in processes of their own. Flushes that run at the same time do not slow each other, which is kinder
// than some disks are. Each producer has its own connections, and awaits each send.
import { startRabbitMq } from '../../tests/support/queues/rabbitmq.mjs'
import { figure, median, ratio, ratiosTo, whole } from '../harness/figures.js'
import { Skip, nodePackage, progress, report, sized, startOnDisk } from '../harness/job.mjs'
import { callFor } from '../harness/load.js'
import { cycle, makeRecords } from '../harness/records.js'
import { isInstalled } from '../harness/tools.mjs'
import { inTurns } from '../harness/turns.mjs'
import { flushingFolder, startTabmq, stopAll } from '../kafka/servers.mjs'
import { installRabbitMq, overTcp, startQueues } from '../rabbitmq/servers.mjs'
import { slowDisk } from './disk.mjs'

/**
 * Each send has a record for each partition.
 * @typedef {object} Load
 * @property {number} brokers each with a replica
 * @property {number} partitions
 * @property {number} producers
 * @property {number} ms
 */

/** @type {Load[]} */
const LOADS = [
  { brokers: 1, partitions: 1, producers: 1, ms: 2000 },
  { brokers: 1, partitions: 100, producers: 1, ms: 2000 },
  { brokers: 1, partitions: 1, producers: 16, ms: 2000 },
  { brokers: 3, partitions: sized(1000, 10), producers: 1, ms: 10_000 },
]
const WARM_UP_MS = sized(1000, 1)
const CONFIRMS = {
  'one by one': { count: sized(300, 10), unconfirmed: 1 },
  '256 outstanding': { count: sized(20_000, 300), unconfirmed: 256 },
}
const topic = 'orders'
const next = cycle(makeRecords(2000, 100))

export function prepare() {
  if (process.platform !== 'linux') throw new Skip('The slow disk is a preloaded library, which needs Linux.')
  if (!isInstalled('cc')) throw new Skip('The slow disk is a preloaded library: install a C compiler.')
  installRabbitMq()
}

export async function measure() {
  const rows = []
  for (const load of LOADS) rows.push(await sends(load))
  const header = ['brokers', 'partitions', 'producers', 'sends/s', 'flushes per send', 'of them in a row', 'elections']
  await report('slow-disk', header, rows)
  await confirms()
}

/** @param {Load} load */
async function sends({ brokers, partitions, producers, ms }) {
  progress(`${brokers} broker(s), ${partitions} partition(s), ${producers} producer(s)`)
  const disk = await slowDisk()
  const address = await startTabmq(await flushingFolder(brokers), /^broker 1 is at (\S+)\n/m, { env: disk.env })
  const { connectKafka } = await nodePackage()
  const clients = await Promise.all(Array.from({ length: producers }, () => connectKafka({ brokers: [address] })))
  const admin = clients[0].admin()
  // Each election begins a new epoch.
  const epoch = async () => (await admin.describeQuorum()).leaderEpoch
  const firstEpoch = await epoch()
  await admin.createTopics({ topics: [{ topic, numPartitions: partitions, replicationFactor: brokers }] })

  const senders = clients.map((client) => client.producer())
  /** @param {number} sender */
  function send(sender) {
    const messages = next(partitions).map((record, partition) => ({ ...record, partition }))
    return senders[sender].send({ topic, acks: -1, messages })
  }
  await callFor(WARM_UP_MS, producers, send)
  const { result, flushes, inARow } = await disk.watch(() => callFor(sized(ms, 100), producers, send))
  const elections = (await epoch()) - firstEpoch

  await Promise.all(clients.map((client) => client.close()))
  await stopAll()
  const perSend = [flushes, inARow].map((count) => ratio(count / result.calls))
  return [brokers, whole(partitions), producers, figure(result.perSecond), ...perSend, elections]
}

async function confirms() {
  const disks = [await slowDisk(), await slowDisk()]
  const rabbitmq = await startOnDisk(startRabbitMq, disks[0].env)
  const urls = [rabbitmq.amqpUrl, await startQueues(await flushingFolder(1), { env: disks[1].env })]
  const servers = urls.map((url, at) => ({ ...overTcp(url), disk: disks[at] }))

  const rows = []
  for (const [name, round] of Object.entries(CONFIRMS)) {
    const [peer, own] = await inTurns(name, 3, servers, async ({ fill, empty, disk }) => {
      const { result: rate } = await disk.watch(() => fill(round))
      await empty(round)
      return rate
    })
    rows.push([name, whole(median(peer)), whole(median(own)), ratiosTo(own, peer)])
  }
  await Promise.all([rabbitmq.close(), stopAll()])
  await report('slow-disk-confirms', ['confirms/s', "RabbitMQ's quorum queue", 'tabmq', 'of RabbitMQ'], rows)
}
