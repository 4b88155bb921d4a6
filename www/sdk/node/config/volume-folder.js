// The data folder that takes the place of a compose file's data volumes, or of `log.dirs` in a server.properties. It is
// `.tabmq/NAME` beside the file, so it is moved and deleted with the project. The folders that the file names may hold
// a real broker's files, and are never used.
import { existsSync, mkdirSync, writeFileSync } from 'node:fs'
import { basename, dirname, join, parse, resolve, sep } from 'node:path'
import { DEFAULT_NAMES } from './compose/project-files.js'
import { isFile } from './text-files.js'

/** The ways to start without this folder. */
export const ALTERNATIVES = 'Use --profile test to stay in memory, or choose another folder with --data-dir'

/**
 * Returns the folder's path, or undefined if no broker has a data volume. Throws if it would be in one.
 * @param {import('./plan.js').Plan} plan
 */
export function volumeFolderOf({ dataVolumes, project }) {
  if (dataVolumes.length === 0) return undefined
  const path = resolve(project.path)
  const isPipe = !isFile(path) || /^\/(dev\/(fd\/|stdin)|proc\/)/.test(path)
  // Another file in the same place, such as compose.test.yml, describes other brokers.
  const fileName = isPipe || DEFAULT_NAMES.includes(basename(path)) ? 'compose' : parse(path).name
  const folder = join(isPipe ? process.cwd() : dirname(path), '.tabmq', [project.name || [], fileName].flat().join('.'))

  const mount = dataVolumes.find(({ source }) => source && join(folder, sep).startsWith(join(source, sep)))
  if (mount) throw unusable(`${folder} would be inside a real broker's folder, ${mount.target}`)
  return folder
}

/**
 * Creates the folder's parent, which git ignores.
 * @param {string} folder
 */
export function prepareVolumeFolder(folder) {
  const ignoreFile = join(dirname(folder), '.gitignore')
  try {
    mkdirSync(dirname(folder), { recursive: true })
    if (!existsSync(ignoreFile)) writeFileSync(ignoreFile, '*\n')
  } catch (error) {
    throw unusable(`it can't be created (${error.message})`)
  }
}

/** @param {string} cause */
const unusable = (cause) => new Error(`the file needs a data folder, but ${cause}. ${ALTERNATIVES}`)
