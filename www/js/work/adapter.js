// An instance of a service on Kafka, in its worker: the runner with a real consumer and a real producer.
import { Partitioners } from '../../sdk/index.js'
import { sentAtOf, stampOf } from '../services/messages.js'
import { deadLettersOf, groupOf, isSource } from '../services/model.js'
import { Runner, newSeries } from '../services/runner.js'
import { deliveries, withReceipts } from '../source/receipts.js'
import { Figures, plain } from './figures.js'
import { PostponedRecords } from './postponed.js'
import { Relays } from './relays.js'
import { REQUEST_TIMEOUT_MS } from './specs.js'

/**
 * @typedef {import('./types.js').KafkaService} Service
 * @typedef {import('../../sdk/index.js').KafkaMessage} KafkaMessage
 */

const FIGURES_EVERY_MS = 250
/** A wait for an ack that takes longer than this is reported with its reason, in ms. */
const WAIT_TOLD_MS = 2000

export class KafkaAdapter {
  #service
  #kafka
  #tell
  #runner
  #producer
  #relays
  /** @type {{ disconnect: () => Promise<void> } | undefined} */
  #consumer
  #figures = new Figures()
  #postponed = new PostponedRecords()

  /**
   * For each partition: the offsets that it has given back, to get them again in the next turn. They have their
   * receipts.
   * @type {Map<string, string[]>}
   */
  #givenBack = new Map()

  #told = ''
  #timer = setInterval(() => this.#report(), FIGURES_EVERY_MS)

  /**
   * The numbers of partitions that each output has had, the latest first.
   * @type {Map<string, number[]>}
   */
  #sizes = new Map()

  /**
   * Handlers wait for it.
   * @type {Promise<unknown> | null}
   */
  #stuck = null

  #unstick = () => {}
  #rejectsNext = false
  #seed
  #killAt

  /**
   * The calls that wait for the handler, which answers in order.
   * @type {((decisions: import('../services/types.js').Decision[]) => void)[]}
   */
  #calls = []

