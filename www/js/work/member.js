// A member of a consumer group, in its worker.
import { plain } from './figures.js'
import { note } from './outgoing.js'
import { deliveries } from '../source/receipts.js'
import { Reading } from './reading.js'

/** The same as in Java's client. */
const POLL_RECORDS_MAX = 500
/** A member with a limited rate processes at most this much of a batch at once, in ms. The rest is read again. */
const SLICE_MS = 500

export class Member {
  #spec
  #tell
  #consumer
  #reading
  /** Set while handlers hang. They wait for its promise. @type {{ promise: Promise<void>, end: () => void } | null} */
  #stuck = null

  /**
   * @param {{ kafka: (options: any) => import('../../sdk/index.js').Kafka }} client
   * @param {import('./members.js').MemberSpec} spec
   * @param {(message: any) => void} tell
   */
  constructor(client, spec, tell) {
    this.#spec = spec
    this.#tell = tell
    this.#reading = new Reading(tell)
    const { group, clientId, kind, assignor, sessionTimeout, maxPollInterval } = spec
    const perPoll = spec.perSecond
      ? Math.max(1, Math.min(POLL_RECORDS_MAX, Math.ceil((spec.perSecond * SLICE_MS) / 1000)))
      : POLL_RECORDS_MAX
    this.#consumer = client.kafka({ clientId }).consumer({
      groupId: group,
      ...(kind === 'consumer'
        ? { groupProtocol: 'consumer', remoteAssignor: assignor === 'range' ? 'range' : 'uniform' }
        : {
            partitionAssigners: [assignor],
            sessionTimeout,
            heartbeatInterval: Math.max(100, Math.min(1000, Math.floor(sessionTimeout / 3))),
          }),
      maxPollInterval,
      maxPollRecords: perPoll,
    })
    const { GROUP_JOIN, REBALANCING, CRASH } = this.#consumer.events
    this.#consumer.on(GROUP_JOIN, ({ payload }) =>
      this.#tell({
        type: 'joined',
        memberId: payload.memberId,
        leads: payload.isLeader,
        assignment: payload.memberAssignment,
      }),
    )
    this.#consumer.on(REBALANCING, ({ payload }) => this.#tell({ type: payload.lost ? 'lost' : 'revoked' }))
    this.#consumer.on(CRASH, ({ payload }) => {
      if (!payload.restart) this.#tell({ type: 'failed', error: plain(payload.error) })
    })
  }

  async start() {
    const { topics, fromBeginning, commit, commitInterval } = this.#spec
    this.#reading.begin()
    await this.#consumer.subscribe({ topics, fromBeginning })
    await this.#consumer.run({
      autoCommit: commit === 'auto',
      autoCommitInterval: commitInterval,
      eachBatchAutoResolve: false,
      eachBatch: (payload) => this.#take(payload),
    })
  }

  async stop() {
    this.#stuck?.end()
    await this.#consumer.disconnect()
    this.#reading.end()
    this.#tell({ type: 'ended' })
  }

  /** Changes the member's pace, in records per second; 0: full speed. @param {number} perSecond */
  pace(perSecond) {
    this.#spec = { ...this.#spec, perSecond }
  }

  /** Makes the handler of the next batch hang until `resume`. */
  stick() {
    if (this.#stuck) return
    let end = () => {}
    const promise = new Promise((resolve) => {
      end = () => resolve(undefined)
    })
    this.#stuck = { promise, end }
  }

  resume() {
    this.#stuck?.end()
    this.#stuck = null
  }

  /** @param {import('../../sdk/index.js').EachBatchPayload} payload */
  async #take({ batch, resolveOffset, isRunning }) {
    const { perSecond, commit } = this.#spec
    const taken = perSecond
      ? Math.max(1, Math.min(batch.messages.length, Math.ceil((perSecond * SLICE_MS) / 1000)))
      : batch.messages.length
    const messages = taken === batch.messages.length ? batch.messages : batch.messages.slice(0, taken)
    deliveries(this.#spec.group, batch.topic, batch.partition, messages).forEach(note)
    if (this.#stuck) {
      this.#tell({ type: 'stuck' })
      await this.#stuck.promise
    }
    if (perSecond) await new Promise((resolve) => setTimeout(resolve, (taken * 1000) / perSecond))
    if (!isRunning()) return
    const last = messages[messages.length - 1]
    this.#reading.add(batch.topic, batch.partition, messages)
    resolveOffset(last.offset)
    if (commit !== 'manual') return
    const offset = String(Number(last.offset) + 1)
    await this.#consumer
      .commitOffsets([{ topic: batch.topic, partition: batch.partition, offset }])
      .catch((error) => this.#tell({ type: 'notCommitted', error: plain(error) }))
  }
}
