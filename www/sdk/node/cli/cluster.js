// `npx tabmq` without a command: a cluster on this machine, until Ctrl-C.
import { readFileSync } from 'node:fs'
import { TabmqFileError, TabmqSnapshotError, createCluster } from '../../index.js'
import { JOURNAL_TOPIC, NAMES_IN_FILES, isOfStorage, placeAt } from '../../base/index.js'
import { publishedPort } from '../ports/kafka/advertised.js'
import {
  FOR_PAGES,
  FOR_QUEUES,
  endWhenAsked,
  flagOf,
  number,
  portOf,
  printQueueUrls,
  queueHint,
  queuePortsOf,
  read,
  refuse,
} from './arguments.js'
import { readDefinitions, refuseOpenGuest, startQueues } from './queues.js'
import { configOf, contentsOf, securityOf, warnOfFewBrokers, warnOfKeptSettings } from './settings.js'
import { configNamed } from '../config/configs.js'
import { openControlPort } from './control/port.js'
import { controlRoutes } from './control/routes.js'
import { isLoopback } from '../ports/hosts.js'
import { saslOf } from './login-flags.js'
import { openQueuePorts } from '../ports/queues/queue-ports.js'

const HELP = `A Kafka-compatible cluster on this machine. Without --data-dir its data is in memory, and ends with it.

    npx tabmq [options]

    --brokers N        how many brokers, 1 to 9 (default 1)
    --port P           the port of the first broker; the others get the next ones (default 9092; 0: free ports)
    --host ADDRESS     the address to listen on (default 127.0.0.1, which only this machine reaches)
    --profile NAME     kafka (default): Kafka's defaults; lab: short timeouts
    --config K=V       a config of all brokers, with Kafka's name; can be repeated. A new topic has one replica, unless you
                       set default.replication.factor=3
    --config-file FILE the same from a server.properties, or from the KAFKA_... lines of a compose file; can be repeated
    --unset-config NAME
                       removes a config that the data folder has kept from an earlier start; can be repeated
    --topic NAME[:PARTITIONS[:REPLICAS]]
                       a topic that is there from the start, such as orders:3; can be repeated
    --data-dir DIR     keeps the data in this folder
    --memory-bytes N   without --data-dir, a broker refuses records when it stores so many bytes
    --advertise HOST[:PORT]
                       the address that clients are given, for those in a container or behind a proxy; once, or once for
                       each broker
    --user NAME:PASSWORD
                       all ports ask for a login, Kafka's with SASL PLAIN or SCRAM; can be repeated
    --tls-cert FILE    all ports speak TLS, with this certificate (PEM)
    --tls-key FILE     and this key
    --control-port P   an HTTP API for tests: reset, snapshots, crashes and errors on demand; only this machine reaches it
    --ui               serves a page with your app's traffic, and the cluster's topics and queues
    --load FILE        begins with the topics, groups and queues of a snapshot, or of a cluster that the page has exported
    --version          prints the version
    --help             prints this

For RabbitMQ's clients, as guest with the password guest unless there is --user:

    --amqp-port P      the port for AMQP 0-9-1, such as 5672
    --management-port P
                       the port of the management API, such as 15672; only this machine reaches it
    --definitions FILE begins with the exchanges, queues, bindings, users and policies of RabbitMQ's definitions.json
    --journal ADDRESS  starts no brokers, and stores the queues in the Kafka cluster at HOST:PORT[,HOST:PORT]
                       (with these two, --amqp-port is 5672 by default)
    --journal-tls      connects to that cluster with TLS
    --journal-user NAME[:PASSWORD]
                       logs in there. Without PASSWORD, it is read from the environment variable TABMQ_JOURNAL_PASSWORD
    --journal-mechanism NAME
                       of that login: plain, scram-sha-256 (default) or scram-sha-512

For ActiveMQ's clients, on the same queues, and without a password unless there is --user:

    --stomp-port P     the port for STOMP 1.0 to 1.2, such as 61613
    --stomp-ws-port P  the port for STOMP over WebSocket, such as 61614
    --openwire-port P  the port for OpenWire, which the JMS client speaks, such as 61616
    --origin URL       a site whose pages may use the WebSocket, such as https://example.com; can be repeated. Pages that
                       come from this machine (http://localhost:5173) always may

Two commands connect a page with the world outside it; add --help to each:

    npx tabmq attach   lets clients on this machine reach a cluster that runs in a page
    npx tabmq pipe     lets a page reach a Kafka cluster

If a data folder does not open:

    npx tabmq salvage DIR OUT.zip
                       writes what is readable into a snapshot, and lists what is missing
`

