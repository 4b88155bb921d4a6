// The demo of a share group: workers take tasks from a topic. One of them crashes with a task, and another worker gets it.
// All of it is real, and the page learns from the brokers who has which task.
import { app } from './app.js'
import { explain } from './i18n/index.js'
import { endOf } from './state/lag.js'
import { inFlight } from './state/shared.js'
import { keepDeadLetters } from './work/dead-letters.js'
import { crash, list, onMembers, remove, start, stop } from './work/members.js'
import { unsavedGroups } from './work/saved.js'
import { Sender, senders } from './work/sender.js'
import { Notifier } from './notifier.js'

const TOPIC = 'photos'
const GROUP = 'resizers'
unsavedGroups.add(GROUP)
const WORKERS = 3
/** A worker needs four seconds for a task. */
const PER_SECOND = 0.25
/** The producer keeps this many tasks ahead of the workers. */
const TASKS_AHEAD = 6
const EVERY_MS = 500
/** A worker crashes by itself when all of them have been busy for this many turns. */
const BUSY_TURNS = 3
/** The demo may run for days, so old tasks are deleted. */
const CONFIG = { 'retention.ms': '3600000', 'segment.bytes': '100000' }

/**
 * @typedef {{ worker: string, memberId: string, offset: number, at: number, next: { worker: string, afterMs: number,
 *   deliveries: number } | null }} Loss a worker crashed with a task. `next`: who got the task, and when
 */

class TasksDemo extends Notifier {
  #sender = new Sender(TOPIC)
  /** @type {(() => void)[]} */ #ends = []
  #busyTurns = 0
  #photos = 0
  /** @type {'stopped' | 'starting' | 'running' | 'stopping'} */
  state = 'stopped'
  failure = ''
  topic = TOPIC
  group = GROUP
  /** @type {Loss | null} The latest one. */
  loss = null

  async start() {
    this.failure = ''
    this.loss = null
    this.#is('starting')
    try {
      if (!app.store.model.topics.has(TOPIC)) {
        const configEntries = Object.entries(CONFIG).map(([name, value]) => ({ name, value }))
        const replicationFactor = Math.min(3, app.store.model.brokers.size)
        // One partition is enough for any number of workers.
        await app.admin.createTopics({ topics: [{ topic: TOPIC, numPartitions: 1, replicationFactor, configEntries }] })
      }
      await keepDeadLetters(GROUP)
      this.#sender.start()
      const timer = setInterval(() => this.#tick(), EVERY_MS)
      this.#ends = [
        () => clearInterval(timer),
        app.source.subscribe((event) => this.#heard(event)),
        onMembers(() => this.changed()),
      ]
      this.#is('running')
      await this.#tick()
      for (let number = 1; number <= WORKERS; number++)
        start({ kind: 'share', group: GROUP, topics: [TOPIC], clientId: `worker-${number}`, perSecond: PER_SECOND })
    } catch (error) {
      this.failure = explain(error)
      await this.stop()
    }
  }

  async stop() {
    for (const end of this.#ends) end()
    this.#ends = []
    senders.delete(this.#sender)
    this.#is('stopping')
    await Promise.allSettled([
      this.#sender.end('crashed'),
      ...members().map(async ({ id }) => {
        await stop(id)
        remove(id)
      }),
    ])
    this.#is('stopped')
  }

  /** The workers, each with its task as the partition's leader reports it. */
  workers() {
    const { rows } = inFlight(GROUP)
    return members().map(({ id, spec, state, memberId }) => ({
      id,
      name: spec.clientId,
      memberId,
      state,
      task: state === 'crashed' ? null : (rows.find(({ member }) => member !== '' && member === memberId) ?? null),
    }))
  }

  /** Crashes a worker. @param {string} id */
  kill(id) {
    const worker = this.workers().find((one) => one.id === id)
    if (worker?.task) {
      const { name, memberId, task } = worker
      this.loss = { worker: name, memberId, offset: task.first, at: Date.now(), next: null }
    }
    crash(id)
  }

  /** Starts a worker again. @param {string} id */
  restart(id) {
    const worker = members().find((one) => one.id === id)
    if (worker) start(worker.spec, id)
  }

  /** Writes more tasks if few are left. Once, a busy worker crashes by itself. */
  async #tick() {
    const workers = this.workers()
    this.#busyTurns = workers.length === WORKERS && workers.every(({ task }) => task) ? this.#busyTurns + 1 : 0
    if (!this.loss && this.#busyTurns >= BUSY_TURNS) this.kill(workers[0].id)
    const [partition] = app.store.sources.partitions(TOPIC)
    const taken = app.store.model.groups.get(GROUP)?.shared[`${TOPIC}-0`]?.end ?? 0
    if (partition && endOf(partition) - taken >= TASKS_AHEAD) return
    const task = () => ({ value: JSON.stringify({ photo: `${++this.#photos}.jpg`, width: 640 }) })
    await this.#sender.turn(() => Array.from({ length: TASKS_AHEAD }, task))
    this.failure = this.#sender.failure
  }

  /** Notes who gets the task of a crashed worker. @param {any} event */
  #heard({ type, group, held, at }) {
    const { loss } = this
    if (type !== 'sharedRecords' || group !== GROUP || !loss || loss.next) return
    const found = held.find(
      (/** @type {any} */ { first, last, member }) =>
        first <= loss.offset && loss.offset <= last && member !== loss.memberId,
    )
    const worker = found && members().find(({ memberId }) => memberId === found.member)
    if (!worker) return
    const { deliveries } = found
    loss.next = { worker: worker.spec.clientId, afterMs: Math.max(0, at - loss.at), deliveries }
    this.changed()
  }

  /** @param {TasksDemo['state']} state */
  #is(state) {
    this.state = state
    this.changed()
  }
}

export const tasksDemo = new TasksDemo()

const members = () => list().filter(({ spec }) => spec.group === GROUP)
