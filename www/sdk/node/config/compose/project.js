// Reads compose files into one list of services, with `.env`, `include`, `extends` and overrides.
import { basename, dirname, resolve } from 'node:path'
import { absenceOf, readText, within } from '../text-files.js'
import { declarationOf, merged, withValues } from './declaration.js'
import { interpolate } from './interpolate.js'
import { pathIn } from './mounts.js'
import { projectVariables, withEnvFiles } from './project-files.js'
import { notSet, serviceOf } from './service.js'
import { REPLACES, isMapping, listOf, mappingOf, parseYaml, scalarOf } from './yaml.js'
import { withoutYamlComments } from '../comments.js'

export { within }

const TOP_KEY = /^(name|version|networks|volumes|configs|secrets|models|x-.*)$/
/** The keys by which a service is known in a file without `services:`, as in Compose's first format. */
const SERVICE_KEYS = ['image', 'build', 'environment', 'env_file', 'ports', 'extends']
const SERVICES_MAX = 1000
const INCLUDES_MAX = 100
const EXTENDS_MAX = 20

/** @typedef {import('./yaml.js').Mapping} Mapping */
/** @typedef {import('./declaration.js').Declaration} Declaration */
/**
 * later: its further YAML documents, which override the first.
 * @typedef {object} ComposeFile
 * @property {string} path
 * @property {Mapping} root
 * @property {Mapping[]} [later]
 */
/** @typedef {Map<string, string>} Variables */

/**
 * The services of a file by name; undefined if it is no compose file.
 * @param {Mapping} root
 */
export function servicesIn(root) {
  const keys = Object.keys(root).map((key) => key.replace(REPLACES, ''))
  if (keys.includes('services') || keys.includes('include'))
    return mappingOf(root.services ?? root[`services${REPLACES}`])
  if (keys.length > 0 && keys.every((key) => TOP_KEY.test(key))) return {}
  const isService = (/** @type {unknown} */ value) => isMapping(value) && SERVICE_KEYS.some((key) => value[key])
  if (typeof root.image === 'string') return { [scalarOf(root.container_name) || 'broker']: root }
  const services = Object.entries(root).filter(([name, value]) => !name.startsWith('x-') && isService(value))
  return services.length > 0 ? Object.fromEntries(services) : undefined
}

/**
 * Throws if a file is wrong as a whole. What is wrong with one service is among its `errors`.
 * @param {ComposeFile[]} files a later one overrides the earlier ones
 * @param {NodeJS.ProcessEnv} env
 */
