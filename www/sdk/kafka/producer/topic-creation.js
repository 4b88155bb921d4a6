// Fails the sends that wait for a topic which will never be created. A Metadata response says only that the topic is
// unknown, so the reason comes from a dry run of CreateTopics and from the brokers' config.
import { ConfigResourceTypes } from '../../base/index.js'
import { Admin, lacksBrokers } from '../admin/index.js'

/** The pause between two polls for unknown topics, in ms. A topic that can be created exists by the next poll. */
const POLL_MS = 100
/** The pause between two checks of a topic, in ms. */
const CHECK_MS = 1000
/** If automatic creation is off, some program has the time of this many checks to create the topic. */
const GRACE_CHECKS = 4
/** How long the brokers may take to answer a check, in ms. */
const TIMEOUT_MS = 3000

const AUTO_CREATE = 'auto.create.topics.enable'
const UNKNOWN_TOPIC_OR_PARTITION = 3

/** Errors that refuse the dry run itself, and say nothing about the topic. */
const DRY_RUN_REFUSALS = ['TOPIC_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED', 'UNSUPPORTED_VERSION']

/** Watches the unknown topics of one producer's pending sends. */
export class TopicCreationWatch {
  #shared
  #mayCreate
  #sends
  #isWatching = false

  /**
   * The topics that were unknown at the last poll, each with the time of its next check and the number of checks so
   * far.
   * @type {Map<string, { dueAt: number, checks: number }>}
   */
  #unknown = new Map()

  /**
   * @param {import('../kafka.js').Shared} shared
   * @param {boolean} mayCreate the producer's `allowAutoTopicCreation`
   * @param {import('./sends.js').Sends} sends
   */
  constructor(shared, mayCreate, sends) {
    this.#shared = shared
    this.#mayCreate = mayCreate
    this.#sends = sends
  }

  /** Polls for unknown topics until no send is pending. */
  watch() {
    if (this.#isWatching) return
    this.#isWatching = true

    const timer = setTimeout(async () => {
      await this.#poll()
      this.#isWatching = false
      if (this.#sends.isPending) this.watch()
      else this.#unknown.clear()
    }, POLL_MS)

    // In Node a timer would keep the process alive.
    if (typeof timer === 'object') timer.unref()
  }

  async #poll() {
    const previous = this.#unknown
    const now = performance.now()
    const topics = this.#sends.unknownTopics()
    this.#unknown = new Map(topics.map((topic) => [topic, previous.get(topic) ?? { dueAt: now, checks: 0 }]))
    const due = [...this.#unknown].filter(([, { dueAt }]) => dueAt < now)
    if (due.length === 0) return

    const admin = new Admin(this.#shared, { timeout: TIMEOUT_MS })
    /** @type {Promise<string | null> | undefined} */
    let disabledReason
    const whyDisabled = () => (disabledReason ??= this.#whyDisabled(admin))

    const checks = due.map(async ([topic, state]) => {
      state.dueAt = now + CHECK_MS
      const refusal = await refusalOf(admin, topic, state.checks++ >= GRACE_CHECKS ? whyDisabled : async () => null)
      if (!refusal) return
      this.#sends.refuseTopic(topic, refusal.code, `The topic '${topic}' can't be created: ${refusal.message}`)
    })

    await Promise.allSettled(checks)
    admin.disconnect().catch(() => {})
  }

  /**
   * The setting that forbids automatic creation; null if there is none.
   * @param {Admin} admin
   */
  async #whyDisabled(admin) {
    if (!this.#mayCreate) return 'the producer has allowAutoTopicCreation: false'

    const [{ nodeId }] = (await admin.describeCluster()).brokers
    const broker = { type: ConfigResourceTypes.BROKER, name: String(nodeId), configNames: [AUTO_CREATE] }
    const { resources } = await admin.describeConfigs({ resources: [broker] })
    return resources[0].configEntries[0]?.configValue === 'false' ? `the brokers have ${AUTO_CREATE}=false` : null
  }
}

/**
 * Why a topic will not be created; null if it exists, or may exist soon.
 * @param {Admin} admin
 * @param {string} topic
 * @param {() => Promise<string | null>} whyDisabled
 * @returns {Promise<{ code: number, message: string } | null>}
 */
async function refusalOf(admin, topic, whyDisabled) {
  try {
    if (!(await admin.createTopics({ topics: [{ topic }], validateOnly: true }))) return null
  } catch ({ type, code, message, retriable }) {
    if (code === undefined || retriable || DRY_RUN_REFUSALS.includes(type)) return null
    return (await lacksBrokers(admin, topic, { type })) ? null : { code, message }
  }

  const setting = await whyDisabled()
  return setting ? { code: UNKNOWN_TOPIC_OR_PARTITION, message: `${setting}. Create it with admin.createTopics` } : null
}
