// `npx tabmq` without a command: a cluster on this machine, until Ctrl-C.
import { readFileSync } from 'node:fs'
import { TabmqFileError, TabmqSnapshotError, createCluster } from '../../index.js'
import { JOURNAL_TOPIC, NAMES_IN_FILES, isOfStorage, placeAt } from '../../base/index.js'
import { FROM_COMMAND, hasLogin, hasTls } from '../ports/kafka/index.js'
import {
  endWhenAsked,
  flagOf,
  number,
  portOf,
  printable,
  printQueueUrls,
  queueHint,
  queuePortsOf,
  read,
  refuse,
} from './arguments.js'
import { FOR_BROKERS, HELP, OPTIONS } from './cluster-flags.js'
import { readPlan } from './config-files.js'
import { JournalCommand } from './journal.js'
import { hasPorts, queueServicesOf, withoutRunningServices } from './queue-services.js'
import { deleteGuest, hasJournal, omitsGuest, readDefinitions, startQueues } from './queues.js'
import {
  configFlagsOf,
  listenersOf,
  securityOf,
  topicsOf,
  warnOfFewBrokers,
  warnOfKeptSettings,
  warnOfKeptTopics,
} from './settings.js'
import { kcatHint, securityHint } from './hints.js'
import { listenerLines, serviceLines } from './summary.js'
import { configNamed } from '../config/config-names.js'
import { openControlPort } from './control/port.js'
import { snapshotToLoad } from './snapshots.js'
import { controlRoutes } from './control/routes.js'
import { isLoopback } from '../ports/hosts.js'
import { saslOf } from './login-flags.js'
import { inspectorLinkOf } from '../ports/page/pages.js'
import { openQueuePorts } from '../ports/queues/queue-ports.js'

/** The flags whose names are not those of the package's options. @type {Record<string, string>} */
const FLAGS = { topics: '--topic', listeners: '--listener', users: '--user', tls: '--tls-cert and --tls-key' }
const AMQP_PORT = 5672

const values = read(OPTIONS, 'npx tabmq')
const { brokers, port, host = '127.0.0.1', profile, ui, load, journal, help, version } = values
if (help) {
  process.stdout.write(HELP)
  process.exit()
}
if (version) {
  console.log(JSON.parse(readFileSync(new URL('./package.json', import.meta.url), 'utf8')).version)
  process.exit()
}
const needless = journal === undefined ? undefined : FOR_BROKERS.find((option) => option in values)
if (needless) refuse(`--${needless}: can't be used with --journal, which starts no brokers`, 2)
const configFlags = configFlagsOf(values)
const security = securityOf(values)
const listeners = listenersOf(values)
const wholePlan = readPlan(values, configFlags)
const binding = { freePorts: port !== undefined && number(port) === 0, host }
/** @param {import('../config/plan.js').Plan | undefined} plan @param {import('../ports/queues/queue-ports.js').PortName[]} kinds */
const describes = (plan, ...kinds) =>
  plan?.queueServices.some(({ ports }) => ports.some((some) => hasPorts(some, kinds)))
const queuePorts = queuePortsOf(values, 'npx tabmq', describes(wholePlan, 'stomp', 'stompWs'))
const plan = await withoutRunningServices(wholePlan, queuePorts, binding)
const controlPort =
  'control-port' in values ? portOf(String(values['control-port']), 'control-port', 'npx tabmq') : null

const snapshot = load === undefined ? null : await snapshotToLoad(load, 'data-dir' in values)

const described = plan?.queueServices ?? []
const definitions = [
  ...described.flatMap((service) => service.definitions.map((file) => ({ flag: '--config-file', ...file }))),
  ...(values.definitions === undefined ? [] : [readDefinitions(values.definitions)]),
]
if ((values.definitions !== undefined || journal !== undefined) && !describes(plan, 'amqp'))
  queuePorts.amqpPort ??= AMQP_PORT
if (values.origin && queuePorts.stompWsPort === undefined && !describes(plan, 'stompWs'))
  console.warn('tabmq: --origin has no effect without --stomp-ws-port')
const { own, services } = queueServicesOf(
  plan,
  { ...queuePorts, ...security },
  { ...binding, movesKafka: port !== undefined || listeners !== undefined },
)

