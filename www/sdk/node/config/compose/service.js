// The container that Compose would start for a service, as far as that matters for a broker.
import { posix, resolve } from 'node:path'
import { absenceOf, readText } from '../text-files.js'
import { variablesOf } from './declaration.js'
import { readDockerfile } from './dockerfile.js'
import { parseEnvFile, parseRawEnvFile } from './env-file.js'
import { ContainerFiles } from './mounts.js'
import { publishedPorts } from './ports.js'
import { DEPTH_MAX, emptyScript } from './shell.js'
import { restrictsMoreThan, scriptOf, settlesAccess, wordsOf } from './start.js'
import { isMapping, listOf, mappingOf, scalarOf } from './yaml.js'
import { withoutCommentLines, withoutEnvComments, withoutShellComments } from '../comments.js'

/** The most mistakes of one service that get a warning. */
const MISTAKES_MAX = 20
export const DEFINITIONS_BYTES_MAX = 10 << 20
/**
 * The entrypoints of known images. A file that is mounted at such a path runs in place of the image's own.
 * @type {[image: RegExp, path: string][]}
 */
const ENTRYPOINTS = [
  [/redpanda/, '/entrypoint.sh'],
  [/rabbitmq/, '/usr/local/bin/docker-entrypoint.sh'],
]
/** Only Bitnami's image knows the prefix KAFKA_CFG_. A team's own image may be built on it. */
const NOT_BITNAMI = /(^|\/)(apache|confluentinc|wurstmeister|debezium)\//

/**
 * @typedef {Object} Service
 * @property {string} name
 * @property {string[]} hosts the names by which containers reach it
 * @property {string[]} images the image that it names and its Dockerfile's base image, without their tags
 * @property {string} baseImage with its tag: the one that its Dockerfile begins with, or else the one that it names
 * @property {Map<string, string>} env
 * @property {ContainerFiles} files
 * @property {string[][]} commands what it runs in place of the image's command, and in its hooks
 * @property {string[][]} startCommands `commands` without those of the hooks
 * @property {string[][]} inCases the commands that may or may not run
 * @property {string[][]} likely `commands`, interleaved with each command of `inCases` that only an undecided condition
 *   guards
 * @property {string[][]} assumed those of `commands` that only run if an unknown program succeeds
 * @property {string[]} hereDocuments
 * @property {string[]} unread the scripts that it runs, and that the files don't have
 * @property {string[][]} programs the commands that are neither a function nor a script that was read
 * @property {string[]} passedOn the texts that its scripts give to programs as input, or write to files
 * @property {string[]} scriptTexts the scripts that were read
 * @property {string} healthcheck its command, which is not read as a script
 * @property {string[]} edited the settings of a broker that its commands change, which tabmq doesn't follow
 * @property {string[][]} edits each change of those settings, with the text that may get into it
 * @property {boolean} isCut it runs too many commands to read them all
 * @property {string[]} doubts why it may ask for a login or TLS that tabmq can't see, each as a clause
 * @property {string[]} gaps the missing files that may have any setting, each as a clause
 * @property {(replica?: number) => Map<number, number[]> | undefined} published the host's ports by the container's;
 *   undefined in the host's network
 * @property {(inside: number, outside?: number, published?: Map<number, number[]>) => string[]} addressesOf the host's
 *   addresses at which a port of the container is published as `outside`, with '' for all. published: of another
 *   replica than the first
 * @property {number} replicas
 * @property {string[]} profiles
 * @property {string[]} warnings
 * @property {string[]} errors
 */
/** @typedef {import('./mounts.js').Mount} Mount */
/** @typedef {Record<'configs' | 'secrets', Map<string, Omit<Mount, 'target'>>>} Resources those of the top level */

/**
 * @param {string} name
 * @param {import('./declaration.js').Declaration & { gaps: string[] }} declaration
 * @param {Map<string, string>} variables the variables of the project
 * @param {Resources} resources
 * @returns {Service}
 */
