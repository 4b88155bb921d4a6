// The options of `npx tabmq` and its commands.
import { parseArgs } from 'node:util'
import { PORT_MAX } from '../../base/index.js'
import { watchNpx } from './npx.js'
import { PORT_NAMES } from '../ports/queues/queue-ports.js'

/** The longest time for which a slow start keeps its warnings back, in ms. */
const HOLD_MS = 10000
let release = () => {}

/** Keeps the warnings back until `printWarnings`, so that the lines about the ports don't bury them. */
export function holdWarnings() {
  const { warn } = console
  /** @type {unknown[][]} */ const held = []
  console.warn = (...parts) => void held.push(parts)
  release = () => {
    console.warn = warn
    for (const parts of held.splice(0)) warn(...parts)
  }
  setTimeout(release, HOLD_MS).unref()
  process.on('exit', release)
}

export const printWarnings = () => release()

/** Ends with a sentence about what is wrong. @param {string} sentence @param {number} code @returns {never} */
export function refuse(sentence, code) {
  printWarnings()
  console.error(`tabmq: ${sentence}`)
  process.exit(code)
}

/** Text from a file must not move the terminal's cursor, or begin a line of its own. @param {string} text */
export const printable = (text) => text.replace(/\p{Cc}/gu, '\ufffd')

/** The time that a command gets to close its connections, in ms. */
const CLOSE_WAIT_MS = 5000

/**
 * Ends the process with Ctrl-C, when its terminal closes, and when npx has been asked to end.
 * @param {() => Promise<unknown> | undefined} [close] runs first
 */
export function endWhenAsked(close) {
  let isEnding = false
  async function end() {
    // npx passes on the Ctrl-C that this process has got from the terminal, too.
    if (isEnding) return
    isEnding = true
    setTimeout(() => process.exit(), CLOSE_WAIT_MS)
    await close?.()?.catch(() => {})
    process.exit()
  }
  for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(signal, end)
  watchNpx(end)
}

/** An option that must be a number; functions of the package check the rest. @param {string} text */
export const number = (text) => (/^\d+$/.test(text) ? Number(text) : NaN)

/** @param {string} text @param {string} option @param {string} help the command that prints the options */
export function portOf(text, option, help) {
  const port = number(text)
  if (port <= PORT_MAX) return port
  return refuse(`--${option}: must be a whole number from 0 to ${PORT_MAX}. See ${help} --help`, 2)
}

/**
 * The queue server's ports, as far as flags name them.
 * @param {Record<string, unknown>} values @param {string} help as in `portOf`
 * @param {boolean} [hasStomp] true if a STOMP port opens without a flag
 */
export function queuePortsOf(values, help, hasStomp) {
  /** @type {Omit<import('../ports/queues/queue-ports.js').Service, 'users' | 'tls'>} */ const ports = {}
  for (const name of PORT_NAMES) {
    const option = flagOf(`${name}Port`).slice(2)
    if (option in values) ports[`${name}Port`] = portOf(String(values[option]), option, help)
  }
  const dialect = values['stomp-dialect']
  if (dialect === undefined) return ports
  if (dialect !== 'activemq' && dialect !== 'rabbitmq')
    refuse(`--stomp-dialect: must be activemq or rabbitmq. See ${help} --help`, 2)
  if (hasStomp || 'stompPort' in ports || 'stompWsPort' in ports) ports.stompDialect = dialect
  else console.warn('tabmq: --stomp-dialect has no effect without --stomp-port or --stomp-ws-port')
  return ports
}

/** The flag for an option of the package: `--amqp-port` for `amqpPort`. */
export const flagOf = (option = 'port') => `--${option.replace(/[A-Z]/g, (capital) => `-${capital.toLowerCase()}`)}`

/** Prints where the queue server is. @param {import('../ports/queues/queue-ports.js').QueuePorts['urls']} urls */
export function printQueueUrls({ amqpUrl, stompUrl, stompWsUrl, openwireUrl, managementUrl }) {
  if (amqpUrl) console.log(`the queue server is at ${amqpUrl}`)
  if (stompUrl) console.log(`STOMP is at ${stompUrl}`)
  if (stompWsUrl) console.log(`STOMP over WebSocket is at ${stompWsUrl}`)
  if (openwireUrl) console.log(`OpenWire is at ${openwireUrl}`)
  if (managementUrl) console.log(`the management API is at ${managementUrl}`)
}

/** What to try with the queue server's ports, as whole lines. @param {import('../ports/queues/queue-ports.js').QueuePorts['urls']} urls */
export function queueHint({ amqpUrl, stompUrl, openwireUrl, managementUrl }) {
  const amqp = `Try it with amqp-tools, in another terminal:
    amqp-declare-queue -u ${amqpUrl} -d -q greetings.queue
    amqp-publish -u ${amqpUrl} -p -r greetings.queue -b hello
    amqp-get -u ${amqpUrl} -q greetings.queue
`
  const management = `List the queues with curl:\n    curl -u guest:guest ${managementUrl}/api/queues\n`
  const { hostname, port } = new URL(stompUrl ?? 'stomp://none')
  const stomp = `Try it with stomp.py (pip install stomp.py), in another terminal:
    stomp -H ${hostname} -P ${port}
    > subscribe /queue/greetings
    > send /queue/greetings hello
`
  const jms = `Try it in Java, with activemq-client:\n    new ActiveMQConnectionFactory("${openwireUrl}").createConnection()\n`
  return [amqpUrl && amqp, stompUrl && stomp, openwireUrl && jms, managementUrl && management].filter(Boolean).join('')
}

/**
 * Reads the options. An unknown one ends the process.
 * @template {NonNullable<import('node:util').ParseArgsConfig['options']>} Options
 * @param {Options} options @param {string} help the command that prints them
 * @param {string[]} [args]
 */
export function read(options, help, args) {
  try {
    return parseArgs({ options, ...(args && { args }) }).values
  } catch (error) {
    // It may be a password.
    if (error.code === 'ERR_PARSE_ARGS_UNEXPECTED_POSITIONAL' && /--[\w-]*(user|config)\b/.test(process.argv.join(' ')))
      refuse(`An argument has no flag before it. See ${help} --help`, 2)
    refuse(`${error.message.split(/\.\s/)[0]}. See ${help} --help`, 2)
  }
}
