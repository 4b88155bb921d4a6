// The flag `--config-file`: finds and reads its files, and makes the plan. A wrong file ends the process.
import { readFileSync } from 'node:fs'
import { basename, dirname, join, resolve } from 'node:path'
import { configRefusal, initSync } from '../../tabmq.js'
import { WASM_NAME } from '../../platform/index.js'
import { planOf } from '../config/plan.js'
import { isFile, isFolder, textOf } from '../config/text-files.js'
import { storedIn } from '../folder/read-folder.js'
import { isLoopback } from '../ports/hosts.js'
import { number, printable, refuse } from './arguments.js'
import { contentsOf } from './settings.js'

/** In the order in which Compose looks for them. */
const DEFAULT_NAMES = ['compose.yaml', 'compose.yml', 'docker-compose.yml', 'docker-compose.yaml']
/** A warning may list thousands of names. */
const WARNING_LENGTH_MAX = 2000

/** @typedef {import('../config/plan.js').Plan} Plan */

/**
 * Prints the plan's warnings.
 * @param {{ 'config-file'?: string[], 'compose-profile'?: string[], brokers?: string, 'data-dir'?: string, topic?: string[],
 *   user?: string[], 'tls-cert'?: string, host?: string }} flags
 * @param {[name: string, value: string | null][]} overrides @returns {Plan | undefined}
 */
export function readPlan(flags, overrides) {
  if (!flags['config-file']) {
    if (flags['compose-profile']) refuse('--compose-profile: needs --config-file', 2)
    return undefined
  }
  const paths = flags['config-file'].flatMap((path) => (isFolder(path) ? defaultFilesIn(path) : path))
  const files = paths.map((path) => ({ path, text: textOf(contentsOf('--config-file', path)) }))
  const stored = flags['data-dir'] ? storedBrokers(flags['data-dir']) : undefined
  // The brokers' own checks tell which configs they would refuse.
  initSync({ module: readFileSync(new URL(WASM_NAME, import.meta.url)) })
  /** @type {Set<string>} */ const warned = new Set()
  const warn = (/** @type {string} */ sentence) => {
    const short = sentence.length > WARNING_LENGTH_MAX ? `${sentence.slice(0, WARNING_LENGTH_MAX)}…` : sentence
    if (warned.size < warned.add(short).size) console.warn(`tabmq: ${printable(short)}`)
  }
  for (const path of paths.flatMap(overrideOf))
    if (!paths.some((other) => resolve(other) === resolve(path)))
      warn(`${path} is not read. To read it, name its folder in --config-file`)
  const given = {
    env: process.env,
    refusalOf: configRefusal,
    profiles: flags['compose-profile'],
    brokers: stored ?? (number(flags.brokers ?? '') || undefined),
    isStored: stored !== undefined,
    isExposed: !isLoopback(flags.host ?? '127.0.0.1'),
    overrides,
    topics: flags.topic?.map((topic) => topic.split(':')[0]),
    hasUsers: flags.user !== undefined,
    hasTls: flags['tls-cert'] !== undefined,
  }
  try {
    const plan = planOf(files, given, warn)
    if (stored && plan.described > 0 && plan.described !== stored && !flags.brokers)
      warn(`the data folder keeps its number of brokers, ${stored}. The file has ${plan.described}`)
    return plan
  } catch (error) {
    refuse(`--config-file: ${printable(error.message)}`, 2)
  }
}

/** The files that `docker compose up` reads in a folder. @param {string} folder */
function defaultFilesIn(folder) {
  const path = DEFAULT_NAMES.map((name) => join(folder, name)).find(isFile)
  return path
    ? [path, ...overrideOf(path)]
    : refuse(`--config-file: ${folder} has none of ${DEFAULT_NAMES.join(', ')}`, 2)
}

/** @param {string} path */
function overrideOf(path) {
  if (!DEFAULT_NAMES.includes(basename(path))) return []
  const names = ['yml', 'yaml'].map((ending) => basename(path).replace(/\w+$/, `override.${ending}`))
  return names
    .map((name) => join(dirname(path), name))
    .filter(isFile)
    .slice(0, 1)
}

/** Undefined for a new folder. `createCluster` reports a damaged one. @param {string} folder */
function storedBrokers(folder) {
  const { brokers } = Object(storedIn(folder)?.catalog)
  return Array.isArray(brokers) ? brokers.length : undefined
}
