// Runs Apache Kafka until the end of a test.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connectKafka } from '../../dist/sdk/node.js'
import { defer, freePorts, fromRoot } from './node.mjs'

export const SCRIPT = fromRoot('scripts/kafka-tools.sh')

/**
 * Resolves with the address of the first broker, or with null if Kafka is not to be had here.
 * @param {import('node:test').TestContext} t
 * @param {{ brokers?: number, configs?: string[], features?: string[], version?: string }} [options] configs and features:
 *   `name=value`
 */
export async function startKafka(t, { brokers = 1, configs = [], features = [], version } = {}) {
  const first = await freePorts(2 * brokers)
  const ports = Array.from({ length: brokers }, (_, at) => first + 2 * at)
  const voters = `controller.quorum.voters=${ports.map((port, at) => `${at + 1}@127.0.0.1:${port + 1}`)}`
  const [address] = await Promise.all(
    ports.map((port, at) =>
      startBroker(t, port, version, [
        `node.id=${at + 1}`,
        voters,
        `advertised.listeners=CLIENTS://127.0.0.1:${port}`,
        ...configs,
        ...features.map((feature) => `--feature=${feature}`),
      ]),
    ),
  )
  return address
}

/** @param {import('node:test').TestContext} t @param {number} port @param {string | undefined} version @param {string[]} configs */
async function startBroker(t, port, version, configs) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-kafka-'))
  const child = spawn(SCRIPT, ['Broker.java', String(port), folder, ...configs], {
    env: { ...process.env, KAFKA_VERSION: version },
  })
  const closed = once(child, 'close')
  defer(t, async () => {
    child.kill('SIGKILL')
    await closed
    await rm(folder, { recursive: true })
  })
  const printed = { out: '', err: '' }
  child.stdout.on('data', (text) => (printed.out += text))
  child.stderr.on('data', (text) => (printed.err += text))
  const address = `127.0.0.1:${port}`
  // The first run downloads Kafka.
  for (;;) {
    if (printed.out === 'SKIPPED\n') {
      t.diagnostic(printed.err)
      return null
    }
    assert.equal(child.exitCode ?? child.signalCode, null, printed.err)
    const kafka = await connectKafka({ brokers: [address] }).catch(() => null)
    await kafka?.close()
    if (kafka) return address
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}
