// For `node --require`: a disk of TABMQ_DISK_BYTES for the folder TABMQ_DISK. As a real one, it takes the part of a
// write that fits, and then fails with ENOSPC.
const fs = require('node:fs')
const { join } = require('node:path')

const folder = String(process.env.TABMQ_DISK)
const capacity = Number(process.env.TABMQ_DISK_BYTES)
const { writeSync, statfsSync } = fs

function freeBytes() {
  const names = fs.readdirSync(folder, { recursive: true, encoding: 'utf8' })
  const sizes = names.map((name) => fs.statSync(join(folder, name), { throwIfNoEntry: false })?.size ?? 0)
  return Math.max(0, capacity - sizes.reduce((sum, size) => sum + size, 0))
}

if (!require('node:worker_threads').isMainThread)
  Object.assign(fs, {
    /**
     * @param {number} file
     * @param {Uint8Array} bytes
     * @param {number} from
     * @param {number} length
     * @param {number} at
     */
    writeSync(file, bytes, from, length, at) {
      const fits = Math.min(length, freeBytes())
      if (fits === 0) throw Object.assign(new Error('ENOSPC: no space left on device, write'), { code: 'ENOSPC' })
      return writeSync(file, bytes, from, fits, at)
    },
    statfsSync: () => ({ ...statfsSync(folder), bsize: 256, frsize: 1, bavail: freeBytes() }),
  })