const OPTIONS = /** @type {const} */ ({
  brokers: { type: 'string' },
  port: { type: 'string' },
  host: { type: 'string' },
  profile: { type: 'string' },
  config: { type: 'string', multiple: true },
  'config-file': { type: 'string', multiple: true },
  'unset-config': { type: 'string', multiple: true },
  topic: { type: 'string', multiple: true },
  'data-dir': { type: 'string' },
  'memory-bytes': { type: 'string' },
  advertise: { type: 'string', multiple: true },
  user: { type: 'string', multiple: true },
  'tls-cert': { type: 'string' },
  'tls-key': { type: 'string' },
  'control-port': { type: 'string' },
  ui: { type: 'boolean' },
  load: { type: 'string' },
  ...FOR_QUEUES,
  origin: FOR_PAGES.origin,
  definitions: { type: 'string' },
  journal: { type: 'string' },
  'journal-tls': { type: 'boolean' },
  'journal-user': { type: 'string' },
  'journal-mechanism': { type: 'string' },
  version: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
})

/** The options that mean nothing with --journal. */
const FOR_BROKERS = [
  'brokers',
  'port',
  'profile',
  'config',
  'config-file',
  'unset-config',
  'topic',
  'data-dir',
  'memory-bytes',
  'advertise',
  'control-port',
  'ui',
  'load',
]
/** The flags whose names are not those of the package's options. @type {Record<string, string>} */
const FLAGS = { topics: '--topic', users: '--user', tls: '--tls-cert and --tls-key' }
const KAFKA_PORT = 9092
const AMQP_PORT = 5672
/** For ports that are opened only to see whether they are free. @type {import('../../net/queue-tunnel.js').QueueServer} */
const NO_SERVER = {
  connect() {
    throw new Error('The queue server is starting.')
  },
  request: () => Promise.reject(new Error('The queue server is starting.')),
}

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
const { configs, namesInFiles } = configOf(values)
const security = securityOf(values)
const controlPort =
  'control-port' in values ? portOf(String(values['control-port']), 'control-port', 'npx tabmq') : null

/** The file to load, read before anything starts. */
const snapshot = load === undefined ? null : contentsOf('--load', load, Infinity)

const definitions = values.definitions === undefined ? undefined : readDefinitions(values.definitions)
const queuePorts = queuePortsOf(values, 'npx tabmq')
if (definitions || journal !== undefined) queuePorts.amqpPort ??= AMQP_PORT
if (values.origin && queuePorts.stompWsPort === undefined)
  console.warn('tabmq: --origin has no effect without --stomp-ws-port')

/** Closes the queue server's connections with a reason, and commits their acks. @type {(() => Promise<unknown>) | undefined} */
let closeQueues
endWhenAsked(() => closeQueues?.())
try {
  await (journal === undefined ? runCluster() : runOnJournal(journal))
} catch (error) {
  if (error.name === 'TabmqOptionError')
    refuse(
      `${error.message.replace(/^\w+/, (/** @type {string} */ name) => FLAGS[name] ?? flagOf(name)).replace(/\.$/, '')}. See npx tabmq --help`,
      2,
    )
  if (error instanceof TabmqSnapshotError || error instanceof TabmqFileError)
    refuse(`--load: ${load}: ${error.message}`, 2)
  // A broker's own words about its configs.
  const [, config] = /(?:^|: )(Unknown config.*|Invalid value.*)$/s.exec(error.message) ?? []
  if (config)
    refuse(
      `${['--config', '--config-file'].filter((flag) => flag.slice(2) in values).join(' or ') || '--config'}: ${config}`,
      2,
    )
  refuse(error.name === 'TabmqListenError' ? `${error.message} (${flagOf(error.option)})` : error.message, 1)
}

