// The options of `createCluster`.
import {
  NAMES_IN_FILES,
  GUARDS_PORTS,
  PREPARE,
  SKIPS_AUTHORIZER,
  TEMPORARY,
  TabmqOptionError,
  anything,
  by,
  check,
  flag,
  kafkaVersion,
  rabbitmqVersion,
  text,
  whole,
} from '../base/index.js'
import { configTexts, settle } from './settings.js'
import { startAcls } from './start-acls.js'
import { startTopics } from './start-topics.js'

/**
 * @template T
 * @typedef {import('../base/options.js').Rule<T>} Rule
 */

/** @param {any} value */
const isUrl = (value) => value === undefined || typeof value === 'string' || value instanceof URL
/** @type {Rule<string | URL | undefined>} */
const url = { check: isUrl, want: 'a URL' }
/** @type {Rule<import('../index.js').ClusterOptions['profile']>} */
const profile = { check: (v) => [undefined, 'kafka', 'lab', 'test'].includes(v), want: "'kafka', 'lab' or 'test'" }
/** @type {Rule<'kafka' | 'lab' | undefined>} */
const storedProfile = {
  check: (v) => [undefined, 'kafka', 'lab'].includes(v),
  want: "'lab' or 'kafka' in defaults, because 'test' is not stored",
}
/** @type {Rule<Record<string, unknown>>} */
const config = {
  default: {},
  check: (v) => v !== null && typeof v === 'object',
  want: "an object of broker configs by Kafka's names",
}

/**
 * @type {{ name: Rule<string>, brokers: Rule<number | undefined>, profile: typeof profile, defaults: Rule<object |
 *   undefined>, storage: Rule<'indexeddb' | 'memory'>, config: Rule<Record<string, unknown>>, tabs: Rule<'shared' |
 *   'exclusive'>, wait: Rule<boolean>, takeOver: Rule<boolean>, wasmUrl: Rule<string | URL | undefined>, workerUrl:
 *   Rule<string | URL | undefined>, hubUrl: Rule<string | URL | undefined>, dataDir: Rule<string | undefined>, topics:
 *   Rule<unknown>, acls: Rule<unknown>, memoryBytes: Rule<number | undefined>, clusterId: Rule<string | undefined>,
 *   kafkaVersion: typeof kafkaVersion, rabbitmqVersion: typeof rabbitmqVersion }}
 */
const CLUSTER_RULES = {
  name: {
    default: 'default',
    check: (v) => typeof v === 'string' && /^[A-Za-z0-9._-]{1,100}$/.test(v),
    want: '1 to 100 letters, digits, dots, dashes or underscores',
  },
  brokers: whole(1, 9),
  profile,
  kafkaVersion,
  rabbitmqVersion,
  storage: anything,
  config,
  defaults: { check: (v) => v === undefined || typeof v === 'object', want: 'an object with profile and config' },
  wait: by(flag, false),
  tabs: { default: 'shared', check: (v) => v === 'shared' || v === 'exclusive', want: "'shared' or 'exclusive'" },
  takeOver: by(flag, false),
  wasmUrl: url,
  workerUrl: url,
  hubUrl: url,
  dataDir: { check: (v) => v === undefined || (text.check(v) && !v.includes('\0')), want: 'the path of a folder' },
  topics: anything,
  acls: anything,
  memoryBytes: whole(1 << 20, 3 * 2 ** 30),
  clusterId: {
    check: (v) => v === undefined || (typeof v === 'string' && /^[!-~]{1,64}$/.test(v)),
    want: '1 to 64 ASCII characters without spaces',
  },
}

/** @typedef {ReturnType<typeof checkOptions>} ClusterOptions the checked options, with `config` as text */
/**
 * @param {any} given
 * @param {Rule<'indexeddb' | 'memory'>} storage this platform's rule for the option `storage`
 */
export function checkOptions(given, storage) {
  const options = check(given, { ...CLUSTER_RULES, storage })
  if (options.dataDir && storage.default === 'indexeddb')
    throw new TabmqOptionError('dataDir', 'is for Node: a browser stores in IndexedDB')
  if (options.dataDir && given.storage) throw new TabmqOptionError('dataDir', "can't be used with storage: 'memory'")
  if (options.memoryBytes && (options.dataDir || options.storage !== 'memory'))
    throw new TabmqOptionError('memoryBytes', 'is for a cluster in memory')

  const topics = startTopics(options.topics ?? [])
  warnOfIgnored(options, storage.default === 'memory')
  /** @type {string[] | undefined} */
  const namesInFiles = given[NAMES_IN_FILES]
  return {
    ...options,
    // The profile `test` is not stored, because earlier releases could not open such a cluster.
    profile: options.profile === 'test' ? undefined : options.profile,
    hasTestProfile: options.profile && options.profile === 'test',
    namesInFiles,
    skipsAuthorizer: Boolean(given[SKIPS_AUTHORIZER]),
    guardsPorts: given[GUARDS_PORTS],
    prepare: given[PREPARE],
    temporary: given[TEMPORARY],
    topics,
    acls: startAcls(options.acls ?? []),
    config: configTexts(options.config),
    defaults: checkDefaults(options.defaults),
  }
}

/**
 * @param {import('../base/options.js').OptionsOf<typeof CLUSTER_RULES>} options
 * @param {boolean} isNode
 */
function warnOfIgnored({ storage, dataDir, tabs, wait, takeOver, workerUrl, hubUrl }, isNode) {
  if (storage !== 'memory') return
  const ignored = { wait: wait && !dataDir, takeOver, hubUrl, ...(isNode && { tabs: tabs !== 'shared', workerUrl }) }
  const names = Object.entries(ignored).flatMap(([name, isGiven]) => (isGiven ? name : []))
  if (names.length > 0) console.warn(`tabmq: these options have no effect on this cluster: ${names.join(', ')}`)
}

/**
 * @param {object | undefined} given
 * @returns {import('./settings.js').RequestedSettings['defaults']}
 */
function checkDefaults(given) {
  if (!given) return undefined
  const checked = check(given, { profile: storedProfile, config, store: by(flag, true) })
  const { settings } = settle(null, { profile: checked.profile, config: configTexts(checked.config) })
  return { ...settings, store: checked.store }
}