export function serviceOf(name, { keys, ...problems }, variables, resources) {
  const unset = new Set(problems.unset)
  const errors = [...problems.errors]
  const doubts = [...problems.doubts]
  const warnings = problems.ignored.slice(0, MISTAKES_MAX).map((what) => `in ${name}, ignored ${what}`)
  /**
   * Records an error instead of throwing it, because a broken service that is no broker must not keep the brokers from
   * starting.
   * @template T
   * @param {() => T} read
   */
  function attempt(read, where = '') {
    try {
      return read()
    } catch (error) {
      errors.push(where + error.message)
      return undefined
    }
  }

  const environment = valuesOf(keys.environment, variables)
  const gaps = [...problems.gaps]
  /**
   * @param {string} kind the kind of a file that gives variables
   * @param {string} path
   */
  function reportMissing(kind, path) {
    warnings.push(`the ${kind} ${path} of ${name} is ${absenceOf(path)}`)
    if (!settlesAccess(environment)) gaps.push(`its ${kind} ${path} is ${absenceOf(path)}`)
  }

  const built = keys.build ? attempt(() => builtBy(mappingOf(keys.build), variables, reportMissing)) : undefined
  /** @type {Map<string, string>} */
  const env = new Map()
  const lookup = {
    get: (/** @type {string} */ variable) => variables.get(variable) ?? environment.get(variable) ?? env.get(variable),
    unset: (/** @type {string} */ variable) => void unset.add(variable),
  }
  for (const { path, required, format } of listOf(keys.env_file).map(mappingOf)) {
    const text = attempt(() =>
      readText(String(path), undefined, format === 'raw' ? withoutCommentLines : withoutEnvComments),
    )
    if (text === undefined && required !== 'false') reportMissing('env_file', String(path))
    const parse = format === 'raw' ? parseRawEnvFile : parseEnvFile
    for (const pair of attempt(() => parse(text ?? '', lookup), `${path}: `) ?? []) env.set(...pair)
  }

  for (const variable of Object.keys(mappingOf(keys.environment))) env.delete(variable)
  for (const pair of environment) env.set(...pair)
  for (const [variable, value] of built?.env ?? []) env.getOrInsert(variable, value)

  const files = new ContainerFiles([
    ...(built?.mounts ?? []),
    .../** @type {Mount[]} */ (listOf(keys.volumes)),
    ...mountsOf(keys.configs, resources.configs, '/'),
    ...mountsOf(keys.secrets, resources.secrets, '/run/secrets'),
  ])

  /** @type {string[][]} */
  const droppedCommands = []
  const split = (/** @type {unknown} */ text) =>
    wordsOf(text, (clause, words) => {
      warnings.push(`a command of ${name} ${clause}`)
      if (words) droppedCommands.push(words)
    })
  const entrypoint = split(keys.entrypoint)
  // As in Docker, a new entrypoint discards the image's command.
  const command = split(keys.command) ?? (entrypoint ? [] : built?.command) ?? []
  const folder = scalarOf(keys.working_dir) || built?.workdir
  const hooks = [...listOf(keys.pre_start), ...listOf(keys.post_start)].map(mappingOf).map((hook) => ({
    words: split(hook.command) ?? [],
    env: new Map([...env, ...valuesOf(variablesOf(hook.environment), variables)]),
    folder: scalarOf(hook.working_dir) || folder,
  }))
  const mountedEntrypoint = ENTRYPOINTS.flatMap(([image, path]) =>
    image.test(scalarOf(keys.image)) && files.has(path) ? path : [],
  )

  /** @param {Parameters<typeof scriptOf>[0]} starts */
  const readScript = (starts) => attempt(() => scriptOf(starts, files)) ?? emptyScript()
  const mainWords = [...(entrypoint ?? built?.entrypoint ?? mountedEntrypoint), ...command]
  const mainScript = readScript([{ words: mainWords, env, folder }])
  const hookScript = readScript(hooks)
  const buildScript = readScript((built?.runs ?? []).map((text) => ({ words: ['sh', '-c', text], env, folder })))
  const isCut = Boolean(mainScript.isCut || hookScript.isCut)
  if (isCut) {
    warnings.push(
      `${name} runs too many commands, or nests them more than ${DEPTH_MAX} levels deep, so only the first ones are read`,
    )
    doubts.push('it runs too many commands to read them all')
  }

  const images = [scalarOf(keys.image), built?.image ?? ''].map(withoutTag).filter(Boolean)
  const bitnamiOnly = [...env].filter(([one]) => one.startsWith('KAFKA_CFG_') && NOT_BITNAMI.test(images.at(-1) ?? ''))
  for (const [variable] of bitnamiOnly) env.delete(variable)
  if (bitnamiOnly.length > 0)
    warnings.push(
      `ignored these variables of ${name}, which only Bitnami's image reads: ${bitnamiOnly.map(([one]) => one).join(', ')}`,
    )

  const edits = [...buildScript.edits, ...mainScript.edits]
  const isRestricting = restrictsMoreThan([...env].map((pair) => pair.join('=')).join('\n'))
  /**
   * Definitions without users leave the logins as they are.
   * @param {string} setting
   * @param {string} path
   */
  const keepIfHasUsers = (setting, path) =>
    attempt(() => files.read(path, DEFINITIONS_BYTES_MAX))?.includes('"users"') === false ? '' : setting
  for (const [target, text] of [...edits, ...bitnamiOnly.map((pair) => [pair[0], pair.join('=')])])
    if (isRestricting(text.replace(/load_definitions ?= ?(\S+)/, keepIfHasUsers)))
      doubts.push(`it sets a login or TLS in ${target} in a way that tabmq doesn't apply`)
  for (const path of mainScript.unread)
    if (path.startsWith('/') && files.locate(path).source) gaps.push(`its script ${path} is missing`)

  if (scalarOf(keys.network_mode).includes(':'))
    warnings.push(`ignored the network_mode of ${name}, and the ports that another container publishes for it`)
  const ports = listOf(keys.ports)
  const firstReplicaPorts = attempt(() => publishedPorts(ports, 0))
  if (firstReplicaPorts?.wrong) warnings.push(`${name} has ports that are not [HOST:]CONTAINER, which are ignored`)

  const replicas = scalarOf(mappingOf(keys.deploy).replicas ?? keys.scale)
  const aliases = Object.values(mappingOf(keys.networks)).flatMap((network) => listOf(mappingOf(network).aliases))
  return {
    name,
    hosts: [name, keys.hostname, keys.container_name, ...aliases].map(scalarOf).filter(Boolean),
    images,
    // With `build`, `image` only names the result.
    baseImage: built?.image || scalarOf(keys.image),
    env,
    files,
    commands: [...mainScript.commands, ...hookScript.commands],
    startCommands: mainScript.commands,
    inCases: [
      ...mainScript.inCases,
      ...hookScript.inCases,
      ...droppedCommands,
      ...buildScript.commands.filter((words) => words.includes('rabbitmqctl')),
    ],
    likely: [...mainScript.likely, ...hookScript.likely],
    assumed: [mainScript, hookScript].flatMap(({ assumed = [] }) => assumed),
    hereDocuments: mainScript.hereDocuments,
    unread: [...mainScript.unread, ...hookScript.unread],
    programs: [...mainScript.programs, ...hookScript.programs],
    passedOn: [...mainScript.passedOn, ...hookScript.passedOn],
    scriptTexts: [...mainScript.scriptTexts, ...hookScript.scriptTexts],
    healthcheck: [mappingOf(keys.healthcheck).test].flat().map(scalarOf).join(' '),
    edited: [...new Set(edits.map(([target]) => target))],
    edits,
    isCut,
    doubts,
    gaps,
    published: (replica = 0) =>
      keys.network_mode === 'host'
        ? undefined
        : ((replica ? publishedPorts(ports, replica) : firstReplicaPorts)?.published ?? new Map()),
    addressesOf: (inside, outside, published = firstReplicaPorts?.published) =>
      (firstReplicaPorts?.addresses.get(inside) ?? []).filter((_, at) => published?.get(inside)?.[at] === outside),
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

/**
 * Resolves a mapping of variables. A name without a value takes the project's value, or is left out.
 * @param {unknown} environment
 * @param {Map<string, string>} variables
 */
const valuesOf = (environment, variables) =>
  new Map(
    Object.entries(mappingOf(environment)).flatMap(([name, value]) => {
      const resolved = value === null ? variables.get(name) : value
      return typeof resolved === 'string' ? [[name, resolved]] : []
    }),
  )

/**
 * @param {import('./yaml.js').Mapping} build
 * @param {Map<string, string>} variables
 * @param {(kind: string, path: string) => void} reportMissing
 */
function builtBy(
  { folder, context = folder, dockerfile, dockerfile_inline: inline, args, target },
  variables,
  reportMissing,
) {
  const path = resolve(String(context), scalarOf(dockerfile) || 'Dockerfile')
  const text = scalarOf(inline) || readText(path, undefined, withoutShellComments)
  if (text === undefined) reportMissing('Dockerfile', path)
  return readDockerfile(text ?? '', String(context), valuesOf(args, variables), scalarOf(target))
}

/**
 * @param {unknown} entries the entries of `configs` or `secrets`
 * @param {Resources['configs']} declared
 * @param {string} folder
 */
const mountsOf = (entries, declared, folder) =>
  listOf(entries).map((entry) => {
    const { source, target } = isMapping(entry) ? entry : { source: entry, target: entry }
    return { ...declared.get(scalarOf(source)), target: posix.resolve(folder, scalarOf(target ?? source)) }
  })
