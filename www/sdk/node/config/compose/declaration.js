// A service as one file declares it, and how a later declaration is merged into an earlier one.
import { inspect } from 'node:util'
import { interpolate } from './interpolate.js'
import { pathIn, volumeOf } from './mounts.js'
import { mayRestrict } from './start.js'
import { REPLACES, isMapping, listOf, mappingOf, scalarOf } from './yaml.js'

/** The keys that are read. The others say nothing about a broker, so their variables need not be set. */
const KEYS = new Set(
  'build command configs deploy entrypoint env_file environment extends image network_mode ports post_start pre_start profiles scale secrets volumes volumes_from working_dir'.split(
    ' ',
  ),
)
/** These set nothing in a broker, so their variables need not be set either. */
const MINOR_KEYS = ['hostname', 'container_name', 'networks', 'healthcheck']
/** The rest of the keys of a service in Compose's specification, and in its older formats. */
const UNREAD_KEY = new RegExp(
  `^(${`x-.* << annotations attach blkio_config cap_add cap_drop cgroup cgroup_parent cpu_\\w+ cpus cpuset credential_spec depends_on
  develop device_cgroup_rules devices dns dns_opt dns_search dockerfile domainname expose external_links extra_hosts gpus group_add
  init ipc isolation label_file labels links log_driver log_opt logging mac_address mem_\\w+ memswap_limit models net
  oom_kill_disable oom_score_adj pid pids_limit platform pre_stop privileged provider pull_\\w+ read_only restart
  runtime security_opt shm_size stdin_open stop_grace_period stop_signal storage_opt sysctls tmpfs tty ulimits use_api_socket user
  userns_mode uts volume_driver`.replace(/\s+/g, '|')})$`,
)
/**
 * For each form of a value, the keys that can't have it.
 * @type {Record<string, string[]>}
 */
const WRONG_FORMS = {
  'a text': ['environment', 'deploy'],
  'a list': ['build', 'deploy', 'extends', 'image', 'network_mode', 'scale'],
  'a mapping': 'command configs entrypoint env_file image network_mode ports profiles scale secrets volumes'.split(' '),
}
const NEVER_MERGED = ['command', 'entrypoint']
/** The most values of one service, with its YAML aliases expanded. */
const VALUES_MAX = 100_000
const DEPTH_MAX = 20

/** @typedef {import('./yaml.js').Mapping} Mapping */
/**
 * @typedef {Object} Declaration
 * @property {Mapping} keys with their variables replaced, their paths absolute, and each in one form
 * @property {string[]} unset the variables that it uses, and that are not set
 * @property {string[]} ignored what is wrong in it, each with a reason and without its value
 * @property {string[]} doubts see `Service` in service.js
 * @property {string[]} errors they count only if the service is started
 */

/**
 * @param {unknown} service from YAML
 * @param {string} folder where its paths begin
 * @param {Map<string, string>} variables
 * @returns {Declaration}
 */
export function declarationOf(service, folder, variables) {
  /** @type {Declaration} */
  const declaration = { keys: {}, unset: [], ignored: [], doubts: [], errors: [] }
  const lookup = {
    get: (/** @type {string} */ name) => variables.get(name),
    unset: (/** @type {string} */ name) => void declaration.unset.push(name),
  }
  let count = 0

  /**
   * @param {unknown} value
   * @param {number} depth
   * @returns {unknown}
   */
  function interpolated(value, depth) {
    if (++count > VALUES_MAX || depth > DEPTH_MAX)
      throw new Error(`a service contains itself, or has more than ${VALUES_MAX} values or ${DEPTH_MAX} levels`)
    if (Array.isArray(value)) return value.map((item) => interpolated(item, depth + 1))
    if (isMapping(value))
      return Object.fromEntries(Object.entries(value).map(([key, item]) => [key, interpolated(item, depth + 1)]))
    try {
      return typeof value === 'string' ? interpolate(value, lookup) : value
    } catch (error) {
      declaration.errors.push(error.message)
      return ''
    }
  }

  for (const [key, value] of Object.entries(mappingOf(service))) {
    const ignoredBefore = declaration.ignored.length
    read(key, value)
    if (declaration.ignored.length === ignoredBefore) continue
    if (/^env.?file/i.test(key) || mayRestrict(`${key}: ${inspect(value, { maxArrayLength: 1000 })}`))
      declaration.doubts.push(`tabmq ignored ${declaration.ignored[ignoredBefore]}`)
  }

  /**
   * @param {string} key
   * @param {unknown} value
   */
  function read(key, value) {
    const name = key.replace(REPLACES, '')
    const isRelevant = KEYS.has(name) || MINOR_KEYS.includes(name)
    if (!isRelevant && !UNREAD_KEY.test(name))
      declaration.ignored.push(`the key ${nameIn(name)}, which Compose doesn't have`)
    if (!isRelevant || (value === null && name === key && !NEVER_MERGED.includes(name))) return

    const form = Array.isArray(value) ? 'a list' : isMapping(value) ? 'a mapping' : 'a text'
    if (value && WRONG_FORMS[form].includes(name)) {
      declaration.ignored.push(`${name}, which can't be ${form}`)
      return
    }

    const unsetBefore = declaration.unset.length
    const errorsBefore = declaration.errors.length
    declaration.keys[key] = value === null ? null : normalized(name, interpolated(value, 0), folder)
    if (name === 'environment')
      declaration.keys[key] &&= withoutMistakes(mappingOf(declaration.keys[key]), declaration.ignored)
    if (MINOR_KEYS.includes(name)) {
      declaration.unset.length = unsetBefore
      declaration.errors.length = errorsBefore
    }
  }
  return declaration
}

