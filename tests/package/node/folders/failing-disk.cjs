// For `node --require`: the file TABMQ_FAULT says which `call` of a broker fails, and with which `code`. The fault may
// be limited to files with `path` in their name, and to the time in which the broker has at least `openFiles`. With
// `hangs`, the call waits until the fault is over.
const fs = require('node:fs')

const { openSync, closeSync, writeSync, readSync, fdatasyncSync } = fs
/**
 * The paths of open files.
 * @type {Map<number, string>}
 */
const paths = new Map()

/** @param {string} call */
function faultOf(call, path = '') {
  if (!path.includes('broker-')) return undefined
  const file = openSync(String(process.env.TABMQ_FAULT), 'r')
  const bytes = Buffer.alloc(256)
  const fault = JSON.parse(bytes.toString('utf8', 0, readSync(file, bytes)))
  closeSync(file)
  if (fault.call !== call || !path.includes(fault.path ?? '') || paths.size < (fault.openFiles ?? 0)) return undefined
  return fault.hangs ? 'hangs' : Object.assign(new Error(`${fault.code}: ${call} has failed`), { code: fault.code })
}

/** @param {string} call */
function check(call, path = '') {
  for (let fault; (fault = faultOf(call, path));) {
    if (fault !== 'hangs') throw fault
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 100)
  }
}

if (!require('node:worker_threads').isMainThread)
  Object.assign(fs, {
    /**
     * @param {string} path
     * @param {number} flags
     */
    openSync(path, flags) {
      check('openSync', String(path))
      const file = openSync(path, flags)
      paths.set(file, String(path))
      return file
    },
    /** @param {number} file */
    closeSync(file) {
      paths.delete(file)
      closeSync(file)
    },
    /**
     * @param {number} file
     * @param {[Uint8Array, number, number, number]} rest
     */
    writeSync(file, ...rest) {
      check('writeSync', paths.get(file))
      return writeSync(file, ...rest)
    },
    /**
     * Only the threads that flush call it, and they have not opened the file.
     * @param {number} file
     */
    fdatasyncSync(file) {
      check('fdatasync', 'broker-')
      fdatasyncSync(file)
    },
  })
