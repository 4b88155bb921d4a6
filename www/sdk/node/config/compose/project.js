// Reads compose files into one list of services, with `.env`, `include`, `extends` and overrides.
import { dirname, join, resolve } from 'node:path'
import { absenceOf, readText } from '../text-files.js'
import { declarationOf, merged } from './declaration.js'
import { parseEnvFile } from './env-file.js'
import { interpolate } from './interpolate.js'
import { pathIn } from './mounts.js'
import { notSet, serviceOf } from './service.js'
import { isMapping, listOf, mappingOf, parseYaml, scalarOf } from './yaml.js'

/** The keys by which a service is known in a file without `services:`, as in Compose's first format. */
const SERVICE_KEYS = ['image', 'build', 'environment', 'env_file', 'ports', 'extends']
const SERVICES_MAX = 1000
const INCLUDES_MAX = 100
const EXTENDS_MAX = 20

/** @typedef {import('./yaml.js').Mapping} Mapping */
/** @typedef {import('./declaration.js').Declaration} Declaration */
/** @typedef {{ path: string, root: Mapping }} ComposeFile */
/** @typedef {Map<string, string>} Variables */

/** The services of a file by name; undefined if it is no compose file. @param {Mapping} root */
export function servicesIn(root) {
  if ('services' in root || 'include' in root) return mappingOf(root.services)
  const isService = (/** @type {unknown} */ value) => isMapping(value) && SERVICE_KEYS.some((key) => value[key])
  if (typeof root.image === 'string') return { [scalarOf(root.container_name) || 'broker']: root }
  const services = Object.entries(root).filter(([name, value]) => !name.startsWith('x-') && isService(value))
  return services.length > 0 ? Object.fromEntries(services) : undefined
}

/**
 * Throws if a file is wrong as a whole. What is wrong with one service is among its `errors`.
 * @param {ComposeFile[]} files a later one overrides the earlier ones @param {NodeJS.ProcessEnv} env
 */
