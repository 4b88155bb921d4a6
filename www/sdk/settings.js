// A cluster's settings: its profile and its broker configs. They are stored in its catalog, because they decide which
// records are deleted, and whoever opens the cluster next may not know them.
import { TabmqOptionError } from './errors.js'

/** @typedef {import('./index.js').ClusterSettings} Settings */
/**
 * What the options of `createCluster` say of the settings. A config that is null goes back to its default.
 * @typedef {{ profile?: Settings['profile'], config: Record<string, string | null>,
 *   defaults?: Settings & { store: boolean } }} Asked
 */

/** For a tab that continues with the stored settings. @type {Asked} */
export const UNCHANGED = Object.freeze({ profile: undefined, config: {} })

/** The most characters in the names and values of all configs. */
const CONFIG_CHARACTERS_MAX = 1_000_000

/** Names that differ only in their unit, such as log.retention.ms and log.retention.hours, are one setting. @param {string} name */
const withoutUnit = (name) => name.replace(/\.(ms|minutes|hours)$/, '')

/**
 * The settings with which the brokers start, and whether to store them.
 * @param {Settings | null} stored @param {Asked} asked @returns {{ settings: Settings, store: boolean }}
 */
export function settle(stored, { profile, config, defaults }) {
  const base = stored ?? defaults ?? { profile: 'kafka', config: {} }
  const replaced = new Set(Object.keys(config).map(withoutUnit))
  const kept = Object.entries(base.config).filter(([name]) => !replaced.has(withoutUnit(name)))
  const given = Object.entries(config).flatMap(([name, value]) => (value === null ? [] : [[name, value]]))
  return {
    settings: { profile: profile ?? base.profile, config: Object.fromEntries([...kept, ...given]) },
    store: stored !== null || defaults?.store !== false,
  }
}

/**
 * The values of the option `config`, as text.
 * @param {Record<string, unknown>} config @returns {Asked['config']}
 */
export function configTexts(config) {
  const entries = Object.entries(config).map(([name, value]) => [name, value === null ? null : String(value)])
  if (entries.flat().join('').length > CONFIG_CHARACTERS_MAX)
    throw new TabmqOptionError('config', 'must have at most 1,000,000 characters in all')
  return Object.fromEntries(entries)
}
