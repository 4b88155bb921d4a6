// Export, import, snapshots and salvage.
import type { Coded } from '../events.js'

/**
 * Files by path, with Kafka's names: `<topic>-<partition>/<20-digit base offset>.log`, `.index`, `.timeindex`,
 * `.txnindex` if the segment has aborted transactions, and `<topic>-<partition>/leader-epoch-checkpoint`.
 * An import needs only the .log files.
 */
export type TopicFiles = Record<string, Uint8Array>
export interface ExportOptions {
  /** Fails after this many ms without progress; default 30000. */
  timeout?: number
  signal?: AbortSignal
  onProgress?: (progress: { partition: number; partitions: number; bytes: number }) => void
}
export interface ImportOptions {
  /** Fails after this many ms without progress; default 30000. */
  timeout?: number
  signal?: AbortSignal
  replicationFactor?: number
  /**
   * Configs of the new topic. `retention.ms` is -1 by default, because otherwise old records could be deleted at once.
   */
  configEntries?: { name: string; value: string }[]
  /**
   * Writes the records of committed transactions as ordinary records, and leaves out markers and other transactions.
   * Later records get new offsets. Default false.
   */
  committedOnly?: boolean
  onProgress?: (progress: { phase: 'checking' | 'writing'; bytes: number; of: number }) => void
}
export interface ImportSummary {
  partitions: number
  /** Without the records of aborted and open transactions. */
  records: number
  /** False if any record has a new offset. */
  offsetsKept: boolean
}
export interface SnapshotOptions {
  signal?: AbortSignal
  onProgress?: (progress: {
    phase: 'exporting' | 'checking' | 'writing'
    topic: string
    done: number
    of: number
  }) => void
}
export interface RestoreOptions extends SnapshotOptions {
  /**
   * Checks the file, and then resets the cluster and restores the snapshot in one step, during which the requests of
   * clients wait. A failure after the reset has begun is a TabmqSnapshotError whose `why` is 'afterReset'.
   * An abort at that time leaves the cluster empty. Its error has that `why`, too, but the name and class of the
   * signal's reason, which is its `cause`. Default: false.
   */
  reset?: boolean
}
export interface RestoreSummary {
  topics: number
  records: number
  groups: number
  /** Topics whose records have new offsets, because the old ones had gaps. The groups' offsets fit the new ones. */
  renumbered: string[]
  /** Only if the snapshot has ACLs and the cluster enforces them: their number. */
  acls?: number
  /** Their number if the cluster has no `authorizer.class.name`. It opens no port until it starts with one. */
  unenforcedAcls?: number
  /** Only if the saved cluster had lost records to damage: their old offsets. `to` is exclusive, or null if unknown. */
  missing?: { topic: string; partition: number; from: number; to: number | null }[]
  /**
   * Only if 0.9.0 or earlier took longer to save compacted topics than their `delete.retention.ms`. They may have
   * deleted keys or aborted records.
   */
  outlasted?: string[]
  /** Only if the snapshot lacks the files of some jobs, as one from `salvage` may. These jobs will fail. */
  jobsWithoutFiles?: number
}

/**
 * Checks files like `importTopic`, without creating anything. TabmqFileError names the file and the position of the
 * first error. A cluster must have been opened before.
 */
export function checkTopicFiles(
  files: TopicFiles,
  options?: Pick<ImportOptions, 'signal' | 'onProgress'>,
): Promise<{ partitions: number; records: number }>

/**
 * Writes everything that is readable of a stored cluster into a snapshot for `restore`, and lists what is missing. The
 * cluster must not be open. Its data is not changed.
 */
export function salvage(options?: SalvageOptions & { write?: undefined }): Promise<SalvageReport & { file: Uint8Array }>
export function salvage(options: SalvageOptions): Promise<SalvageReport>

export interface SalvageOptions {
  /** In a browser: the cluster's name. Default `'default'`. */
  name?: string
  /** In Node: the cluster's folder. */
  dataDir?: string
  /** Gets the .zip piece by piece, so that it need not fit into memory. A promise that it returns is awaited. */
  write?: (bytes: Uint8Array) => unknown
  /** `bytes`: the size of the .zip so far. */
  onProgress?: (progress: { topic: string; bytes: number }) => void
  signal?: AbortSignal
  /** The same as for `createCluster`. */
  wasmUrl?: string | URL
}

export interface SalvageReport {
  /** The snapshot, unless `write` has got it. */
  file?: Uint8Array
  /** True if `missing` and `warnings` are empty. */
  complete: boolean
  topics: number
  records: number
  groups: number
  /** The offsets that no replica has. `to` is exclusive, and null if the end of the log is lost. */
  missing: { topic: string; partition: number; from: string; to: string | null }[]
  /** What else is lost or uncertain, such as a topic's name. */
  warnings: Coded[]
}
