// A browser upgrades a database only when all its other connections are closed, and a frozen tab can't close its own.
// No page can end such a connection, so the start fails early with the reason, before any database is upgraded.
import { DATABASE_VERSION, TabmqStartError, coded } from '../base/index.js'
import { within } from '../platform/index.js'

/** The time in which other tabs must close their connections, in ms. */
const CLOSE_WAIT_MS = 10000

/**
 * Rejects if another tab keeps a database of this cluster from being upgraded.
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

  const why = coded(
    'upgradeBlocked',
    "Cluster '{name}' needs an upgrade, but a tab with an earlier version of tabmq has it open and does not respond. Switch to that tab or close it, and try again. The data is unchanged.",
    { name },
  )
  await within(CLOSE_WAIT_MS, Promise.all(older.map(untilUpgradable)), () => new TabmqStartError(why))
}

/**
 * Asks for an upgrade, and aborts it when it begins. A blocked request can't be withdrawn, so a real one would lock
 * the other tab out when it wakes up, long after this start has failed.
 * @param {string} database
 * @returns {Promise<void>}
 */
function untilUpgradable(database) {
  return new Promise((resolve) => {
    const request = indexedDB.open(database, DATABASE_VERSION)
    request.onupgradeneeded = () => request.transaction?.abort()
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
