// Runs the same programs with a broker of tabmq and with one of Apache Kafka 4.4, and compares what they print: `make compare`.
// Needs Java, Maven, Go and Python, and takes some minutes. To run one program, add `--test-name-pattern franz-go` to Node's options.
//
// A program prints lines of the form `what: result`. differences.mjs has the reason for each line that differs. All lines of both
// sides are kept in target/beside-kafka/.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { mkdir, rm, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { SCRIPT as KAFKA_SCRIPT, startKafka } from '../node/apache.mjs'
import { open } from '../node/harness.mjs'
import { DIFFERENCES } from './differences.mjs'
import { tools } from './tools.mjs'

/**
 * A cluster. `segment` resolves with the path of the first segment of a topic.
 * @typedef {{ address: string, segment: (topic: string) => Promise<string> }} Side
 */

const HERE = fileURLToPath(new URL('.', import.meta.url))
const OUT = join(HERE, '../../target/beside-kafka')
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

/** @param {string} command @param {string[]} words */
const run = async (command, ...words) => (await promisify(execFile)(command, words, { timeout: 900_000 })).stdout

/** @type {Record<string, { install?: () => Promise<unknown>, print: (side: Side) => Promise<string> }>} */
const PROGRAMS = {
  'franz-go': {
    install: () => run('go', 'build', '-C', join(HERE, 'franz-go'), '-o', join(OUT, 'franz-go')),
    print: ({ address }) => run(join(OUT, 'franz-go'), address),
  },
  'confluent-kafka': {
    async install() {
      await run('python3', '-m', 'venv', join(OUT, 'python'))
      await run(join(OUT, 'python/bin/pip'), 'install', 'confluent-kafka==2.16.2')
    },
    print: ({ address }) => run(join(OUT, 'python/bin/python'), join(HERE, 'confluent.py'), address),
  },
  tools: { print: tools },
  'wrong-fields': {
    print: ({ address }) => run(KAFKA_SCRIPT, join(HERE, 'WrongFields.java'), address, join(HERE, 'requests.txt')),
  },
}

/** @type {Record<string, (t: import('node:test').TestContext) => Promise<Side>>} */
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
    const cluster = await open(t, { brokers: 1, profile: 'kafka', config: CONFIG })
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

await mkdir(OUT, { recursive: true })
for (const [name, { install, print }] of Object.entries(PROGRAMS)) {
  test(`${name}: the same results as with Apache Kafka, except for the listed ones`, async (t) => {
    await install?.()
    const [kafka, tabmq] = await Promise.all(
      Object.entries(SIDES).map(async ([side, start]) => {
        const printed = await print(await start(t))
        await writeFile(join(OUT, `${name}.${side}.txt`), printed)
        return new Map([...printed.matchAll(/^(.+?): (.*)$/gm)].map(([, what, result]) => [what, result]))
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
