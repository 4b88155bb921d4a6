// Translates Redpanda's flags and files into the equivalent Kafka configs.
import { AUTHORIZER, STANDARD_AUTHORIZER } from '../../../base/index.js'
import { protocolWith } from '../../ports/kafka/index.js'
import { UNKNOWN, flagValues } from '../compose/shell.js'
import { listOf, mappingOf, parseYaml, scalarOf } from '../compose/yaml.js'
import { isFolder } from '../text-files.js'
import { placeIn } from './registry.js'

/** @typedef {import('../compose/service.js').Service} Service */

const FOLDER = '/etc/redpanda'
const IMPORTS = /cluster config import/i
/** Matches a SASL setting in a flag, a variable, a file or a command of rpk, unless its value is clearly off. */
const ASKS_FOR_SASL = /(enable_sasl|kafka_enable_authorization)["'=:\s]+(?!["'=:\s]|false|null)/i

/** @type {Record<string, string>} */
const PROPERTIES = {
  auto_create_topics_enabled: 'auto.create.topics.enable',
  default_topic_partitions: 'num.partitions',
  default_topic_replications: 'default.replication.factor',
  kafka_batch_max_bytes: 'message.max.bytes',
  log_retention_ms: 'log.retention.ms',
  cluster_id: 'cluster.id',
}

/**
 * True if the service starts a Redpanda broker. The image alone doesn't tell, because it also runs the client rpk.
 * @param {import('../compose/service.js').Service} service
 */
export const startsRedpanda = ({ images, commands }) =>
  images.some((image) => /(^|\/)redpanda(-nightly|-unstable)?$/.test(image)) &&
  (commands.length === 0 || /(^|\s)start(\s|$)/.test(commands.flat().join(' ')))

/** @param {Service} service */
export const redpandaConfigs = (service) => readRedpanda(service, []).configs

/**
 * @param {Service} service
 * @param {Service[]} senders whose commands may turn SASL on
 * @returns {{ configs: import('../config-file.js').Config[], doubts: string[], gaps: string[], unenforced?: string,
 *   registry: import('./registry.js').RegistrySettings }}
 */
export function readRedpanda(service, senders) {
  const { commands, files, env } = service
  /** @type {string[]} */
  const doubts = []
  /** @type {string[]} */
  const gaps = []
  /** @param {string} path */
  function yamlAt(path) {
    try {
      if (files.targets.includes(path) && !files.has(path)) gaps.push(`its mounted ${path} is missing`)
      return mappingOf(parseYaml(files.read(path) ?? '', () => {})[0])
    } catch {
      doubts.push(`its mounted ${path} can't be read`)
      return {}
    }
  }

  const { source } = files.locate(FOLDER)
  if (source && !isFolder(source)) gaps.push(`its mounted ${FOLDER} is missing`)

  // Compose files for Redpanda put a flag and its value into one item, which the image splits.
  const words = commands.flat().flatMap((word) => word.split(/\s+/))
  const settings = new Map(
    flagValues(words, '--set').map((text) => {
      const [name, value = ''] = text.replace(/^redpanda\./, '').split('=')
      return [name, value]
    }),
  )
  // A start script may copy a file to its place.
  const pathOf = (/** @type {RegExp} */ name, /** @type {string} */ defaultPath) =>
    [...files.targets, ...words.filter((word) => files.has(word))].find(
      (path) => !files.has(defaultPath) && name.test(path),
    ) ?? defaultPath
  const file = yamlAt(
    flagValues(words, '--config').find((path) => /\.ya?ml$/.test(path)) ??
      pathOf(/redpanda[^/]*\.ya?ml$/, `${FOLDER}/redpanda.yaml`),
  )
  const node = mappingOf(file.redpanda)
  const properties = {
    ...node,
    ...yamlAt(pathOf(/bootstrap\.ya?ml$/, `${FOLDER}/.bootstrap.yaml`)),
    ...Object.fromEntries(settings),
  }

  const script = [service, ...senders]
    .flatMap((one) => [...one.commands, ...one.inCases, one.hereDocuments])
    .concat([...env])
    .flat()
    .join(' ')
  if (/(?<!\.)kafka_api_tls|redpanda\.kafka_api_tls|mtls_identity|cluster config import/i.test(script))
    doubts.push("tabmq can't read the security settings in Redpanda's commands")
  const hasSasl =
    ASKS_FOR_SASL.test(`${script} ${JSON.stringify(properties)}`) || /(authentication_method\W+|\|)sasl/i.test(script)

  const entriesOf = (/** @type {string} */ key) => listOf(node[key]).map(mappingOf)
  const nameOf = (/** @type {Record<string, unknown>} */ { name }) => scalarOf(name) || 'PLAINTEXT'
  /**
   * @param {string} flag
   * @param {string} key
   */
  function listenersOf(flag, key) {
    const items = flagValues(words, flag)
      .flatMap((list) => list.replace(/\|\w+/g, '').split(','))
      .filter(Boolean)
    return (items.length > 0 ? items : entriesOf(key).map((one) => `${nameOf(one)}://${one.address}:${one.port}`))
      .map((item) => (item.includes('://') ? item : `PLAINTEXT://${item}`))
      .map((item) => (/:\d+$/.test(item) ? item : `${item}:9092`))
  }

  const bound = listenersOf('--kafka-addr', 'kafka_api')
  const advertised = listenersOf('--advertise-kafka-addr', 'advertised_kafka_api')
  const names = new Set([...bound, ...advertised].map((item) => item.split(':')[0]))
  /** @type {Record<string, string | undefined>} */
  const security = {}
  const protocols = [...(names.size > 0 ? names : ['PLAINTEXT'])].map((name) => {
    // An entry whose name no listener has may be meant for any.
    const listenerEntries = (/** @type {string} */ key) =>
      entriesOf(key).filter((one) => nameOf(one) === name || !names.has(nameOf(one)))
    const methods = listenerEntries('kafka_api').map((one) => one.authentication_method ?? 'none')
    const tls = listenerEntries('kafka_api_tls').find(({ enabled }) => isOn(enabled))
    const isByCertificate = tls && methods.includes('mtls_identity')
    const login = !isByCertificate && (hasSasl || methods.some((method) => method !== 'none'))
    if (login)
      security['sasl.enabled.mechanisms'] = String(properties.sasl_mechanisms ?? 'SCRAM').replace(
        'SCRAM',
        'SCRAM-SHA-256,SCRAM-SHA-512',
      )

    const ssl = tls && {
      'keystore.location': tls.key_file,
      'keystore.key': files.read(scalarOf(tls.key_file)),
      'keystore.certificate.chain': files.read(scalarOf(tls.cert_file)),
      'truststore.location': tls.truststore_file,
      'client.auth': (isByCertificate || isOn(tls.require_client_auth)) && 'required',
    }
    for (const [key, value] of Object.entries(ssl ?? {})) security[`listener.name.${name}.ssl.${key}`] = scalarOf(value)
    return `${name}:${protocolWith(login, tls)}`
  })

  const allSettings = `${script} ${JSON.stringify(properties)}`
  const authorizes = hasAuthorization(allSettings)
  const superUsers = superUsersOf(properties.superusers, [service, ...senders])
  const unenforced =
    IMPORTS.test(script) && (authorizes || mayImportAuthorization([service, ...senders]))
      ? "its commands import Redpanda's cluster properties, which may turn authorization on"
      : authorizes && /mtls_identity/i.test(allSettings)
        ? "its ACLs are for the names that Redpanda takes from certificates, which tabmq can't tell"
        : undefined

  const configs = {
    ...(authorizes && {
      [AUTHORIZER]: STANDARD_AUTHORIZER,
      'super.users': superUsers.map((user) => `User:${user}`).join(';'),
    }),
    'node.id': flagValues(words, '--node-id')[0],
    listeners: bound.join(),
    'advertised.listeners': advertised.join(),
    'listener.security.protocol.map': protocols.join(),
    ...security,
    ...Object.fromEntries(Object.entries(PROPERTIES).map(([property, name]) => [name, scalarOf(properties[property])])),
  }

  const registrySettings = registryIn(mappingOf(file.schema_registry), words, allSettings)
  const registry = { ...registrySettings, doubts: [...registrySettings.doubts, ...doubts], gaps }
  return { configs: Object.entries(configs).filter(([, value]) => value), doubts, gaps, unenforced, registry }
}

/**
 * `kafka_enable_authorization` decides whether ACLs apply. Without it, `enable_sasl` does.
 * @param {string} text all settings and commands
 */
function hasAuthorization(text) {
  const values = [...text.matchAll(/kafka_enable_authorization["'=:\s]+(\w*)/gi)].map(([, value]) =>
    value.toLowerCase(),
  )
  const isOff = values.length > 0 && values.every((value) => value === 'false')
  return !isOff && ASKS_FOR_SASL.test(text)
}

/**
 * False only if tabmq can read each file of `rpk cluster config import`, and none turns authorization on.
 * @param {Service[]} services
 */
function mayImportAuthorization(services) {
  const texts = services.flatMap(({ commands, inCases, files }) =>
    [...commands, ...inCases]
      .filter((words) => IMPORTS.test(words.join(' ')))
      .map((words) => {
        const [, path] = /\s(?:-f|--filename)[ =](\/\S+)/.exec(words.join(' ')) ?? []
        return path && files.read(path)
      }),
  )
  return texts.length === 0 || texts.some((text) => text === undefined || hasAuthorization(text))
}

/**
 * The names in the property `superusers`, or in the last command that sets it.
 * @param {unknown} property
 * @param {Service[]} services
 */
function superUsersOf(property, services) {
  const commands = services.flatMap(({ commands }) => commands.map((words) => words.join(' ')))
  const set = commands.flatMap((text) => /cluster config set superusers[ =](\[.*?]|\S+)/.exec(text)?.[1] ?? []).at(-1)
  const names =
    set === undefined && Array.isArray(property)
      ? property.map(scalarOf)
      : (set ?? scalarOf(property)).split(/[\s,'"[\]]+/)
  return names.filter((name) => name && !name.includes(UNKNOWN) && !name.includes(';'))
}

/**
 * Reads the settings of the built-in schema registry. What one of its listeners requires applies to all.
 * @param {Record<string, unknown>} section `schema_registry` in redpanda.yaml
 * @param {string[]} words the words of its commands
 * @param {string} text all other settings
 * @returns {import('./registry.js').RegistrySettings}
 */
function registryIn(section, words, text) {
  const entries = listOf(section.schema_registry_api).map(mappingOf)
  const tls = listOf(section.schema_registry_api_tls)
    .map(mappingOf)
    .filter(({ enabled }) => isOn(enabled))
  const addresses =
    flagValues(words, '--schema-registry-addr').join() ||
    entries.map(({ address, port }) => `${address}:${port}`).join()
  const hasTlsFlag = /schema_registry_api_tls/i.test(text)
  const isRestricted =
    hasTlsFlag ||
    tls.some((one) => isOn(one.require_client_auth)) ||
    /schema_registry_enable_authorization\W+true|http_authentication\W+OIDC/i.test(text)
  return {
    listeners: addresses.split(',').map((url) => ({ ...placeIn(url), hasTls: hasTlsFlag || tls.length > 0 })),
    stores: { 'ssl.keystore.location': scalarOf(tls[0]?.key_file), chain: scalarOf(tls[0]?.cert_file) },
    doubts: isRestricted ? ['it may rely on ACLs, OIDC or client certificates'] : [],
    usesKafkaUsers: /http_basic/i.test(text + JSON.stringify(entries)),
  }
}

/** @param {unknown} value a value from a YAML file */
const isOn = (value) => !/^(false|no|off|)$/i.test(scalarOf(value))
