// Runs RabbitMQ, on ports of its own.
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { freePorts } from '../network/ports.mjs'
import { fromRoot } from '../root.mjs'

/**
 * The first run downloads RabbitMQ. The caller must call `close`.
 * @param {number[]} [ports] of AMQP and the management API
 * @param {{ stomp?: boolean, version?: string }} [options]
 */
export async function startRabbitMq(ports, { stomp = false, version } = {}) {
  const [port, managementPort = port + 1] = ports ?? [await freePorts(stomp ? 6 : 4)]
  const stompPort = managementPort + 3
  const stompWsPort = managementPort + 4
  const env = { ...process.env, ...(stomp && { STOMP_PORT: `${stompPort}`, WEB_STOMP_PORT: `${stompWsPort}` }) }
  if (version) Object.assign(env, { RABBITMQ_RELEASE: version })
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-rabbitmq-'))
  const script = fromRoot('scripts/unix/rabbitmq.sh')
  const args = [folder, `${port}`, `${managementPort}`]
  /** @type {() => Promise<void>} */
  let kill
  async function start() {
    const child = spawn(script, args, { detached: true, env })
    const closed = once(child, 'close')
    const end = () => process.kill(-Number(child.pid), 'SIGKILL')
    process.once('exit', end)
    kill = async () => {
      process.off('exit', end)
      end()
      await closed
    }
    let printed = ''
    await new Promise((resolve, reject) => {
      for (const stream of [child.stdout, child.stderr])
        stream.on('data', (text) => /completed with \d+ plugins/.test((printed += text)) && resolve(null))
      child.once('exit', () => reject(new Error(`RabbitMQ has ended:\n${printed}`)))
    })
  }
  await start()
  return {
    amqpUrl: `amqp://guest:guest@127.0.0.1:${port}`,
    managementUrl: `http://127.0.0.1:${managementPort}`,
    ...(stomp && { stompUrl: `stomp://127.0.0.1:${stompPort}`, stompWsUrl: `ws://127.0.0.1:${stompWsPort}/ws` }),
    /** Kills it, and starts it with its data. */
    async crash(afterMs = 2000) {
      // RabbitMQ saves the list of its quorum queues on a timer, and tells nobody.
      await new Promise((resolve) => setTimeout(resolve, afterMs))
      await kill()
      await start()
    },
    /** Raises the memory alarm. Resolves with a function that clears it. */
    async alarm() {
      /** @param {string} share of the machine's memory */
      const limit = (share) => promisify(execFile)(script, [...args, 'set_vm_memory_high_watermark', share])
      await limit('0')
      return async () => void (await limit('0.6'))
    },
    async close() {
      await kill()
      await rm(folder, { recursive: true })
    },
  }
}
