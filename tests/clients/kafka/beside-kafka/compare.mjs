// Runs the same programs with a broker of tabmq and with one of Apache Kafka 4.4, and compares what they print:
// `make compare`. Needs Java, Maven, Go, Python and Chromium, and takes some minutes. To run one program, add
// `--test-name-pattern franz-go` to Node's options.
//
// A program prints lines of the form `what: result`. differences.mjs has the reason for each line that differs.
// All lines of both sides are kept in target/beside-kafka/.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import * as kafkajs from 'kafkajs'
import { fromRoot, openChromium, startSite } from '../../../support/browser.mjs'
import { SCRIPT as KAFKA_SCRIPT, startKafka } from '../../../support/kafka/apache.mjs'
import { open } from '../../../support/node.mjs'
import { DIFFERENCES } from './differences.mjs'
import { transactions } from './kafkajs.js'
import { tools } from './tools.mjs'

/**
 * A cluster. `segment` resolves with the path of the first segment of a topic.
 * @typedef {object} Side
 * @property {string} address
 * @property {(topic: string) => Promise<string>} segment
 *
 * @typedef {import('node:test').TestContext} TestContext
 */

const HERE = fileURLToPath(new URL('.', import.meta.url))
const OUT = join(HERE, '../../../../target/beside-kafka')
const PYTHON_SCRIPT = fromRoot('scripts/unix/kafka-python.sh')
const SEGMENT = '00000000000000000000.log'
/** One broker, and short waits. */
const CONFIG = {
  'offsets.topic.num.partitions': 1,
  'transaction.state.log.num.partitions': 1,
  'share.coordinator.state.topic.num.partitions': 1,
  'group.initial.rebalance.delay.ms': 0,
  'group.consumer.min.heartbeat.interval.ms': 100,
  'group.consumer.heartbeat.interval.ms': 200,
  'group.share.min.heartbeat.interval.ms': 100,
  'group.share.heartbeat.interval.ms': 200,
  'group.share.min.record.lock.duration.ms': 1000,
}
const CLUSTER = /** @type {const} */ ({ brokers: 1, profile: 'kafka', config: CONFIG })

/**
 * @param {string} command
 * @param {string[]} words
 */
const run = async (command, ...words) => (await promisify(execFile)(command, words, { timeout: 900_000 })).stdout

/**
 * A program of tests/clients/kafka/java.
 * @param {string} file
 * @param {string[]} words
 * @returns {Program}
 */
const java = (file, ...words) => ({
  print: ({ address }) => run(KAFKA_SCRIPT, '-Dreplicas=1', file, address, ...words),
})

/** @param {Side} side */
const kafkajsOverTcp = ({ address }) => transactions(kafkajs, { brokers: [address] })

/** @param {TestContext} t */
async function kafkajsInPage(t) {
  const site = await startSite(t, { '/beside/': HERE })
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  return page.evaluate(async (options) => {
    const { createCluster } = await import('/sdk/index.js')
    const { transactions } = await import(/** @type {string} */ ('/beside/kafkajs.js'))
    const cluster = await createCluster({ ...options, storage: 'indexeddb' })
    const connection = { brokers: cluster.bootstrapServers(), socketFactory: cluster.socketFactory() }
    return transactions(await import('/dist-test/kafkajs.js'), connection)
  }, CLUSTER)
}

/**
 * @typedef {object} Program
 * @property {() => Promise<unknown>} [install]
 * @property {(side: Side) => Promise<string>} print
 * @property {(t: TestContext) => Promise<string>} [inPage] for tabmq, instead of `print`: starts its own cluster
 */

