// Empties a running cluster within milliseconds, for tests that share one. The clients stay open for the next time.
import {
  ConfigResourceTypes,
  ConfigSource,
  JOURNAL_TOPIC,
  KafkaJSTimeout,
  SCHEMAS_TOPIC,
  coded,
} from '../base/index.js'
import { sleep } from '../platform/index.js'
import { Admin, Kafka, askUntil } from '../kafka/index.js'
import { withoutMembers } from '../files/index.js'
import { HOST_PREFIX, PORT } from './connections.js'
import { removeQuotas } from './quotas.js'

const PAUSE_MS = 1
/** The longest wait for an event, which a failover can lose, in ms. */
const EVENT_MS = 1000
/** The most calls at the same time. Each answer costs the admin client a look at all calls that wait. */
const CALLS_MAX = 50
/** Kafka's number for subscriptions to clients' metrics, among resources and among the sources of a config. */
const CLIENT_METRICS = 16
const CLIENT_METRICS_CONFIG = 7

/** Carries out `cluster.reset`, with clients that it keeps from one call to the next. */
export class Reset {
  #end
  #model
  #holdQueues
  #holdClients
  #noteDeleted
  #admin

  /**
   * A client for each broker, which asks only this broker.
   * @type {Map<number, Admin>}
   */
  #each = new Map()

  /**
   * @param {import('../kafka/kafka.js').ClusterEnd} end
   * @param {import('../events/model.js').ClusterModel} model
   * @param {import('../files/snapshot.js').HoldQueues} holdQueues
   * @param {import('../files/running-app.js').HoldClients} holdClients
   * @param {(topics: { name: string, partitions: number }[]) => Promise<void>} noteDeleted see `ShrunkTopics`
   */
  constructor(end, model, holdQueues, holdClients, noteDeleted) {
    this.#noteDeleted = noteDeleted
    this.#holdClients = holdClients
    this.#holdQueues = holdQueues
    this.#end = end
    this.#model = model
    this.#admin = new Kafka(end, { clientId: 'tabmq-reset' }).admin()
  }

  get #running() {
    return [...this.#model.brokers.values()].filter(({ state }) => state === 'running').map(({ id }) => id)
  }

