// The flags of `npx tabmq migrate`. Errors never repeat an address, because it may contain a password.
import { existsSync, readFileSync } from 'node:fs'
import { parseArgs } from 'node:util'
import { placeAt } from '../../base/index.js'
import { number, printable, refuse } from './arguments.js'
import { saslOf } from './login-flags.js'

const HELP = `Moves topics, committed offsets and queues to Apache Kafka or RabbitMQ, and verifies them. The source's data is not
changed, and nothing on the target is overwritten. Run it again to resume, or to copy what is new.

    npx tabmq migrate SOURCE --to HOST:PORT [--to amqp://USER@HOST] [options]

    SOURCE             a data folder, a snapshot file, or the HOST:PORT of a running tabmq
    --to ADDRESSES     Kafka's brokers, separated by commas. They get the topics, the groups and the queues' journal
    --to URL           RabbitMQ, as amqp:// or amqps://. It gets the queues instead. If the URL has a user but no
                       password, the password is read from the environment variable TABMQ_AMQP_PASSWORD
    --dry-run          prints the plan, with all conflicts and missing permissions, and writes nothing

What moves:
    --topic NAME       only this topic, and no queues unless --queues is given or RabbitMQ is a target; can be repeated
    --group NAME       only this group; can be repeated
    --no-topics, --no-groups, --no-queues
                       leaves these out
    --replication-factor N
                       of new topics (default: 3, or the number of the target's brokers if that is less)
    --allow-loss       goes on although some messages, offsets or configs can't move; the plan lists them

Connections:
    --user NAME[:PASSWORD]
                       logs in to Kafka. Without PASSWORD, it is read from TABMQ_PASSWORD
    --mechanism NAME   of that login: plain, scram-sha-256 (default) or scram-sha-512
    --tls              connects to Kafka with TLS
    --ca FILE          trusts this PEM certificate, for Kafka and for amqps://. Implies --tls
    --no-tls           connects to Kafka without TLS, if --ca is only for RabbitMQ
    --source-user, --source-mechanism, --source-tls, --source-ca
                       the same for a running source, with the password in TABMQ_SOURCE_PASSWORD
    --management-url URL
                       RabbitMQ's management API, or none (default: its usual port, if AMQP has the usual one)
    --source-management-url URL
                       that of a running source. With it, transient messages and non-durable queues move to
                       RabbitMQ, and are counted for Kafka. Without it, moving its queues needs --allow-loss

    --json             prints only the report, as JSON
    --help             prints this

The exit status is 0 on success, 1 after a failure, 2 for wrong arguments, and 3 if the plan can't run.
`

const OPTIONS = /** @type {const} */ ({
  to: { type: 'string', multiple: true },
  'dry-run': { type: 'boolean' },
  topic: { type: 'string', multiple: true },
  group: { type: 'string', multiple: true },
  queues: { type: 'boolean' },
  'no-topics': { type: 'boolean' },
  'no-groups': { type: 'boolean' },
  'no-queues': { type: 'boolean' },
  'replication-factor': { type: 'string' },
  'allow-loss': { type: 'boolean' },
  user: { type: 'string' },
  mechanism: { type: 'string' },
  tls: { type: 'boolean' },
  'no-tls': { type: 'boolean' },
  ca: { type: 'string' },
  'source-user': { type: 'string' },
  'source-mechanism': { type: 'string' },
  'source-tls': { type: 'boolean' },
  'source-ca': { type: 'string' },
  'management-url': { type: 'string' },
  'source-management-url': { type: 'string' },
  json: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
})
const LOGIN_FLAGS = /** @type {const} */ (['user', 'mechanism', 'tls', 'ca'])

/** The flag for an option of `migrate`, where the names differ. @type {Record<string, string>} */
export const FLAGS = { from: 'SOURCE', topics: '--topic', groups: '--group', queues: '--no-queues' }

/** @typedef {ReturnType<typeof parse>['values']} Values @typedef {ReturnType<typeof flagsOf>} Flags */

/** @param {string} sentence @returns {never} */
const wrong = (sentence) => refuse(`${printable(sentence)}. See npx tabmq migrate --help`, 2)

