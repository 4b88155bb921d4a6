// The schema registry beside a bare Node HTTP server, and `tabmq consume` beside Kafka's console consumer.
//
// The schemas are Avro records of 10 fields, which are written straight to `_schemas`. The extra memory is the
// difference between the resident sets of two `tabmq` commands that store those records, of which one has served the
// lookups.
import { execFileSync, spawn } from 'node:child_process'
import { once } from 'node:events'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import { column, median, ratio, spread, until, whole } from '../harness/figures.js'
import { job, nodePackage, progress, report, rounds, sized } from '../harness/job.mjs'
import { fromRoot, shell } from '../harness/tools.mjs'
import { freePorts, start, stopAll } from '../kafka/servers.mjs'
import { lookUp } from './load.mjs'

export { prepare } from '../folder/bench.mjs'

const SCHEMAS = sized(10_000, 100)
const LOOKUPS = sized(30_000, 1000)
const COMMAND = join(job.dist, 'sdk/cli.js')
const RECORD = 'two apples'

export async function measure() {
  const [registryPort, barePort] = await freePorts(2)
  const [plain, registry] = await Promise.all([filled(), filled('--registry-port', `${registryPort}`)])
  const answer = await (await fetch(`http://127.0.0.1:${registryPort}/schemas/ids/${SCHEMAS}`)).text()
  const bare = start(process.execPath, [fromRoot('benches/registry/bare.mjs'), `${barePort}`, answer])
  await until(() => bare().includes('ready'))

  /** @param {number} port */
  async function rate(port) {
    const { rate, busy } = await lookUp(port, SCHEMAS, LOOKUPS)
    progress(`${whole(rate)} lookups/s, for which the client used ${ratio(busy)} of a core`)
    return rate
  }
  for (const port of [barePort, registryPort]) await rate(port)
  const lookups = await inTurns(
    () => rate(barePort),
    () => rate(registryPort),
  )
  const memory = registry.megabytes() - plain.megabytes()

  const flags = ['--bootstrap-server', plain.address, '--topic', 'orders', '--from-beginning']
  // Java is started directly, because the script's checks would count against Kafka.
  const jars = shell('echo "$CACHE/kafka-4.4.0-$(cksum <tests/clients/kafka/java/pom.xml | cut -d " " -f 1)"')
  const java = ['-Xmx512M', '-XX:+UseG1GC', '-cp', `${jars}/*`]
  const starts = await inTurns(
    () => firstRecordMs('java', ...java, 'org.apache.kafka.tools.consumer.ConsoleConsumer', ...flags),
    () => firstRecordMs(process.execPath, COMMAND, 'consume', ...flags),
  )
  await stopAll()
  await report(
    'registry',
    ['', 'compared with', 'its result', 'tabmq', 'ratio'],
    [
      ['lookups by id, per second', 'a bare Node HTTP server', ...lookups],
      ["the registry's extra memory, MB", '', '', whole(memory), ''],
      ['first record, ms', "Kafka's console consumer", ...starts],
    ],
  )
}

/**
 * The cells of two medians and their ratio.
 * @param {() => Promise<number>} other
 * @param {() => Promise<number>} tabmq
 */
async function inTurns(other, tabmq) {
  const results = []
  for (const round of rounds(3)) {
    progress(`round ${round}`)
    results.push({ theirs: await other(), ours: await tabmq() })
  }
  const shares = results.map(({ theirs, ours }) => ours / theirs)
  return [whole(median(column(results, 'theirs'))), whole(median(column(results, 'ours'))), spread(shares, ratio)]
}

/** @param {number} id */
function schemaRecord(id) {
  const fields = Array.from({ length: 10 }, (_, at) => ({ name: `field${at}`, type: at % 2 ? 'long' : 'string' }))
  const schema = JSON.stringify({ type: 'record', name: `Event${id}`, fields })
  const subject = `events-${id}-value`
  return {
    key: JSON.stringify({ keytype: 'SCHEMA', subject, version: 1, magic: 1 }),
    value: JSON.stringify({ subject, version: 1, id, schema, deleted: false }),
  }
}

/**
 * Starts one broker, with the schemas and one order.
 * @param {string[]} flags
 */
async function filled(...flags) {
  const printed = start(process.execPath, [COMMAND, '--brokers', '1', '--port', '0', ...flags])
  await until(() => /^ready$/m.test(printed()))
  const address = String(/^broker 1 is at (.+)$/m.exec(printed())?.[1])
  const kafka = await (await nodePackage()).connectKafka({ brokers: [address] })
  const configEntries = [{ name: 'cleanup.policy', value: 'compact' }]
  await kafka.admin().createTopics({ topics: [{ topic: '_schemas', numPartitions: 1, configEntries }] })
  const producer = kafka.producer()
  for (let id = 1; id <= SCHEMAS; id += 100)
    await producer.send({ topic: '_schemas', messages: Array.from({ length: 100 }, (_, at) => schemaRecord(id + at)) })
  await producer.send({ topic: 'orders', messages: [{ value: RECORD }] })
  await kafka.close()
  return { address, megabytes: () => (1024 * Number(execFileSync('ps', ['-o', 'rss=', '-p', `${printed.pid}`]))) / 1e6 }
}

/**
 * From the start of a consumer until it prints the order.
 * @param {string} program
 * @param {string[]} args
 */
async function firstRecordMs(program, ...args) {
  const begun = performance.now()
  const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'ignore'] })
  for await (const line of createInterface(child.stdout)) {
    if (line !== RECORD) continue
    const ms = performance.now() - begun
    child.kill('SIGKILL')
    await once(child, 'exit')
    return ms
  }
  throw new Error(`${program} printed no record.`)
}
