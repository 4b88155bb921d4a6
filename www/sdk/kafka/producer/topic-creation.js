// Fails the sends that wait for a topic which will not be created. Metadata says only that the topic is unknown; a dry
// run of CreateTopics and the brokers' config say why.
import { ConfigResourceTypes } from '../../base/index.js'
import { Admin } from '../admin/index.js'

/**
 * The pause between two looks at the topics that sends wait for, in ms. A topic that can be created exists by the next.
 */
const LOOK_MS = 100
/** The pause between two checks of a topic, in ms. */
const CHECK_MS = 1000
/** Without automatic creation, the program or another one has so many of these pauses to create the topic. */
const PAUSES = 4
/** How long the brokers may take to answer a check, in ms. */
const TIMEOUT_MS = 3000

const AUTO_CREATE = 'auto.create.topics.enable'
const UNKNOWN_TOPIC_OR_PARTITION = 3

/** Errors that refuse the dry run itself, and say nothing about the topic. */
const NOT_ASKED = ['TOPIC_AUTHORIZATION_FAILED', 'CLUSTER_AUTHORIZATION_FAILED', 'UNSUPPORTED_VERSION']

export class Creations {
  #shared
  #mayCreate
  #sends
  #isWatching = false

  /**
   * The topics of the last look. `dueAt`: the time of the next check.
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

  /** Looks for unknown topics until no send is pending. */
  watch() {
    if (this.#isWatching) return
    this.#isWatching = true
    const timer = setTimeout(async () => {
      await this.#look()
      this.#isWatching = false
      if (this.#sends.isPending) this.watch()
      else this.#unknown.clear()
    }, LOOK_MS)
    // In Node a timer would keep the process alive.
    if (typeof timer === 'object') timer.unref()
  }

  async #look() {
    const known = this.#unknown
    const now = performance.now()
    const topics = this.#sends.unknownTopics()
    this.#unknown = new Map(topics.map((topic) => [topic, known.get(topic) ?? { dueAt: now, checks: 0 }]))
    const due = [...this.#unknown].filter(([, { dueAt }]) => dueAt < now)
    if (due.length === 0) return
    const admin = new Admin(this.#shared, { timeout: TIMEOUT_MS })
    /** @type {Promise<string | null> | undefined} */
    let off
    const whyOff = () => (off ??= this.#whyOff(admin))
    const checks = due.map(async ([topic, state]) => {
      state.dueAt = now + CHECK_MS
      const refusal = await refusalOf(admin, topic, state.checks++ >= PAUSES ? whyOff : async () => null)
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
  async #whyOff(admin) {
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
 * @param {() => Promise<string | null>} whyOff
 * @returns {Promise<{ code: number, message: string } | null>}
 */
async function refusalOf(admin, topic, whyOff) {
  try {
    if (!(await admin.createTopics({ topics: [{ topic }], validateOnly: true }))) return null
  } catch ({ type, code, message, retriable }) {
    // Brokers that are fenced may be back in a moment.
    return code === undefined || retriable || NOT_ASKED.includes(type) || /fenced/.test(message)
      ? null
      : { code, message }
  }
  const setting = await whyOff()
  return setting ? { code: UNKNOWN_TOPIC_OR_PARTITION, message: `${setting}. Create it with admin.createTopics` } : null
}
