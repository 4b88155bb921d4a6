// The files of a Compose project: those that `docker compose up` reads in a folder, and its env files.
import { basename, delimiter, dirname, join, resolve } from 'node:path'
import { absenceOf, isFile, readText, within } from '../text-files.js'
import { parseEnvFile } from './env-file.js'
import { withoutEnvComments } from '../comments.js'

/** Both are in the order in which Compose looks for them. */
export const DEFAULT_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
const OVERRIDE_NAMES = ['compose', 'docker-compose'].flatMap((name) => [
  `${name}.override.yml`,
  `${name}.override.yaml`,
])

/** @typedef {Map<string, string>} Variables */

/**
 * Throws if the folder has no project.
 * @param {string} folder
 * @param {NodeJS.ProcessEnv} env
 * @returns {{ paths: string[], env: NodeJS.ProcessEnv }} env: with the folder's `.env`, as the files may be elsewhere
 */
export function projectIn(folder, env) {
  const variables = projectVariables(env, folder, [])
  const named = variables.get('COMPOSE_FILE')?.split(variables.get('COMPOSE_PATH_SEPARATOR') || delimiter)
  if (named?.[0]) return { paths: named.map((path) => resolve(folder, path)), env: Object.fromEntries(variables) }
  const [path] = firstIn(folder, DEFAULT_NAMES)
  if (!path) throw new Error(`${folder} has none of ${DEFAULT_NAMES.join(', ')}`)
  return { paths: [path, ...firstIn(folder, OVERRIDE_NAMES)], env }
}

/**
 * The files that Compose would merge with this one if no file were named.
 * @param {string} path
 * @param {NodeJS.ProcessEnv} env
 */
export function overrideFilesOf(path, env) {
  const paths = DEFAULT_NAMES.includes(basename(path)) ? projectIn(dirname(path), env).paths : []
  return paths.some((one) => resolve(one) === resolve(path)) ? paths : []
}

/**
 * @param {string} folder
 * @param {string[]} names
 */
const firstIn = (folder, names) =>
  names
    .map((name) => join(folder, name))
    .filter(isFile)
    .slice(0, 1)

/**
 * @param {NodeJS.ProcessEnv} env
 * @param {string} folder
 * @param {string[]} missing gets a clause for each missing file
 */
export function projectVariables(env, folder, missing) {
  const outer = new Map(Object.entries(env).map(([name, value]) => [name, String(value)]))
  const paths = (env.COMPOSE_ENV_FILES ?? '').split(',').filter(Boolean)
  const isDisabled = paths.length === 0 && /^(1|t|true)$/i.test(env.COMPOSE_DISABLE_ENV_FILE ?? '')
  return isDisabled ? outer : withEnvFiles(outer, folder, paths, missing)
}

/**
 * @param {Variables} outer these override the files' variables
 * @param {string} folder
 * @param {string[]} paths in place of the folder's `.env`
 * @param {string[]} missing
 */
export function withEnvFiles(outer, folder, paths, missing) {
  /** @type {Variables} */
  const fromFiles = new Map()
  // Most of a `.env` is for other services, so its own unset variables get no warning.
  const lookup = { get: (/** @type {string} */ name) => outer.get(name) ?? fromFiles.get(name), unset() {} }
  for (const path of paths.length > 0 ? paths : [join(folder, '.env')]) {
    const text = readText(path, undefined, withoutEnvComments)
    if (text === undefined && paths.length > 0) missing.push(`the env file ${path} is ${absenceOf(path)}`)
    for (const pair of within(path, () => parseEnvFile(text ?? '', lookup))) fromFiles.set(...pair)
  }
  return new Map([...fromFiles, ...outer])
}
