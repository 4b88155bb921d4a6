// From the files of `--config-file` to what the command starts. It reads the files that they refer to, but runs none of
// their commands and connects to none of their addresses.
//
// The whole plan is made before anything starts. The command validates its configs with the brokers' own wasm.
import { dirname, resolve } from 'node:path'
import { needsLogin } from '../ports/kafka/index.js'
import { loadProject, within } from './compose/project.js'
import { VARIABLE, parseConfigFile } from './config-file.js'
import { configNamed } from './config-names.js'
import { activemqService } from './services/activemq.js'
import { dataVolumesOf, logFoldersOf } from './services/data-volumes.js'
import { kafkaVersionIn } from './services/image-versions.js'
import { clusterIdIn, nodeIdOf, sharedConfigs } from './services/kafka.js'
import { authorizerOf } from './services/kafka-authorizer.js'
import { demandsIn, oneCluster } from './services/kafka-clusters.js'
import { kafkaConfigs } from './services/kafka-configs.js'
import { usableConfig } from './services/kafka-ports.js'
import { topicsOfVariables, withCommands } from './services/kafka-topics.js'
import { usersOfCommands } from './services/kafka-users.js'
import { rabbitmqService } from './services/rabbitmq.js'
import { readRedpanda, startsRedpanda } from './services/redpanda.js'
import { registryOf } from './services/registry.js'
import { selectServices, warnAbout } from './services/selection.js'
import { setupAcls } from './services/setup-acls.js'
import { SetupCommands } from './services/setup-commands.js'
import { usableTopics } from './services/start-topics.js'
import { readBytes, readText } from './text-files.js'
import { commentsByName } from './comments.js'

export const BROKERS_MAX = 9

/** @typedef {import('./config-file.js').Config} Config */
/** @typedef {import('./compose/service.js').Service} Service */
/** @typedef {import('./services/kafka.js').Broker} Broker */
/** @typedef {import('./services/kafka.js').Warn} Warn */
/**
 * What the command line has decided.
 * @typedef {Object} PlanOptions
 * @property {NodeJS.ProcessEnv} env
 * @property {import('./services/kafka.js').ConfigValidator} refusalOf
 * @property {string[]} [profiles]
 * @property {number} [brokers] the number of brokers, from `--brokers` or the data folder
 * @property {boolean} [isStored] `brokers` is of the data folder
 * @property {boolean} [isExposed] other machines reach the ports
 * @property {[name: string, value: string | null][]} [overrides] the configs of `--config` and `--unset-config`
 * @property {string[]} [topics] the names in `--topic`
 * @property {boolean} [hasUsers]
 * @property {boolean} [hasTls]
 * @property {boolean} [insecure] the value of `--insecure-ports`
 */
/** @typedef {ReturnType<typeof planOf>} Plan */

/**
 * Decides which brokers, topics, users and queue services to start. The message of an error begins with a file's path.
 * @param {{ path: string, text: string }[]} files a later one overrides the earlier ones
 * @param {PlanOptions} options
 * @param {Warn} warn may be called with the same sentence several times
 */
