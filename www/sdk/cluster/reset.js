// Empties a running cluster within milliseconds, for tests that share one. Its clients stay open for the next reset.
import {
  ConfigResourceTypes,
  ConfigSource,
  JOURNAL_TOPIC,
  JOURNAL_TOPICS,
  KafkaJSTimeout,
  SCHEMAS_TOPIC,
  coded,
} from '../base/index.js'
import { sleep } from '../platform/index.js'
import { Admin, Kafka, askUntil, listAcls } from '../kafka/index.js'
import { ACLS_CLIENT, aclsWithout, changeAcls, withoutMembers } from '../files/index.js'
import { HOST_PREFIX, PORT } from './connections.js'
import { removeQuotas } from './quotas.js'

/** @import { AclEntry } from '../index.js' */

const PAUSE_MS = 1
/** The longest wait for an event, which a failover can lose, in ms. */
const EVENT_MS = 1000
/** How many calls run at the same time. For each response, the admin client scans all calls that are waiting. */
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
  #adminOf
  #aclsAdmin
  #aclsAdminOf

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
    this.#adminOf = adminsByBroker(this.#admin)
    this.#aclsAdmin = new Kafka(end, { clientId: ACLS_CLIENT }).admin()
    this.#aclsAdminOf = adminsByBroker(this.#aclsAdmin)
  }

  get #runningIds() {
    return [...this.#model.brokers.values()].filter(({ state }) => state === 'running').map(({ id }) => id)
  }

  /**
   * Deletes all groups, the journal, and all topics but the internal ones, and replaces the ACLs. Resolves when no
   * running broker has such a topic, and a queue server runs again. No client is served between the deletion and the
   * end of `fill`.
   * @template T
   * @param {import('../files/restore.js').ResetHooks<T>} refill
   */
  async run({ check, fill, undo, hasJournal, acls = [] }) {
    await check?.()
    const refill = async () => {
      const [topics, earlierAcls] = await Promise.all([this.#listTopics(), this.#listAcls()])
      await this.#empty(topics)
      // The old records are gone and no new one is there, so neither is ever under the other's ACLs.
      await this.#replaceAcls(earlierAcls, acls)
      try {
        await this.#noteDeleted(topics.map(({ name, partitions }) => ({ name, partitions: partitions.length })))
        return await fill()
      } catch (error) {
        await undo?.(error)
        throw error
      }
    }
    // After a check, `memoryBytes` is lifted during the hold: the check has found room for the records, but can't know
    // in advance what else the brokers will store with them.
    const replace = () => this.#holdClients(refill, check !== undefined)
    const hasQueues = hasJournal || (await this.#listTopics()).some(({ name }) => name === JOURNAL_TOPIC)
    return hasQueues ? this.#holdQueues('stop', replace) : replace()
  }

  /** @param {{ topicId: string, name: string }[]} topics */
  async #empty(topics) {
    const { groups } = await this.#admin.listGroups()
    // An open transaction that is committed later would write its offsets for the topics of the next test.
    await abortTransactions(this.#admin)
    await Promise.all([
      forEach(groups, ({ groupId }) => this.#deleteGroup(groupId)),
      this.#deleteTopics(topics),
      this.#deleteConfigs(),
      this.#waitForEachBroker('removed the quotas', (id) =>
        removeQuotas(() => this.#end.connect(HOST_PREFIX + id, PORT)),
      ),
    ])
    // A broker that was paused is fenced until its next heartbeat.
    await this.#waitForEachBroker('seen all running brokers', async (id) => {
      const { brokers } = await this.#adminOf(id).describeCluster()
      return this.#runningIds.every((running) => brokers.some(({ nodeId }) => nodeId === running))
    })
  }

  /**
   * Removes the members of a group, and deletes it.
   * @param {string} group
   */
  #deleteGroup(group) {
    const remove = () => this.#admin.deleteGroups([group]).catch(ignoreErrors('GROUP_ID_NOT_FOUND'))
    return withoutMembers(this.#admin, group, this.#end.closed, remove)
  }

  /** Asks each broker: one that was paused does not know which topics were created or deleted since. */
  async #listTopics() {
    return (await Promise.all(this.#runningIds.map((id) => this.#topicsOf(id)))).flat()
  }

  /** @param {{ topicId: string, name: string }[]} listed */
  async #deleteTopics(listed) {
    // The topics are tracked by id, because a client that still runs may create one of the same name at once.
    const names = new Map(listed.map(({ topicId, name }) => [topicId, name]))
    if (names.size === 0) return
    const topics = [...new Set(names.values())]
    await Promise.all([
      topics.includes(SCHEMAS_TOPIC) && this.#waitForSchemasDeleted(),
      this.#admin.deleteTopics({ topics }).catch(ignoreErrors('UNKNOWN_TOPIC_OR_PARTITION')),
    ])
    // A broker that still has a topic would accept records for it, and lose them.
    await this.#waitForEachBroker('deleted the topics', async (id) =>
      (await this.#topicsOf(id)).every(({ topicId }) => !names.has(topicId)),
    )
  }

  /**
   * Waits for the event that the schemas' topic was deleted. Registries answer from memory until they get this event,
   * and brokers send events later than responses.
   */
  async #waitForSchemasDeleted() {
    const eventArrived = new AbortController()
    const unwatch = this.#end.watch?.(
      ({ type, topic }) => type === 'topicDeleted' && topic === SCHEMAS_TOPIC && eventArrived.abort(),
    )
    await sleep(EVENT_MS, eventArrived.signal)
    unwatch?.()
  }

  /** @param {number} id */
  async #topicsOf(id) {
    return (await this.#adminOf(id).describeTopics()).topics.filter(
      ({ internal, name }) => !internal || JOURNAL_TOPICS.includes(name),
    )
  }

  /** The ACLs that each broker has: one that was paused does not know of the latest changes. */
  #listAcls() {
    return Promise.all(this.#runningIds.map((id) => listAcls(this.#aclsAdminOf(id))))
  }

  /**
   * @param {AclEntry[][]} byBroker
   * @param {AclEntry[]} wanted
   */
  async #replaceAcls(byBroker, wanted) {
    const add = aclsWithout(byBroker.flatMap((acls) => aclsWithout(wanted, acls)))
    await changeAcls(this.#aclsAdmin, { add, remove: aclsWithout(byBroker.flat(), wanted) })
  }

  /** Deletes the dynamic configs. As in Kafka, those of a group stay when the group is deleted. */
  async #deleteConfigs() {
    const { BROKER, GROUP } = ConfigResourceTypes
    await this.#waitForEachBroker('deleted the dynamic configs', async (id) => {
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
        const [described] = (await admin.describeConfigs({ resources: [{ type, name }], includeSynonyms: false }))
          .resources
        const dynamicEntries = described.configEntries.filter(({ configSource }) => configSource === source)
        if (dynamicEntries.length === 0) return
        isClean = false
        const configEntries = dynamicEntries.map(({ configName }) => ({ name: configName, value: null }))
        await this.#admin.alterConfigs({ resources: [{ type, name, configEntries }] })
      })
      return isClean
    })
  }

  /**
   * Waits until `isDone` is true for each running broker.
   * @param {string} what follows "Broker 1 has not" in the error of a timeout
   * @param {(id: number) => Promise<boolean>} isDone
   */
  async #waitForEachBroker(what, isDone) {
    const waits = this.#runningIds.map(async (id) => {
      // The first call may have made a change, which the second confirms. Only a broker that lags is polled.
      if (!(await isDone(id)) && !(await askUntil(() => isDone(id), PAUSE_MS)))
        throw new KafkaJSTimeout(coded('unanswered', `Broker {id} has not ${what} in time`, { id }))
    })
    await Promise.all(waits)
  }
}

/**
 * Returns a function that gives a client for each broker, which asks only this broker.
 * @param {Admin} admin
 */
function adminsByBroker(admin) {
  /** @type {Map<number, Admin>} */
  const admins = new Map()
  return (/** @type {number} */ id) => {
    const own = admins.get(id) ?? Admin.ofBroker(admin, { host: HOST_PREFIX + id, port: PORT })
    admins.set(id, own)
    return own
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
export function ignoreErrors(...types) {
  return (error) => {
    if (!types.includes(error.type ?? '')) throw error
  }
}
