// Opens a data folder so that a start's configs delete nothing while the start can still be refused.
//
// Brokers read the intervals of their cleaning only when they start. So the folder is opened twice: first without any
// cleaning, for all that can be refused, and then with exactly the given configs.
import { createCluster } from '../../index.js'
import { INT_MAX, NAMES_IN_FILES, PREPARE, STRICT_AUTHORIZER, TEMPORARY } from '../../base/index.js'
import { checkConfigs, meetsSettings } from '../../cluster/index.js'
import { configNamed } from '../config/config-names.js'
import { sortConfigs } from '../config/configs.js'
import { openFolder } from '../folder/data-folder.js'
import { storedIn } from '../folder/read-folder.js'
import { loadConfigChecks } from './settings.js'

/** @import { Cluster, ClusterOptions, ClusterSettings } from '../../index.js' */
/** @typedef {ClusterOptions & { config: Record<string, string | null>, [NAMES_IN_FILES]?: string[] }} Options */
/** @typedef {{ settings?: ClusterSettings | null, fromFiles?: Record<string, string> }} StoredSettings */

/** The retentions themselves stay as given, because a restore derives the configs of its topics from them. */
const NO_CLEANING = {
  'log.cleaner.enable': 'false',
  'log.retention.check.interval.ms': String(INT_MAX),
  'offsets.retention.check.interval.ms': String(INT_MAX),
  'producer.id.expiration.ms': String(INT_MAX),
  'transaction.remove.expired.transaction.cleanup.interval.ms': String(INT_MAX),
}

/**
 * Like `createCluster`. It opens twice only for new settings, in a start that has checks or a snapshot.
 * @param {Options} options
 * @param {object} start
 * @param {(cluster: Cluster) => void} start.link runs at each opening
 * @param {(cluster: Cluster) => Promise<void>} start.check runs once, before the option's topics and ACLs are ensured
 * @param {boolean} start.hasChecks false if, apart from the snapshot, it has nothing that the stored data can refuse
 * @param {boolean} start.loads true if `check` may load a snapshot
 */
export async function createGuarded(options, { link, check, hasChecks, loads }) {
  /** @param {Cluster} cluster */
  function prepare(cluster) {
    link(cluster)
    return check(cluster)
  }
  const withCheck = { ...options, [PREPARE]: prepare }
  /** @type {StoredSettings} */
  const { settings, fromFiles } = Object(options.dataDir && storedIn(options.dataDir)?.catalog)
  // Settings are stored when the brokers first run, so without them there is no data.
  if (!settings || !(hasChecks || loads)) return createCluster(withCheck)

  return warningOnce(async () => {
    if (Object.keys(options.config).length > 0) loadConfigChecks()
    if (!changesSettings(options, settings, fromFiles)) return createCluster(withCheck)
    await (await openWithoutCleaning(withCheck, loads)).close()
    return createCluster({ ...options, ...{ [PREPARE]: link } })
  })
}

/**
 * @param {Options} options
 * @param {ClusterSettings} settings
 * @param {StoredSettings['fromFiles']} fromFiles
 */
function changesSettings({ profile, config, [NAMES_IN_FILES]: namesInFiles }, settings, fromFiles = {}) {
  // What a file leaves out goes back to Kafka's default.
  if (namesInFiles && Object.keys(fromFiles).some((name) => !namesInFiles.includes(name))) return true
  return profile === 'test' || !meetsSettings(settings, {}, { profile, config: sortConfigs(config).forBrokers })
}

/**
 * The folder keeps its earlier settings, so that not even a crash leaves it with `NO_CLEANING`.
 * @param {Options} options
 * @param {boolean} storesAuthorizer true if data may be loaded, which a crash must not leave without its rules
 */
function openWithoutCleaning(options, storesAuthorizer) {
  const given = Object.entries(options.config)
  const isReplaced = (/** @type {[string, unknown]} */ [name]) => Object.hasOwn(NO_CLEANING, configNamed(name))
  checkConfigs(Object.fromEntries(given.filter(isReplaced).map(([name, value]) => [configNamed(name), value])))

  /** @param {[string, string]} entry */
  const isStoredAtOnce = ([name]) => storesAuthorizer && Object.hasOwn(STRICT_AUTHORIZER, name)

  /**
   * @param {string} path
   * @param {AbortSignal} closed
   */
  async function openKeepingSettings(path, closed) {
    const folder = await openFolder(path, closed, false)
    /** @type {StoredSettings} */
    const { settings, fromFiles } = Object(JSON.parse(String(folder.catalog)))
    const save = folder.save.bind(folder)
    folder.save = (/** @type {StoredSettings} */ catalog) => {
      const config = Object.fromEntries([
        ...Object.entries(settings?.config ?? {}).filter((entry) => !isStoredAtOnce(entry)),
        ...Object.entries(catalog.settings?.config ?? {}).filter(isStoredAtOnce),
      ])
      save({ ...catalog, settings: settings && { ...settings, config }, fromFiles })
    }
    return folder
  }

  return createCluster({
    ...options,
    config: { ...Object.fromEntries(given.filter((entry) => !isReplaced(entry))), ...NO_CLEANING },
    ...{ [TEMPORARY]: { openFolder: openKeepingSettings } },
  })
}

/**
 * Both openings have the same warnings.
 * @param {() => Promise<Cluster>} work
 */
async function warningOnce(work) {
  const { warn } = console
  const seen = new Set()
  /** @param {unknown[]} parts */
  function warnOnce(...parts) {
    if (!seen.has(String(parts))) warn(...parts)
    seen.add(String(parts))
  }
  console.warn = warnOnce
  return work().finally(() => {
    // Warnings that were held back may have been released meanwhile.
    if (console.warn === warnOnce) console.warn = warn
  })
}
