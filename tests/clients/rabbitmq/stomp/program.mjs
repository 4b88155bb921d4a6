// One program for RabbitMQ and for tabmq. It returns, by case, the lines of what the broker has answered.
import { readFile } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import amqp from 'amqplib'
import { until } from '../../../support/node.mjs'
import { Stomp } from '../../../support/queues/stomp.mjs'
import { parsed } from '../../activemq/program.mjs'
import acks from './cases/acks.mjs'
import connections from './cases/connections.mjs'
import destinations from './cases/destinations.mjs'
import messages from './cases/messages.mjs'
import topicPermissions from './cases/topic-permissions.mjs'

const CASES = { ...connections, ...destinations, ...acks, ...messages, ...topicPermissions }

/** RabbitMQ's answers, so that the tests need no RabbitMQ. `UPDATE=1 make compare` writes them. */
export const RECORDING = new URL('answers.txt', import.meta.url)
export const recorded = async () => parsed(await readFile(RECORDING, 'utf8'))

/**
 * `settleMs`: RabbitMQ works in many processes, so only time shows that nothing more comes.
 * @typedef {object} Broker
 * @property {string} amqpUrl
 * @property {string} managementUrl
 * @property {string} [stompUrl]
 * @property {string} [stompWsUrl]
 * @property {number} settleMs
 * @property {() => Promise<void>} crash
 */

/** @param {Broker} broker */
export async function run(broker) {
  const answers = {}
  for (const name of Object.keys(CASES)) answers[name] = await runCase(broker, name)
  return answers
}

/**
 * @param {Broker} broker
 * @param {string} name
 */
async function runCase({ amqpUrl, managementUrl, stompUrl, stompWsUrl, settleMs, crash }, name) {
  const lines = []
  const cleanUps = []
  const log = (line) => lines.push(normalized(line))
  const keep = (client) => (cleanUps.push(() => client.socket.destroy()), client)

  /** Waits for so many frames, and then until all that the client has caused has come. Takes those frames. */
  async function take(client, count = 0) {
    const frames = await client.take(count)
    client.write('BEGIN', { transaction: 'settle' })
    await client.ask('COMMIT', { transaction: 'settle' }).catch(() => {})
    if (settleMs) await setTimeout(settleMs)
    frames.push(...client.frames.splice(0))
    // Receipts and the messages of different subscriptions keep no order with each other.
    const key = ({ command, headers }) => `${command} ${headers.subscription ?? ''}`
    return frames.sort((one, other) => Number(key(one) > key(other)) - Number(key(one) < key(other)))
  }

  async function api(method, path, body) {
    const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
    const response = await fetch(`${managementUrl}/api/${path}`, { method, headers, body: JSON.stringify(body) })
    const text = await response.text()
    return response.ok ? text && JSON.parse(text) : undefined
  }

  const tools = {
    log,
    crash,
    api,
    stompWsUrl,
    dial: () => keep(new Stomp(stompUrl)),
    connect: async (headers) => keep(await Stomp.open(stompUrl, headers)),
    show: (...frames) => frames.forEach((frame) => log(shown(frame))),
    /** As `take`, and logs whole frames. */
    async see(client, count) {
      const frames = await take(client, count)
      tools.show(...frames)
      if (client.isClosed) log('closed')
      return frames
    },
    /** As `take`, and logs the bodies with these headers. */
    async got(client, count, ...headers) {
      const frames = await take(client, count)
      const one = (frame) => [frame.body, ...headers.map((header) => frame.headers[header] ?? '-')].join('|')
      log(`got: ${frames.map(one).join(' ')}`)
      return frames
    },
    /** Sends each frame on a connection of its own, and logs the error. */
    async refused(frames, login = {}) {
      for (const frame of frames) {
        const client = await tools.connect(login)
        client.write(...frame)
        await tools.see(client, 1)
      }
    },
    /** Sends a message for each word. */
    async send(client, destination, words, headers = {}) {
      for (const word of words.split(' ')) await client.call('SEND', { destination, ...headers }, word)
    },
    /** An AMQP channel with confirms. */
    async channel() {
      const connection = await amqp.connect(amqpUrl)
      cleanUps.push(() => connection.close().catch(() => {}))
      return connection.on('error', () => {}).createConfirmChannel()
    },
    /** Logs how a queue was declared. */
    async describe(queue) {
      const found = await until(`the queue ${queue}`, () => api('GET', `queues/%2F/${encodeURIComponent(queue)}`))
      const flags = ['durable', 'exclusive', 'auto_delete'].filter((flag) => found[flag])
      const args = Object.entries(found.arguments).filter(([, value]) => value !== 'classic')
      log(`${queue}: ${[...flags, ...args.map((pair) => JSON.stringify(pair)).sort()].join(' ')}`)
    },
  }
  try {
    await CASES[name](tools)
  } catch (error) {
    log(`the case has failed: ${error.message} ${error.stack.match(/cases\/[\w-]+\.mjs:\d+/) ?? ''}`)
  }
  for (const cleanUp of cleanUps) await cleanUp()
  return lines
}

/** @param {import('../../../support/queues/stomp.mjs').Frame} frame */
function shown({ command, headers, body }) {
  const listed = Object.entries(headers).filter(([name]) => command !== 'ERROR' || name !== 'content-length')
  return `${command} ${listed
    .map((pair) => pair.join(':'))
    .sort()
    .join(' ')} ${body}`
}

/**
 * On one line, and without generated names.
 * @param {string} line
 */
const normalized = (line) =>
  line
    .replace(/(session|amq\.gen)-[\w-]{22}/g, '$1-*')
    .replaceAll('\n', '\\n')
    .replaceAll('\r', '\\r')
    .replaceAll('\0', '\\0')
    .trimEnd()
