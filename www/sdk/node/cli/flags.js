// The commands and their flags. The parser, `--help` and docs/reference/cli.md all use these tables.
// After a change, run `UPDATE_DOCS=1 node --test tests/docs/cli.test.mjs`.
import { TOOLS, help, login, mechanism, repeated, single, toggle, under } from '../../tools/index.js'

const host = single('ADDRESS', 'The address to listen on. The default, 127.0.0.1 with ::1, admits only this machine.')
const port = single(
  'PORT',
  "The first broker's port (default: 9092). The other brokers get the next ports. Use 0 for free ports.",
)
const origin = repeated(
  'URL',
  'Accepts requests from the pages of a site, such as `https://example.com`. Pages from localhost are always accepted.',
)

const FOR_PAGES = {
  host,
  'page-port': single('PORT', 'The port that pages connect to (default: a free port).'),
  origin,
  help,
}

const FOR_QUEUES = {
  'amqp-port': under(
    'RabbitMQ and ActiveMQ clients',
    single(
      'PORT',
      'Opens a port for AMQP 0-9-1 and 1.0, such as 5672. The default user is `guest`, with the password `guest`.',
    ),
  ),
  'management-port': single('PORT', 'Opens a port for the management API, such as 15672, on localhost only.'),
  'stomp-port': single('PORT', 'Opens a port for STOMP, such as 61613.'),
  'stomp-ws-port': single('PORT', 'Opens a port for STOMP over WebSocket, such as 61614.'),
  'stomp-dialect': single(
    'NAME',
    'Selects the destinations, headers and logins of `activemq` (default) or `rabbitmq` for STOMP.',
  ),
  'openwire-port': single('PORT', "Opens a port for ActiveMQ's JMS client, such as 61616."),
  'activemq-amqp-port': single(
    'PORT',
    "Opens a port for AMQP 1.0 in ActiveMQ's dialect, as Qpid JMS speaks it, such as 5673.",
  ),
}

const STOPPED = 'The command was asked to stop.'
const INVALID = 'An argument is invalid.'

export const ATTACH = {
  summary: 'Lets Kafka, RabbitMQ and ActiveMQ clients use a cluster that runs in a browser tab.',
  usage: 'npx tabmq attach [options]',
  details: 'The command prints an address. Enter it in the page, or pass it to `cluster.attach(url)`.',
  flags: { port, ...FOR_PAGES, ...FOR_QUEUES },
  exits: { 0: STOPPED, 1: "A port can't be opened.", 2: INVALID },
}

export const PIPE = {
  summary: 'Lets web pages use an existing Kafka cluster.',
  usage: 'npx tabmq pipe --to HOST:PORT [options]',
  details: 'The command prints an address to pass to `connectKafka({ url })`.',
  flags: {
    to: single('HOST:PORT', 'One or more brokers of the cluster, separated by commas.'),
    tls: toggle('Connects to the brokers with TLS.'),
    user: login('Logs in on behalf of all pages that connect.', 'TABMQ_PASSWORD'),
    mechanism,
    ui: toggle("Serves a page that shows the cluster's topics, records, groups and brokers."),
    ...FOR_PAGES,
  },
  exits: { 0: STOPPED, 1: "No broker answers, the login fails, or the port can't be opened.", 2: INVALID },
}

