// Finds out whether this tab sends. It is a member of each topic's group, but reads nothing as such.
import { outboxGroupOf } from '../../base/index.js'
import { TABLE_COMMIT } from '../progress.js'

/** The memberships of one outbox. */
export class Election {
  #members

  /**
   * @param {import('../upstream.js').Host} host
   * @param {() => void} changed
   */
  constructor({ kafka, options, assigner, crash, report }, changed) {
    this.#members = options.topics.map((topic) => {
      const groupId = outboxGroupOf(topic)
      const consumer = kafka.consumer({ groupId, partitionAssigners: [assigner], allowAutoTopicCreation: false })
      const member = { topic, consumer, isChosen: false, isRebalancing: true }
      const { GROUP_JOIN, REBALANCING, CRASH } = consumer.events
      consumer.on(GROUP_JOIN, ({ payload }) => {
        Object.assign(member, { isChosen: payload.memberAssignment[topic]?.length > 0, isRebalancing: false })
        changed()
      })
      consumer.on(REBALANCING, () => (member.isRebalancing = true))
      consumer.on(CRASH, ({ payload: { error, restart } }) =>
        restart ? report('The group is joined again', error) : crash(error),
      )
      return member
    })
  }

  get isWon() {
    return this.#members.every(({ isChosen }) => isChosen)
  }

  /** True while another tab may be taking over. */
  get isOpen() {
    return this.#members.some(({ isRebalancing }) => isRebalancing)
  }

  /** @param {AbortSignal} signal */
  async join(signal) {
    const joins = this.#members.map(async ({ topic, consumer }) => {
      // A rebalance commits where a new group starts, and the records before a commit count as sent.
      await consumer.subscribe({ topic, fromBeginning: true })
      if (signal.aborted) return
      await consumer.run({ autoCommit: false, eachBatch: async ({ pause }) => void pause() })
      if (!signal.aborted) consumer.pause([{ topic }])
    })
    await Promise.all(joins)
  }

  /**
   * @param {{ topic: string, topicId: string }} binding
   * @param {number[]} offsets by partition
   */
  commit({ topic, topicId }, offsets) {
    const metadata = TABLE_COMMIT
    const commits = offsets.map((offset, partition) => ({ topic, topicId, partition, offset: `${offset}`, metadata }))
    return this.#members.find((member) => member.topic === topic)?.consumer.commitOffsets(commits)
  }

  async leave() {
    // If the cluster is closed, the consumers are closed already.
    await Promise.allSettled(this.#members.map(({ consumer }) => consumer.disconnect()))
  }
}
