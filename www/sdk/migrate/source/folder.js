// A data folder as the source of a migration: its brokers run on an overlay, and so leave the folder unchanged.
import { sleep } from '../../platform/index.js'
import { FolderDamage } from './damage.js'
import { Recovery } from './recovery.js'
import { openTemporaryCluster } from './temporary-cluster.js'

/** The time between two checks that no cluster has opened the folder, in ms. */
const WATCH_MS = 500

/**
 * @param {import('../../node/migrate/source-folder.js').SourceFolder} source
 * @param {import('./open.js').OpenOptions} opening
 * @returns {Promise<import('./open.js').StoredSource>}
 */
export async function openFolderSource(source, { signal, reportProgress, allowLoss = false }) {
  /** @type {string[]} */
  const warnings = []
  const damage = new FolderDamage(source.path, warnings, allowLoss)
  reportProgress('opening the data folder')
  const temporary = await openTemporaryCluster({ signal, source, onEvent: (event) => damage.note(event) }).catch(
    // Another cluster that has opened the folder can make it look damaged, so that cause is checked first.
    (error) => source.checkUnchanged().then(() => Promise.reject(error)),
  )
  const { cluster, failed, close } = temporary

  /** @param {Error} error */
  const fail = (error) => source.checkUnchanged().then(() => temporary.fail(error), temporary.fail)

  async function check() {
    // A reader meets a hole before its broker's report arrives, so this waits for the events. It does so without the
    // signal, which a failed step has already aborted.
    await new Recovery(cluster, { reportProgress }).eventsReceived().catch(fail)
    await source.checkUnchanged().catch(temporary.fail)
    if (damage.error) temporary.fail(damage.error)
    failed.throwIfAborted()
  }

  async function watch() {
    while (!cluster.closed.aborted) {
      await source.checkUnchanged().catch(temporary.fail)
      await sleep(WATCH_MS, cluster.closed)
    }
  }

  try {
    void watch()
    damage.watch(cluster.model, fail)

    const recovery = new Recovery(cluster, { signal, reportProgress })
    await recovery.removeQuotas()
    damage.checkEnds(await recovery.highWatermarks())
    await check()

    warnings.push(...(await recovery.endTransactions()))
    await recovery.loadGroups()
    await check()
    return {
      cluster,
      description: `the data folder ${source.path}`,
      warnings,
      holes: damage.allowedHoles,
      failed,
      check,
      close,
    }
  } catch (error) {
    await check().finally(close)
    throw error
  }
}
