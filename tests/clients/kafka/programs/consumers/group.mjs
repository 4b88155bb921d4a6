// A group reads backlogs while things happen in the middle of its batches. It must handle every record from its start
// on, and never commit one that is unfinished.
import { setTimeout as sleep } from 'node:timers/promises'
import { range } from '../choices.mjs'
import { Ledger } from './ledger.mjs'
import { Member, STYLE_NAMES, WorkError } from './member.mjs'

/** How long a handler keeps its record during an event, in ms. Most events can't end before the handler. */
const HOLD_MS = 400

const EVENTS = /** @type {const} */ (['join', 'restart', 'reload', 'throw', 'grow', 'recreate', 'kill'])

/** @typedef {ReturnType<typeof plan>} Plan */

/** @param {import('../choices.mjs').Choices} choices */
export function plan({ between, oneOf }) {
  const handlerMs = oneOf(0, 0, 2, 10, 20)
  const topics = range(oneOf(1, 1, 2)).map(() => between(1, 4))
  const style = oneOf('eachMessage', 'isStale', ...STYLE_NAMES)
  const members = oneOf(1, 2)
  const types = eventTypes({ between, oneOf }, members, style)
  const events = types.map((type) => ({
    type,
    backlog: between(6, handlerMs === 0 ? 200 : 15),
    /** The backlog leaves out the partitions with this index, so that some have had no record when the event comes. */
    idle: between(1, 4),
    /** The event comes with this call of the handler. */
    call: between(1, 5),
    /** Picks the broker to kill, the partitions of a recreated topic, or how often the handler throws. */
    number: between(1, 3),
    /** False if the next backlog comes at once. */
    settles: oneOf(true, false),
  }))

  return {
    style,
    protocol: oneOf('classic', 'classic', 'cooperative', 'consumer'),
    // Only automatic commits carry a start over a reload.
    fromBeginning: oneOf(true, false, false) || (style === 'commitOffsets' && types.includes('reload')),
    members,
    consumer: { maxBytesPerPartition: oneOf(undefined, undefined, 1024) },
    run: {
      partitionsConsumedConcurrently: oneOf(1, 1, 2, 4),
      autoCommitInterval: oneOf(undefined, undefined, 20, 500),
      autoCommitThreshold: oneOf(undefined, undefined, 5),
    },
    handlerMs,
    topics,
    /** True if the topics are created only when the group runs. */
    isLate: between(1, 12) === 1,
    oldRecords: oneOf(0, 7),
    events,
    stopsBroker: types.includes('kill'),
  }
}

/**
 * @param {import('../choices.mjs').Choices} choices
 * @param {number} members at first
 * @param {import('./member.mjs').Style} style
 */
function eventTypes({ between, oneOf }, members, style) {
  return range(between(1, 3)).map(() => {
    // A program that names its own offsets would commit those of a deleted topic to its successor.
    const possible = EVENTS.filter((type) => type !== 'recreate' || style !== 'commitOffsets')
    const rebalance = members > 1 ? 'leave' : 'join'
    const type = oneOf(rebalance, rebalance, ...possible)

    if (type === 'join') members++
    if (type === 'leave') members--
    if (type === 'reload') members = 1
    return type
  })
}

/**
 * @param {import('../trial.mjs').Trial} trial
 * @param {Plan} plan
 */
export async function run(trial, plan) {
  const group = new Group(trial, plan)
  await group.start()
  for (const event of plan.events) await group.undergo(event)
  return group.finish()
}

class Group {
  #trial
  #plan
  #ledger
  #topics
  /** @type {Member[]} */
  #members = []

  /**
   * Runs in each call of the handler, before its work.
   * @type {(member: Member) => Promise<void> | void}
   */
  #interrupt = () => {}

  #throwsLeft = 0

  /**
   * @param {import('../trial.mjs').Trial} trial
   * @param {Plan} plan
   */
  constructor(trial, plan) {
    this.#trial = trial
    this.#plan = plan
    this.#ledger = new Ledger(trial)
    this.#topics = plan.topics.map((_, index) => `${trial.name}_${index}`)
  }