export const MIGRATE = {
  summary: 'Copies topics, committed offsets and queues to Apache Kafka or RabbitMQ, and verifies the copy.',
  usage: 'npx tabmq migrate SOURCE --to TARGET [options]',
  details:
    "`SOURCE` is a data folder, a snapshot file, or the `HOST:PORT` of a running tabmq. The command does not change the source's data, and overwrites nothing on the target. Run it again to resume, or to copy what is new.",
  flags: {
    to: repeated(
      'TARGET',
      "Kafka's brokers as `HOST:PORT[,HOST:PORT]`, or RabbitMQ as an `amqp://` or `amqps://` URL. You can name one of each. Without RabbitMQ, Kafka also gets the queues' journal. If the URL has a user but no password, the password is read from `TABMQ_AMQP_PASSWORD`.",
    ),
    'dry-run': toggle('Prints the plan with the conflicts and missing permissions that it finds, and writes nothing.'),
    json: toggle('Prints only the report, as JSON. Long lists are not shortened.'),
    help,

    topic: under(
      'What to copy',
      repeated('NAME', 'Copies only this topic. The queues are then skipped, unless RabbitMQ is a target.'),
    ),
    queues: toggle('Copies the queues even with `--topic`.'),
    group: repeated('NAME', 'Copies the offsets of only this group.'),
    'no-topics': toggle('Skips the topics.'),
    'no-groups': toggle('Skips the groups.'),
    'no-queues': toggle('Skips the queues.'),
    'replication-factor': single(
      'N',
      'The replication factor of new topics (default: 3, or the number of brokers if the target has fewer).',
    ),
    'allow-loss': toggle("Continues even if some messages, offsets or configs can't be copied. The plan lists them."),

    user: under('Connecting to the target', login('Logs in to Kafka.', 'TABMQ_PASSWORD')),
    mechanism,
    tls: toggle('Connects to Kafka with TLS.'),
    ca: single('FILE', 'Trusts this PEM certificate for Kafka and RabbitMQ. Implies `--tls`.'),
    'no-tls': toggle('Connects to Kafka without TLS. Use it if `--ca` is only for RabbitMQ.'),
    'management-url': single(
      'URL',
      "RabbitMQ's management API, or `none`. If AMQP uses its standard port, the default is the API's standard port. If the URL has a user but no password, it is read from `TABMQ_MANAGEMENT_PASSWORD`.",
    ),

    'source-user': under('Connecting to a running source', login('Logs in to the source.', 'TABMQ_SOURCE_PASSWORD')),
    'source-mechanism': mechanism,
    'source-tls': toggle('Connects to the source with TLS.'),
    'source-ca': single('FILE', 'Trusts this PEM certificate for the source. Implies `--source-tls`.'),
    'source-management-url': single(
      'URL',
      "The source's management API, with an administrator's name. The password is read from `TABMQ_SOURCE_MANAGEMENT_PASSWORD`. It is used to find transient messages and non-durable queues, which only RabbitMQ can receive. Without it, copying queues needs `--allow-loss`.",
    ),
  },
  exits: {
    0: 'The migration succeeded, or the plan of a dry run can run. If the source was still in use, the last line asks for another run.',
    1: 'The migration failed. Fix the cause, and run the command again.',
    2: INVALID,
    3: 'The plan has conflicts, lacks permissions, or needs `--allow-loss`. Nothing was written.',
    '130, 143': 'The command was interrupted by Ctrl-C or SIGTERM.',
  },
}

export const SALVAGE = {
  summary: 'Saves what is readable in a damaged data folder as a snapshot, and lists what is missing.',
  usage: 'npx tabmq salvage DIR OUT.zip',
  details:
    '`DIR` is the data folder of a stopped cluster, and is not changed. `OUT.zip` must be a new file outside it.',
  flags: { help },
  exits: {
    0: 'Nothing is missing.',
    1: 'The command failed, and saved nothing.',
    2: INVALID,
    3: 'The snapshot was saved, but may be incomplete.',
  },
}

export const ACCEPT_LOSS = {
  summary: 'Accepts the data loss that a cluster has reported, so that it counts as healthy again.',
  usage: 'npx tabmq accept-loss DIR',
  details:
    '`DIR` is the data folder of a stopped cluster. No record is changed. If the cluster is running, send `POST /accept-loss` to its control port instead.',
  flags: { help },
  exits: {
    0: 'The loss is accepted, or none was reported.',
    1: "The data folder is in use, or can't be opened.",
    2: INVALID,
  },
}