/** Wrong flags end the process. @param {string[]} args */
export function flagsOf(args) {
  const { values, positionals } = parse(args)
  if (values.help) {
    process.stdout.write(HELP)
    process.exit()
  }
  if (positionals.length !== 1) wrong('Name one SOURCE: a data folder, a snapshot file, or HOST:PORT')
  const [source] = positionals
  const sourceBrokers = existsSync(source) ? undefined : brokersOf(source)
  if (!sourceBrokers && !existsSync(source))
    wrong(
      `SOURCE: ${/[@:]/.test(source) || values.user || values['source-user'] ? 'it' : source || "''"} is not a data folder, a snapshot file, or HOST:PORT`,
    )
  for (const name of LOGIN_FLAGS)
    if (!sourceBrokers && `source-${name}` in values) wrong(`--source-${name}: is only for a running source`)

  const urls = (values.to ?? []).filter((to) => /^amqps?:\/\//i.test(to))
  const addresses = (values.to ?? []).filter((to) => !urls.includes(to))
  if (addresses.length > 1) wrong('--to: only one Kafka cluster can be a target. Separate its brokers with commas')
  const brokers = addresses.length > 0 ? brokersOf(addresses[0]) : undefined
  if (addresses.length > 0 ? !brokers : urls.length === 0)
    wrong('--to: must be the address of a broker, such as localhost:9092, or an amqp:// URL')
  if (urls.length > 1) wrong('--to: only one RabbitMQ can be a target')
  const rabbitmq = urls.length > 0 ? rabbitmqUrlOf(urls[0]) : undefined
  const trustsForAmqp =
    rabbitmq?.startsWith('amqps:') ||
    [values['management-url'], values['source-management-url']].some((url) => url?.startsWith('https:'))
  if (values['no-tls'] && !brokers) wrong('--no-tls: is for a Kafka target')
  if (values['no-tls'] && values.ca && !trustsForAmqp) wrong('--ca: contradicts --no-tls')
  for (const name of LOGIN_FLAGS)
    if (!brokers && name in values && !(name === 'ca' && trustsForAmqp))
      wrong(`--${name}: is for a Kafka target. For RabbitMQ, the URL has the user, and amqps:// selects TLS`)

  for (const [one, none] of [
    ['topic', 'no-topics'],
    ['group', 'no-groups'],
    ['queues', 'no-queues'],
    ['tls', 'no-tls'],
  ])
    if (one in values && none in values) wrong(`--${one}: contradicts --${none}`)
  const factor = values['replication-factor']
  return {
    path: source,
    source: sourceBrokers && connectionOf(sourceBrokers, values, 'source-'),
    kafka: brokers && { ...connectionOf(brokers, values, ''), ...(values['no-tls'] && { ssl: false }) },
    rabbitmq,
    isJson: values.json ?? false,
    caFile: values.ca,
    options: {
      topics: values['no-topics'] ? [] : values.topic,
      groups: values['no-groups'] ? [] : values.group,
      queues: values['no-queues'] ? false : values.queues,
      replicationFactor: factor === undefined ? undefined : number(factor),
      dryRun: values['dry-run'],
      allowLoss: values['allow-loss'],
      ca: trustsForAmqp ? certificateOf(values.ca, '--ca') : undefined,
      managementUrl: values['management-url'],
      sourceManagementUrl: values['source-management-url'],
    },
  }
}

/** @param {string[]} args */
function parse(args) {
  try {
    return parseArgs({ args, options: OPTIONS, allowPositionals: true })
  } catch (error) {
    return wrong(error.message.split(/\.\s/)[0])
  }
}

/** @param {string} text */
function brokersOf(text) {
  const brokers = text.split(',').map((broker) => broker.trim())
  return brokers.every(placeAt) && !/[@/]/.test(text) ? brokers : undefined
}

/** @param {string[]} brokers @param {Values} values @param {'' | 'source-'} prefix of the flags */
function connectionOf(brokers, values, prefix) {
  const ca = certificateOf(values[`${prefix}ca`], `--${prefix}ca`)
  const sasl = saslOf(values[`${prefix}user`], values[`${prefix}mechanism`], prefix)
  return { brokers, sasl, ssl: ca ? { ca } : (values[`${prefix}tls`] ?? false) }
}

/** @param {string | undefined} path @param {string} flag */
function certificateOf(path, flag) {
  if (path === undefined) return undefined
  try {
    const pem = readFileSync(path, 'utf8')
    return pem.includes('CERTIFICATE-----') ? pem : wrong(`${flag}: ${path} has no certificate in PEM format`)
  } catch (error) {
    return wrong(`${flag}: ${path} can't be read (${error.code})`)
  }
}

/** @param {string} text */
function rabbitmqUrlOf(text) {
  if (!URL.canParse(text)) wrong('--to: is no valid URL. Percent-encode special characters in the password')
  const url = new URL(text)
  if (url.username && !url.password) {
    const password = process.env.TABMQ_AMQP_PASSWORD ?? ''
    if (!password) wrong('--to: the URL has a user, but no password. Set TABMQ_AMQP_PASSWORD')
    url.password = encodeURIComponent(password)
  }
  return url.href
}
