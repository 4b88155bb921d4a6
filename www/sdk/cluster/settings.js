// A cluster's settings: its profile and its broker configs. They are stored in its catalog, because they decide which
// records are deleted, and whoever opens the cluster next may not know them.
import { configRefusal, isBrokerConfig } from '../tabmq.js'
import {
  AUTHORIZER,
  DEFAULT_KAFKA_SERIES,
  DEFAULT_RABBITMQ_SERIES,
  TabmqOptionError,
  TabmqStartError,
  coded,
  configText,
  entriesOf,
  kafkaSeriesOf,
  rabbitmqSeriesOf,
} from '../base/index.js'
import { NO_EXPIRY } from './broker-config.js'

/** @typedef {import('../index.js').ClusterSettings} Settings */
/**
 * What the options of `createCluster` say of the settings. A config that is null goes back to its default.
 * @typedef {object} RequestedSettings
 * @property {Settings['profile']} [profile]
 * @property {Record<string, string | null>} config
 * @property {Settings & { store: boolean }} [defaults]
 */

/**
 * The settings that last only while some tab has the cluster open. Those that nobody has named are left out.
 * @typedef {object} UnstoredSettings
 * @property {boolean} [hasTestProfile]
 * @property {string | number} [kafkaVersion]
 * @property {string | number} [rabbitmqVersion]
 */

/**
 * For a tab that continues with the stored settings.
 * @type {RequestedSettings}
 */
export const UNCHANGED = Object.freeze({ profile: undefined, config: {} })

/** The most characters in the names and values of all configs. */
const CONFIG_CHARACTERS_MAX = 1_000_000

/**
 * Names that differ only in their unit, such as log.retention.ms and log.retention.hours, are one setting.
 * @param {string} name
 */
const withoutUnit = (name) => name.replace(/\.(ms|minutes|hours)$/, '')

/**
 * The settings with which the brokers start, and whether to store them.
 * @param {Settings | null} stored
 * @param {RequestedSettings} asked
 * @returns {{ settings: Settings, store: boolean }}
 */
export function settle(stored, { profile, config, defaults }) {
  const base = stored ?? defaults ?? { profile: 'kafka', config: {} }
  const given = Object.entries(config).flatMap(([name, value]) => (value === null ? [] : [[name, value]]))
  const replaced = new Set(given.map(([name]) => withoutUnit(name)))
  const kept = Object.entries(base.config).filter(([name]) => config[name] !== null && !replaced.has(withoutUnit(name)))
  return {
    settings: { profile: profile ?? base.profile, config: Object.fromEntries([...kept, ...given]) },
    store: stored !== null || defaults?.store !== false,
  }
}

/**
 * The stored settings, with the changes that hold only for this start.
 * @param {Settings} settings
 * @param {{ hasTestProfile?: boolean, skipsAuthorizer?: boolean }} options
 * @returns {import('./broker-config.js').RunningSettings}
 */
export const runningSettingsOf = ({ profile, config }, { hasTestProfile, skipsAuthorizer }) => ({
  profile: hasTestProfile ? 'test' : profile,
  config: skipsAuthorizer ? { ...config, [AUTHORIZER]: '' } : config,
})

/**
 * As in Kafka, config files are read again at each start, and replace all that earlier files have set. A start without
 * files keeps those configs, because it may only want to look at the data.
 * @param {{ settings: Settings | null, fromFiles?: Record<string, string> }} catalog
 * @param {RequestedSettings['config']} config
 * @param {string[] | undefined} namesInFiles those of `config` that come from files
 * @returns {{ stored: Settings | null, fromFiles?: Record<string, string>, hasKeptAll?: boolean }} stored: the settings
 *   that still count. hasKeptAll: files come to a folder that may have run without any, and needs `withNoExpiry`
 */