export function planOf(files, options, warn) {
  const parsed = files.map(({ path, text }) => ({
    path,
    ...within(path, () => parseConfigFile(text, options.env, warn)),
  }))
  const composeFiles = parsed.filter((file) => 'root' in file)
  const paths = (composeFiles.length > 0 ? composeFiles : parsed).map(({ path }) => path)

  return within(paths.join(', '), () => {
    const { roles, skipped, project } = servicesOf(composeFiles, options, warn)
    const commands = [...roles.keys()].flatMap((service) => service.commands)
    const kafka = [...roles.keys()].filter((service) => roles.get(service) === 'kafka')
    const active = [...roles.keys()]

    const { kept: allBrokers, others: otherClusters } = oneCluster(
      brokersOf(kafka, active, parsed, options, warn),
      active,
      options,
      warn,
    )
    const count = options.brokers ?? Math.max(1, Math.min(allBrokers.length, BROKERS_MAX))
    const brokers = allBrokers.slice(0, count)
    for (const service of kafka.filter((one) => !brokers.some((broker) => broker.service === one)))
      skipped.set(service, `the cluster has only ${count} broker${count === 1 ? '' : 's'}`)
    for (const { service } of otherClusters)
      if (service) skipped.set(service, `its logins or TLS differ from ${allBrokers[0].name}'s`)
    for (const service of active) if (!skipped.has(service)) warnAbout(service, warn)

    const demands = brokers.flatMap(demandsIn)
    const users = demands.flatMap(({ users = [] }) => users)

    const { refusalOf, overrides = [], topics: flagTopics = [], hasUsers = false } = options
    const overridden = overrides.map(([name]) => configNamed(name))
    const countIs = `the number of brokers ${options.isStored ? 'in the data folder' : '(--brokers)'}`
    const limits = { count, countIs, refusalOf }
    const setup = new SetupCommands()
    const variableTopics = allBrokers.flatMap(({ env }) => topicsOfVariables(env))
    const listening = brokers.map((broker) => ({ name: broker.name, nodeId: nodeIdOf(broker), ...broker.listening }))
    warnOfSharedPorts(listening, warn)

    // If a Kafka listener of the file needs users, the flag is meant for that one. But if other machines reach the
    // ports, it guards the queues too.
    const hasSasl = listening.some(({ protocols }) => protocols.some((protocol) => protocol.startsWith('SASL')))
    const queuesTakeUsers = hasUsers && (!hasSasl || Boolean(options.isExposed))

    // The brokers beyond `count` have rules for the same topics.
    const { allowsEveryone, ...authorizer } = authorizerOf(allBrokers, overridden, warn)
    const foreign = otherClusters.flatMap(({ service }) => service ?? [])
    const { acls, unenforced } =
      authorizer.isOn && !authorizer.unenforced
        ? setupAcls(active, { setup, brokers: kafka, foreign, allowsEveryone }, warn)
        : { acls: [], unenforced: authorizer.unenforced }

    const plan = {
      /** The number of brokers in the compose file, of which `count` start. */
      described: kafka.length > 0 ? allBrokers.length : 0,
      count,
      project: project ?? { name: '', path: files[0].path },
      dataVolumes: [
        ...dataVolumesOf(roles),
        ...allBrokers.flatMap((one) => (one.service ? [] : logFoldersOf(one.configs))),
      ],
      brokers: listening,
      kafkaImages: brokers.flatMap(({ service }) => (service?.baseImage ? kafkaVersionIn(service.baseImage) : [])),
      configs: [...sharedConfigs(brokers, { ...limits, overridden }, warn), ...authorizer.configs],
      acls,
      /** Why tabmq can't enforce Kafka's authorization. */
      unenforced,
      ...usableTopics(
        withCommands(variableTopics, allBrokers.length > 0 ? active : []),
        { ...limits, taken: flagTopics, setup },
        warn,
      ),
      clusterId: clusterIdIn(brokers, warn),
      /** One password of each user. */
      users: users.length > 0 ? Object.fromEntries(users.map(([name, password]) => [name, password])) : undefined,
      tls: demands.find(({ tls }) => tls && !tls.ciphers)?.tls,
      kafkaHasLogin: demands.some(needsLogin),
      /** True if `--user` applies to the queue server's ports. */
      queuesTakeUsers,
      registry: registryOf(active, brokers, skipped, {
        isExposed: options.isExposed,
        hasOtherCluster: otherClusters.length > 0,
      }),
      queueServices: queueServicesOf(roles, { setup, hasUsers: queuesTakeUsers, isExposed: options.isExposed, warn }),
    }
    for (const words of commands)
      if (usersOfCommands([words]).some(([name]) => Object.hasOwn(plan.users ?? {}, name))) setup.mark(words)

    const setupServices = new Set(
      active.filter((service) => roles.get(service) === 'other' && setup.summaryOf(service)),
    )
    for (const service of active) {
      const messages = setupServices.has(service) ? [...service.warnings, ...service.errors] : []
      for (const sentence of [...messages, setup.warningFor(service)]) if (sentence) warn(sentence)
    }

    const reasons = [...skipped].map(([service, reason]) => ({
      name: service.name,
      // This is a getter, because the queue server can still refuse what a command declares.
      get why() {
        return (setupServices.has(service) && setup.summaryOf(service)) || reason
      },
    }))
    return { ...plan, skipped: reasons }
  })
}

/**
 * @param {{ name?: string, published?: Map<number, number> }[]} brokers
 * @param {Warn} warn
 */
function warnOfSharedPorts(brokers, warn) {
  /** @type {Map<number, string | undefined>} */
  const owners = new Map()
  for (const { name, published } of brokers)
    for (const port of new Set(published?.values()))
      if (!port || !owners.has(port)) owners.set(port, name)
      else warn(`${owners.get(port)} and ${name} both publish port ${port}, so the second gets another`)
}

/**
 * @param {Map<Service, import('./services/roles.js').Role>} roles
 * @param {Omit<import('./services/rabbitmq.js').Context, 'senders'>} context
 */
