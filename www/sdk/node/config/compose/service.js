// The container that Compose would start for a service, as far as it tells about a broker.
import { posix, resolve } from 'node:path'
import { absenceOf, readText } from '../text-files.js'
import { readDockerfile } from './dockerfile.js'
import { parseEnvFile, parseRawEnvFile } from './env-file.js'
import { ContainerFiles } from './mounts.js'
import { publishedPorts } from './ports.js'
import { commandsOf } from './shell.js'
import { splitWords } from './shell-syntax.js'
import { isMapping, listOf, mappingOf, scalarOf } from './yaml.js'

/** Of one service, only so many get a warning. */
const MISTAKES_MAX = 20

/**
 * @typedef {Object} Service
 * @property {string} name
 * @property {string[]} hosts the names by which containers reach it
 * @property {string[]} images the one that it names and the one that its Dockerfile begins with, without their tags
 * @property {Map<string, string>} env
 * @property {ContainerFiles} files
 * @property {string[][]} commands what it runs in place of the image's command
 * @property {string[][]} inCases the commands in `case` blocks, which may not run
 * @property {(replica?: number) => Map<number, number[]> | undefined} published the host's ports by the container's;
 *   undefined in the host's network
 * @property {(inside: number, outside?: number) => string[]} addressesOf the host's addresses at which a port of the
 *   container is published, with '' for all. outside: only as this port of the first replica
 * @property {number} replicas
 * @property {string[]} profiles
 * @property {string[]} warnings
 * @property {string[]} errors
 */
/** @typedef {import('./mounts.js').Mount} Mount */
/** @typedef {Record<'configs' | 'secrets', Map<string, Omit<Mount, 'target'>>>} Resources those of the top level */

/**
 * @param {string} name @param {import('./declaration.js').Declaration} declaration
 * @param {Map<string, string>} variables of the project @param {Resources} resources @returns {Service}
 */
export function serviceOf(name, { keys, ...problems }, variables, resources) {
  const [unset, errors] = [new Set(problems.unset), [...problems.errors]]
  const warnings = problems.ignored.slice(0, MISTAKES_MAX).map((what) => `in ${name}, ignored ${what}`)
  /** A broken service that is no broker must not keep the brokers from starting. @template T @param {() => T} read */
  function attempt(read, where = '') {
    try {
      return read()
    } catch (error) {
      errors.push(where + error.message)
      return undefined
    }
  }

  const built = keys.build ? attempt(() => builtBy(mappingOf(keys.build), variables)) : undefined
  /** @type {Map<string, string>} */ const env = new Map()
  const lookup = {
    get: (/** @type {string} */ variable) => variables.get(variable) ?? env.get(variable),
    unset: (/** @type {string} */ variable) => void unset.add(variable),
  }
  for (const { path, required, format } of listOf(keys.env_file).map(mappingOf)) {
    const text = attempt(() => readText(String(path)))
    if (text === undefined && required !== 'false')
      warnings.push(`the env_file ${path} of ${name} is ${absenceOf(String(path))}`)
    const parse = format === 'raw' ? parseRawEnvFile : parseEnvFile
    for (const pair of attempt(() => parse(text ?? '', lookup), `${path}: `) ?? []) env.set(...pair)
  }
  for (const pair of valuesOf(keys.environment, variables)) env.set(...pair)
  for (const [variable, value] of built?.env ?? []) if (!env.has(variable)) env.set(variable, value)

  const files = new ContainerFiles([
    ...(built?.mounts ?? []),
    .../** @type {Mount[]} */ (listOf(keys.volumes)),
    ...granted(keys.configs, resources.configs, '/'),
    ...granted(keys.secrets, resources.secrets, '/run/secrets'),
  ])
  // As in Docker, a new entrypoint discards the image's command.
  const command = wordsOf(keys.command) ?? (keys.entrypoint ? [] : built?.command) ?? []
  const start = [...(wordsOf(keys.entrypoint) ?? built?.entrypoint ?? []), ...command]
  const ports = listOf(keys.ports)
  const first = attempt(() => publishedPorts(ports, 0))
  if (first?.wrong) warnings.push(`${name} has ports that are not [HOST:]CONTAINER, which are ignored`)
  const replicas = scalarOf(mappingOf(keys.deploy).replicas ?? keys.scale)
  const { isCut, ...script } = attempt(() => commandsOf(start, env, files)) ?? { commands: [], inCases: [] }
  if (isCut) warnings.push(`${name} runs too many commands, so only the first ones are read`)
  const aliases = Object.values(mappingOf(keys.networks)).flatMap((network) => listOf(mappingOf(network).aliases))
  return {
    name,
    hosts: [name, keys.hostname, keys.container_name, ...aliases].map(scalarOf).filter(Boolean),
    images: [scalarOf(keys.image), built?.image ?? ''].map(withoutTag).filter(Boolean),
    env,
    files,
    ...script,
    published: (replica = 0) =>
      keys.network_mode === 'host'
        ? undefined
        : ((replica ? publishedPorts(ports, replica) : first)?.published ?? new Map()),
    addressesOf: (inside, outside) =>
      keys.network_mode === 'host'
        ? ['']
        : (first?.addresses.get(inside) ?? []).filter(
            (_, at) => outside === undefined || first?.published.get(inside)?.[at] === outside,
          ),
    replicas: /^\d+$/.test(replicas) ? Number(replicas) : 1,
    profiles: listOf(keys.profiles).map(scalarOf).filter(Boolean),
    warnings: [...[...unset].map(notSet), ...warnings],
    errors,
  }
}

/** @param {string} name */
export const notSet = (name) => `the environment variable ${name} is not set, so it is empty`

/** @param {string} image */
const withoutTag = (image) =>
  image
    .toLowerCase()
    .split('@')[0]
    .replace(/:[^/:]*$/, '')

/** @param {unknown} command */
const wordsOf = (command) =>
  Array.isArray(command) ? command.map(scalarOf) : typeof command === 'string' ? splitWords(command) : undefined

/** A name without a value has that of the project, or is not set. @param {unknown} given @param {Map<string, string>} variables */
export const valuesOf = (given, variables) =>
  new Map(
    Object.entries(mappingOf(given)).flatMap(([name, value]) => {
      const found = value === null ? variables.get(name) : value
      return typeof found === 'string' ? [[name, found]] : []
    }),
  )

/** @param {import('./yaml.js').Mapping} build @param {Map<string, string>} variables */
function builtBy({ folder, context = folder, dockerfile, dockerfile_inline: inline, args }, variables) {
  const text = scalarOf(inline) || readText(resolve(String(context), scalarOf(dockerfile) || 'Dockerfile'))
  return readDockerfile(text ?? '', String(context), valuesOf(args, variables))
}

/** @param {unknown} entries of `configs` or `secrets` @param {Resources['configs']} declared @param {string} folder */
const granted = (entries, declared, folder) =>
  listOf(entries).map((entry) => {
    const { source, target } = isMapping(entry) ? entry : { source: entry, target: entry }
    return { ...declared.get(scalarOf(source)), target: posix.resolve(folder, scalarOf(target ?? source)) }
  })
