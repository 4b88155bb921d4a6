// The catalog: the stored list of a cluster's brokers, which can be added and removed, and its settings. Only the tab
// that owns the cluster writes it.
import { beginOwnership, deleteDatabase, readCatalog, reclaimSpace, writeCatalog } from '../tabmq.js'
import {
  DATABASE_VERSION,
  KafkaJSNonRetriableError,
  TabmqOptionError,
  TabmqReloadError,
  TabmqStartError,
  coded,
  isStorageLost,
} from '../base/index.js'
import { jobFilesDatabase, within } from '../platform/index.js'
import { released, withReserve } from '../broker/index.js'
import { ANSWER_WAIT_MS, checkUpgradable } from './blocked-upgrade.js'
import { warnOfWipe } from './catalog-watch.js'

/** The time for which another tab may keep a database open before its deletion fails, in ms. */
const DELETE_WAIT_MS = 10000
/**
 * How often a write that the quota refuses makes the browser free space. It is a count and not a timeout, because a
 * busy machine needs just as many steps, only more slowly.
 */
const RECLAIMS_MAX = 100
const RECLAIM_PAUSE_MS = 50
/** The version of the catalog's format. Version 1 has no settings. */
const VERSION = 2

/**
 * The catalog in the form in which it is stored.
 * @typedef {Object} StoredCatalog
 * @property {number} version
 * @property {string} clusterId
 * @property {number[]} brokers
 * @property {number[]} voters the voters that a new broker asks for the quorum's leader
 * @property {number} created the number of brokers when the cluster was created
 * @property {number} next the lowest id that no broker has ever had
 * @property {number[]} gone brokers that have left, whose databases are still to be deleted
 * @property {Settings | null} settings null until a program has opened the cluster and stored some
 * @property {Record<string, string>} [fromFiles] the configs among them that `--config-file` has set
 * @property {import('../events/losses.js').StoredLoss[]} [losses]
 */

/** @typedef {import('./settings.js').Settings} Settings */

/** The owner's copy of the catalog, which stores each change. */
export class Catalog {
  /** True if nothing was stored when it was opened. */
  isNew = false
  #name
  #epoch
  #folder
  /** @type {StoredCatalog} */
  #stored
  /** The last write. Writes are queued, because a loss may be found while another change is being stored. */
  #saving = Promise.resolve()

  /**
   * @param {string} name
   * @param {number | null} epoch the number of the ownership that writes; null for a cluster in
   *   memory or in a folder
   * @param {import('../node/folder/data-folder.js').DataFolder} [folder] in Node
   */
  constructor(name, epoch, folder) {
    this.#folder = folder
    this.#name = name
    this.#epoch = epoch
  }