export const CLUSTER = {
  summary: 'Starts a Kafka-compatible cluster, with optional ports for RabbitMQ and ActiveMQ clients.',
  usage: 'npx tabmq [options]',
  details:
    'Without `--data-dir`, or a volume or `log.dirs` in `--config-file`, the data is kept in memory and is lost when the command stops. By default, Kafka and ActiveMQ clients need no password.',
  flags: {
    brokers: single(
      'N',
      'The number of brokers, from 1 to 9 (default: 1, or the number in the data folder or compose file).',
    ),
    topic: repeated(
      'NAME[:PARTITIONS[:REPLICAS]][:compact]',
      'Creates a topic, such as `orders:3`, or adds the partitions and the policy that it lacks.',
    ),
    ui: toggle(
      "Serves a page that shows your app's traffic, topics and queues. It uses a token in its address instead of a login, and has no TLS.",
    ),
    'registry-port': single('PORT', "Opens a port for the schema registry, such as 8081. It has Confluent's API."),
    'control-port': single(
      'PORT',
      'Opens an HTTP API for health checks, resets, snapshots and fault injection, on localhost only.',
    ),
    'exit-with-stdin': toggle(
      'Ends the command when its standard input closes. If a test starts it with a pipe as input, it then ends even if the test is killed.',
    ),
    version: { ...toggle('Prints the version.'), short: 'v' },
    help,

    'data-dir': under(
      'Data',
      single(
        'DIR',
        'Stores the data in this folder (default: `.tabmq/` beside a `--config-file` that has a data volume or `log.dirs`).',
      ),
    ),
    'memory-bytes': single('N', 'In memory, a broker refuses new records once it stores this many bytes.'),
    load: single(
      'FILE',
      "Loads a snapshot's topics, groups and queues. A data folder loads each file once. If it already has one of the topics, the command fails.",
    ),
    'cluster-id': single('ID', "The cluster's id (default: a random id). A data folder with another id is refused."),

    config: under(
      'Configs',
      repeated(
        'NAME=VALUE',
        'Sets a config on all brokers. For example, new topics have one replica unless you set `default.replication.factor=3`.',
      ),
    ),
    'config-file': repeated(
      'FILE',
      'Starts the brokers of a compose file or its folder, or reads the configs in a `server.properties` or env file. Other flags override the file.',
    ),
    'compose-profile': repeated('NAME', 'Activates a profile of the compose file (default: `COMPOSE_PROFILES`).'),
    'unset-config': repeated('NAME', 'Removes a config that the data folder has kept from an earlier start.'),
    profile: single(
      'NAME',
      "Use `kafka` (default) for Kafka's timeouts, `lab` for short ones, or `test` for quick tests of unmodified apps.",
    ),
    'kafka-version': single(
      'VERSION',
      "Uses the defaults of this version of Kafka, such as `3` or `3.9.1` (default: that of the compose file's image, or 4).",
    ),
    'rabbitmq-version': single(
      'VERSION',
      "Follows this version of RabbitMQ, such as `3` or `3.13.7` (default: that of the compose file's image, or 4).",
    ),

    port: under('Network and access', port),
    host,
    advertise: repeated(
      'HOST[:PORT]',
      'The address that brokers give to clients, for clients in a container or behind a proxy. Pass it once, or once per broker.',
    ),
    listener: repeated(
      '[NAME=]PROTOCOL:PORT[@HOST[:PORT]]',
      'Opens a listener on every broker, instead of `--port` and `--advertise`. The protocol is `PLAINTEXT`, `SSL`, `SASL_PLAINTEXT` or `SASL_SSL`. The advertised address follows the `@`.',
    ),
    user: repeated(
      'NAME[:PASSWORD]',
      'Adds a user, and requires clients to log in. A listener that you define as `PLAINTEXT` or `SSL` can still be open without a login. If you omit the password, it is read from `TABMQ_PASSWORD`.',
    ),
    'tls-cert': single(
      'FILE',
      'Enables TLS with this PEM certificate. A listener that you define as `PLAINTEXT` or `SASL_PLAINTEXT` can still be unencrypted.',
    ),
    'tls-key': single('FILE', "The certificate's private key, in PEM format."),
    'insecure-ports': toggle(
      "Opens ports even if tabmq can't enforce the login, TLS or access rules of a config file or a snapshot. Only this machine can reach them.",
    ),

    ...FOR_QUEUES,
    origin,
    definitions: single(
      'FILE',
      "Loads the exchanges, queues, bindings, users and policies in RabbitMQ's `definitions.json`. `--amqp-port` then defaults to 5672.",
    ),

    journal: under(
      'Queues on an existing Kafka cluster',
      single(
        'HOST:PORT[,HOST:PORT]',
        'Stores the queues in this Kafka cluster, and starts no brokers. `--amqp-port` then defaults to 5672.',
      ),
    ),
    'journal-tls': toggle('Connects to that cluster with TLS.'),
    'journal-user': login('Logs in to that cluster.', 'TABMQ_JOURNAL_PASSWORD'),
    'journal-mechanism': mechanism,
    standby: toggle(
      'Waits with closed ports until the active queue server stops, and then takes over. Without this flag, a new server takes over at once.',
    ),
    'journal-session-timeout': single(
      'MS',
      'A standby takes over after this long without a heartbeat from this server (default: 6000).',
    ),
  },
  exits: {
    0: STOPPED,
    1: 'The command failed, for example because a port is in use or its data files were deleted. With `--journal`, the queue server may have failed or been replaced.',
    2: 'A flag, a config or an input file is invalid.',
  },
  commands: { ...TOOLS, attach: ATTACH, pipe: PIPE, migrate: MIGRATE, salvage: SALVAGE, 'accept-loss': ACCEPT_LOSS },
}

/** The options that mean nothing with --journal. */
export const FOR_BROKERS = [
  'brokers',
  'port',
  'profile',
  'kafka-version',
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
  'registry-port',
  'ui',
  'load',
]
