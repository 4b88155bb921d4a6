// The settings of a RabbitMQ service, under the keys of rabbitmq.conf.
import { mayRestrict } from '../compose/start.js'
import { settingsOfArguments, settingsOfFile } from './erlang-config.js'
import { withoutShellComments } from '../comments.js'

/** @typedef {import('../compose/service.js').Service} Service */

const FOLDERS = ['/etc/rabbitmq', '/opt/bitnami/rabbitmq/etc/rabbitmq', '/bitnami/rabbitmq/conf']

/**
 * The variables of the official image and of Bitnami's. A later one wins.
 * @type {Record<string, string>}
 */
const VARIABLES = {
  RABBITMQ_USERNAME: 'default_user',
  RABBITMQ_PASSWORD: 'default_pass',
  RABBITMQ_VHOST: 'default_vhost',
  RABBITMQ_NODE_PORT_NUMBER: 'listeners.tcp.default',
  RABBITMQ_MANAGEMENT_PORT_NUMBER: 'management.tcp.port',
  RABBITMQ_DEFINITIONS_FILE: 'load_definitions',
  RABBITMQ_DEFAULT_USER: 'default_user',
  RABBITMQ_DEFAULT_PASS: 'default_pass',
  RABBITMQ_DEFAULT_VHOST: 'default_vhost',
  RABBITMQ_NODE_PORT: 'listeners.tcp.default',
}
/** Only Bitnami's image reads these. With other images, files often set them for the applications. */
const ONLY_BITNAMI = ['RABBITMQ_USERNAME', 'RABBITMQ_PASSWORD', 'RABBITMQ_VHOST']
const ARGUMENTS = ['RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS', 'RABBITMQ_SERVER_START_ARGS', 'RABBITMQ_SERVER_ERL_ARGS']
const LINE = /^[ \t]*([\w.-]+)[ \t]*=(.*)$/gm
const ACCESS_KEY = /auth_|ssl|listeners|default_(user|pass)|definitions|loopback_users/
/** In Erlang's syntax, a list replaces all such keys of rabbitmq.conf. */
const LIST = /^(\w+\.)?listeners\.(tcp|ssl)|^(auth_backends|auth_mechanisms|loopback_users)/

/**
 * True for a setting that tabmq can ignore without any client noticing.
 * @param {string} key
 */
export const isHarmless = (key) =>
  /^(log|lager|kernel|cluster_(formation|partition)|disk_free|vm_memory|total_memory|collect_statistics|management_agent|prometheus|hipe)([._]|$)/.test(
    key,
  )

/** @param {Service} service */
export const rabbitmqSettings = (service) => readSettings(service).settings

/** The largest values, in bytes and ms. */
const LIMITS = { max_message_size: 128 << 20, consumer_timeout: 10 ** 12 }

/**
 * Takes the queue server's limits out of the settings.
 * @param {string} name
 * @param {Map<string, string>} settings
 * @param {string[]} warnings
 */
export function extractLimits(name, settings, warnings) {
  /** @type {Record<string, number>} */
  const limits = {}
  for (const [key, max] of Object.entries(LIMITS)) {
    const text = settings.get(key)
    const value = key === 'consumer_timeout' && (text === 'undefined' || text === 'false') ? max : Number(text)
    if (!settings.delete(key)) continue
    if (Number.isInteger(value) && value > 0 && value <= max) limits[key] = value
    else warnings.push(`ignored ${key} of ${name}, which must be from 1 to ${max} here`)
  }
  return limits
}

/**
 * Why the service may ask for a login or TLS that its settings don't show.
 * @param {Service} service
 */
export const rabbitmqDoubts = (service) => [
  ...service.doubts,
  ...readSettings(service).doubts,
  ...missingFileClauses(service, Object.keys(VARIABLES)),
]

/**
 * The missing files that may have any setting.
 * @param {Service} service
 * @param {import('./kafka.js').Warn} warn
 */
export function rabbitmqGaps(service, warn) {
  const { name, files, gaps } = service
  const named = missingFileClauses(service, ['RABBITMQ_CONFIG', 'RABBITMQ_ADVANCED_CONFIG'])
  for (const clause of named) warn(`in ${name}, ${clause}`)
  const mounted = files.targets.filter((path) => /\.conf(ig)?$/.test(path) && !files.has(path))
  return [...gaps, ...named, ...mounted.map((path) => `its ${path} is not mounted from a file that exists`)]
}

