// A member of a share group, in its worker. It handles one record after the other, like a task.
import { plain } from './figures.js'
import { note } from './outgoing.js'
import { deliveries } from '../source/receipts.js'
import { Reading } from './reading.js'

/** The resource type of a group's configs. */
const GROUP = 32
/** A member with a limited rate reserves the records for this time at once, in ms. */
const SLICE_MS = 500

export class ShareMember {
  #spec
  #tell
  #kafka
  #consumer
  #reading
  /** True until the next record, which is rejected. */ #rejects = false

  /**
   * @param {{ kafka: (options: any) => import('../../sdk/index.js').Kafka }} client
   * @param {import('./members.js').MemberSpec} spec
   * @param {(message: any) => void} tell
   */
  constructor(client, spec, tell) {
    this.#spec = spec
    this.#tell = tell
    this.#reading = new Reading(tell)
    const { group, clientId, perSecond } = spec
    this.#kafka = client.kafka({ clientId })
    this.#consumer = this.#kafka.shareConsumer({
      groupId: group,
      // Other members can't have the records that a slow one has reserved.
      ...(perSecond && { maxRecords: Math.max(1, Math.ceil((perSecond * SLICE_MS) / 1000)) }),
    })
    const { GROUP_JOIN, REBALANCING, CRASH } = this.#consumer.events
    this.#consumer.on(GROUP_JOIN, ({ payload }) =>
      tell({ type: 'joined', memberId: payload.memberId, leads: false, assignment: payload.memberAssignment }),
    )
    this.#consumer.on(REBALANCING, ({ payload }) => tell({ type: payload.lost ? 'lost' : 'revoked' }))
    this.#consumer.on(CRASH, ({ payload }) => {
      if (!payload.restart) tell({ type: 'failed', error: plain(payload.error) })
    })
  }

  async start() {
    const { group, topics, fromBeginning } = this.#spec
    this.#reading.begin()
    if (fromBeginning) await this.#beginAtStart(group)
    await this.#consumer.subscribe({ topics })
    await this.#consumer.run({
      eachMessage: async ({ topic, partition, message, reject }) => {
        deliveries(group, topic, partition, [message]).forEach(note)
        const { perSecond } = this.#spec
        if (perSecond) await new Promise((resolve) => setTimeout(resolve, 1000 / perSecond))
        if (this.#rejects) {
          this.#rejects = false
          return reject()
        }
        this.#reading.add(topic, partition, [message])
      },
    })
  }

  /** By default, a new share group begins at the end of its topics. @param {string} group */
  async #beginAtStart(group) {
    const admin = this.#kafka.admin()
    const configEntries = [{ name: 'share.auto.offset.reset', value: 'earliest' }]
    await admin.alterConfigs({ resources: [{ type: GROUP, name: group, configEntries }] })
    await admin.disconnect()
  }

  async stop() {
    await this.#consumer.disconnect()
    this.#reading.end()
    this.#tell({ type: 'ended' })
  }

  /** Rejects the next record that it has handled: nobody gets it again. */
  reject() {
    this.#rejects = true
  }

  /** Changes the member's pace, in records per second; 0: full speed. @param {number} perSecond */
  pace(perSecond) {
    this.#spec = { ...this.#spec, perSecond }
  }
}