async function runCluster() {
  const needless = Object.keys(values).find((option) => option.startsWith('journal-'))
  if (needless) refuse(`--${needless}: needs --journal`, 2)
  const cluster = await createCluster({
    brokers: brokers === undefined ? undefined : number(brokers),
    profile: /** @type {any} */ (profile),
    config: configs,
    ...{ [NAMES_IN_FILES]: namesInFiles },
    topics: values.topic,
    dataDir: values['data-dir'],
    memoryBytes: values['memory-bytes'] === undefined ? undefined : number(values['memory-bytes']),
  })
  warnOfKeptSettings(cluster, configs, profile)
  warnOfFewBrokers(cluster)
  const loadedTopics = new Set()
  const loaded =
    snapshot &&
    (await cluster.restore(snapshot, { onProgress: ({ topic }) => loadedTopics.add(topic) }).catch(unlessLoaded))
  const named = Object.fromEntries(Object.entries(configs).map(([name, value]) => [configNamed(name), value]))
  const advertise = values.advertise?.flatMap((list) => list.split(','))
  const addresses = await cluster.listen({
    port: port === undefined ? (publishedPort(named) ?? KAFKA_PORT) : number(port),
    host,
    advertise: advertise?.length === 1 ? advertise[0] : advertise,
    ...security,
  })
  const hasQueues = Object.values(queuePorts).some((given) => given !== undefined)
  const queues = hasQueues ? await startQueues(cluster, definitions) : undefined
  const urls = queues ? await serveQueues(queues) : {}
  cluster.on('event', (event) => {
    // The package itself warns of storage.
    if (event.type === 'workerState' && event.facts.state === 'crashed' && !isOfStorage(event.facts.coded))
      console.error(`tabmq: broker ${event.broker} has crashed: ${event.facts.reason}`)
  })
  const controlUrl =
    controlPort === null
      ? null
      : await openControlPort(controlRoutes(cluster, { addresses, urls, snapshot, queues }), {
          port: controlPort,
          ...security,
        }).catch((error) => Promise.reject(Object.assign(error, { option: 'controlPort' })))
  addresses.forEach((address, at) => console.log(`broker ${at + 1} is at ${address}`))
  printQueueUrls(urls)
  if (controlUrl) console.log(`the control port is at ${controlUrl}`)
  if (loaded)
    console.log(`loaded ${load} (topics: ${loaded.topics}, records: ${loaded.records}, groups: ${loaded.groups})`)
  if (loaded && loadedTopics.has(JOURNAL_TOPIC))
    console.log(
      `loaded the durable queues and their persistent messages${hasQueues ? '' : ' (to reach them, add --amqp-port 5672)'}`,
    )
  if (ui) console.log(`the page is at ${await cluster.ui()}`)
  const kcat = `Try it with kcat, in another terminal:
    echo hello | kcat -b ${addresses[0]} -P -t greetings
    kcat -b ${addresses[0]} -C -t greetings -e
`
  console.log(`ready\n\n${hint(queueHint(urls) + kcat)}Ctrl-C ends the cluster.`)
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
  const needless = FOR_BROKERS.find((option) => option in values)
  if (needless) refuse(`--${needless}: can't be used with --journal, which starts no brokers`, 2)
  if (!journal.split(',').every((address) => placeAt(address.trim())))
    refuse('--journal: must be the address of a Kafka broker, such as localhost:9092. See npx tabmq --help', 2)
  const withoutLogin = ['stomp-port', 'stomp-ws-port', 'openwire-port'].find((option) => option in values)
  if (withoutLogin && !security.users && !isLoopback(host))
    refuse(`--${withoutLogin}: asks for no password, so with --journal it can't be opened on ${host}`, 2)
  // Before the server starts, which fences the one that has the journal: a second start by mistake must not end the first.
  const probe = await openQueuePorts(NO_SERVER, { host, ...security, ...queuePorts })
  await probe.close()
  const sasl = saslOf(values['journal-user'], values['journal-mechanism'], 'journal-')
  const queues = await startQueues({ journal, ssl: values['journal-tls'], sasl }, definitions).catch((error) =>
    refuse(`${error.message} (--journal)`, 1),
  )
  if (!security.users) await refuseOpenGuest(queues, host)
  const urls = await serveQueues(queues)
  printQueueUrls(urls)
  console.log(`the journal is the topic __queues at ${journal}
ready

${hint(queueHint(urls))}Ctrl-C ends the queue server. Its durable queues stay in the journal.`)
}

/** The commands to try have neither a login nor TLS. @param {string} commands */
function hint(commands) {
  const needs = [security.tls && 'TLS', security.users && 'a login'].filter(Boolean)
  return needs.length > 0 ? `Clients need ${needs.join(' and ')}: see LOGINS.md in the package.\n` : commands
}

/** Opens the ports, and resolves with their URLs. @param {import('../../amqp.js').Queues} queues */
async function serveQueues(queues) {
  const ports = await openQueuePorts(queues, { host, origins: values.origin, ...security, ...queuePorts })
  closeQueues = () => queues.close().finally(ports.close)
  return ports.urls
}
