// The files that a container would see: its bind mounts, configs and secrets, and what its Dockerfile copies.
import { homedir } from 'node:os'
import { join, posix, resolve } from 'node:path'
import { isFile, isFolder, namesIn, readBytes, readText } from '../text-files.js'
import { UNKNOWN } from './shell-text.js'
import { isMapping, scalarOf } from './yaml.js'
import { commentsByName } from '../comments.js'

/** Linux's limit for the length of a path. */
const PATH_LENGTH_MAX = 4096

/**
 * target: the path in the container. It has a `source` on this machine, or a `content`, or neither: a named volume.
 * @typedef {object} Mount
 * @property {string} target
 * @property {string} [source]
 * @property {string} [content]
 * @property {string} [volume] the name of a named volume
 * @property {boolean} [isDurable] the container can write to it, and a new container finds what was written
 */

/**
 * Resolves a path that a compose file names, with `~` for the home folder.
 * @param {string} folder
 * @param {string} path
 */
export const pathIn = (folder, path) => resolve(folder, path.replace(/^~(?=$|[\\/])/, homedir))

/**
 * @param {unknown} entry an entry of `volumes`
 * @param {string} folder the folder of its file
 * @returns {Mount[]}
 */
export function volumeOf(entry, folder) {
  if (isMapping(entry)) {
    const source = scalarOf(entry.source)
    const target = scalarOf(entry.target)
    const isWritable = scalarOf(entry.read_only) !== 'true'
    if (entry.type === 'bind') return [{ target, source: pathIn(folder, source), isDurable: isWritable }]
    return [{ target, volume: source, isDurable: isWritable && source !== '' && entry.type !== 'tmpfs' }]
  }
  const [, source = '', target, modes = ''] =
    /^(?:((?:[A-Za-z]:(?=[\\/].*:\/))?[^:]*):)?(\/[^:]*)(?::(.*))?/.exec(scalarOf(entry)) ?? []
  const isDurable = source !== '' && !modes.split(',').includes('ro')
  const origin = /^[.~]|[\\/]/.test(source) ? { source: pathIn(folder, source) } : { volume: source }
  return target ? [{ target, ...origin, isDurable }] : []
}

/** Reads the files of one service by the paths that they have in its container. */
export class ContainerFiles {
  /**
   * By target.
   * @type {Map<string, Mount>}
   */
  #mounts

  /** @param {Mount[]} mounts a later one hides an earlier one with the same target */
  constructor(mounts) {
    this.#mounts = new Map(mounts.map((mount) => [posix.resolve('/', mount.target), mount]))
  }

  /** The paths in the container at which something is mounted. */
  get targets() {
    return [...this.#mounts.keys()]
  }

  get mounts() {
    return [...this.#mounts.values()]
  }

  /**
   * The innermost mount that has a path of the container.
   * @param {string} path
   * @returns {Mount | undefined}
   */
  mountOf(path) {
    if (path.length > PATH_LENGTH_MAX) return undefined
    let target = posix.resolve('/', path)
    while (target !== '/' && !this.#mounts.has(target)) target = posix.dirname(target)
    return this.#mounts.get(target)
  }

  /**
   * Where a path of the container is on this machine.
   * @param {string} path
   * @returns {Omit<Mount, 'target'>}
   */
  locate(path) {
    if (path.length > PATH_LENGTH_MAX) return {}
    const absolute = posix.resolve('/', path)
    for (let target = absolute; ; target = posix.dirname(target)) {
      const mount = this.#mounts.get(target)
      if (mount && target === absolute) return mount
      if (mount?.source) return { source: join(mount.source, posix.relative(target, absolute)) }
      if (target === '/') return {}
    }
  }

  /** @param {string} path */
  has(path) {
    const { source, content } = this.locate(path)
    return content !== undefined || (source !== undefined && isFile(source))
  }

  /**
   * The files that a command may mean, whatever its working folder and PATH are.
   * @param {string} word
   */
  find(word) {
    if (word.startsWith('/') && !word.includes(UNKNOWN)) return this.has(word) ? [word] : []
    const tail = posix.join('/', word.split(UNKNOWN).at(-1) ?? '')
    if (tail.endsWith('/')) return []
    const paths = this.targets.flatMap((target) => [
      target,
      ...[tail, `..${tail}`, posix.basename(tail)].map((rest) => posix.join(target, rest)),
    ])
    return [...new Set([tail, ...paths])].filter((path) => path.endsWith(tail) && this.has(path))
  }

  /**
   * Reads a text file. Returns undefined if the container gets no such file from this machine.
   * @param {string} path
   * @param {number} [bytesMax]
   * @param {import('../../../base/text.js').WithoutComments} [withoutComments] for a file whose name may be any
   */
  read(path, bytesMax, withoutComments = commentsByName(path)) {
    const { source, content } = this.locate(path)
    return content ?? (source === undefined ? undefined : readText(source, bytesMax, withoutComments))
  }

  /**
   * Like `read`, for a binary file.
   * @param {string} path
   * @param {number} [bytesMax]
   */
  bytes(path, bytesMax) {
    const { source, content } = this.locate(path)
    return content !== undefined ? Buffer.from(content) : source === undefined ? undefined : readBytes(source, bytesMax)
  }

  /**
   * The files in a folder, in the order of their names.
   * @param {string} folder
   */
  filesIn(folder) {
    const { source } = this.locate(folder)
    const paths = (source ? namesIn(source) : []).map((name) => posix.join(folder, name))
    const mounted = this.targets.filter((target) => posix.dirname(target) === posix.resolve('/', folder))
    return [...new Set([...paths, ...mounted])].filter((path) => this.has(path)).sort()
  }

  /** The secrets, config folders and files like `server.properties` that are mounted, but not on this machine. */
  missing() {
    return [...this.#mounts].flatMap(([target, { source }]) =>
      source &&
      (/\/(conf(ig|\.d)?|etc\/redpanda)$/.test(target)
        ? !isFolder(source)
        : /[^/]\.(conf|config|json|properties|pem|xml|yaml|sh)$|^\/run\/secrets\/[^/]+$/.test(target)) &&
      !isFile(source)
        ? source
        : [],
    )
  }
}
