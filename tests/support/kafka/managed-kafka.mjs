// Runs Apache Kafka as a managed service does, until the end of a test: logins, ACLs, a topic policy and unusual
// defaults.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { createInterface } from 'node:readline'
import kafkajsPackage from 'kafkajs'
import { defer, freePorts, fromRoot, kafkajs } from '../node.mjs'

const { AclOperationTypes, AclPermissionTypes, AclResourceTypes, ResourcePatternTypes } = kafkajsPackage

/**
 * Operations on one resource, such as `{ topic: 'orders', allow: ['Read', 'DescribeConfigs']
 * }`. The name `*` stands for all resources, and `orders.*` for those with the prefix `orders.`.
 * @typedef {object} Permission
 * @property {string} [topic]
 * @property {string} [group]
 * @property {string} [transactionalId]
 * @property {true} [cluster]
 * @property {string[]} allow
 */

/** Each differs from tabmq's default, so that a copy which relies on the target's defaults goes wrong. */
const DEFAULTS = [
  'auto.create.topics.enable=false',
  'num.partitions=5',
  'log.retention.ms=3600000',
  'log.retention.check.interval.ms=1000',
  'log.initial.task.delay.ms=1000',
  'log.message.timestamp.type=LogAppendTime',
  'message.max.bytes=262144',
  'compression.type=gzip',
]
/** Optimizing the code would take longer than most tests run. */
const JAVA_FLAGS = '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Xms512m -XX:-UsePerfData'

/** @param {string} username */
const sasl = (username) => ({
  mechanism: /** @type {const} */ ('scram-sha-256'),
  username,
  password: `secret-of-${username}`,
})

/**
 * Resolves with null if Kafka is not to be had here. The user `admin` may do everything, and the others only what they
 * are granted. tests/clients/kafka/java/Managed.java has the topic policy.
 * @param {import('node:test').TestContext} t
 * @param {{ brokers?: number, users?: string[], configs?: string[] }} [options] configs: `name=value`, which win over
 *   ours
 */
export async function startManagedKafka(t, { brokers: count = 1, users = ['app', 'migrator'], configs = [] } = {}) {
  const port = await freePorts(1 + 2 * count)
  const logins = ['admin', ...users].flatMap((name) =>
    [256, 512].map((bits) => `--add-scram=SCRAM-SHA-${bits}=[name=${name},password=${sasl(name).password}]`),
  )
  const cluster = await launch(t, port, [String(count), ...logins, ...DEFAULTS, ...configs])
  if (!cluster) return null

  /** @param {number} first */
  const addresses = (first) => Array.from({ length: count }, (_, at) => `127.0.0.1:${first + 2 * at}`)
  const brokers = addresses(port + 1)
  /**
   * @param {string} user
   * @param {Partial<import('kafkajs').KafkaConfig>} [options]
   */
  const client = (user, options) => kafkajs(brokers, { sasl: sasl(user), ...options })
  const admin = client('admin').admin()
  await admin.connect()
  defer(t, () => admin.disconnect())

  /** @type {Set<string>} */
  const granted = new Set()
  return {
    /** The addresses for clients, who log in with SCRAM-SHA-256 or SCRAM-SHA-512. Broker 1 is the first. */
    brokers,
    /** The addresses that the brokers use among themselves, which need neither a login nor ACLs. */
    open: addresses(port + 2),
    /** A user's `sasl` option, for kafkajs and connectKafka. */
    sasl,
    /** kafkajs, logged in as a user. */
    kafkajs: client,
    /** kafkajs's admin client, connected as `admin`. */
    admin,
    /** What the brokers have denied so far, such as `app READ GROUP billing`. */
    denied: cluster.denied,
    /**
     * Resolves when all brokers apply the ACLs.
     * @param {string} user
     * @param {Permission[]} permissions
     */
    async grant(user, ...permissions) {
      const acl = permissions.flatMap((permission) => aclsOf(user, permission))
      await admin.createAcls({ acl })
      for (const entry of acl) granted.add(JSON.stringify(entry))
      await cluster.order(`acls ${granted.size}`)
    },
    /**
     * Takes back what `grant` gave, or else all of a user's ACLs.
     * @param {string} user
     * @param {Permission[]} permissions
     */
    async revoke(user, ...permissions) {
      const filters = permissions.length
        ? permissions.flatMap((permission) => aclsOf(user, permission))
        : [...granted].map((entry) => JSON.parse(entry)).filter(({ principal }) => principal === `User:${user}`)
      if (filters.length > 0) await admin.deleteAcls({ filters })
      for (const entry of filters) granted.delete(JSON.stringify(entry))
      await cluster.order(`acls ${granted.size}`)
    },
    /**
     * Shuts a broker down, and starts it again once its session of 9 s has ended.
     * @param {number} id from 1
     * @param {() => unknown} [whileDown]
     */
    async restart(id, whileDown) {
      await cluster.order(`stop ${id}`)
      await whileDown?.()
      await cluster.order(`start ${id}`)
    },
  }
}