  /** @param {number} id */
  #adminOf(id) {
    const admin = this.#each.get(id) ?? Admin.ofBroker(this.#admin, { host: HOST_PREFIX + id, port: PORT })
    this.#each.set(id, admin)
    return admin
  }

  /**
   * Deletes all groups, the journal, and all topics but the internal ones. Resolves when no running broker has such a
   * topic, and a queue server runs again. No client is served between the deletion and the end of `fill`.
   * @template T
   * @param {import('../files/restore.js').ResetHooks<T>} refill
   */
  async run({ check, fill, hasJournal }) {
    await check?.()
    const refill = async () => {
      const topics = await this.#listTopics()
      await this.#empty(topics)
      await this.#noteDeleted(topics.map(({ name, partitions }) => ({ name, partitions: partitions.length })))
      return fill()
    }
    // The check has found room for the records. What brokers store beside them can't be known before.
    const replace = () => this.#holdClients(refill, check !== undefined)
    const hasQueues = hasJournal || (await this.#listTopics()).some(({ name }) => name === JOURNAL_TOPIC)
    return hasQueues ? this.#holdQueues('stop', replace) : replace()
  }

  /** @param {{ topicId: string, name: string }[]} topics */
  async #empty(topics) {
    const { groups } = await this.#admin.listGroups()
    // A later commit would write its offsets for the topics of the next test.
    await abortTransactions(this.#admin)
    await Promise.all([
      forEach(groups, ({ groupId }) => this.#deleteGroup(groupId)),
      this.#deleteTopics(topics),
      this.#deleteConfigs(),
      this.#untilEach('removed the quotas', (id) => removeQuotas(() => this.#end.connect(HOST_PREFIX + id, PORT))),
    ])
    // A broker that was paused is fenced until its next heartbeat.
    await this.#untilEach('seen all running brokers', async (id) => {
      const { brokers } = await this.#adminOf(id).describeCluster()
      return this.#running.every((running) => brokers.some(({ nodeId }) => nodeId === running))
    })
  }

  /**
   * Removes the members of a group, and deletes it.
   * @param {string} group
   */
  #deleteGroup(group) {
    const remove = () => this.#admin.deleteGroups([group]).catch(unless('GROUP_ID_NOT_FOUND'))
    return withoutMembers(this.#admin, group, this.#end.closed, remove)
  }

  /** Asks each broker: one that was paused does not know which topics were created or deleted since. */
  async #listTopics() {
    return (await Promise.all(this.#running.map((id) => this.#topicsOf(id)))).flat()
  }

  /** @param {{ topicId: string, name: string }[]} listed */
  async #deleteTopics(listed) {
    // By id, because a client that still runs may create a topic again at once.
    const names = new Map(listed.map(({ topicId, name }) => [topicId, name]))
    if (names.size === 0) return
    const topics = [...new Set(names.values())]
    await Promise.all([
      topics.includes(SCHEMAS_TOPIC) && this.#schemasForgotten(),
      this.#admin.deleteTopics({ topics }).catch(unless('UNKNOWN_TOPIC_OR_PARTITION')),
    ])
    // A broker that still has a topic would accept records for it, and lose them.
    await this.#untilEach('deleted the topics', async (id) =>
      (await this.#topicsOf(id)).every(({ topicId }) => !names.has(topicId)),
    )
  }

  /** Registries answer from memory until they get this event, and brokers send events later than responses. */
  async #schemasForgotten() {
    const heard = new AbortController()
    const unwatch = this.#end.watch?.(
      ({ type, topic }) => type === 'topicDeleted' && topic === SCHEMAS_TOPIC && heard.abort(),
    )
    await sleep(EVENT_MS, heard.signal)
    unwatch?.()
  }

  /** @param {number} id */
  async #topicsOf(id) {
    return (await this.#adminOf(id).describeTopics()).topics.filter(
      ({ internal, name }) => !internal || name === JOURNAL_TOPIC,
    )
  }

  /** Deletes the dynamic configs. As in Kafka, those of a group stay when the group is deleted. */
  async #deleteConfigs() {
    const { BROKER, GROUP } = ConfigResourceTypes
    await this.#untilEach('deleted the dynamic configs', async (id) => {
      const admin = this.#adminOf(id)
      /**
       * @param {number} type
       * @param {number} source
       */
      const listed = async (type, source) =>
        (await admin.listConfigResources({ type })).map((name) => ({ type, name, source }))
      const resources = [
        { type: BROKER, name: '', source: ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG },
        { type: BROKER, name: String(id), source: ConfigSource.DYNAMIC_BROKER_CONFIG },
        ...(
          await Promise.all([listed(GROUP, ConfigSource.GROUP_CONFIG), listed(CLIENT_METRICS, CLIENT_METRICS_CONFIG)])
        ).flat(),
      ]
      let isClean = true
      await forEach(resources, async ({ type, name, source }) => {
        const [found] = (await admin.describeConfigs({ resources: [{ type, name }], includeSynonyms: false })).resources
        const own = found.configEntries.filter(({ configSource }) => configSource === source)
        if (own.length === 0) return
        isClean = false
        const configEntries = own.map(({ configName }) => ({ name: configName, value: null }))
        await this.#admin.alterConfigs({ resources: [{ type, name, configEntries }] })
      })
      return isClean
    })
  }

  /**
   * Waits for each running broker.
   * @param {string} what
   * @param {(id: number) => Promise<boolean>} has
   */
  async #untilEach(what, has) {
    const waits = this.#running.map(async (id) => {
      // The first call may have made a change, which the second confirms. Only a broker that lags is polled.
      if (!(await has(id)) && !(await askUntil(() => has(id), PAUSE_MS)))
        throw new KafkaJSTimeout(coded('unanswered', `Broker {id} has not ${what} in time`, { id }))
    })
    await Promise.all(waits)
  }
}

/**
 * Aborts all open transactions, which fences their producers.
 * @param {Admin} admin
 */
export async function abortTransactions(admin) {
  const { transactions } = await admin.listTransactions({ states: ['Ongoing'] })
  await forEach(transactions, ({ transactionalId }) => admin.forceTerminateTransaction(transactionalId))
}

/**
 * @template T
 * @param {T[]} items
 * @param {(item: T) => Promise<unknown>} call
 */
export async function forEach(items, call) {
  for (let at = 0; at < items.length; at += CALLS_MAX) await Promise.all(items.slice(at, at + CALLS_MAX).map(call))
}

/**
 * Throws an error again, unless it is of one of these types.
 * @param {string[]} types
 * @returns {(error: { type?: string }) => void}
 */
export function unless(...types) {
  return (error) => {
    if (!types.includes(error.type ?? '')) throw error
  }
}