/**
 * Cuts a text after its leading name, for a warning. What follows the name may be a secret.
 * @param {string} text
 */
const nameIn = (text) => text.slice(0, 100).replace(/[^\w.-].*/s, '…')

/**
 * @param {Mapping} variables
 * @param {string[]} ignored gets the mistakes
 */
const withoutMistakes = (variables, ignored) =>
  Object.fromEntries(
    Object.entries(variables).filter(([name, value]) => {
      const isWrong = /[:=\s]/.test(name) || typeof (value ?? '') !== 'string'
      if (isWrong) ignored.push(`the variable ${nameIn(name)}, which is neither "NAME: value" nor "- NAME=value"`)
      return !isWrong
    }),
  )

/**
 * @param {string} key
 * @param {unknown} value
 * @param {string} folder
 */
function normalized(key, value, folder) {
  if (key === 'environment') return variablesOf(value)
  if (key === 'networks' && Array.isArray(value)) return {}
  if (key === 'volumes') return listOf(value).flatMap((entry) => volumeOf(entry, folder))
  if (key === 'env_file')
    return listOf(value).map((entry) => {
      const long = isMapping(entry) ? entry : { path: entry }
      return { ...long, path: pathIn(folder, scalarOf(long.path)) }
    })
  if (key !== 'build') return value
  const build = isMapping(value) ? value : { context: value }
  const context = build.context ? { context: pathIn(folder, scalarOf(build.context)) } : { folder }
  return { ...build, ...context, args: variablesOf(build.args) }
}

/**
 * Returns the variables as a mapping, with null for a name without a value.
 * @param {unknown} value a mapping, or a list of NAME=VALUE
 * @returns {Mapping}
 */
export function variablesOf(value) {
  if (!Array.isArray(value)) return mappingOf(value)
  return Object.fromEntries(
    value.flatMap((item) => {
      if (isMapping(item)) return Object.entries(item)
      const [name, ...parts] = scalarOf(item).split('=')
      return [[name.trim(), parts.length > 0 ? parts.join('=') : null]]
    }),
  )
}

/**
 * Fills in the names in `environment` that have no value, from `variables`.
 * @param {Declaration} declaration
 * @param {Map<string, string>} variables
 * @returns {Declaration}
 */
export function withValues(declaration, variables) {
  const entries = Object.entries(mappingOf(declaration.keys.environment))
  const environment = Object.fromEntries(entries.map(([name, value]) => [name, value ?? variables.get(name) ?? null]))
  return { ...declaration, keys: { ...declaration.keys, environment } }
}

/**
 * @param {Declaration | undefined} base
 * @param {Declaration} override
 * @returns {Declaration}
 */
export const merged = (base, override) => ({
  keys: mergedMapping(base?.keys ?? {}, override.keys),
  unset: [...new Set([...(base?.unset ?? []), ...override.unset])],
  ignored: [...new Set([...(base?.ignored ?? []), ...override.ignored])],
  doubts: [...new Set([...(base?.doubts ?? []), ...override.doubts])],
  errors: [...new Set([...(base?.errors ?? []), ...override.errors])],
})

/**
 * Mappings are merged by key, and lists are joined.
 * @param {Mapping} base
 * @param {Mapping} override
 * @returns {Mapping}
 */
function mergedMapping(base, override) {
  const result = new Map(Object.entries(base))
  for (const [key, value] of Object.entries(override)) {
    // A key from a YAML merge (`<<`) gives way to the mapping's own key of that name with a tag.
    if (Object.hasOwn(override, key + REPLACES)) continue
    const name = key.replace(REPLACES, '')
    const old = name === key && !NEVER_MERGED.includes(name) ? result.get(name) : undefined
    if (name !== key && value === null) result.delete(name)
    else if (isMapping(value)) result.set(name, mergedMapping(mappingOf(old), value))
    else result.set(name, Array.isArray(old) && Array.isArray(value) ? [...old, ...value] : value)
  }
  return Object.fromEntries(result)
}
