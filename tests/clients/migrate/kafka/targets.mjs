// The two clusters that the shop is migrated to, behind one interface.
import { startManagedKafka } from '../../../support/kafka/apache.mjs'
import { open } from '../../../support/node.mjs'

/**
 * @typedef {Object} Target
 * @property {(user: 'admin' | 'app' | 'migrator' | 'queues') => import('./apps.mjs').Settings} settingsOf
 * @property {(topic: string, whileDown: () => unknown) => Promise<void>} restartLeader of the topic's first partition
 */

/**
 * Another tabmq, whose defaults are unlike the shop's.
 * @param {import('node:test').TestContext} t
 * @returns {Promise<Target>}
 */
export async function openTabmq(t) {
  const config = {
    'auto.create.topics.enable': false,
    'num.partitions': 5,
    'log.retention.ms': 3_600_000,
    'log.retention.check.interval.ms': 100,
    'log.message.timestamp.type': 'LogAppendTime',
    'message.max.bytes': 262_144,
    'group.initial.rebalance.delay.ms': 0,
  }
  const cluster = await open(t, { brokers: 1, config })
  const brokers = [...(await cluster.listen())]
  return {
    settingsOf: () => ({ brokers }),
    async restartLeader(_, whileDown) {
      await cluster.kill(1)
      await whileDown()
      await cluster.start(1)
    },
  }
}

/**
 * Three brokers of Apache Kafka, or null if it is not to be had here. Only the user `app` has permissions so far.
 * @param {import('node:test').TestContext} t
 */
export async function openManaged(t) {
  const kafka = await startManagedKafka(t, { brokers: 3, users: ['app', 'migrator', 'queues'] })
  if (!kafka) return null
  await kafka.grant('app', { topic: '*', allow: ['Read', 'Write'] }, { group: '*', allow: ['Read'] })
  /** @type {Target} */
  const target = {
    settingsOf: (user) => ({ brokers: kafka.brokers, sasl: kafka.sasl(user) }),
    async restartLeader(topic, whileDown) {
      const { topics } = await kafka.admin.fetchTopicMetadata({ topics: [topic] })
      await kafka.restart(topics[0].partitions.find(({ partitionId }) => partitionId === 0).leader, whileDown)
    },
  }
  return { ...target, kafka }
}