/** @param {Service} service */
function readSettings({ env: containerEnv, files, images }) {
  /** @type {string[]} */
  const doubts = []
  const envFiles = [
    ...FOLDERS.map((folder) => `${folder}/rabbitmq-env.conf`),
    containerEnv.get('RABBITMQ_CONF_ENV_FILE') ?? '/',
  ]
  const lines = envFiles.map((path) => files.read(path, undefined, withoutShellComments)).join('\n')
  /** @type {Map<string, string>} */
  const env = new Map()
  for (const [, name, value] of lines.matchAll(/^(?:export )?(?:RABBITMQ_)?(\w+)=(.*)$/gm))
    env.set(`RABBITMQ_${name}`, value.trim().replace(/^(["'])(.*)\1$/, '$2'))
  for (const pair of containerEnv) env.set(...pair)

  const isBitnami = images.some((image) => image.includes('bitnami'))
  const settings = new Map(isBitnami ? Object.entries({ default_user: 'user', default_pass: 'bitnami' }) : [])
  if (/^(yes|true|1)$/.test(env.get('RABBITMQ_LOAD_DEFINITIONS') ?? ''))
    settings.set('load_definitions', '/app/load_definition.json')

  const named = ['RABBITMQ_CONFIG_FILE', 'RABBITMQ_CONFIG_FILES', 'RABBITMQ_ADVANCED_CONFIG_FILE']
    .flatMap((name) => env.get(name) || [])
    .concat(ARGUMENTS.flatMap((name) => /(?:^|\s)-config\s+"?([^\s"]+)/.exec(env.get(name) ?? '')?.[1] ?? []))
    .flatMap((path) => [path, `${path}.conf`, `${path}.config`, ...files.filesIn(path)])
  const defaultPaths = FOLDERS.flatMap((folder) => [...files.filesIn(folder), ...files.filesIn(`${folder}/conf.d`)])
  /** @type {[source: string, text: string][]} */
  const erlang = []
  for (const path of new Set(
    [...defaultPaths, ...named].filter((one) => /\.conf(ig)?$/.test(one) && !one.endsWith('-env.conf')),
  )) {
    const text = files.read(path) ?? ''
    if (path.endsWith('.config')) erlang.push([path, text])
    else if (mayRestrict(text.replace(LINE, ''))) doubts.push(`a line for logins or TLS in ${path} is not KEY = VALUE`)
    for (const [, key, value] of text.matchAll(LINE))
      settings.set(
        key,
        valueOf(value.trim()).replace(/\$\((\w+)\)/g, (_, name) => env.get(name) ?? ''),
      )
  }

  for (const [source, text] of [...erlang, ...ARGUMENTS.map((name) => [name, env.get(name) ?? ''])]) {
    const parsed = ARGUMENTS.includes(source) ? settingsOfArguments(text) : settingsOfFile(text)
    const unreadableKeys = parsed
      ?.flatMap(([key, value]) => (value === '' && !key.includes('ciphers') ? key : []))
      .join()
    if (ACCESS_KEY.test(unreadableKeys ?? text))
      doubts.push(`tabmq can't read the settings for logins or TLS in ${source}`)
    const lists = new Set(parsed?.flatMap(([key]) => LIST.exec(key)?.[0] ?? []))
    for (const key of settings.keys()) if (lists.has(LIST.exec(key)?.[0] ?? '')) settings.delete(key)
    // A source that can't be parsed is stored as a key, so that the warning about ignored settings names it.
    for (const [key, value] of parsed ?? [[source, '']]) settings.set(key, value)
  }

  for (const [variable, key] of Object.entries(VARIABLES)) {
    const secret = env.get(`${variable}_FILE`)
    const value = env.get(variable) || (secret && files.read(secret)?.trim())
    if (value && (isBitnami || !ONLY_BITNAMI.includes(variable))) settings.set(key, value)
  }
  return { settings, doubts }
}

/**
 * @param {Service} service
 * @param {string[]} prefixes
 */
const missingFileClauses = ({ env, files }, prefixes) =>
  prefixes.flatMap((prefix) => {
    const path = env.get(`${prefix}_FILE`)
    const isMissing = path && !['', '.conf', '.config'].some((ending) => files.has(path + ending))
    return isMissing ? `the file of ${prefix}_FILE is missing` : []
  })

/** @param {string} text after the `=` */
const valueOf = (text) => /^'([^']*)'/.exec(text)?.[1] ?? text.split('#')[0].trim()