export function loadProject(files, env) {
  /** @type {string[]} */ const warnings = []
  /** @type {import('./service.js').Resources} */ const resources = { configs: new Map(), secrets: new Map() }
  /** @type {Map<string, { declaration: Declaration, variables: Variables }>} */ const declared = new Map()
  /** @type {Map<string, ComposeFile | undefined>} */ const opened = new Map()
  let includes = 0

  /** @param {string} path */
  function open(path) {
    if (!opened.has(path)) {
      const text = readText(path)
      const warn = (/** @type {string} */ sentence) => void warnings.push(`${path}: ${sentence}`)
      opened.set(path, text === undefined ? text : { path, root: mappingOf(within(path, () => parseYaml(text, warn))) })
    }
    return opened.get(path)
  }

  /** @param {Variables} outer they win @param {string} folder @param {string[]} paths in place of the folder's `.env` */
  function withEnvFiles(outer, folder, paths) {
    /** @type {Variables} */ const own = new Map()
    // Most of a `.env` is for other services, so its own unset variables get no warning.
    const lookup = { get: (/** @type {string} */ name) => outer.get(name) ?? own.get(name), unset() {} }
    for (const path of paths.length > 0 ? paths : [join(folder, '.env')]) {
      const text = readText(path)
      if (text === undefined && paths.length > 0) warnings.push(`the env file ${path} is ${absenceOf(path)}`)
      for (const pair of within(path, () => parseEnvFile(text ?? '', lookup))) own.set(...pair)
    }
    return new Map([...own, ...outer])
  }

  /** @param {unknown} value @param {Variables} variables */
  const textOf = (value, variables) =>
    interpolate(scalarOf(value), { get: (name) => variables.get(name), unset: (name) => warnings.push(notSet(name)) })

  /**
   * @param {ComposeFile} file @param {string} name @param {string} folder @param {Variables} variables
   * @returns {Declaration}
   */
  function extended(file, name, folder, variables, depth = 0) {
    const own = declarationOf(servicesIn(file.root)?.[name], folder, variables)
    const { extends: given, ...keys } = own.keys
    if (!given) return own
    if (depth === EXTENDS_MAX) throw new Error(`${name} extends itself, or more than ${EXTENDS_MAX} services in a row`)
    const link = isMapping(given) ? given : { service: given }
    const [service, path] = [scalarOf(link.service), link.file ? pathIn(folder, scalarOf(link.file)) : undefined]
    const other = path ? open(path) : file
    if (!other || !Object.hasOwn(servicesIn(other.root) ?? {}, service)) {
      warnings.push(
        service
          ? `${name} extends ${service}, which is missing from ${path ?? file.path}`
          : `the extends of ${name} names no service`,
      )
      return { ...own, keys }
    }
    const base = extended(other, service, path ? dirname(path) : folder, variables, depth + 1)
    return merged(merged(undefined, base), { ...own, keys })
  }

  /** @param {unknown} entry of `include` @param {string} folder @param {Variables} variables */
  function include(entry, folder, variables) {
    if (++includes > INCLUDES_MAX) throw new Error(`it includes itself, or more than ${INCLUDES_MAX} files`)
    const long = isMapping(entry) ? entry : { path: entry }
    const pathsOf = (/** @type {unknown} */ value) => listOf(value).map((one) => pathIn(folder, textOf(one, variables)))
    const found = pathsOf(long.path).flatMap((path) => {
      if (!open(path)) warnings.push(`the included file ${path} is ${absenceOf(path)}`)
      return open(path) ?? []
    })
    if (found.length === 0) return
    const [home = dirname(found[0].path)] = pathsOf(long.project_directory)
    add(found, home, withEnvFiles(variables, home, pathsOf(long.env_file)))
  }

  /** @param {ComposeFile[]} some @param {string} folder where their paths begin @param {Variables} variables */
  function add(some, folder, variables) {
    for (const file of some) {
      for (const entry of listOf(file.root.include)) include(entry, folder, variables)
      for (const name of Object.keys(servicesIn(file.root) ?? {})) {
        const declaration = merged(declared.get(name)?.declaration, extended(file, name, folder, variables))
        declared.set(name, { declaration, variables })
        if (declared.size > SERVICES_MAX) throw new Error(`it has more than ${SERVICES_MAX} services`)
      }
      const quietly = { get: (/** @type {string} */ name) => variables.get(name), unset() {} }
      for (const kind of /** @type {const} */ (['configs', 'secrets']))
        for (const [name, value] of Object.entries(mappingOf(file.root[kind]))) {
          const { file: path, content, environment } = mappingOf(value)
          const [source, text] = [path, content].map((one) => interpolate(scalarOf(one), quietly))
          resources[kind].set(
            name,
            source ? { source: pathIn(folder, source) } : { content: text || variables.get(scalarOf(environment)) },
          )
        }
    }
  }

  const folder = dirname(resolve(files[0].path))
  const envFiles = (env.COMPOSE_ENV_FILES ?? '').split(',').filter(Boolean)
  const variables = withEnvFiles(variablesIn(env), folder, envFiles)
  // Files mount `$PWD/…`, which Windows does not set.
  if (!variables.has('PWD')) variables.set('PWD', process.cwd())
  add(files, folder, variables)
  return {
    services: [...declared].map(([name, one]) => serviceOf(name, one.declaration, one.variables, resources)),
    profiles: (variables.get('COMPOSE_PROFILES') ?? '').split(',').flatMap((name) => name.trim() || []),
    warnings,
  }
}

/** @param {NodeJS.ProcessEnv} env @returns {Variables} */
export const variablesIn = (env) => new Map(Object.entries(env).map(([name, value]) => [name, String(value)]))

/** Puts a file's path before the errors of reading it. @template T @param {string} path @param {() => T} read */
export function within(path, read) {
  try {
    return read()
  } catch (cause) {
    throw new Error(`${path}: ${cause.message}`, { cause })
  }
}
