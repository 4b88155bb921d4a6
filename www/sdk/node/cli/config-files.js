// The flag `--config-file`: finds and reads its files, and makes the plan.
import { resolve } from 'node:path'
import { configRefusal } from '../../tabmq.js'
import { overrideFilesOf, projectIn } from '../config/compose/project-files.js'
import { withoutConfigComments } from '../config/config-file.js'
import { configNamed, isHarmless } from '../config/config-names.js'
import { withShortList } from '../../base/index.js'
import { BROKERS_MAX, planOf } from '../config/plan.js'
import { isFolder, textOf, within } from '../config/text-files.js'
import { volumeFolderOf } from '../config/volume-folder.js'
import { storedIn } from '../folder/read-folder.js'
import { isLoopback } from '../ports/hosts.js'
import { refuse } from '../../tools/index.js'
import { number, printable } from './arguments.js'
import { contentsOf, loadConfigChecks } from './settings.js'

/** A name or a value in a warning can be of any length. */
const WARNING_LENGTH_MAX = 500

/** @typedef {import('../config/plan.js').Plan} Plan */

/**
 * Reads the files, makes the plan, and prints its warnings.
 * @param {{ 'config-file'?: string[], 'compose-profile'?: string[], brokers?: string, 'data-dir'?: string, topic?:
 *   string[], user?: string[], 'tls-cert'?: string, host?: string, 'insecure-ports'?: boolean, profile?: string,
 *   'memory-bytes'?: string }} flags
 * @param {[name: string, value: string | null][]} overrides
 * @returns {(Plan & { volumeFolder?: string }) | undefined} `volumeFolder` is the data folder for the file's volumes
 */
export function readPlan(flags, overrides) {
  if (!flags['config-file']) {
    if (flags['compose-profile']) refuse('--compose-profile: needs --config-file', 2)
    return undefined
  }
  const projects = flags['config-file'].map((path) =>
    isFolder(path) ? orRefuse(() => projectIn(path, process.env)) : { paths: [path], env: process.env },
  )
  const paths = projects.flatMap((project) => project.paths)
  const files = paths
    .map((path) => ({ path, bytes: contentsOf('--config-file', path) }))
    .map(({ path, bytes }) => ({
      path,
      text: orRefuse(() => within(path, () => textOf(bytes, withoutConfigComments))),
    }))
    // An override file with only comments is no server.properties, which would add a Kafka broker.
    .filter(({ path, text }, at) => at === 0 || !/\.ya?ml$/.test(path) || /^[ \t-]*[^\s#-]/m.test(text))
  const storedCount = flags['data-dir'] ? storedBrokers(flags['data-dir']) : undefined
  loadConfigChecks()

  /** @type {Set<string>} */
  const warned = new Set()
  const warn = (/** @type {string} */ fullSentence) => {
    const sentence = withShortList(fullSentence)
    const short = sentence.length > WARNING_LENGTH_MAX ? `${sentence.slice(0, WARNING_LENGTH_MAX)}…` : sentence
    if (warned.size < warned.add(short).size) console.warn(`tabmq: ${printable(short)}`)
  }
  for (const path of flags['config-file'].flatMap((one) => orRefuse(() => overrideFilesOf(one, process.env))))
    if (!paths.some((other) => resolve(other) === resolve(path)))
      warn(`${path} is not read. To read it, name its folder in --config-file`)

  const options = {
    env: projects[0].env,
    refusalOf: configRefusal,
    profiles: flags['compose-profile'],
    brokers: storedCount ?? (number(flags.brokers ?? '') || undefined),
    isStored: storedCount !== undefined,
    isExposed: !isLoopback(flags.host ?? '127.0.0.1'),
    overrides,
    topics: flags.topic?.map((topic) => topic.split(':')[0]),
    hasUsers: flags.user !== undefined,
    insecure: flags['insecure-ports'],
    hasTls: flags['tls-cert'] !== undefined,
  }
  const plan = orRefuse(() => planOf(files, options, warn))

  const volumeFolder =
    'data-dir' in flags || flags.profile === 'test' ? undefined : orRefuse(() => volumeFolderOf(plan))
  if (volumeFolder && 'memory-bytes' in flags)
    refuse('--memory-bytes: the file needs a data folder. To stay in memory, add --profile test', 2)
  const folder = flags['data-dir'] ?? volumeFolder
  if (folder && !flags.brokers) checkBrokerCount(folder, plan)
  const isReplaced = (/** @type {string} */ name) =>
    ('data-dir' in flags || plan.dataVolumes.length > 0) && /^log\.dirs?$/.test(configNamed(name))
  const configs = plan.configs.filter(([name, value]) => !isHarmless(name, value) && !isReplaced(name))
  return { ...plan, configs, volumeFolder }
}

/**
 * Refuses a data folder that has another number of brokers than the file.
 * @param {string} folder
 * @param {Plan} plan
 */
function checkBrokerCount(folder, { described }) {
  const stored = storedBrokers(folder)
  if (stored && described > 0 && Math.min(described, BROKERS_MAX) !== stored)
    refuse(
      `--config-file: the number of brokers is ${described} in the file, but ${stored} in the data folder ${printable(folder)}. Add --brokers ${stored} to keep the data, or delete that folder to start empty`,
      2,
    )
}

/**
 * @template T
 * @param {() => T} read
 * @returns {T}
 */
function orRefuse(read) {
  try {
    return read()
  } catch (error) {
    return refuse(`--config-file: ${printable(error.message)}`, 2)
  }
}

/**
 * Returns the number of brokers in a data folder, or undefined for a new folder. `createCluster` reports a damaged one.
 * @param {string} folder
 */
function storedBrokers(folder) {
  const { brokers } = Object(storedIn(folder)?.catalog)
  return Array.isArray(brokers) ? brokers.length : undefined
}
