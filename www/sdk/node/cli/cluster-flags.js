// The flags of `npx tabmq` without a command, and their help.
import { FOR_PAGES, FOR_QUEUES } from './arguments.js'

export const HELP = `A Kafka-compatible cluster on this machine. Without --data-dir its data is in memory, and ends with it.

    npx tabmq [options]

    --brokers N        how many brokers, 1 to 9 (default 1)
    --port P           the port of the first broker; the others get the next ones (default 9092; 0: free ports)
    --host ADDRESS     the address to listen on (default 127.0.0.1, which only this machine reaches)
    --profile NAME     kafka (default): Kafka's defaults; lab: short timeouts
    --config K=V       a config of all brokers, with Kafka's name; can be repeated. A new topic has one replica, unless you
                       set default.replication.factor=3
    --config-file FILE starts the Kafka, RabbitMQ and ActiveMQ services of a compose file, or takes the configs of a
                       server.properties or an env file; can be repeated. Other flags override the file
    --compose-profile NAME
                       also starts the brokers in this profile of the compose file; can be repeated
    --unset-config NAME
                       removes a config that the data folder has kept from an earlier start; can be repeated
    --topic NAME[:PARTITIONS[:REPLICAS]][:compact]
                       a topic that is there from the start, such as orders:3; can be repeated
    --cluster-id ID    the id of a new cluster (default: a random one)
    --data-dir DIR     keeps the data in this folder
    --memory-bytes N   without --data-dir, a broker refuses records when it stores so many bytes
    --advertise HOST[:PORT]
                       the address that clients are given, for those in a container or behind a proxy; once, or once for
                       each broker
    --listener [NAME=]PROTOCOL:PORT[@HOST[:PORT]]
                       a listener of every broker, in place of --port and --advertise; can be repeated. PROTOCOL is
                       PLAINTEXT, SSL, SASL_PLAINTEXT or SASL_SSL, and HOST is the address that its clients are given
    --user NAME[:PASSWORD]
                       all ports ask for a login, Kafka's with SASL PLAIN or SCRAM; can be repeated. Without PASSWORD, it is
                       read from the environment variable TABMQ_PASSWORD
    --tls-cert FILE    all ports speak TLS, with this certificate (PEM)
    --tls-key FILE     and this key
    --insecure-ports   opens the ports of --config-file whose login or TLS tabmq can't enforce, for this machine only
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
    --standby          with --journal: waits with closed ports while another queue server is active, and takes over when
                       that one ends. Without this flag, a new server takes over at once
    --journal-session-timeout MS
                       a standby takes over after so long without a heartbeat of this server (default 6000)

For ActiveMQ's clients, on the same queues, and without a password unless there is --user:

    --stomp-port P     the port for STOMP 1.0 to 1.2, such as 61613
    --stomp-ws-port P  the port for STOMP over WebSocket, such as 61614
    --stomp-dialect NAME
                       activemq (default) or rabbitmq: whose destinations, headers and logins STOMP has
    --openwire-port P  the port for OpenWire, which the JMS client speaks, such as 61616
    --origin URL       a site whose pages may use the WebSocket, such as https://example.com; can be repeated. Pages that
                       come from this machine (http://localhost:5173) always may

Two commands connect a page with the world outside it; add --help to each:

    npx tabmq attach   lets clients on this machine reach a cluster that runs in a page
    npx tabmq pipe     lets a page reach a Kafka cluster

To move to a real cluster:

    npx tabmq migrate SOURCE --to HOST:PORT
                       moves topics, offsets and queues to Apache Kafka or RabbitMQ

If a data folder is damaged:

    npx tabmq salvage DIR OUT.zip
                       writes what is readable into a snapshot, and lists what is missing
    npx tabmq accept-loss DIR
                       ends the reports of the records that it has lost
`

export const OPTIONS = /** @type {const} */ ({
  brokers: { type: 'string' },
  port: { type: 'string' },
  host: { type: 'string' },
  profile: { type: 'string' },
  config: { type: 'string', multiple: true },
  'config-file': { type: 'string', multiple: true },
  'compose-profile': { type: 'string', multiple: true },
  'cluster-id': { type: 'string' },
  listener: { type: 'string', multiple: true },
  'unset-config': { type: 'string', multiple: true },
  topic: { type: 'string', multiple: true },
  'data-dir': { type: 'string' },
  'memory-bytes': { type: 'string' },
  advertise: { type: 'string', multiple: true },
  user: { type: 'string', multiple: true },
  'tls-cert': { type: 'string' },
  'tls-key': { type: 'string' },
  'insecure-ports': { type: 'boolean' },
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
  'journal-session-timeout': { type: 'string' },
  standby: { type: 'boolean' },
  version: { type: 'boolean', short: 'v' },
  help: { type: 'boolean', short: 'h' },
})

/** The options that mean nothing with --journal. */
export const FOR_BROKERS = [
  'brokers',
  'port',
  'profile',
  'config',
  'config-file',
  'compose-profile',
  'cluster-id',
  'listener',
  'unset-config',
  'topic',
  'data-dir',
  'memory-bytes',
  'advertise',
  'insecure-ports',
  'control-port',
  'ui',
  'load',
]
