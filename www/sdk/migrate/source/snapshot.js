// A snapshot as the source of a migration: it is restored into a temporary cluster.
import { TabmqSnapshotError } from '../../base/index.js'
import { entriesIn } from '../../zip/index.js'
import { SALVAGED, UnpackedSnapshot, checkManifestSize, describeHoles } from '../../files/index.js'
import { openTemporaryCluster } from './temporary-cluster.js'

const NO_DEFAULTS = 'A snapshot has no broker configs. Its topics have the configs that it has saved for them.'
/** The offset basis and the prime of FNV-1a with 128 bits. */
const BASIS = 0x6c62272e07bb014262b821756295c58dn
const PRIME = (1n << 88n) + 0x13bn

/**
 * @param {Uint8Array | import('../../node/migrate/snapshot-file.js').SnapshotFile} snapshot
 * @param {import('./open.js').OpenOptions} opening
 * @returns {Promise<import('./open.js').StoredSource>}
 */
export async function openSnapshotSource(snapshot, { signal, reportProgress }) {
  const [file, bytes] = 'unpack' in snapshot ? [snapshot] : [undefined, snapshot]
  /** @type {import('./temporary-cluster.js').TemporaryCluster | undefined} */
  let temporary
  try {
    const entries = file?.entries ?? entriesOf(/** @type {Uint8Array} */ (bytes))
    checkManifestSize(entries)
    const ids = idsOf(entries)
    reportProgress('checking the snapshot')
    temporary = await openTemporaryCluster({ signal })
    const { cluster, folder, failed, close } = temporary
    if (bytes) folder?.checkRoom(bytes.length)
    const files = file && folder && new UnpackedSnapshot(await file.unpack(folder, signal))

    // The holes of a salvaged snapshot need no --allow-loss: salvage has already reported them, and it is the way to
    // migrate a damaged folder.
    let isSalvaged = false
    const { missing = [] } = await cluster.restore(/** @type {Uint8Array} */ (files ?? bytes), {
      signal,
      ...{ [SALVAGED]: () => (isSalvaged = true) },
      onProgress: ({ phase, topic }) =>
        reportProgress(`${phase === 'checking' ? 'checking' : 'unpacking'} topic ${topic} of the snapshot`),
    })

    const description = file ? `the snapshot ${file.path}` : 'a snapshot'
    return {
      ...ids,
      cluster,
      description,
      warnings: [NO_DEFAULTS, ...(isSalvaged ? [describeHoles('The salvaged snapshot', missing)] : [])],
      holes: isSalvaged ? [] : missing,
      failed,
      check: async () => failed.throwIfAborted(),
      close,
    }
  } catch (error) {
    await temporary?.close()
    throw temporary?.failed.reason ?? error
  } finally {
    file?.close()
  }
}

/** @param {Uint8Array} bytes */
function entriesOf(bytes) {
  try {
    return entriesIn('the file', bytes)
  } catch (error) {
    throw new TabmqSnapshotError('zip', { detail: error.message })
  }
}

/**
 * Derives the ids of the source and its topics. A snapshot has none, and its temporary cluster gets new ones in each
 * run. They are digests of the files' sizes and checksums, so they stay the same if the .zip is renamed or repacked.
 * @param {Map<string, import('../../zip/format.js').Entry>} entries by path
 */
function idsOf(entries) {
  let digest = BASIS
  for (const [, { size, crc }] of [...entries].sort(([a], [b]) => (a < b ? -1 : 1)))
    digest = mixed(mixed(digest, size), crc)
  const topicId = (/** @type {string} */ topic) =>
    textOf([...topic].reduce((sum, letter) => mixed(sum, letter.charCodeAt(0)), digest))
  return { id: textOf(digest), topicId }
}

/**
 * @param {bigint} digest
 * @param {number} number
 */
const mixed = (digest, number) => BigInt.asUintN(128, (digest ^ BigInt(number)) * PRIME)

/** @param {bigint} digest */
const textOf = (digest) => digest.toString(16).padStart(32, '0')
