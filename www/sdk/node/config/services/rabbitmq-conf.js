// The settings of a RabbitMQ service, under the keys of rabbitmq.conf.

const FOLDERS = ['/etc/rabbitmq', '/opt/bitnami/rabbitmq/etc/rabbitmq', '/bitnami/rabbitmq/conf']

/** The variables of the official image and of Bitnami's. A later one wins. @type {Record<string, string>} */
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
/** Other images ignore these, and files often have them for the apps. */
const ONLY_BITNAMI = ['RABBITMQ_USERNAME', 'RABBITMQ_PASSWORD', 'RABBITMQ_VHOST']
/** A setting in Erlang's syntax, in a `.config` file or among the arguments of the runtime. */
const ERLANG = /\b(load_definitions|default_user|default_pass|default_vhost)[\s,'\\]+(?:<<)?\\?"([^"\\]*)/g

/** @param {import('../compose/service.js').Service} service @returns {Map<string, string>} */
export function rabbitmqSettings({ env, files, images }) {
  const isBitnami = images.some((image) => image.includes('bitnami'))
  const settings = new Map(isBitnami ? Object.entries({ default_user: 'user', default_pass: 'bitnami' }) : [])
  if (/^(yes|true|1)$/.test(env.get('RABBITMQ_LOAD_DEFINITIONS') ?? ''))
    settings.set('load_definitions', '/app/load_definition.json')

  const named = ['RABBITMQ_CONFIG_FILE', 'RABBITMQ_CONFIG_FILES', 'RABBITMQ_ADVANCED_CONFIG_FILE']
    .flatMap((name) => env.get(name) || [])
    .flatMap((path) => [path, `${path}.conf`, `${path}.config`, ...files.filesIn(path)])
  const usual = FOLDERS.flatMap((folder) => [...files.filesIn(folder), ...files.filesIn(`${folder}/conf.d`)])
  const erlang = ['RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS', 'RABBITMQ_SERVER_START_ARGS'].map(
    (name) => env.get(name) ?? '',
  )
  for (const path of new Set(
    [...usual, ...named].filter((one) => /\.conf(ig)?$/.test(one) && !one.endsWith('-env.conf')),
  )) {
    const text = files.read(path) ?? ''
    if (path.endsWith('.config')) erlang.push(text.replace(/^[ \t]*%.*/gm, ''))
    for (const [, key, value] of text.matchAll(/^[ \t]*([\w.-]+)[ \t]*=(.*)$/gm))
      settings.set(
        key,
        valueOf(value.trim()).replace(/\$\((\w+)\)/g, (_, name) => env.get(name) ?? ''),
      )
  }
  for (const [, key, value] of erlang.join('\n').matchAll(ERLANG)) settings.set(key, value)

  for (const [variable, key] of Object.entries(VARIABLES)) {
    const secret = env.get(`${variable}_FILE`)
    const value = env.get(variable) || (secret && files.read(secret)?.trim())
    if (value && (isBitnami || !ONLY_BITNAMI.includes(variable))) settings.set(key, value)
  }
  return settings
}

/** A warning for each variable whose file is not at hand. @param {import('../compose/service.js').Service} service */
export const missingFiles = ({ name, env, files }) =>
  [...Object.keys(VARIABLES), 'RABBITMQ_CONFIG', 'RABBITMQ_ADVANCED_CONFIG'].flatMap((prefix) => {
    const path = env.get(`${prefix}_FILE`)
    const isMissing = path && !['', '.conf', '.config'].some((ending) => files.has(path + ending))
    return isMissing ? `ignored ${prefix}_FILE of ${name}, whose file is not mounted from a file that exists` : []
  })

/** @param {string} text after the `=` */
const valueOf = (text) => /^'([^']*)'/.exec(text)?.[1] ?? text.split('#')[0].trim()