  /**
   * @param {(options?: { requestTimeout?: number }) => import('../../sdk/index.js').Kafka} kafka
   * @param {{ service: Service } & import('./types.js').Trial} start
   * @param {(message: import('./types.js').FromInstance) => void} tell
   */
  constructor(kafka, { service, seed, killAt }, tell) {
    this.#seed = seed
    this.#killAt = killAt
    this.#service = service
    this.#kafka = kafka()
    this.#tell = tell
    const { acks, idempotent, linger, batchSize, size } = service.options
    const producer = kafka(size ? {} : { requestTimeout: REQUEST_TIMEOUT_MS }).producer({
      ...{ linger, batchSize, idempotent: idempotent && acks === -1 },
      // The default stays with one partition for a while, so a second instance could get nothing.
      ...(!size && { createPartitioner: Partitioners.RoundRobinPartitioner }),
    })
    this.#producer = withReceipts(
      producer,
      (receipt) => tell({ type: 'receipt', receipt }),
      (topic) => this.#sizes.get(topic) ?? [],
    )
    const hindered = (/** @type {unknown} */ error) => tell({ type: 'hindered', error: error ? plain(error) : null })
    this.#relays = new Relays(this.#kafka, service, {
      send: (topic, records) => this.#send(topic, records),
      hindered,
      refused: (reason) => tell({ type: 'report', report: { type: 'refused', reason, origins: [] } }),
    })
    this.#runner = new Runner(service, {
      broker: 'kafka',
      send: async (output, messages, delay) =>
        this.#send(delay ? await this.#relays.topicFor(output, delay) : output.name, messages),
      attempted: (call, how) => tell({ type: 'attempted', call, how }),
      seed: () => this.#seed,
      killAt: () => this.#killAt,
      awaitsKill: () => tell({ type: 'awaitsKill' }),
      decide: (calls) => {
        tell({ type: 'decide', calls })
        return new Promise((resolve) => this.#calls.push(resolve))
      },
      report: (report) => tell({ type: 'report', report }),
      hindered,
      finished: () => tell({ type: 'finished' }),
    })
  }

  /** @param {number} lastNumber that a source has already sent */
  run(lastNumber) {
    if (isSource(this.#service)) return this.#runner.produce({ ...newSeries(), n: lastNumber })
    return this.#service.options.kind === 'share' ? this.#share() : this.#consume()
  }

  /** @param {import('./types.js').ToInstance} command */
  async obey(command) {
    switch (command.type) {
      case 'decided':
        return this.#calls.shift()?.(command.decisions)
      case 'change':
        this.#seed = command.seed
        this.#killAt = command.killAt
        this.#relays.change(command.service)
        this.#postponed.setDelay(command.service.retry.delayMs)
        return this.#runner.change((this.#service = command.service))
      case 'delayTopic':
        return this.#relays.know(command.topic, command.exists)
      case 'partitions':
        return this.#sizes.set(command.topic, [command.count, ...(this.#sizes.get(command.topic) ?? [])])
      case 'reject':
        return (this.#rejectsNext = true)
      case 'stuck':
        return (this.#stuck ??= new Promise((resolve) => (this.#unstick = () => resolve((this.#stuck = null)))))
      case 'resumed':
        return this.#unstick()
      case 'stop':
        this.#postponed.clear()
        this.#unstick()
        // A source's disconnect sends what lingers. A consumer still needs its producer.
        await Promise.allSettled([
          this.#runner.end(),
          this.#relays.stop(),
          (this.#consumer ?? this.#producer).disconnect(),
        ])
        this.#report()
        return this.#tell({ type: 'stopped' })
      case 'end':
        // The page closes the connections, so the consumer sends no LeaveGroup.
        clearInterval(this.#timer)
        this.#postponed.clear()
        this.#relays.end()
        for (const answer of this.#calls.splice(0)) answer(['held'])
        this.#unstick()
        await Promise.allSettled([this.#runner.end(), this.#producer.disconnect({ force: true })])
    }
  }

  /**
   * @param {string} topic
   * @param {import('../../sdk/index.js').Message[]} messages
   */
  async #send(topic, messages) {
    const { acks, compression } = this.#service.options
    const began = performance.now()
    await this.#producer.send({ topic, messages, acks, compression })
    if (isSource(this.#service)) this.#figures.sent(messages.length, acks === 0 ? null : performance.now() - began)
  }

  async #consume() {
    const { kind, assignor, sessionTimeout, maxPollInterval, commit, commitInterval } = this.#service.options
    const consumer = this.#kafka.consumer({
      ...{ groupId: groupOf(this.#service), maxPollInterval, maxPollRecords: this.#runner.batchSize },
      ...(kind === 'consumer'
        ? { groupProtocol: 'consumer', remoteAssignor: assignor === 'range' ? 'range' : 'uniform' }
        : {
            // The second is the only one that kafkajs has.
            partitionAssigners: [assignor === 'range' ? 'range' : 'roundrobin', 'RoundRobinAssigner'],
            sessionTimeout,
            heartbeatInterval: Math.max(100, Math.min(1000, Math.floor(sessionTimeout / 3))),
          }),
    })
    if (!(await this.#subscribe(consumer))) return
    let hasFailed = false
    await consumer.run({
      ...{ autoCommit: commit === 'auto', autoCommitInterval: commitInterval, eachBatchAutoResolve: false },
      eachBatch: async (payload) => {
        const { topic, partition, messages } = payload.batch
        // What is not resolved is read again.
        const last = await this.#take(topic, partition, messages.slice(0, this.#runner.batchSize), payload)
        if (!last || commit !== 'manual') return
        const error = await consumer
          .commitOffsets([{ topic, partition, offset: String(Number(last.offset) + 1) }])
          .then(() => null, plain)
        if (error || hasFailed) this.#tell({ type: 'hindered', error })
        hasFailed = error !== null
      },
    })
  }

  async #share() {
    const consumer = this.#kafka.shareConsumer({
      groupId: groupOf(this.#service),
      // Other members can't have the records that a slow one has reserved.
      ...(this.#service.workMs && { maxRecords: this.#runner.batchSize }),
    })
    if (!(await this.#subscribe(consumer))) return
    await consumer.run({
      eachMessage: async ({ topic, partition, message, reject, release }) => {
        if (this.#rejectsNext) {
          this.#rejectsNext = false
          reject()
        } else if (!(await this.#take(topic, partition, [message]))) release()
      },
    })
  }

  /**
   * False if it was stopped meanwhile.
   * @param {import('../../sdk/index.js').Consumer | import('../../sdk/index.js').ShareConsumer} either
   */
  async #subscribe(either) {
    const consumer = (this.#consumer = /** @type {import('../../sdk/index.js').Consumer} */ (either))
    const { GROUP_JOIN, REBALANCING, CRASH } = consumer.events
    consumer.on(GROUP_JOIN, ({ payload: { memberId, isLeader = false, memberAssignment } }) =>
      this.#tell({ type: 'joined', memberId, leads: isLeader, assignment: memberAssignment }),
    )
    consumer.on(REBALANCING, ({ payload }) => this.#tell({ type: payload.lost ? 'lost' : 'revoked' }))
    consumer.on(
      CRASH,
      ({ payload }) => void (payload.restart || this.#tell({ type: 'failed', error: plain(payload.error) })),
    )
    const { inputs, options } = this.#service
    await consumer.subscribe({ topics: inputs.map(({ name }) => name), fromBeginning: options.fromBeginning })
    return !this.#runner.isEnded
  }

  /**
   * Resolves with the last record that is finished.
   * @param {string} topic
   * @param {number} partition
   * @param {KafkaMessage[]} records
   * @param {import('../../sdk/index.js').EachBatchPayload} [payload] missing in a share group
   */
  async #take(topic, partition, records, payload) {
    if (this.#runner.isEnded) return null
    const group = groupOf(this.#service)
    const name = `${topic}-${partition}`
    const attempt = this.#postponed.takeAttempt(name, records[0].offset)

    const givenBack = this.#givenBack.get(name) ?? []
    const fresh = records.filter(({ offset }, at) => offset !== givenBack[at])
    for (const receipt of deliveries(group, topic, partition, fresh)) this.#tell({ type: 'receipt', receipt })

    if (this.#stuck) {
      this.#tell({ type: 'stuck' })
      await this.#stuck
    }
    const input = this.#service.inputs.findIndex(({ name }) => name === topic)
    let finished = 0
    let isPostponed = false
    const messages = records.map(({ key, value, headers, offset, timestamp }, at) => {
      const ack = () => {
        finished++
        payload?.resolveOffset(offset)
      }
      const postpone =
        payload &&
        ((/** @type {number} */ next) => {
          isPostponed = true
          this.#postponed.add(name, { offset, attempt: next, resume: payload.pause() }, this.#service.retry.delayMs)
        })
      const giveUp = async (/** @type {number} */ attempts) => {
        const place = deadLettersOf('kafka', this.#service)
        // The names are those of KIP-1191.
        const why = Object.entries({ topic, partition, offset, group, 'delivery.count': attempts })
        const reasons = Object.fromEntries(why.map(([name, fact]) => [`__dlq.errors.${name}`, String(fact)]))
        if (place) await this.#send(place.name, [{ key, value, headers: { ...headers, ...reasons } }])
        ack()
        return place !== null
      }
      return {
        input,
        key,
        value,
        headers: stampOf(headers),
        allHeaders: headers ?? {},
        timestamp: sentAtOf(headers) || Number(timestamp),
        origin: `${topic} ${partition} ${offset} ${timestamp}`,
        attempt: at === 0 ? attempt : undefined,
        ack,
        postpone,
        giveUp,
      }
    })
    await this.#runner.handle(messages, () => isPostponed || Boolean(payload?.isStale()))
    if (payload) {
      const offsets = [...records.map(({ offset }) => offset), ...givenBack.slice(records.length)]
      this.#givenBack.set(name, payload.isStale() ? [] : offsets.slice(finished))
    }
    this.#figures.read(topic, partition, records.slice(0, finished))
    return finished ? records[finished - 1] : null
  }

  #report() {
    const waiting = this.#producer.waiting()
    const figures = {
      ...this.#runner.figures,
      ...this.#figures.take(),
      waiting: waiting && waiting.ms >= WAIT_TOLD_MS ? waiting : null,
    }
    const told = JSON.stringify(figures)
    if (told !== this.#told) this.#tell({ type: 'figures', figures })
    this.#told = told
  }
}