/** Closes the queue server's connections with a reason, and commits their acks. @type {(() => Promise<unknown>) | undefined} */
let closeQueues
endWhenAsked(() => closeQueues?.())
try {
  await (journal === undefined ? runCluster() : runOnJournal(journal))
} catch (error) {
  const [, stored] = /^brokers: cluster '.*' has (\d+)/.exec(error.message) ?? []
  if (stored)
    refuse(
      `--brokers: the data folder ${values['data-dir']} has ${stored}. Leave the flag out, or use another folder`,
      2,
    )
  if (error.name === 'TabmqOptionError' && error.message.startsWith('users') && !security.users)
    refuse(`--config-file: ${printable(error.message)}`, 2)
  if (error.name === 'TabmqOptionError')
    refuse(
      `${error.message.replace(/^\w+/, (/** @type {string} */ name) => FLAGS[name] ?? flagOf(name)).replace(/\.$/, '')}. See npx tabmq --help`,
      2,
    )
  if (error instanceof TabmqSnapshotError || error instanceof TabmqFileError)
    refuse(`--load: ${load}: ${error.message}`, 2)
  // A broker's own words about its configs.
  const [, config] = /(?:^|: )(Unknown config.*|Invalid value.*)$/s.exec(error.message) ?? []
  if (config) refuse(`--config: ${config}`, 2)
  refuse(error.name === 'TabmqListenError' ? `${error.message} (${originOf(error)})` : error.message, 1)
}

/** What has asked for a port that can't be opened. @param {{ option?: string, service?: number, port: number }} error */
function originOf({ option, service, port: failed }) {
  const flag = listeners && !option ? '--listener' : flagOf(option)
  const broker = plan?.brokers.find(({ published }) => [...(published?.values() ?? [])].includes(failed))
  const name = service === undefined ? !option && broker?.name : services[service].name
  return name && !(flag.slice(2) in values)
    ? `${flag}; it is a port of ${printable(name)}, whose container may still run`
    : flag
}

/** Opens the ports for Kafka's clients, unless a compose file has only other brokers. @param {import('../../index.js').Cluster} cluster */
async function listen(cluster) {
  const isAskedFor = ['brokers', 'port', 'listener', 'advertise', 'topic'].some((option) => option in values)
  if (plan?.brokers.length === 0 && !isAskedFor) return undefined
  const advertise = values.advertise?.flatMap((list) => list.split(','))
  const addresses = await cluster.listen({
    port: port === undefined ? undefined : number(port),
    host,
    advertise: advertise?.length === 1 ? advertise[0] : advertise,
    listeners,
    users: security.users ?? plan?.users,
    tls: security.tls ?? plan?.tls,
    ...{
      [FROM_COMMAND]: { services: plan?.brokers, usersAreFromFiles: !security.users, tlsIsFromFiles: !security.tls },
    },
  })
  const { protocols = {} } = addresses
  const open = Object.keys(protocols).filter((name) => !protocols[name].startsWith('SASL'))
  if (security.users && !listeners && open.length > 0)
    console.warn(`tabmq: as the configs say, these listeners ask for no login in spite of --user: ${open.join(', ')}`)
  return addresses
}

