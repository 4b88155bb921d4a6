// One program for each protocol, for ActiveMQ and for tabmq. Each returns, by case, the lines of what the broker has
// answered.
import { readFile } from 'node:fs/promises'
import { setTimeout } from 'node:timers/promises'
import { java } from '../../support/queues/activemq.mjs'
import { Stomp } from '../../support/queues/stomp.mjs'
import frames from './cases/frames.mjs'
import queues from './cases/queues.mjs'
import topics from './cases/topics.mjs'

const CASES = { ...frames, ...queues, ...topics }
/** Their values differ from run to run. */
const VARYING = ['message-id', 'ack', 'timestamp', 'scheduledJobId', 'orignalMessageId', 'originalExpiration']

/**
 * ActiveMQ's answers, so that the tests need no ActiveMQ. `UPDATE=1 make compare` writes them.
 * @param {string} protocol
 */
export const recordingOf = (protocol) => new URL(`${protocol}-answers.txt`, import.meta.url)

/**
 * @typedef {object} Broker
 * @property {string} stompUrl
 * @property {string} openwireUrl
 * @property {number} settleMs
 * @property {() => Promise<void>} crash
 */

/** @param {Broker} broker */
export async function runStomp(broker) {
  const answers = {}
  for (const name of Object.keys(CASES)) answers[name] = await runCase(broker, name)
  return answers
}

/**
 * @param {Broker} broker
 * @param {string} name
 */
async function runCase({ stompUrl, settleMs, crash }, name) {
  const lines = []
  const clients = []
  const log = (line) =>
    lines.push(line.replaceAll('\n', '\\n').replaceAll('\r', '\\r').replaceAll('\0', '\\0').trimEnd())
  const keep = (client) => (clients.push(client), client)
  /** Waits until all that the client has caused has come. */
  async function settle(client) {
    await client.call('BEGIN', { transaction: 'settle' })
    await client.call('COMMIT', { transaction: 'settle' })
    if (settleMs) await setTimeout(settleMs)
  }
  const tools = {
    log,
    crash,
    dial: () => keep(new Stomp(stompUrl)),
    connect: async (headers) => keep(await Stomp.open(stompUrl, headers)),
    /** Logs whole frames. */
    show: (...all) => all.forEach((frame) => log(shown(frame))),
    /** Waits for so many messages, and logs the bodies and these headers of all that have come. */
    async got(client, count, ...headers) {
      const all = await client.take(count)
      await settle(client)
      all.push(...client.frames.splice(0))
      const one = (frame) => [frame.body, ...headers.map((header) => frame.headers[header] ?? '-')].join('/')
      log(`got: ${all.map(one).join(' ')}`)
      return all
    },
    /** Sends a persistent message for each word. */
    async send(client, destination, words, headers = {}) {
      for (const word of words.split(' '))
        await client.call('SEND', { destination, persistent: true, ...headers }, word)
    },
  }
  try {
    await CASES[name](tools)
  } catch (error) {
    log(`the case has failed: ${error.message} ${error.stack.match(/cases\/[\w-]+\.mjs:\d+/) ?? ''}`)
  }
  for (const { socket } of clients) socket.destroy()
  return lines
}

/** @param {import('../../support/queues/stomp.mjs').Frame} frame */
function shown({ command, headers, body }) {
  const value = (name) =>
    VARYING.includes(name) || (name === 'expires' && headers.expires !== '0') ? '*' : headers[name]
  const listed = Object.keys(headers)
    .filter((name) => name !== 'receipt-id')
    .sort()
    .map((name) => `${name}:${value(name)}`)
  // ActiveMQ's error has a stack trace.
  const line = `${command} ${listed.join(' ')} ${command === 'ERROR' ? '' : body}`
  return line.replace(/ID(:|\\c)[\w\\:.-]+/g, 'ID').replace(/(127\.0\.0\.1(:|\\c))\d+|(?<=Expiration\\c)\d+/g, '$1')
}

/**
 * @param {Broker} broker
 * @param {string} client a profile of java/pom.xml
 */
export async function runJms({ openwireUrl, settleMs, crash }, client = 'client') {
  const program = await java(client, 'Cases.java', [openwireUrl, `${settleMs}`])
  program.child.stdout.on('data', () => {
    if (program.printed.out.endsWith('crash\n')) crash().then(() => program.child.stdin.write('\n'))
  })
  return parsed(await program.output())
}

/** @param {Record<string, string[]>} answers */
export const format = (answers) =>
  Object.entries(answers)
    .map(([name, lines]) => [`## ${name}`, ...lines, ''].join('\n'))
    .join('')

/**
 * @param {string} text
 * @returns {Record<string, string[]>}
 */
export function parsed(text) {
  const parts = text.split(/^## /m).slice(1)
  return Object.fromEntries(parts.map((part) => part.split('\n').slice(0, -1)).map(([name, ...lines]) => [name, lines]))
}

/** @param {string} protocol */
export const recorded = async (protocol) => parsed(await readFile(recordingOf(protocol), 'utf8'))
