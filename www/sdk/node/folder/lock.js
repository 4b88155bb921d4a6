// The lock of a data folder. Node has no flock, and a process id says nothing in another container or after a reboot.
// So the holder listens on a socket in the folder, which refuses connections as soon as its process has ended.
//
// Each contender first listens on a socket of its own, and then tries the other contenders' sockets. Of two
// contenders that overlap, at least the later one finds the other.
import { createHash, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import {
  accessSync,
  chmodSync,
  constants,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  realpathSync,
  rmdirSync,
  symlinkSync,
  unlinkSync,
} from 'node:fs'
import { connect, createServer } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { removeFile } from './remove.js'

export const LOCK_NAME = /^lock-(\d+)-[\da-f]{8}$/
/** The longest path of a folder whose sockets have addresses of at most 103 bytes, as macOS demands. */
const PATH_BYTES_MAX = 80
/** These errors may pass, so another contender could still get a socket in the folder. */
const SHORTAGES = ['ENOSPC', 'EDQUOT', 'EMFILE', 'ENFILE', 'ENOMEM', 'ENOBUFS', 'EAGAIN']

/** @typedef {{ release: () => void } | { holder: string }} Attempt `holder`: such as "process 123" */

/**
 * The locks of this process, which are released when it exits.
 * @type {Set<() => void>}
 */
const releases = new Set()
/**
 * The writes to make at exit, before the locks are released.
 * @type {Set<() => void>}
 */
export const lastWrites = new Set()
const releaseAll = () => [...lastWrites, ...releases].forEach((step) => step())

/**
 * @param {string} folder
 * @returns {Promise<Attempt>}
 */
export async function tryLock(folder) {
  const name = externalLockName(folder)
  if (process.platform === 'win32') return lockByPipe(`\\\\.\\pipe\\${name}`)
  const external = join(tmpdir(), name)
  try {
    return await lockIn(folder, external)
  } catch (error) {
    if (!['listen', 'connect'].includes(error.syscall) || SHORTAGES.includes(error.code)) throw error
    accessSync(folder, constants.W_OK)
  }

  // The file system has no sockets, and each says so with another error. Then the lock holds among those who share the
  // folder for temporary files.
  mkdirSync(external, { recursive: true })
  return lockIn(external, folder)
}

/**
 * Who has the lock, if anyone does. It changes nothing in the folder.
 * @param {string} folder
 */
export async function holderOf(folder) {
  const name = externalLockName(folder)
  if (process.platform === 'win32') return (await isAlive(`\\\\.\\pipe\\${name}`)) ? 'another cluster' : undefined
  return (await holderIn(folder)) ?? holderIn(join(tmpdir(), name))
}

/** @param {string} folder where the sockets are */
async function holderIn(folder) {
  for (const lock of existsSync(folder) ? readdirSync(folder).filter((name) => LOCK_NAME.test(name)) : []) {
    const id = Number(LOCK_NAME.exec(lock)?.[1])
    // The socket in a folder that was made read-only accepts no connection.
    if (await withShortPath(folder, (shortPath) => isAlive(join(shortPath, lock), () => isRunning(id))))
      return `process ${id}`
  }
  return undefined
}

/**
 * Names the lock for cases in which it can't be in the folder: a pipe on Windows, or a temporary folder.
 * @param {string} folder
 */
const externalLockName = (folder) =>
  `tabmq-${createHash('sha256').update(realpathSync.native(folder)).digest('hex').slice(0, 16)}`

/**
 * @param {string} pipe
 * @returns {Promise<Attempt>}
 */
async function lockByPipe(pipe) {
  try {
    const server = await listenAt(pipe)
    return { release: () => void server.close() }
  } catch (error) {
    if (error.code === 'EADDRINUSE') return { holder: 'another cluster' }
    throw error
  }
}

/**
 * @param {string} folder
 * @param {string} otherPlace checked too, because one contender may get a socket where another can't
 * @returns {Promise<Attempt>}
 */
async function lockIn(folder, otherPlace) {
  const ownName = `lock-${process.pid}-${randomBytes(4).toString('hex')}`
  return withShortPath(folder, async (shortPath) => {
    const server = await listenAt(join(shortPath, ownName))
    const release = () => {
      releases.delete(release)
      if (releases.size === 0) process.off('exit', releaseAll)
      server.close()
      removeFile(join(folder, ownName))
    }
    if (releases.add(release).size === 1) process.on('exit', releaseAll)
    try {
      await admitContenders(join(shortPath, ownName))
      const holder = (await otherHolder(shortPath, ownName)) ?? (await holderIn(otherPlace))
      if (!holder) return { release }
      release()
      return { holder }
    } catch (error) {
      release()
      throw error
    }
  })
}

/**
 * Returns who else holds the lock, if anyone does. It also removes the locks of processes that have ended.
 * @param {string} folder
 * @param {string} ownName
 */
async function otherHolder(folder, ownName) {
  const names = readdirSync(folder).filter((name) => LOCK_NAME.test(name))
  for (const name of names.filter((name) => name !== ownName)) {
    if (await isAlive(join(folder, name))) return `process ${LOCK_NAME.exec(name)?.[1]}`
    removeFile(join(folder, name))
  }
  // If this process's own socket is missing, a contender took it for stale just before it listened, and removed it.
  return names.includes(ownName) ? undefined : 'another process'
}

/** @param {string} path */
async function listenAt(path) {
  const server = createServer((socket) => socket.destroy()).unref()
  await once(server.listen({ path, exclusive: true, writableAll: process.platform === 'win32' }), 'listening')
  return server
}

/**
 * Lets contenders connect to a new socket. Rejects if the file system can bind a socket, but not connect to it.
 * @param {string} path
 */
async function admitContenders(path) {
  try {
    chmodSync(path, 0o777)
  } catch {
    // virtiofs refuses this. Another user's contender is then denied, which it takes for a lock that is held.
  }
  const socket = connect(path)
  await once(socket, 'connect')
    // `otherHolder` reports a socket that a contender has removed.
    .catch((error) => error.code === 'ENOENT' || Promise.reject(error))
    .finally(() => socket.destroy())
}

/**
 * True if a process of this machine or container has the id.
 * @param {number} id
 */
export function isRunning(id) {
  try {
    return process.kill(id, 0)
  } catch (error) {
    return error.code === 'EPERM'
  }
}

/**
 * True if a process listens on the socket, even a frozen one. Also true if that can't be told.
 * @param {string} path
 */
async function isAlive(path, ifDenied = () => true) {
  const socket = connect(path)
  try {
    await once(socket, 'connect')
    return true
  } catch (error) {
    if (error.code === 'EACCES') return ifDenied()
    return !['ECONNREFUSED', 'ENOENT', 'ENOTSOCK'].includes(error.code)
  } finally {
    socket.destroy()
  }
}

/**
 * Calls `work` with a path to the folder that is short enough for a socket's address: a symbolic link, if needed.
 * @template T
 * @param {string} folder
 * @param {(short: string) => Promise<T>} work
 */
async function withShortPath(folder, work) {
  if (Buffer.byteLength(folder) <= PATH_BYTES_MAX) return work(folder)
  const parent = mkdtempSync(join(Buffer.byteLength(tmpdir()) <= PATH_BYTES_MAX - 15 ? tmpdir() : '/tmp', 'tabmq-'))
  const link = join(parent, 'd')
  symlinkSync(folder, link)
  try {
    return await work(link)
  } finally {
    unlinkSync(link)
    rmdirSync(parent)
  }
}