export function loadProject(files, env) {
  /** @type {string[]} */
  const warnings = []
  /** @type {import('./service.js').Resources} */
  const resources = { configs: new Map(), secrets: new Map() }
  /** @type {Map<string, { declaration: Declaration, variables: Variables }>} */
  const declared = new Map()
  /**
   * A clause for each missing env file or compose file. They count for all services, since they may have any password,
   * or the setup of any broker.
   * @type {string[]}
   */
  const gaps = []
  /** @type {Map<string, ComposeFile | undefined>} */
  const opened = new Map()
  /**
   * The named volumes that are in memory.
   * @type {Set<string>}
   */
  const tmpfsVolumes = new Set()
  let includes = 0

  /** @param {string} path */
  function open(path) {
    return opened.getOrInsertComputed(path, () => {
      const text = readText(path, undefined, withoutYamlComments)
      const warn = (/** @type {string} */ sentence) => void warnings.push(`${path}: ${sentence}`)
      const [root = {}, ...later] = within(path, () => parseYaml(text ?? '', warn)).map(mappingOf)
      return text === undefined ? undefined : { path, root, later }
    })
  }

  /**
   * @param {unknown} value
   * @param {Variables} variables
   */
  const textOf = (value, variables) =>
    interpolate(scalarOf(value), { get: (name) => variables.get(name), unset: (name) => warnings.push(notSet(name)) })

  /**
   * @param {ComposeFile} file
   * @param {string} name
   * @param {string} folder
   * @param {Variables} variables
   * @returns {Declaration}
   */
  function withExtends(file, name, folder, variables, depth = 0) {
    const declaration = declarationsOf(file, name)
      .map((service) => declarationOf(service, folder, variables))
      .reduce(merged)
    const { extends: extendsValue, ...keys } = declaration.keys
    if (!extendsValue) return declaration
    if (depth === EXTENDS_MAX) throw new Error(`${name} extends itself, or more than ${EXTENDS_MAX} services in a row`)

    const link = isMapping(extendsValue) ? extendsValue : { service: extendsValue }
    const service = scalarOf(link.service)
    const path = link.file ? pathIn(folder, scalarOf(link.file)) : undefined
    const other = path ? open(path) : file
    if (!other || declarationsOf(other, service).length === 0) {
      gaps.push(
        service
          ? `${name} extends ${service}, which is missing from ${path ?? file.path}`
          : `the extends of ${name} names no service`,
      )
      return { ...declaration, keys }
    }

    const base = withExtends(other, service, path ? dirname(path) : folder, variables, depth + 1)
    const combined = merged(merged(undefined, base), { ...declaration, keys })
    // A YAML tag on one of its keys (`!reset`, `!override`) must still apply to the earlier files.
    for (const key of Object.keys(keys)) combined.keys[key] ??= combined.keys[key.replace(REPLACES, '')] ?? null
    return combined
  }

  /**
   * @param {unknown} entry an entry of `include`
   * @param {string} folder
   * @param {Variables} variables
   */
  function include(entry, folder, variables) {
    if (++includes > INCLUDES_MAX) throw new Error(`it includes itself, or more than ${INCLUDES_MAX} files`)
    const longForm = isMapping(entry) ? entry : { path: entry }
    const pathsOf = (/** @type {unknown} */ value) => listOf(value).map((one) => pathIn(folder, textOf(one, variables)))
    const includedFiles = pathsOf(longForm.path).flatMap((path) => {
      if (!open(path)) gaps.push(`the included file ${path} is ${absenceOf(path)}`)
      return open(path) ?? []
    })
    if (includedFiles.length === 0) return

    const [projectFolder = dirname(includedFiles[0].path)] = pathsOf(longForm.project_directory)
    add(includedFiles, projectFolder, withEnvFiles(variables, projectFolder, pathsOf(longForm.env_file), gaps))
  }

  /**
   * @param {ComposeFile[]} composeFiles
   * @param {string} folder where their paths begin
   * @param {Variables} variables
   */
  function add(composeFiles, folder, variables) {
    for (const file of composeFiles.flatMap(documentsOf)) {
      if (`services${REPLACES}` in file.root) declared.clear()
      for (const entry of listOf(file.root.include)) include(entry, folder, variables)
      for (const [key, service] of Object.entries(servicesIn(file.root) ?? {})) {
        const name = key.replace(REPLACES, '')
        if (name !== key) declared.delete(name)
        if (name !== key && service === null) continue
        const earlier = declared.get(name)
        // An included service takes its values from its own `.env`, before another file overrides it.
        const base = earlier && withValues(earlier.declaration, earlier.variables)
        const declaration = merged(base, withExtends(file, name, folder, variables))
        declared.set(name, { declaration, variables })
        if (declared.size > SERVICES_MAX) throw new Error(`it has more than ${SERVICES_MAX} services`)
      }

      for (const [name, volume] of Object.entries(untagged(untagged(file.root).volumes)))
        if (untagged(untagged(volume).driver_opts).type === 'tmpfs') tmpfsVolumes.add(name)

      const lookupWithoutWarning = { get: (/** @type {string} */ name) => variables.get(name), unset() {} }
      for (const kind of /** @type {const} */ (['configs', 'secrets']))
        for (const [name, value] of Object.entries(untagged(untagged(file.root)[kind]))) {
          const { file: path, content, environment } = untagged(value)
          const source = interpolate(scalarOf(path), lookupWithoutWarning)
          const text = interpolate(scalarOf(content), lookupWithoutWarning)
          resources[kind].set(
            name,
            source ? { source: pathIn(folder, source) } : { content: text || variables.get(scalarOf(environment)) },
          )
        }
    }
  }

  const folder = dirname(resolve(files[0].path))
  const variables = projectVariables(env, folder, gaps)
  const named = files.flatMap(documentsOf).findLast(({ root }) => root.name)?.root.name
  const givenName = variables.get('COMPOSE_PROJECT_NAME') || textOf(named, variables)
  const project = (givenName || basename(folder)).toLowerCase().replace(/^[\W_]+|[^\w-]/g, '')
  variables.set('COMPOSE_PROJECT_NAME', project)
  // Files mount `$PWD/…`, which Windows does not set.
  variables.getOrInsertComputed('PWD', () => process.cwd())
  add(files, folder, variables)

  const services = [...declared].map(([name, { declaration, variables: serviceVariables }]) => {
    const volumeSources = new Set(listOf(declaration.keys.volumes_from).map((entry) => scalarOf(entry).split(':')[0]))
    const volumes = [...volumeSources, name]
      .flatMap((one) => listOf(declared.get(one)?.declaration.keys.volumes).map(mappingOf))
      .map((mount) => (tmpfsVolumes.has(scalarOf(mount.volume)) ? { ...mount, isDurable: false } : mount))
    const keys = { ...declaration.keys, volumes }
    return serviceOf(name, { ...declaration, keys, gaps }, serviceVariables, resources)
  })
  return {
    /** Empty if the project is named after its folder. */
    name: givenName && project,
    services,
    profiles: (variables.get('COMPOSE_PROFILES') ?? '').split(',').flatMap((name) => name.trim() || []),
    warnings: [...gaps, ...warnings],
  }
}

/**
 * @param {ComposeFile} file
 * @returns {ComposeFile[]}
 */
const documentsOf = ({ path, root, later = [] }) => [root, ...later].map((one) => ({ path, root: one }))

/** @param {unknown} mapping */
const untagged = (mapping) =>
  Object.fromEntries(Object.entries(mappingOf(mapping)).map(([key, value]) => [key.replace(REPLACES, ''), value]))

/**
 * Returns a service's declaration from each YAML document of the file that has one.
 * @param {ComposeFile} file
 * @param {string} name
 */
const declarationsOf = (file, name) =>
  documentsOf(file).flatMap(({ root }) => {
    const services = servicesIn(root) ?? {}
    return [name, name + REPLACES].filter((key) => Object.hasOwn(services, key)).map((key) => services[key])
  })