/** @type {Record<string, Program>} */
const PROGRAMS = {
  'franz-go': {
    install: () => run('go', 'build', '-C', join(HERE, 'franz-go'), '-o', join(OUT, 'franz-go')),
    print: ({ address }) => run(join(OUT, 'franz-go'), address),
  },
  'confluent-kafka': {
    async install() {
      await run('python3', '-m', 'venv', join(OUT, 'python'))
      await run(join(OUT, 'python/bin/pip'), 'install', 'confluent-kafka==2.17.0')
    },
    print: ({ address }) => run(join(OUT, 'python/bin/python'), join(HERE, 'confluent.py'), address),
  },
  'java-transactions': java('Transactions.java', '2', '0'),
  'java-groups': java('Groups.java'),
  'java-shares': java('Shares.java'),
  'kafka-python': {
    install: () => run(PYTHON_SCRIPT, '--version'),
    print: ({ address }) => run(PYTHON_SCRIPT, join(HERE, 'kafka_python.py'), address),
  },
  'kafkajs-tcp': { print: kafkajsOverTcp },
  // A page has no TCP, so Kafka's results come from Node.
  'kafkajs-page': {
    install: () => import('../../../support/kafkajs/build.mjs'),
    print: kafkajsOverTcp,
    inPage: kafkajsInPage,
  },
  tools: { print: tools },
  'wrong-fields': {
    print: ({ address }) => run(KAFKA_SCRIPT, join(HERE, 'WrongFields.java'), address, join(HERE, 'requests.txt')),
  },
}

/** @type {Record<string, (t: TestContext) => Promise<Side>>} */
const SIDES = {
  async kafka(t) {
    const data = join(OUT, 'kafka-data')
    await rm(data, { recursive: true, force: true })
    const config = { ...CONFIG, 'log.dirs': data, 'transaction.abort.timed.out.transaction.cleanup.interval.ms': 200 }
    const address = await startKafka(t, { configs: Object.entries(config).map((entry) => entry.join('=')) })
    assert.ok(address, 'Apache Kafka could not be installed')
    return { address, segment: async (topic) => join(data, `${topic}-0`, SEGMENT) }
  },
  async tabmq(t) {
    const cluster = await open(t, CLUSTER)
    const [address] = await cluster.listen()
    return {
      address,
      async segment(topic) {
        await writeFile(join(OUT, SEGMENT), (await cluster.exportTopic(topic))[`${topic}-0/${SEGMENT}`])
        return join(OUT, SEGMENT)
      },
    }
  },
}

/**
 * The result of each `what`. One that is printed again gets a number: `sends (2)`.
 * @param {string} printed
 */
function results(printed) {
  const found = new Map()
  for (const [, what, result] of printed.matchAll(/^(.+?): (.*)$/gm)) {
    let name = what
    for (let count = 2; found.has(name); count++) name = `${what} (${count})`
    found.set(name, result)
  }
  return found
}

await mkdir(OUT, { recursive: true })
for (const [name, { install, print, inPage }] of Object.entries(PROGRAMS)) {
  test(`${name}: the same results as with Apache Kafka, except for the listed ones`, async (t) => {
    await install?.()
    // Kafka starts first. Until it listens, a connection of the other side could take one of its ports.
    const apache = await SIDES.kafka(t)
    const runs = { kafka: print(apache), tabmq: inPage ? inPage(t) : SIDES.tabmq(t).then(print) }
    const [kafka, tabmq] = await Promise.all(
      Object.entries(runs).map(async ([side, running]) => {
        const printed = await running
        await writeFile(join(OUT, `${name}.${side}.txt`), printed)
        return results(printed)
      }),
    )
    const all = [...new Set([...kafka.keys(), ...tabmq.keys()])]
    assert.notEqual(all.length, 0)
    const lines = all
      .filter((what) => kafka.get(what) !== tabmq.get(what))
      .map((what) => `${what}: Kafka ${kafka.get(what) ?? 'nothing'}, tabmq ${tabmq.get(what) ?? 'nothing'}`)
    const reasons = lines.map(
      (line) => DIFFERENCES.find(({ lines }) => lines.some((known) => known.test(line)))?.reason,
    )
    t.diagnostic(`${all.length - lines.length} of ${all.length} results are the same`)
    for (const reason of new Set(reasons.filter(Boolean)))
      t.diagnostic(`${reasons.filter((other) => other === reason).length} differ: ${reason}`)
    const unexplained = lines.filter((_, at) => !reasons[at])
    assert.ok(unexplained.length === 0, unexplained.join('\n'))
  })
}
