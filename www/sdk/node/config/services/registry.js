// The schema registry of a compose file: Confluent's image, Bitnami's, Karapace, or the one within Redpanda.
import { closingGaps } from '../../access.js'
import { isLoopback } from '../../ports/hosts.js'
import { certificateOf } from './kafka-tls.js'
import { noCertificate } from './queue-service.js'

/** @typedef {import('../compose/service.js').Service} Service */
/**
 * What the settings of a registry ask for.
 * @typedef {Object} RegistrySettings
 * @property {{ host: string, port: number, hasTls: boolean }[]} listeners in its container
 * @property {Record<string, string>} stores its keystore, by the names of Kafka's configs
 * @property {string[]} doubts why tabmq can't check its logins
 * @property {string[]} [gaps] the missing files that may have any setting
 * @property {boolean} [usesKafkaUsers]
 * @property {string} [level]
 * @property {string[]} [ignored] variables
 */

const IMAGE = /(^|\/)((cp-)?schema-registry|karapace)$/
const LEVEL = /^(NONE|(BACKWARD|FORWARD|FULL)(_TRANSITIVE)?)$/
/** The settings for the compatibility level. The typo in the third is Bitnami's. */
const LEVEL_NAMES = [
  'schema.compatibility.level',
  'avro.compatibility.level',
  'avro.compatibily.level',
  'compatibility',
]
const READ_HERE =
  /^(listeners|port|host|karapace\.(registry|rest)|ssl\.key(store\..*|\.password)|server\.tls\.(cert|key)file)$/
/** The settings that don't matter here: how the registry reaches Kafka and its peers, and what it logs. */
const IRRELEVANT =
  /^(kafkastore\.(?!topic$)|kafka\.|bootstrap\.|sasl\.(mechanism|plain|bootstrap)|security\.protocol|ssl\.(ca|cert|key)file|ssl\.(truststore|endpoint)|host\.name|advertised\.|(schema\.registry\.)?(inter\.instance|group\.id)|client\.id|log(?!in)|debug|jmx|heap|cub\.)/
const RESTRICTS = /auth|security|jaas|login|extension|initializ|servlet|^listeners?\.|dotenv|conf\.dir/i
const IS_OFF = /^(false|none|null|)$/i
const SETTINGS_FILE =
  /(?<!log4j2?)\.properties(\.template)?$|(karapace|config)[^/]*\.(json|env)$|\/\.env$|\/(schema-registry|karapace)(\/(etc|conf))?$|^\/etc\/confluent\/docker/
const IMAGE_SCRIPT = /^\/(etc\/confluent\/docker|opt\/(bitnami|karapace))\/|(^|\/)bin\//

/**
 * Chooses the first registry that publishes its port, or else the first. Removes it from `skipped`, and records there
 * why the others don't start.
 * @param {Service[]} services the active ones
 * @param {import('./kafka.js').Broker[]} brokers
 * @param {Map<Service, string>} skipped
 * @param {{ isExposed?: boolean, hasOtherCluster: boolean }} setup
 */
export function registryOf(services, brokers, skipped, { isExposed, hasOtherCluster }) {
  if (brokers.length === 0) return undefined
  const registryServices = services.filter((service) => skipped.has(service) && runsRegistry(service))
  const candidates = [
    ...registryServices.map((service) => describeRegistry(service, settingsOf(service), false, isExposed)),
    ...brokers.flatMap(({ service, registry }) =>
      service && registry ? describeRegistry(service, registry, true, isExposed) : [],
    ),
  ]

  const chosen = candidates.find(({ port }) => port !== undefined) ?? candidates.at(0)
  if (hasOtherCluster && chosen && !chosen.isBuiltIn)
    chosen.unmet.push({
      need: 'login',
      cause: 'it may belong to the Kafka cluster that does not start',
      flag: '--user',
    })

  for (const service of registryServices)
    if (service.name === chosen?.name) skipped.delete(service)
    else skipped.set(service, 'only one schema registry starts')
  return chosen
}

/**
 * True if the service runs a registry. The image alone doesn't tell, because it also runs console tools and a REST
 * proxy.
 * @param {Service} service
 */
function runsRegistry({ images, startCommands, env, published }) {
  const words = startCommands.flat().join(' ')
  const isOn = (/** @type {string} */ part) =>
    /true/i.test(env.get(`KARAPACE_KARAPACE_${part}`) ?? env.get(`KARAPACE_${part}`) ?? '')
  const isProxy = !isOn('REGISTRY') && (isOn('REST') || /start\.sh rest|_rest_/.test(words))
  const isTool = words !== '' && !published()?.size && !/\/run\b|registry-start|karapace/.test(words)
  return images.some((image) => IMAGE.test(image)) && !isProxy && !isTool
}

/**
 * @param {Service} service
 * @returns {RegistrySettings}
 */
