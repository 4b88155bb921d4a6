// The flags of `npx tabmq` that name files, configs and users.
import { readFileSync, statSync } from 'node:fs'
import { initSync } from '../../tabmq.js'
import { WASM_NAME } from '../../platform/index.js'
import { NO_EXPIRY } from '../../cluster/index.js'
import { refuse } from '../../tools/index.js'
import { configNamed } from '../config/config-names.js'
import { FILE_BYTES_MAX, readLimited } from '../config/text-files.js'

/** @typedef {import('../../index.js').TopicSpec} TopicSpec */

/**
 * @param {string} flag
 * @param {string} path
 */
export function contentsOf(flag, path, bytesMax = FILE_BYTES_MAX) {
  if (/-----BEGIN|\n/.test(path)) refuse(`${flag}: needs the path of a file, not its contents`, 2)
  try {
    const stats = statSync(path)
    if (stats.isCharacterDevice()) throw new Error(`${path} is no file`)
    if (stats.size > bytesMax) throw new Error(`${path} has more than ${bytesMax} bytes`)
    return readLimited(path, bytesMax)
  } catch (error) {
    refuse(`${flag}: ${error.message}`, 2)
  }
}

/**
 * The configs of `--unset-config`, which are null, and of `--config`.
 * @param {{ config?: string[], 'unset-config'?: string[] }} flags
 * @returns {[name: string, value: string | null][]}
 */
export function configFlagsOf({ config: pairs = [], 'unset-config': unset = [] }) {
  if (unset.some((name) => !/^[\w.-]+$/.test(name))) refuse('--unset-config needs one NAME, without a value', 2)
  return [...unset, ...pairs].map((text, at) => {
    if (at < unset.length) return [text, null]
    const [, name, value] = /^([\w.-]+)=(.*)$/s.exec(text) ?? []
    // What follows the name may be a secret.
    return name ? [name, value] : refuse(`--config needs NAME=VALUE, not '${text.replace(/[^\w.-].*/s, '…')}'`, 2)
  })
}

/**
 * Converts `--listener` to the option `listeners`.
 * @param {{ listener?: string[], port?: string, advertise?: string[] }} flags
 */
export function listenersOf({ listener, port, advertise }) {
  if (listener && (port !== undefined || advertise))
    refuse(
      `--listener: has its own port and address, so it can't be used with --${advertise ? 'advertise' : 'port'}`,
      2,
    )
  return listener?.map((text) => {
    const [, name, protocol, firstPort, address] = /^(?:([^=]+)=)?(\w+):(\d+)(?:@(.+))?$/.exec(text) ?? []
    if (!protocol) refuse('--listener: must be [NAME=]PROTOCOL:PORT[@HOST[:PORT]], such as PLAINTEXT:9092', 2)
    const known = /** @type {import('../ports/kafka/protocols.js').Protocol} */ (protocol.toUpperCase())
    return { name, protocol: known, port: Number(firstPort), advertise: address }
  })
}

/**
 * Names the settings that a data folder has kept from an earlier start.
 * @param {import('../../index.js').Cluster} cluster
 * @param {object} configs the configs of this start
 * @param {string | undefined} profile
 */
export function warnOfKeptSettings({ settings }, configs, profile) {
  const given = Object.keys(configs).map(configNamed)
  const kept = Object.entries(settings?.config ?? {}).filter(
    ([name, value]) => !given.includes(name) && value !== Reflect.get(NO_EXPIRY, name),
  )
  if (kept.length > 0)
    console.warn(
      `tabmq: the data folder keeps these configs from an earlier start: ${kept.map((pair) => pair.join('=')).join(', ')}. To remove one, use --unset-config NAME`,
    )
  if (!profile && settings?.profile === 'lab')
    console.warn(
      'tabmq: the data folder keeps the profile lab from an earlier start. To change it, use --profile kafka',
    )
}

/**
 * The topics of a file and of `--topic`, whose values `createCluster` has checked.
 * @param {TopicSpec[]} fileTopics
 * @param {string[]} flags
 * @returns {TopicSpec[]}
 */
export const topicsOf = (fileTopics = [], flags = []) => [
  ...fileTopics,
  ...flags.map((text) => {
    const [topic, ...parts] = text.split(':')
    const [numPartitions, replicationFactor] = parts.map(Number).filter(Boolean)
    const configEntries = parts.filter((part) => !Number(part)).map((value) => ({ name: 'cleanup.policy', value }))
    return { topic, numPartitions, replicationFactor, configEntries }
  }),
]

/**
 * Warns if a replication factor exceeds the number of brokers. It is no error, because Kafka too would start, and then
 * fail its clients.
 * @param {import('../../index.js').Cluster} cluster
 */
export function warnOfFewBrokers(cluster) {
  const factors = Object.entries(cluster.settings?.config ?? {}).filter(
    ([name, value]) => name.endsWith('.replication.factor') && Number(value) > cluster.brokers().length,
  )
  if (factors.length === 0) return
  const names = factors.map(([name]) => name)
  const largestFactor = Math.max(...factors.map(([, value]) => Number(value)))
  console.warn(
    `tabmq: clients will fail, because there are too few brokers for ${names.join(', ')}. Use --brokers ${largestFactor}`,
  )
}

/**
 * Converts `--user`, `--tls-cert` and `--tls-key` to the options `users` and `tls`.
 * @param {{ user?: string[], 'tls-cert'?: string, 'tls-key'?: string }} flags
 */
export function securityOf({ user, 'tls-cert': cert, 'tls-key': key }) {
  if ((cert === undefined) !== (key === undefined)) refuse('--tls-cert and --tls-key: give both, or neither', 2)
  const pairs = user?.map((text) => {
    const [, name, password = process.env.TABMQ_PASSWORD] = /^([^:]+)(?::(.+))?$/s.exec(text) ?? []
    return name && password
      ? [name, password]
      : refuse('--user needs NAME:PASSWORD, or NAME with the password in TABMQ_PASSWORD', 2)
  })
  const users = pairs && Object.fromEntries(pairs)
  if (pairs && Object.keys(users).length < pairs.length) refuse('--user: a name is given twice', 2)
  if (cert === undefined || key === undefined) return { users }
  return { users, tls: { cert: contentsOf('--tls-cert', cert), key: contentsOf('--tls-key', key) } }
}

/** Loads the brokers' own checks, which know the names and values of configs. */
export const loadConfigChecks = () => void initSync({ module: readFileSync(new URL(WASM_NAME, import.meta.url)) })
