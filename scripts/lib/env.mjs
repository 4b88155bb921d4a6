// The folders and the programs that the scripts use. Importing this adjusts the proxy variables.
import { spawnSync } from 'node:child_process'
import { accessSync, constants, statSync } from 'node:fs'
import { homedir } from 'node:os'
import { delimiter, join, resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { adjustProxyVariables } from './proxy-variables.mjs'

export const ROOT = fileURLToPath(new URL('../../', import.meta.url))
/** Has the working files of the scripts and the tests. Cargo's outputs may be elsewhere: see target.mjs. */
export const TARGET = join(ROOT, 'target')
export const CACHE = resolve(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'tabmq')
export const WASM = 'wasm32-unknown-unknown'
export const IS_WINDOWS = process.platform === 'win32'
export const EXE = IS_WINDOWS ? '.exe' : ''

adjustProxyVariables(process.env)

/**
 * Where a tool is installed, with its programs in `bin`. All clones share the cache, so each version has a folder.
 * @param {string} name
 * @param {string | number} version
 */
export const toolFolder = (name, version) => join(CACHE, `${name}-${version}`)

/**
 * The path that a program has in a tool's folder.
 * @param {string} folder
 * @param {string} name
 */
export const programIn = (folder, name) => join(folder, 'bin', name + EXE)

/** A clone of 0.9.0 or earlier replaces the programs here at any moment, and its docs put the folder on the PATH. */
const UNVERSIONED = join(CACHE, 'bin')

const folders = () =>
  (process.env.PATH ?? '').split(delimiter).filter((folder) => folder && resolve(folder) !== UNVERSIONED)

/** An error whose message tells the user all that they need. */
export class Failure extends Error {}

/** @param {string} text */
export const say = (text) => console.error(`tabmq: ${text}`)

/** @param {string} path */
function isProgram(path) {
  try {
    accessSync(path, constants.X_OK)
    return statSync(path).isFile()
  } catch {
    return false
  }
}

/**
 * The installed programs among these, in their order.
 * @param {string[]} names each a path, or a name on the PATH
 */
export const findAll = (names) =>
  names
    .flatMap((name) => (/[\\/]/.test(name) ? [resolve(name)] : folders().map((folder) => join(folder, name + EXE))))
    .filter(isProgram)

/**
 * The path of the first installed program among these, or ''.
 * @param {string[]} names
 */
export const find = (...names) => findAll(names)[0] ?? ''

/**
 * What a brief command prints, or '' if it fails.
 * @param {string[]} command
 */
export function outputOf([program, ...args], env = {}) {
  const { status, stdout } = spawnSync(program, args, {
    cwd: ROOT,
    env: { ...process.env, ...env },
    encoding: 'utf8',
    timeout: 60_000,
  })
  return status === 0 ? stdout.trim() : ''
}

/**
 * The version that a program reports, or ''.
 * @param {string} program
 */
export const versionOf = (program) => /\d+(\.\d+)+/.exec(outputOf([program, '--version']))?.[0] ?? ''

/**
 * A whole number from the environment.
 * @param {string} variable
 * @param {number} otherwise
 */
export function numberOf(variable, otherwise) {
  const text = process.env[variable] || String(otherwise)
  if (!/^[1-9]\d{0,5}$/.test(text))
    throw new Failure(`${variable} must be a whole number from 1 to 999999, not ${text}`)
  return Number(text)
}
