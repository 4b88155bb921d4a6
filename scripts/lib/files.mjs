// Changes to files that other processes may be using.
import { createHash } from 'node:crypto'
import { cp, mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { tryLock } from '../../www/sdk/node/folder/lock.js'
import { removeTree } from '../../www/sdk/node/folder/remove.js'
import { Failure, say } from './env.mjs'

/**
 * Deletes a file or a folder. It tries again, because Windows refuses while a virus scanner reads a file.
 * @param {string} path
 */
export const remove = (path) => rm(path, { recursive: true, force: true, maxRetries: 10 })

/**
 * Renames a file or a folder. To another drive, or while Windows has it open, it is copied instead.
 * @param {string} from
 * @param {string} to
 */
export async function move(from, to) {
  try {
    await rename(from, to)
  } catch (error) {
    if (!['EXDEV', 'EPERM', 'EACCES', 'EBUSY'].includes(error.code)) throw error
    await cp(from, to, { recursive: true })
    await remove(from)
  }
}

/** @returns {never} */
function refuseTemporary() {
  throw new Failure(`${tmpdir()} can't be written to: set TMPDIR, or TEMP on Windows, to another folder`)
}

/** A new folder that is deleted when this process exits. */
export async function temporaryFolder() {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-')).catch(refuseTemporary)
  process.on('exit', () => removeTree(folder))
  return folder
}

/**
 * Does work that writes to something, after any other that does. The lock is that of the package's data folders,
 * which needs no npm package, and ends with its process.
 * @template T
 * @param {string} subject a path or a description
 * @param {() => Promise<T>} work
 */
export async function locked(subject, work) {
  const name = createHash('sha256').update(`${process.getuid?.()} ${subject}`).digest('hex').slice(0, 12)
  const folder = join(tmpdir(), `tabmq-${name}`)
  await mkdir(folder, { recursive: true }).catch(refuseTemporary)
  for (let tries = 0; ; tries++) {
    const lock = await tryLock(folder)
    if ('release' in lock) return work().finally(lock.release)
    if (tries === 4) say(`waiting until ${subject} is free`)
    // Two that try at the same moment both give way.
    await pause(250 + Math.random() * 250)
  }
}