/**
 * @param {string} user
 * @param {Permission} permission
 * @returns {import('kafkajs').AclEntry[]}
 */
function aclsOf(user, { allow, ...resource }) {
  const [[type, value]] = Object.entries(resource)
  const name = value === true ? 'kafka-cluster' : value
  const isPrefix = name.length > 1 && name.endsWith('*')
  /**
   * @param {object} constants
   * @param {string} word such as `DescribeConfigs`, for DESCRIBE_CONFIGS
   */
  const constant = (constants, word) => {
    const found = Object.entries(constants).find(([key]) => key.replaceAll('_', '') === word.toUpperCase())
    if (!found) throw new Error(`ACLs know no ${word}`)
    return found[1]
  }
  return allow.map((operation) => ({
    resourceType: constant(AclResourceTypes, type),
    resourceName: isPrefix ? name.slice(0, -1) : name,
    resourcePatternType: isPrefix ? ResourcePatternTypes.PREFIXED : ResourcePatternTypes.LITERAL,
    principal: `User:${user}`,
    host: '*',
    operation: constant(AclOperationTypes, operation),
    permissionType: AclPermissionTypes.ALLOW,
  }))
}

/**
 * Runs Managed.java, and waits until the cluster is up.
 * @param {import('node:test').TestContext} t
 * @param {number} port
 * @param {string[]} args
 */
async function launch(t, port, args) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-kafka-'))
  const child = spawn(fromRoot('scripts/unix/kafka-tools.sh'), ['Managed.java', String(port), folder, ...args], {
    env: { JAVA_FLAGS, ...process.env, KAFKA_VERSION: undefined },
  })
  const closed = once(child, 'close')
  defer(t, async () => {
    child.kill('SIGKILL')
    await closed
    await rm(folder, { recursive: true })
  })
  let errors = ''
  child.stderr.on('data', (text) => (errors += text))
  child.stdin.on('error', () => {})
  /** @type {string[]} */
  const denied = []
  /** @type {((line: string) => void)[]} */
  const waiting = []
  createInterface(child.stdout).on('line', (line) => {
    if (line.startsWith('denied ')) denied.push(line.slice('denied '.length))
    else if (line === 'done' || line === 'SKIPPED') waiting.shift()(line)
  })
  /** @returns {Promise<string>} */
  const answer = () =>
    new Promise((resolve, reject) => {
      waiting.push(resolve)
      void closed.then(() => reject(new Error(`Apache Kafka has ended: ${errors}`)))
    })
  if ((await answer()) === 'SKIPPED') {
    await closed
    t.diagnostic(errors)
    return null
  }
  return { denied, order: (/** @type {string} */ line) => (child.stdin.write(`${line}\n`), answer()) }
}
