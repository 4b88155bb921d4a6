// Checks the flags of `npx tabmq migrate`. Errors never repeat an address, because it may contain a password.
import { existsSync, readFileSync } from 'node:fs'
import { placeAt } from '../../base/index.js'
import { pemTextOf } from '../config/text-files.js'
import { number, printable, read } from './arguments.js'
import { MIGRATE } from './flags.js'
import { helpOf, wrong as wrongUsage } from '../../tools/index.js'
import { saslOf } from './login-flags.js'

const LOGIN_FLAGS = /** @type {const} */ (['user', 'mechanism', 'tls', 'ca'])
/** The variables with the password of a management API. The first one that is set counts. */
const API_PASSWORDS = {
  'management-url': ['TABMQ_MANAGEMENT_PASSWORD', 'TABMQ_AMQP_PASSWORD'],
  'source-management-url': ['TABMQ_SOURCE_MANAGEMENT_PASSWORD', 'TABMQ_SOURCE_PASSWORD'],
}

/**
 * The flag for an option of `migrate`, where the names differ.
 * @type {Record<string, string>}
 */
export const FLAGS = { from: 'SOURCE', topics: '--topic', groups: '--group', queues: '--no-queues' }

/**
 * @typedef {ReturnType<typeof parse>['values']} Values
 * @typedef {ReturnType<typeof flagsOf>} Flags
 */

/**
 * @param {string} sentence
 * @returns {never}
 */
const wrong = (sentence) => wrongUsage(printable(sentence))

/** @param {string[]} args */
export function flagsOf(args) {
  const { values, positionals } = parse(args)
  if (values.help) {
    process.stdout.write(helpOf(MIGRATE))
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

  const usesCaForRabbitmq =
    rabbitmq?.startsWith('amqps:') ||
    [values['management-url'], values['source-management-url']].some((url) => url?.startsWith('https:'))
  if (values['no-tls'] && !brokers) wrong('--no-tls: is for a Kafka target')
  if (values['no-tls'] && values.ca && !usesCaForRabbitmq) wrong('--ca: contradicts --no-tls')
  for (const name of LOGIN_FLAGS)
    if (!brokers && name in values && !(name === 'ca' && usesCaForRabbitmq))
      wrong(`--${name}: is for a Kafka target. For RabbitMQ, the URL has the user, and amqps:// selects TLS`)

  for (const [flag, negation] of [
    ['topic', 'no-topics'],
    ['group', 'no-groups'],
    ['queues', 'no-queues'],
    ['tls', 'no-tls'],
  ])
    if (flag in values && negation in values) wrong(`--${flag}: contradicts --${negation}`)
  const factor = values['replication-factor']
  if (factor !== undefined && brokers && values['no-topics'] && (values['no-queues'] || rabbitmq))
    console.warn('tabmq: --replication-factor has no effect with --no-topics')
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
      ca: usesCaForRabbitmq ? certificateOf(values.ca, '--ca') : undefined,
      managementUrl: apiUrlOf(values, 'management-url'),
      sourceManagementUrl: apiUrlOf(values, 'source-management-url'),
    },
  }
}

/** @param {string[]} args */
const parse = (args) => read({ args, options: MIGRATE.flags, allowPositionals: true }, wrong)

/** @param {string} text */
function brokersOf(text) {
  const brokers = text.split(',').map((broker) => broker.trim())
  return brokers.every(placeAt) && !/[@/]/.test(text) ? brokers : undefined
}

/**
 * @param {string[]} brokers
 * @param {Values} values
 * @param {'' | 'source-'} prefix the prefix of the flags
 */
function connectionOf(brokers, values, prefix) {
  const ca = certificateOf(values[`${prefix}ca`], `--${prefix}ca`)
  const sasl = saslOf(values[`${prefix}user`], values[`${prefix}mechanism`], prefix)
  return { brokers, sasl, ssl: ca ? { ca } : (values[`${prefix}tls`] ?? false) }
}

/**
 * @param {string | undefined} path
 * @param {string} flag
 */
function certificateOf(path, flag) {
  if (path === undefined) return undefined
  try {
    const pem = pemTextOf(readFileSync(path))
    if (pem.includes('CERTIFICATE-----')) return pem
  } catch (error) {
    wrong(`${flag}: ${path} can't be read (${error.code ?? error.message})`)
  }
  return wrong(`${flag}: ${path} has no certificate in PEM format`)
}

/** @param {string} text */
function rabbitmqUrlOf(text) {
  if (!URL.canParse(text)) wrong('--to: is no valid URL. Percent-encode special characters in the password')
  return withPassword(text, '--to', ['TABMQ_AMQP_PASSWORD'])
}

/**
 * `migrate` itself judges a value that is no URL.
 * @param {Values} values
 * @param {keyof typeof API_PASSWORDS} name
 */
function apiUrlOf(values, name) {
  const text = values[name]
  return text && URL.canParse(text) ? withPassword(text, `--${name}`, API_PASSWORDS[name]) : text
}

/**
 * Completes a URL that has a user, but no password, from the environment.
 * @param {string} text
 * @param {string} flag
 * @param {string[]} variables
 */
function withPassword(text, flag, variables) {
  const url = new URL(text)
  if (url.username && !url.password) {
    const password = variables.map((name) => process.env[name]).find(Boolean) ?? ''
    if (!password) wrong(`${flag}: the URL has a user, but no password. Set ${variables[0]}`)
    url.password = encodeURIComponent(password)
  }
  return url.href
}