  async start() {
    const { isLate, members, oldRecords, fromBeginning } = this.#plan
    const ledger = this.#ledger

    if (!isLate) {
      await this.#createTopics()
      if (oldRecords > 0) await ledger.send(ledger.partitions, oldRecords)
      if (!fromBeginning) ledger.startAtEnd()
    }
    await Promise.all(range(members).map(() => this.#join()))

    if (isLate) return this.#createTopics()
    // Records that come before a consumer has looked up the end are not its business.
    const ready = this.#trial.cluster.waitFor({ group: this.#trial.name, consumers: members, timeout: 600_000 })
    await this.#trial.step('the group has fetched', ready)
  }

  async #createTopics() {
    for (const [index, topic] of this.#topics.entries()) await this.#create(topic, this.#plan.topics[index])
  }

  /**
   * @param {string} topic
   * @param {number} numPartitions
   */
  async #create(topic, numPartitions) {
    await this.#trial.createTopic({ topic, numPartitions })
    this.#ledger.extend(topic, numPartitions)
  }

  async #join() {
    const { style, protocol, fromBeginning, consumer, run, handlerMs } = this.#plan
    const work = async (/** @type {import('./member.mjs').Delivery} */ delivery) => {
      await this.#interrupt(member)
      if (this.#throwsLeft > 0) {
        this.#throwsLeft--
        throw new WorkError('The handler fails.')
      }
      if (handlerMs > 0) await sleep(handlerMs)
      this.#ledger.finish(delivery)
    }

    const options = { topics: this.#topics, style, protocol, fromBeginning, consumer, run, work }
    const member = new Member(this.#trial, options)
    this.#members.push(member)
    await member.start()
  }

  /**
   * Sends a backlog, and lets the event happen while a handler has one of its records.
   * @param {Plan['events'][number]} event
   */
  async undergo(event) {
    const ledger = this.#ledger
    let calls = 0
    /** @type {Member | undefined} */
    let interrupted
    let release = () => {}
    const released = new Promise((resolve) => (release = () => resolve(undefined)))
    this.#interrupt = (member) => {
      if (++calls !== event.call) return undefined
      interrupted = member
      return released
    }

    const busy = ledger.partitions.filter(({ index }) => index !== event.idle)
    await ledger.send(busy, event.backlog)
    await ledger.probeUntil('the backlog has reached a handler', () => interrupted !== undefined)

    const happening = this.#happen(event, interrupted)
    await Promise.race([happening, sleep(HOLD_MS)]).finally(release)
    await this.#trial.step(`the event '${event.type}' is over`, happening)

    await ledger.send(ledger.partitions, 3)
    if (event.settles) await ledger.untilHandled()
  }

  /**
   * @param {Plan['events'][number]} event
   * @param {Member} member whose handler is interrupted
   */
  async #happen({ type, number }, member) {
    const { admin, cluster } = this.#trial
    const ledger = this.#ledger
    const [topic] = this.#topics

    switch (type) {
      case 'join':
        await this.#join()
        // The other members learn of the rebalance with their next heartbeats.
        return sleep(HOLD_MS)

      case 'leave':
        this.#members = this.#members.filter((other) => other !== member)
        return member.disconnect()

      case 'restart':
        await member.stop()
        await ledger.send(ledger.partitions, 2)
        return member.start()

      case 'reload':
        await Promise.all(this.#members.splice(0).map((member) => member.disconnect()))
        await ledger.send(ledger.partitions, 2)
        return this.#join()

      case 'throw':
        this.#throwsLeft = number
        return undefined

      case 'grow': {
        const count = ledger.partitionsOf(topic).length + number
        await admin.createPartitions({ topicPartitions: [{ topic, count }] })
        await this.#trial.awaitLeaders(topic, count)
        return ledger.extend(topic, count)
      }

      case 'recreate':
        ledger.forget(topic)
        await admin.deleteTopics({ topics: [topic] })
        await this.#trial.until('the coordinator has dropped the commits of the topic', async () =>
          (await ledger.commits()).every((commit) => commit.topic !== topic),
        )
        return this.#create(topic, number)

      case 'kill':
        await cluster.kill(number)
        await ledger.send(ledger.partitions, 2)
        return cluster.start(number)
    }
  }

  async finish() {
    await this.#ledger.untilHandled()
    await this.#ledger.untilCommitted()
    return this.#ledger.outcome()
  }
}