  /**
   * Reads the catalog. A new cluster gets the requested number of brokers.
   * @param {number | undefined} requested
   * @param {(brokers: number) => void} check may throw before anything is stored
   * @param {string} [clusterId] the cluster id of a new cluster
   */
  async open(requested, check, clusterId) {
    const catalog =
      this.#epoch === null
        ? parseCatalog(this.#name, this.#folder?.catalog)
        : ((await loadCatalog(this.#name)) ?? (await this.#rebuild(clusterId)))

    check(catalog?.brokers.length ?? requested ?? 1)
    const brokers = Array.from({ length: requested ?? 1 }, (_, index) => index + 1)
    this.isNew = !catalog
    if (!catalog) return this.#save(newCluster(brokers, clusterId))

    checkBrokers(this.#name, requested, catalog.brokers.length, catalog.created)
    checkClusterId(this.#name, clusterId, catalog.clusterId)
    this.#stored = catalog
    await this.#checkVoters()
    // A database that can't be deleted now is deleted when the cluster is opened again.
    await this.deleteGone().catch(() => {})
  }

  /**
   * Rebuilds a lost catalog from the brokers' databases.
   * @param {string} [clusterId]
   */
  async #rebuild(clusterId) {
    const catalog = await catalogFromDatabases(this.#name, clusterId)
    if (!catalog) return null
    console.warn(
      `tabmq: cluster '${this.#name}' has lost its catalog with its settings. It opens with the brokers that are left.`,
    )
    await this.#save({ ...catalog, settings: { profile: 'kafka', config: {} } })
    return this.#stored
  }

  /**
   * Refuses to start if all voters have lost their storage but other brokers have not. Those voters would begin a new
   * cluster, and the other brokers would delete their logs.
   */
  async #checkVoters() {
    const name = this.#name
    const folder = this.#folder
    const { brokers, voters, settings } = this.#stored
    // The settings are stored when the brokers have opened their storage for the first time.
    if (!settings) return
    if (folder && !voters.some((id) => folder.hasBroker(id))) throw folder.lacks(voters)
    if (this.#epoch === null) return
    for (const id of voters) if (await exists(databaseOf(name, id))) return
    if ((await storedBrokers(name)).some((id) => brokers.includes(id) && !voters.includes(id)))
      throw new TabmqStartError(
        coded(
          'metadataGone',
          "Cluster '{name}' has lost the databases with its metadata. Its other data stays as it is.",
          { name },
        ),
      )
    console.warn(`tabmq: the databases of the brokers of cluster '${name}' were deleted. It starts without its topics.`)
  }

  get clusterId() {
    return this.#stored.clusterId
  }
  get brokers() {
    return this.#stored.brokers
  }
  get voters() {
    return this.#stored.voters
  }
  get created() {
    return this.#stored.created
  }

  get settings() {
    return this.#stored.settings
  }

  get fromFiles() {
    return this.#stored.fromFiles
  }

  get losses() {
    return this.#stored.losses ?? []
  }

  /** @param {StoredCatalog['losses']} losses */
  keepLosses(losses) {
    return this.#save({ losses })
  }

  /**
   * Stores the settings, if they have changed.
   * @param {Settings | null} settings
   * @param {StoredCatalog['fromFiles']} fromFiles
   */
  async keep(settings, fromFiles) {
    const next = { ...this.#stored, settings, fromFiles }
    if (JSON.stringify(next) !== JSON.stringify(this.#stored)) await this.#save({ settings, fromFiles })
  }

  /**
   * The name of a broker's database; null for a cluster in memory.
   * @param {number} id
   */
  database(id) {
    return this.#epoch === null ? null : databaseOf(this.#name, id)
  }

  /**
   * What a broker that starts needs to use its folder, if it has one.
   * @param {number} id
   */
  lease(id) {
    return this.#folder?.lease(id)
  }

  /** Adds a broker. Returns its id, which no broker had before. */
  async add() {
    const { brokers, next } = this.#stored
    await this.#save({ brokers: [...brokers, next], next: next + 1 })
    return next
  }

  /**
   * Removes a broker that has left, and deletes its database.
   * @param {number} id
   * @param {number[]} voters the remaining voters
   */
  async remove(id, voters) {
    const { brokers, gone } = this.#stored
    await this.#save({
      voters,
      brokers: brokers.filter((other) => other !== id),
      gone: [...gone, id],
    })
  }

  /** Deletes the databases of brokers that have left. */
  async deleteGone() {
    if (this.#stored.gone.length === 0) return
    for (const id of this.#stored.gone)
      if (this.#epoch !== null) await deleteInTime(databaseOf(this.#name, id), `broker ${id}, which has left,`)
      else this.#folder?.deleteBroker(id)
    await this.#save({ gone: [] })
  }

  /** @param {Partial<StoredCatalog>} changes */
  #save(changes) {
    const saved = this.#saving.then(() => this.#write({ ...this.#stored, ...changes }))
    this.#saving = saved.catch(() => {})
    return saved
  }

  /** @param {StoredCatalog} catalog */
  async #write(catalog) {
    const epoch = this.#epoch
    if (epoch !== null) {
      const text = JSON.stringify({ ...catalog, checksum: checksumOf(catalog) })
      const write = () => writeCatalog(`tabmq/${this.#name}`, text, epoch)
      await withRoom(this.#name, write).catch((error) => storageRefused(this.#name, error))
    }
    this.#folder?.save(catalog)
    this.#stored = catalog
  }
}

/**
 * The number of a new ownership. A catalog that this version can't read is refused before anything is written.
 * @param {string} name
 * @returns {Promise<number>}
 */
export async function nextEpoch(name) {
  warnOfWipe(name)
  await checkUpgradable(name)
  await loadCatalog(name)
  return withRoom(name, () => beginOwnership(`tabmq/${name}`)).catch((error) => storageRefused(name, error))
}

/**
 * The stored catalog in the current version; null if there is none.
 * @param {string} name
 * @returns {Promise<StoredCatalog | null>}
 */
async function loadCatalog(name) {
  const text = await withRoom(name, () => readCatalog(`tabmq/${name}`)).catch((error) => storageRefused(name, error))
  return parseCatalog(name, text)
}

/**
 * @param {string} name
 * @param {string | null | undefined} text the catalog, as stored
 * @returns {StoredCatalog | null}
 */
function parseCatalog(name, text) {
  if (text === null || text === undefined) return null
  const { checksum, ...catalog } = parseJson(text) ?? {}
  if (catalog.version > VERSION) throw newerVersionError(`its catalog has version ${catalog.version}, not ${VERSION}`)
  if (!isPlausible(catalog) || (checksum !== undefined && checksum !== checksumOf(catalog)))
    throw new TabmqStartError(
      coded('listDamaged', "The list of the brokers of cluster '{name}' is damaged. Its data stays as it is.", {
        name,
      }),
    )

  const { brokers } = catalog
  const defaults = { created: brokers.length, next: Math.max(...brokers) + 1, gone: [], settings: null }
  return { ...defaults, ...catalog, version: VERSION }
}

/**
 * The catalog's FNV-1a checksum. Without it, a changed digit in a setting could make retention delete records.
 * @param {StoredCatalog} catalog
 */
function checksumOf(catalog) {
  const bytes = new TextEncoder().encode(JSON.stringify(catalog))
  return bytes.reduce((hash, byte) => Math.imul(hash ^ byte, 0x01000193), 0x811c9dc5) >>> 0
}

/**
 * Checks a catalog's structure, because the catalogs of earlier releases have no checksum.
 * @param {StoredCatalog} catalog the catalog, as parsed
 */
function isPlausible({ version, clusterId, brokers, voters, gone = [], next = Infinity, settings }) {
  const areIds = (/** @type {number[]} */ ids) =>
    Array.isArray(ids) &&
    new Set(ids).size === ids.length &&
    ids.every((id) => Number.isInteger(id) && id > 0 && id < next)
  const hasSettings = version === 1 || settings === null || Boolean(settings?.profile && settings.config)
  return (
    version >= 1 &&
    typeof clusterId === 'string' &&
    hasSettings &&
    [brokers, voters, gone].every(areIds) &&
    voters.some((id) => brokers.includes(id)) &&
    !gone.some((id) => brokers.includes(id))
  )
}

/**
 * True if the database exists, and also if the browser can't list its databases.
 * @param {string} database
 */
async function exists(database) {
  const databases = await indexedDB.databases?.().catch(() => undefined)
  return databases?.some(({ name }) => name === database) ?? true
}

/**
 * A catalog for brokers whose databases have outlived their catalog; null if there are none. A new cluster with other
 * brokers would find their data, and could not form a quorum.
 * @param {string} name
 * @param {string} [clusterId]
 */
async function catalogFromDatabases(name, clusterId) {
  const brokers = await storedBrokers(name)
  return brokers.length > 0 ? newCluster(brokers, clusterId) : null
}

/**
 * The brokers that have a database.
 * @param {string} name
 */
async function storedBrokers(name) {
  const prefix = `tabmq/${name}/`
  const databases = (await indexedDB.databases?.().catch(() => [])) ?? []
  const ids = databases.map(({ name = '' }) => (name.startsWith(prefix) ? Number(name.slice(prefix.length)) : NaN))
  return ids.filter(Number.isInteger).sort((a, b) => a - b)
}

/**
 * Runs `work` on the catalog's database, also if the quota is reached. Chromium may count more than the whole reserve
 * for what the brokers have deleted, and keeps that figure while nothing is written.
 * @template T
 * @param {string} name
 * @param {() => Promise<T>} work
 * @returns {Promise<T>}
 */
async function withRoom(name, work) {
  const seconds = ANSWER_WAIT_MS / 1000
  const timeoutError = () =>
    new TabmqStartError(coded('notReady', 'Storage has not answered within {seconds} s', { seconds }))
  for (let reclaims = 0; ; reclaims++) {
    try {
      return await within(ANSWER_WAIT_MS, withReserve(name, work), timeoutError)
    } catch (error) {
      const brokers = error?.name === 'QuotaExceededError' ? await storedBrokers(name) : []
      if (brokers.length === 0 || reclaims === RECLAIMS_MAX) throw error
      const reclaimed = Promise.allSettled(brokers.map((id) => reclaimSpace(databaseOf(name, id))))
      // A frozen tab may keep a database locked.
      await within(ANSWER_WAIT_MS, reclaimed, () => error)
      await new Promise((resolve) => setTimeout(resolve, RECLAIM_PAUSE_MS))
    }
  }
}

/** @param {string} text */
function parseJson(text) {
  try {
    return JSON.parse(text)
  } catch {
    return null
  }
}

/**
 * @param {string} detail
 * @param {unknown} [cause]
 */
function newerVersionError(detail, cause) {
  return new TabmqStartError(
    coded(
      'newer',
      'The cluster was written by a newer version of tabmq, and stays as it is. Reload the page, or update tabmq: {cause}',
      { cause: detail },
    ),
    { cause },
  )
}

/**
 * @param {string} name
 * @param {number} id
 */
const databaseOf = (name, id) => `tabmq/${name}/${id}`

/**
 * @param {number[]} brokers
 * @returns {StoredCatalog}
 */
function newCluster(brokers, clusterId = randomClusterId()) {
  const count = brokers.length
  const next = Math.max(...brokers) + 1
  const voters = brokers.slice(0, count >= 5 ? 5 : count >= 3 ? 3 : 1)
  return { version: VERSION, clusterId, brokers, voters, created: count, next, gone: [], settings: null }
}

/**
 * Checks the option `brokers` for an existing cluster. It may be the cluster's current number of brokers, or the number
 * at its creation.
 * @param {string} name
 * @param {number | undefined} requested
 * @param {number} count
 * @param {number} created
 */
export function checkBrokers(name, requested, count, created) {
  if (requested === undefined || requested === count || requested === created) return
  const createdWith = created === count ? '' : ` and was created with ${created}`
  throw new TabmqOptionError(
    'brokers',
    `cluster '${name}' has ${count}${createdWith}; leave it out, or destroy the cluster first`,
  )
}

/**
 * Checks the option `clusterId` for an existing cluster. Kafka, too, refuses to start on the data of another id.
 * @param {string} name
 * @param {string | undefined} requested
 * @param {string | undefined} stored
 */
export function checkClusterId(name, requested, stored) {
  if (requested === undefined || requested === stored) return
  throw new TabmqOptionError(
    'clusterId',
    `cluster '${name}' has the id ${stored}; leave it out, or destroy the cluster first`,
  )
}

/**
 * Deletes all data of a cluster that is open nowhere.
 * @param {string} name
 */
export async function deleteData(name) {
  await checkUpgradable(name)
  const { brokers = [], gone = [] } = (await loadCatalog(name)) ?? (await catalogFromDatabases(name)) ?? {}
  const databases = [...brokers, ...gone].map((id) => databaseOf(name, id))
  for (const database of [...databases, jobFilesDatabase(name), `tabmq/${name}`])
    await deleteInTime(database, `'${name}'`)
  await released(name)
}

/**
 * Deletes a database.
 * @param {string} database
 * @param {string} whose
 */
const deleteInTime = (database, whose) => within(DELETE_WAIT_MS, deleteDatabase(database), () => notDeleted(whose))

/** @param {string} whose */
export const notDeleted = (whose) =>
  new KafkaJSNonRetriableError(
    coded('notDeleted', "The data of {name} can't be deleted: another tab or an ended worker still has it open", {
      name: whose,
    }),
  )

/**
 * True if the browser lists the catalog's database with a version that this tabmq can't open.
 * @param {string} name
 */
async function hasNewerDatabase(name) {
  const listed = async () => indexedDB.databases()
  const databases = await within(ANSWER_WAIT_MS, listed(), Error).catch(() => [])
  return databases.some((database) => database.name === `tabmq/${name}` && Number(database.version) > DATABASE_VERSION)
}

/**
 * @param {string} name
 * @param {any} error
 * @returns {Promise<never>}
 */
async function storageRefused(name, error) {
  if (error instanceof TabmqStartError) throw error
  if (isStorageLost(error)) throw new TabmqReloadError({ cause: error })
  if (error?.coded?.code === 'ownerFenced') throw new TabmqStartError(error.coded)
  if (await hasNewerDatabase(name)) throw newerVersionError(error.message, error)
  throw new TabmqStartError(
    coded('storageRefused', 'The browser refuses storage (private mode, or no space left): {cause}', { cause: error }),
    { cause: error },
  )
}

function randomClusterId() {
  const bytes = crypto.getRandomValues(new Uint8Array(16))
  return btoa(String.fromCharCode(...bytes))
    .replace(/\+/g, '-')
    .replace(/\//g, '_')
    .replace(/=/g, '')
}