function settingsOf({ env, files, images, edited, unread, startCommands }) {
  const variables = [...env].flatMap(([variable, raw]) => {
    const [, name] = /^(?:SCHEMA_REGISTRY|KARAPACE(?:_REGISTRY)?)_(.+)/i.exec(variable) ?? []
    const value = raw.replace(/^(['"])(.*)\1$/, '$2').trim()
    return name && value ? { variable, name: name.toLowerCase().replace(/_+/g, '.'), value } : []
  })
  const config = Object.fromEntries(variables.map(({ name, value }) => [name, value]))

  const levelName = LEVEL_NAMES.find((name) => LEVEL.test(config[name]?.toUpperCase()))
  const others = variables.filter(
    ({ name, value }) => name !== levelName && value !== '_schemas' && !READ_HERE.test(name) && !IRRELEVANT.test(name),
  )
  const restricting = others.filter(({ name, value }) => RESTRICTS.test(name) && !IS_OFF.test(value))

  const { 'server.tls.certfile': cert, 'server.tls.keyfile': key } = config
  const defaultListener = `${cert || key ? 'https' : 'http'}://${config.host ?? ''}:${config.port ?? 8081}`
  const unreadFiles = [
    ...[...files.targets, ...startCommands.flat().filter((word) => files.has(word))].filter((path) =>
      SETTINGS_FILE.test(path),
    ),
    ...unread.filter((path) => !IMAGE_SCRIPT.test(path)),
  ]
  return {
    listeners: (config.listeners ?? defaultListener)
      .split(',')
      .map((url) => ({ ...placeIn(url), hasTls: !/^\s*http:/i.test(url) })),
    stores: {
      ...(images.join().includes('bitnami') && {
        'ssl.keystore.location': '/opt/bitnami/schema-registry/certs/ssl.keystore.jks',
      }),
      ...config,
      ...(key && { 'ssl.keystore.location': key, chain: cert }),
    },
    doubts: [
      ...restricting.map(({ variable }) => `tabmq can't enforce its ${variable}`),
      ...unreadFiles.map((path) => `its ${path} may set a login, and tabmq reads only its variables`),
      ...edited.map((name) => `its commands change ${name}`),
    ],
    level: levelName && config[levelName].toUpperCase(),
    ignored: others.map(({ variable }) => variable),
  }
}

/** @param {string} url [NAME://]HOST[:PORT] */
export function placeIn(url) {
  const [, host, port = 8081] = /^(?:[\w-]+:\/\/)?(\[.*]|[^:/]*)(?::(\d+))?/.exec(url.trim()) ?? []
  return { host, port: Number(port) }
}

/**
 * @param {Service} service
 * @param {RegistrySettings} settings
 * @param {boolean} isBuiltIn
 * @param {boolean} [isExposed]
 */
function describeRegistry(
  service,
  { listeners, stores, doubts, gaps = [], usesKafkaUsers, level, ignored = [] },
  isBuiltIn,
  isExposed,
) {
  const { name, files } = service
  const published = service.published()
  const listener = listeners.find(({ port }) => published?.has(port)) ?? listeners[0]
  const port = published ? published.get(listener.port)?.[0] : listener.port
  const warnings = isBuiltIn ? [] : [...service.warnings]
  if (ignored.length > 0) warnings.push(`ignored these variables of ${name}: ${ignored.join(', ')}`)
  const extraPorts = listeners.flatMap((one) => published?.get(one.port) ?? []).filter((one) => one && one !== port)
  if (extraPorts.length > 0)
    warnings.push(`the schema registry has one port here, so ${name} does not get ${extraPorts.join(', ')}`)

  const missing = closingGaps([...service.gaps, ...gaps], { isSecured: listener.hasTls, isExposed })
  /** @type {import('../../access.js').UnmetRequirement[]} */
  const unmet = [...doubts, ...service.doubts, ...service.errors, ...missing]
    .slice(0, 1)
    .map((cause) => ({ need: 'login', cause, flag: '--user' }))
  let tls
  try {
    if (listener.hasTls) tls = certificateIn(stores, files, (sentence) => void warnings.push(sentence))
  } catch (error) {
    unmet.push(noCertificate(error.message))
  }

  const addresses = !published || isLoopback(listener.host) ? [listener.host] : service.addressesOf(listener.port, port)
  const label = isBuiltIn ? `the schema registry of ${name}` : name
  return { name, label, isBuiltIn, port, addresses, tls, unmet, usesKafkaUsers, level, warnings }
}

/**
 * @param {RegistrySettings['stores']} stores with `chain`, the path of the certificate for a key in PEM
 * @param {Service['files']} files
 * @param {import('./kafka.js').Warn} warn
 */
function certificateIn({ chain, ...config }, files, warn) {
  if (chain) {
    config['ssl.keystore.key'] = files.read(config['ssl.keystore.location']) ?? ''
    config['ssl.keystore.certificate.chain'] = files.read(chain) ?? ''
  }
  return certificateOf({ config, read: (path) => files.read(path), bytes: (path) => files.bytes(path) }, warn)
}