async function runCluster() {
  const needless = Object.keys(values).find((option) => option.startsWith('journal-') || option === 'standby')
  if (needless) refuse(`--${needless}: needs --journal`, 2)
  const configs = Object.fromEntries([...(plan?.configs ?? []), ...configFlags])
  const cluster = await createCluster({
    brokers: brokers === undefined ? plan?.count : number(brokers),
    profile: /** @type {any} */ (profile),
    config: configs,
    ...{ [NAMES_IN_FILES]: plan?.configs.map(([name]) => configNamed(name)) },
    topics: [...(plan?.topics ?? []), ...(values.topic ?? [])],
    clusterId: values['cluster-id'] ?? plan?.clusterId,
    dataDir: values['data-dir'],
    memoryBytes: values['memory-bytes'] === undefined ? undefined : number(values['memory-bytes']),
  })
  warnOfKeptSettings(cluster, configs, profile)
  warnOfFewBrokers(cluster)
  const topics = topicsOf(plan?.topics, values.topic)
  // A topic that can't be described yet must not stop the start.
  if (values['data-dir']) await warnOfKeptTopics(cluster, topics).catch(() => {})
  const loadedTopics = new Set()
  const loaded =
    snapshot &&
    (await snapshot.restore(cluster, { onProgress: ({ topic }) => loadedTopics.add(topic) }).catch(unlessLoaded))
  const addresses = await listen(cluster)
  const hasQueues = [own, ...services].some((ports) => hasPorts(ports))
  const isWithoutGuest = omitsGuest(described, definitions)
  const keepsUsers = isWithoutGuest && (await hasJournal(cluster))
  const queues = hasQueues ? await startQueues(cluster, definitions) : undefined
  const afterReset = async () => queues && isWithoutGuest && deleteGuest(queues)
  if (!keepsUsers) await afterReset()
  const { urls, services: opened } = queues
    ? await serveQueues(queues, inspectorLinkOf(cluster))
    : { urls: {}, services: [] }
  const ofServices = services.map(({ name }, at) => ({ name, urls: opened[at] }))
  cluster.on('event', (event) => {
    // The package itself warns of storage.
    if (event.type === 'workerState' && event.facts.state === 'crashed' && !isOfStorage(event.facts.coded))
      console.error(`tabmq: broker ${event.broker} has crashed: ${event.facts.reason}`)
  })
  const controlUrl =
    controlPort === null
      ? null
      : await openControlPort(
          controlRoutes(cluster, { addresses, urls, services: ofServices, snapshot, queues, afterReset }),
          {
            port: controlPort,
            ...security,
          },
        ).catch((error) => Promise.reject(Object.assign(error, { option: 'controlPort' })))
  addresses?.forEach((address, at) => console.log(`broker ${at + 1} is at ${address}`))
  for (const line of addresses ? listenerLines(addresses) : []) console.log(line)
  printQueueUrls(urls)
  if (controlUrl) console.log(`the control port is at ${controlUrl}`)
  if (loaded)
    console.log(`loaded ${load} (topics: ${loaded.topics}, records: ${loaded.records}, groups: ${loaded.groups})`)
  if (loaded && loadedTopics.has(JOURNAL_TOPIC))
    console.log(
      `loaded the durable queues and their persistent messages${hasQueues ? '' : ' (to reach them, add --amqp-port 5672)'}`,
    )
  if (ui) console.log(`the page is at ${await cluster.ui()}`)
  for (const line of plan ? serviceLines(plan, ofServices) : []) console.log(line)
  const kcat = kcatHint(addresses, cluster.settings?.config ?? {}, topics)
  const forQueues = [own, ...services].filter((ports) => hasPorts(ports))
  const forKafka = Object.values(addresses?.protocols ?? {}).map((one) => ({ tls: hasTls(one), users: hasLogin(one) }))
  const open = [...forKafka, ...forQueues]
  if (security.users && !open.some(({ users }) => users))
    console.warn('tabmq: clients need no login in spite of --user, because no listener has SASL')
  if (security.tls && !open.some(({ tls }) => tls))
    console.warn('tabmq: clients need no TLS in spite of --tls-cert, because no listener has SSL')
  // Their commands log in as guest, without TLS.
  const toTry = securityHint(forQueues) || isWithoutGuest ? '' : queueHint(urls)
  console.log(`ready\n\n${toTry}${kcat}${securityHint(open)}Ctrl-C ends the cluster.`)
}

/** A data folder has the snapshot's topics from its first start. @param {unknown} error */
function unlessLoaded(error) {
  if (!values['data-dir'] || !(error instanceof TabmqSnapshotError) || error.why !== 'topicsExist') throw error
  console.warn(
    `tabmq: ${load} is not loaded, because the data folder already has these topics: ${error.names.join(', ')}`,
  )
  return null
}

/** @param {string} journal */
async function runOnJournal(journal) {
  if (!journal.split(',').every((address) => placeAt(address.trim())))
    refuse('--journal: must be the address of a Kafka broker, such as localhost:9092. See npx tabmq --help', 2)
  const withoutLogin = [
    ...(own.stompDialect === 'rabbitmq' ? [] : ['stomp-port', 'stomp-ws-port']),
    'openwire-port',
  ].find((option) => option in values)
  if (withoutLogin && !security.users && !isLoopback(host))
    refuse(`--${withoutLogin}: asks for no password, so with --journal it can't be opened on ${host}`, 2)
  const timeout = values['journal-session-timeout']
  const sessionTimeout = timeout === undefined ? undefined : number(timeout)
  if (sessionTimeout !== undefined && !(sessionTimeout >= 500 && sessionTimeout <= 1800000))
    refuse('--journal-session-timeout: must be a whole number from 500 to 1800000. See npx tabmq --help', 2)
  const command = new JournalCommand({
    journal,
    access: {
      ssl: values['journal-tls'],
      sasl: saslOf(values['journal-user'], values['journal-mechanism'], 'journal-'),
    },
    standby: values.standby ?? false,
    sessionTimeout,
    definitions: definitions[0],
    ports: { host, origins: values.origin, ...own },
    refusesGuest: !security.users && !isLoopback(host),
    hint: (urls) => securityHint([security]) || queueHint(urls),
  })
  closeQueues = () => command.stop()
  await command.start()
}

/**
 * Opens the queue server's ports.
 * @param {import('../../amqp.js').Queues} queues @param {Parameters<typeof openQueuePorts>[2]} [inspector]
 */
async function serveQueues(queues, inspector) {
  const ports = await openQueuePorts(queues, { host, origins: values.origin, ...own, services }, inspector)
  closeQueues = () => queues.close().finally(ports.close)
  return ports
}