export function rereadFiles({ settings, fromFiles }, config, namesInFiles) {
  const storedEntries = Object.entries(settings?.config ?? {})
  // An older release may have changed a value since, and left `fromFiles` as it was.
  const isFromFile = (/** @type {string[]} */ [name, value]) => fromFiles?.[name] === value
  if (!namesInFiles) {
    const untouched = storedEntries.filter(isFromFile).filter(([name]) => !Object.hasOwn(config, name))
    return { stored: settings, fromFiles: fromFiles && Object.fromEntries(untouched) }
  }
  const fromCurrentFiles = namesInFiles.flatMap((name) =>
    typeof config[name] === 'string' ? [[name, config[name]]] : [],
  )
  return {
    stored: settings && {
      ...settings,
      config: Object.fromEntries(storedEntries.filter((entry) => !isFromFile(entry))),
    },
    fromFiles: Object.fromEntries(fromCurrentFiles),
    // Such a folder has each setting of `NO_EXPIRY`, though a file may have replaced the value.
    hasKeptAll: settings !== null && (!fromFiles || missingExpiries(settings.config).length === 0),
  }
}

/**
 * Adds the defaults with which a start without files runs, so that a later start with files does not delete what they
 * have kept.
 * @param {Settings} settings
 * @returns {Settings}
 */
export function withNoExpiry(settings) {
  return { ...settings, config: { ...settings.config, ...Object.fromEntries(missingExpiries(settings.config)) } }
}

/**
 * The entries of `NO_EXPIRY` that a config has in no unit.
 * @param {Settings['config']} config
 */
function missingExpiries(config) {
  const named = new Set(Object.keys(config).map(withoutUnit))
  return Object.entries(NO_EXPIRY).filter(([name]) => !named.has(withoutUnit(name)))
}

/**
 * @param {UnstoredSettings} options
 * @returns {UnstoredSettings}
 */
export function unstoredSettingsOf({ hasTestProfile, kafkaVersion, rabbitmqVersion }) {
  const named = Object.entries({ hasTestProfile, kafkaVersion, rabbitmqVersion })
  return Object.fromEntries(named.filter(([, value]) => value !== undefined))
}

/**
 * True if a running cluster has every setting that a tab asks for.
 * @param {Settings | null} stored
 * @param {UnstoredSettings} unstored
 * @param {RequestedSettings & UnstoredSettings} asked
 */
export function meetsSettings(stored, unstored, asked) {
  if (effectOf({ ...unstored, ...unstoredSettingsOf(asked) }) !== effectOf(unstored)) return false
  if (!stored) return !asked.profile && Object.values(asked.config).every((value) => value === null)

  const { profile, config } = settle(stored, asked).settings
  const names = Object.keys({ ...stored.config, ...config })
  return profile === stored.profile && names.every((name) => config[name] === stored.config[name])
}

/** @param {UnstoredSettings} settings */
function effectOf({ hasTestProfile = false, kafkaVersion, rabbitmqVersion }) {
  const kafka = kafkaSeriesOf(kafkaVersion) ?? DEFAULT_KAFKA_SERIES
  return `${hasTestProfile} ${kafka} ${rabbitmqSeriesOf(rabbitmqVersion) ?? DEFAULT_RABBITMQ_SERIES}`
}

/** @param {string[]} names */
export function checkConfigNames(names) {
  const unknown = names.filter((name) => !isBrokerConfig(name))
  if (unknown.length > 0)
    throw new TabmqStartError(coded('unknownConfig', 'Unknown config name: {name}', { name: unknown.join(', ') }))
}

/**
 * Refuses what the brokers would refuse at their start, for a tab that would have to stop running ones to find out.
 * @param {RequestedSettings['config']} config
 */
export function checkConfigs(config) {
  checkConfigNames(Object.keys(config))
  for (const [name, value] of Object.entries(config)) {
    const refusal = value !== null && configRefusal(name, value, false)
    if (refusal) throw new TabmqStartError(refusal)
  }
}

/**
 * The values of the option `config`, as text.
 * @param {Record<string, unknown>} config
 * @returns {RequestedSettings['config']}
 */
export function configTexts(config) {
  const entries = entriesOf(config, 'config').map(([name, value]) => [
    name,
    value === null ? null : configText(value, 'config'),
  ])
  if (entries.flat().join('').length > CONFIG_CHARACTERS_MAX)
    throw new TabmqOptionError('config', 'must have at most 1,000,000 characters in all')
  return Object.fromEntries(entries)
}
