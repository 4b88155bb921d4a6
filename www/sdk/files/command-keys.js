// The keys of the internal methods through which the command streams snapshots. The command is in another bundle than
// the cluster, so they are registered symbols.

/** An option of `snapshot`: a function that gets the .zip piece by piece, and is awaited. */
export const WRITE = Symbol.for('tabmq.writeSnapshot')
/** An option of `restore`: a function that gets the topics that are left with retention.ms=-1. */
export const KEPT_FOREVER = Symbol.for('tabmq.keptForever')
/** An option of `restore`: a function that is called if salvage has listed the snapshot's holes. */
export const SALVAGED = Symbol.for('tabmq.salvaged')
export const FILES = Symbol.for('tabmq.snapshotFiles')

/** The files of a snapshot that stay on the disk, for `restore` in place of the .zip. Their checksums are checked. */
export class UnpackedSnapshot {
  /** @param {import('./topic-files.js').Files} files */
  constructor(files) {
    Object.assign(this, { [FILES]: files })
  }
}
