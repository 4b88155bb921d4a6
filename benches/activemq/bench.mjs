// The same clients with ActiveMQ Classic and with tabmq on a data folder, over STOMP and OpenWire. Both flush before
// each receipt.
//
// ActiveMQ handles the sends of one connection in turn, with a sync for each. So there are 16 connections, whose sends
// can share one. The clients are a minimal STOMP client and activemq-client 6, with the default prefetch. A record's
// key is the message's correlation id.
import { once } from 'node:events'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { jarsOf, java, lacksJava, startActiveMq } from '../../tests/support/queues/activemq.mjs'
import { median, ratiosTo, whole } from '../harness/figures.js'
import { Skip, report, scratchFolder, sized, startOnDisk } from '../harness/job.mjs'
import { makeRecords } from '../harness/records.js'
import { fromRoot } from '../harness/tools.mjs'
import { inTurns } from '../harness/turns.mjs'
import { flushingFolder, startTabmq, stopAll } from '../kafka/servers.mjs'
import { read, send } from './stomp.mjs'

/**
 * @typedef {object} Broker
 * @property {string} stompUrl
 * @property {string} openwireUrl
 */

const RECORDS = makeRecords(sized(5000, 300), 1024)
const SENDERS = 16
const JAVA_FLAGS = ['-Xms1g', '-Xmx1g']

export async function prepare() {
  if (lacksJava()) throw new Skip('ActiveMQ needs JDK 25 and Maven 3.10: install them.')
  for (const profile of ['broker', 'client']) await jarsOf(profile)
}

export async function measure() {
  const activemq = await startOnDisk(() => startActiveMq([...JAVA_FLAGS, '-Dsync=true']))
  const brokers = [activemq, await inDataFolder()]
  const args = [await fileOfRecords(), `${SENDERS}`]
  const client = await java('client', fromRoot('benches/activemq/Speed.java'), args, JAVA_FLAGS)
  const lines = createInterface({ input: client.child.stdout })
  /**
   * Each gives the rates of sending and of reading.
   * @type {Record<string, (broker: Broker, queue: string) => Promise<number[]>>}
   */
  const protocols = {
    async STOMP({ stompUrl }, queue) {
      return [await send(stompUrl, queue, RECORDS, SENDERS), await read(stompUrl, queue, RECORDS)]
    },
    async OpenWire({ openwireUrl }, queue) {
      client.child.stdin.write(`${openwireUrl} ${queue}\n`)
      const [line] = await Promise.race([once(lines, 'line'), client.output()])
      return String(line).split(' ').map(Number)
    },
  }

  const rows = []
  for (const [protocol, work] of Object.entries(protocols)) {
    const results = await inTurns(protocol, 3, brokers, async (broker, round) => {
      // Java needs a longer warm-up to compile its code.
      if (round === 0) await work(broker, `${protocol}-warm-up`)
      return work(broker, `${protocol}-${round}`)
    })
    for (const [at, step] of ['send', 'read'].entries()) {
      const [peer, own] = results.map((rounds) => rounds.map((rates) => rates[at]))
      rows.push([`${protocol}: ${step}`, whole(median(peer)), whole(median(own)), ratiosTo(own, peer)])
    }
  }
  client.child.stdin.end()
  await Promise.all([client.output(), activemq.close(), stopAll()])
  await report('activemq', ['messages/s', 'ActiveMQ', 'tabmq', 'of ActiveMQ'], rows)
}

/** @returns {Promise<Broker>} */
async function inDataFolder() {
  const args = [...(await flushingFolder(1)), '--stomp-port', '0', '--openwire-port', '0']
  const urls = await startTabmq(args, /(stomp:\S+\s.* tcp:\S+)\s/s)
  const [stompUrl, openwireUrl] = urls.match(/\w+:\/\/\S+/g) ?? ['']
  return { stompUrl, openwireUrl }
}

/** In the form that Speed.java reads. */
async function fileOfRecords() {
  const file = join(await scratchFolder(), 'records.tsv')
  const lines = RECORDS.map(({ key, value, headers }) => [key, value, ...Object.entries(headers).flat()].join('\t'))
  writeFileSync(file, lines.join('\n'))
  return file
}