function queueServicesOf(roles, context) {
  const { isExposed, warn } = context
  const [first] = [...roles.keys()].filter((service) => roles.get(service) === 'rabbitmq')
  const others = [...roles.keys()].filter((service) => roles.get(service) !== 'rabbitmq')
  const services = [...roles].flatMap(([service, role]) => {
    if (role === 'rabbitmq')
      return rabbitmqService(service, { ...context, senders: [service, ...(service === first ? others : [])] })
    return role === 'activemq' || role === 'artemis' ? activemqService(service, role === 'artemis', isExposed) : []
  })
  for (const sentence of services.flatMap((service) => service.warnings)) warn(sentence)
  return services
}

/**
 * @param {import('./compose/project.js').ComposeFile[]} files
 * @param {PlanOptions} given
 * @param {Warn} warn
 * @returns {ReturnType<typeof selectServices> & { project?: { name: string, path: string } }} `path` is its first file
 */
function servicesOf(files, { env, profiles }, warn) {
  if (files.length === 0 && profiles) warn('--compose-profile has no effect without a compose file')
  if (files.length === 0) return { roles: new Map(), skipped: new Map() }
  const project = loadProject(files, env)
  for (const sentence of project.warnings) warn(sentence)
  const selected = selectServices(project.services, profiles ?? project.profiles, warn)
  return { ...selected, project: { name: project.name, path: files[0].path } }
}

/**
 * Lists the brokers in the order of their node ids. A file that has only configs applies to each broker.
 * @param {Service[]} services
 * @param {Service[]} senders the services whose commands may configure the brokers
 * @param {{ path: string, configs?: Config[] }[]} files
 * @param {PlanOptions} given
 * @param {Warn} warn
 * @returns {Broker[]}
 */
function brokersOf(services, senders, files, { overrides = [] }, warn) {
  const firstCompose = files.findIndex((file) => !file.configs)
  const configsOf = (/** @type {typeof files} */ some) => some.flatMap(({ configs = [] }) => configs)
  const below = configsOf(files.slice(0, Math.max(0, firstCompose)))
  const above = configsOf(files.slice(Math.max(0, firstCompose)))
  const variablesIn = (/** @type {Config[]} */ configs) => configs.filter(([name]) => VARIABLE.test(name))

  /**
   * @param {Config[]} serviceConfigs
   * @param {Map<string, string>} env
   */
  function withFileConfigs(serviceConfigs, env) {
    const configs = [...below, ...serviceConfigs, ...above]
    const config = usableConfig([...configs, ...overrides.map(([name, value]) => configPair(name, value ?? ''))], warn)
    return { configs, config, env: new Map([...variablesIn(below), ...env, ...variablesIn(above)]) }
  }

  if (services.length === 0) {
    const plain = files.findLast((file) => file.configs)
    /** @type {import('./services/kafka.js').Broker['read']} */
    const read = (path, withoutComments = commentsByName(path)) =>
      readText(resolve(dirname(plain?.path ?? ''), path), undefined, withoutComments)
    const bytes = (/** @type {string} */ path) => readBytes(resolve(dirname(plain?.path ?? ''), path))
    return plain ? [{ ...withFileConfigs([], new Map()), images: [], commands: [], read, bytes }] : []
  }

  const brokers = services.flatMap((service) => {
    const { name, images, commands, files: mounted, replicas } = service
    if (replicas > BROKERS_MAX)
      warn(`${name} has ${replicas} replicas, but a cluster has at most ${BROKERS_MAX} brokers`)
    /** @type {import('./services/kafka.js').Broker['read']} */
    const read = (path, withoutComments) => mounted.read(path, undefined, withoutComments)
    const bytes = (/** @type {string} */ path) => mounted.bytes(path)
    const { configs, ...redpandaFields } = startsRedpanda({ ...service, commands: service.startCommands })
      ? readRedpanda(
          service,
          senders.filter((one) => !services.includes(one)),
        )
      : { configs: kafkaConfigs(service) }
    const common = {
      ...withFileConfigs(configs, service.env),
      service,
      name,
      images,
      commands,
      read,
      bytes,
      ...redpandaFields,
    }
    return Array.from({ length: Math.min(replicas, BROKERS_MAX) }, (_, at) => ({
      ...common,
      published: service.published(at),
    }))
  })

  const hasIds = brokers.every((broker) => nodeIdOf(broker) !== undefined)
  return hasIds ? brokers.sort((a, b) => Number(nodeIdOf(a)) - Number(nodeIdOf(b))) : brokers
}

/**
 * @param {string} name
 * @param {string} value
 * @returns {Config}
 */
const configPair = (name, value) => [name, value]
