// Runs a broker of Apache Kafka until the end of a test.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { connectKafka } from '../../dist/sdk/node.js'
import { defer, freePorts } from './harness.mjs'

export const KAFKA_SCRIPT = fileURLToPath(new URL('../../scripts/kafka-tools.sh', import.meta.url))

/**
 * Starts a broker. Resolves with its address and its folder, or with null if Kafka is not to be had here.
 * @param {import('node:test').TestContext} t @param {Record<string, number>} [config]
 */
export async function startKafka(t, config = {}) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-kafka-'))
  const port = await freePorts(2)
  const child = spawn(KAFKA_SCRIPT, [
    'Broker.java',
    String(port),
    folder,
    ...Object.entries(config).map((entry) => entry.join('=')),
  ])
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
    assert.equal(child.exitCode, null, printed.err)
    const kafka = await connectKafka({ brokers: [address] }).catch(() => null)
    await kafka?.close()
    if (kafka) return { address, folder }
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}
