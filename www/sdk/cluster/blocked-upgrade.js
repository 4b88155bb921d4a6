// A browser upgrades a database only when all its other connections are closed, and a frozen tab can't close its own.
// No page can end such a connection, so the start fails early with the reason, before any database is upgraded.
import { DATABASE_VERSION, TabmqStartError, coded } from '../base/index.js'
import { within } from '../platform/index.js'

/** The time in which other tabs must close their connections, in ms. */
const CLOSE_WAIT_MS = 10000
/** The time in which the browser must answer each request, in ms. */
export const ANSWER_WAIT_MS = 30000

/**
 * Rejects if another tab keeps a database of this cluster from being upgraded, or if the browser does not answer.
 * @param {string} name
 */
export async function checkUpgradable(name) {
  // A browser that fails to list them also fails to open them, with a better error.
  const listed = async () => (await indexedDB.databases?.()) ?? []
  const databases = await within(CLOSE_WAIT_MS, listed(), Error).catch(() => [])
  const prefix = `tabmq/${name}`
  const older = databases.flatMap(({ name = '', version = DATABASE_VERSION }) =>
    version < DATABASE_VERSION && name.startsWith(prefix) && /^(\/\d+)?$/.test(name.slice(prefix.length)) ? name : [],
  )
  if (older.length === 0) return

  /** @type {Set<string>} */
  const blocked = new Set()
  const probes = Promise.all(older.map((database) => untilUpgradable(database, blocked)))
  const late = () => new TabmqStartError(blocked.size > 0 ? whyBlocked(name) : whyUnanswered(name))
  await within(CLOSE_WAIT_MS, probes, late).catch((error) => {
    if (blocked.size > 0) throw error
    // The disk may be slow. But a browser also reports no blocking if the other tab never gets to see the request.
    return within(ANSWER_WAIT_MS - CLOSE_WAIT_MS, probes, late)
  })
}

/** @param {string} name */
const whyBlocked = (name) =>
  coded(
    'upgradeBlocked',
    "Cluster '{name}' is open in a tab that has an earlier version of tabmq and does not respond. Switch to that tab or close it, and try again. The data is unchanged.",
    { name },
  )

/** @param {string} name */
const whyUnanswered = (name) =>
  coded(
    'upgradeUnanswered',
    "The storage of cluster '{name}' has not answered within {seconds} s. A frozen tab with an earlier version of tabmq may have it open. Switch to that tab or close it, and try again. The data is unchanged.",
    { name, seconds: ANSWER_WAIT_MS / 1000 },
  )

/**
 * Asks for an upgrade, and aborts it when it begins. A blocked request can't be withdrawn, so a real one would lock
 * the other tab out when it wakes up, long after this start has failed.
 * @param {string} database
 * @param {Set<string>} blocked has the database while the browser says that another connection blocks it
 * @returns {Promise<void>}
 */
function untilUpgradable(database, blocked) {
  return new Promise((resolve) => {
    const request = indexedDB.open(database, DATABASE_VERSION)
    request.onblocked = () => blocked.add(database)
    request.onupgradeneeded = () => {
      blocked.delete(database)
      request.transaction?.abort()
    }
    request.onerror = (event) => {
      event.preventDefault()
      resolve()
    }
    request.onsuccess = () => {
      request.result.close()
      resolve()
    }
  })
}
