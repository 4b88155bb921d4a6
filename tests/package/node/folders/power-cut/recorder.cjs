// For `node --require`: appends each change below the folder TABMQ_DISK to the file TABMQ_RECORDING, as a line of JSON.
// All threads append to that one file, which puts their events in one order. A change is recorded after it was made,
// and a flush both before and after, so that a flush never seems to cover more than it did.
const fs = require('node:fs')
const { syncBuiltinESMExports } = require('node:module')
const { dirname, relative, resolve, sep } = require('node:path')
const { threadId, threadName } = require('node:worker_threads')

/** A broker's flush takes up to this many ms longer, so that it overlaps with writes and with other flushes. */
const FLUSH_DELAY_MS = 4
const pause = new Int32Array(new SharedArrayBuffer(4))

const real = { ...fs }
const root = String(process.env.TABMQ_DISK)
const recording = real.openSync(String(process.env.TABMQ_RECORDING), 'a')

/**
 * This thread's open files and folders on the disk, by their descriptors.
 * @type {Map<number, { handle: string, position: number }>}
 */
const opened = new Map()
let flushCount = 0
/** @param {number} descriptor */
const handleOf = (descriptor) => `${process.pid}/${descriptor}`

/** @param {import('./disk.mjs').DiskEvent} event */
const record = (event) => void real.writeSync(recording, `${JSON.stringify(event)}\n`)

/**
 * The names that lead from the disk's root to a path, or undefined if the path is elsewhere.
 * @param {fs.PathLike} path
 */
function namesOf(path) {
  const names = relative(root, resolve(String(path))).split(sep)
  return names[0] === '..' ? undefined : names.filter(Boolean)
}

/**
 * @param {fs.PathLike} path
 * @param {fs.OpenMode} flags
 * @param {number} descriptor
 */
function recordOpen(path, flags, descriptor) {
  const names = namesOf(path)
  opened.delete(descriptor)
  if (!names) return
  const handle = handleOf(descriptor)
  opened.set(descriptor, { handle, position: 0 })
  record({ type: 'open', path: names, handle })
  if (typeof flags === 'string' ? flags.includes('w') : flags & fs.constants.O_TRUNC)
    record({ type: 'truncate', handle, size: 0 })
}

/**
 * Wraps a flush. A broker's thread opens a file, and another thread flushes it.
 * @param {typeof fs.fsyncSync} flushNow
 */
const recordedFlush = (flushNow) => (/** @type {number} */ descriptor) => {
  if (threadName !== 'tabmq flush' && !opened.has(descriptor)) return flushNow(descriptor)
  const flush = `${process.pid}/${threadId}/${++flushCount}`
  record({ type: 'flush', handle: handleOf(descriptor), flush })
  flushNow(descriptor)
  if (!opened.has(descriptor)) Atomics.wait(pause, 0, 0, Math.random() * FLUSH_DELAY_MS)
  record({ type: 'flushed', flush })
}

/** @param {(path: fs.PathLike) => void} remove */
const removal = (remove) => (/** @type {fs.PathLike} */ path) => {
  remove(path)
  const names = namesOf(path)
  if (names) record({ type: 'remove', path: names })
}

Object.assign(fs, {
  fsyncSync: recordedFlush(real.fsyncSync),
  fdatasyncSync: recordedFlush(real.fdatasyncSync),
  unlinkSync: removal(real.unlinkSync),
  rmdirSync: removal(real.rmdirSync),

  /**
   * Deletes one entry at a time, so that the power can fail between two.
   * @param {string} path
   * @param {fs.RmOptions} [options]
   */
  rmSync(path, options) {
    const stats = real.lstatSync(path, { throwIfNoEntry: false })
    if (stats?.isDirectory() && options?.recursive)
      for (const name of real.readdirSync(path)) fs.rmSync(resolve(path, name), options)
    if (stats) removal(() => real.rmSync(path, options))(path)
    else real.rmSync(path, options)
  },

  /** @type {typeof fs.openSync} */
  openSync(path, flags = 'r', mode) {
    const descriptor = real.openSync(path, flags, mode)
    recordOpen(path, flags, descriptor)
    return descriptor
  },

  /** @type {typeof fs.closeSync} */
  closeSync(descriptor) {
    opened.delete(descriptor)
    real.closeSync(descriptor)
  },

  /**
   * @param {number} descriptor
   * @param {Uint8Array} bytes
   * @param {[offset?: number, length?: number, position?: number | null]} range
   */
  writeSync(descriptor, bytes, ...range) {
    const count = real.writeSync(descriptor, bytes, ...range)
    const file = opened.get(descriptor)
    if (!file) return count
    const [offset = 0, , position] = range
    const written = Buffer.from(bytes.subarray(offset, offset + count))
    record({ type: 'write', handle: file.handle, at: position ?? file.position, base64: written.toString('base64') })
    if (typeof position !== 'number') file.position += count
    return count
  },

  /**
   * Node writes a text in one native call, but bytes with the functions of `fs`.
   * @type {typeof fs.writeFileSync}
   */
  writeFileSync: (file, data, options) =>
    real.writeFileSync(file, typeof data === 'string' ? Buffer.from(data) : data, options),

  /** @type {typeof fs.ftruncateSync} */
  ftruncateSync(descriptor, size = 0) {
    real.ftruncateSync(descriptor, size)
    const handle = opened.get(descriptor)?.handle
    if (handle) record({ type: 'truncate', handle, size })
  },

  /** @type {typeof fs.renameSync} */
  renameSync(from, to) {
    real.renameSync(from, to)
    const [path, target] = [from, to].map(namesOf)
    if (path && target) record({ type: 'rename', path, target })
  },

  /**
   * @param {string} path
   * @param {fs.MakeDirectoryOptions} [options]
   */
  mkdirSync(path, options) {
    const missing = []
    for (let folder = resolve(path); !real.existsSync(folder); folder = dirname(folder)) missing.unshift(folder)
    const first = real.mkdirSync(path, options)
    for (const names of missing.map(namesOf)) if (names) record({ type: 'mkdir', path: names })
    return first
  },
})
syncBuiltinESMExports()
