// Applies a test's injected faults and `advanceTime` to the queue server, inside its worker.
import { FaultSlots, PostedFaults, QUEUES_KEY } from '../broker/index.js'

/** @import { PendingFault } from '../broker/faults.js' */
/** @import { QueueServer } from '../queues.js' */
/** @import { FromWorker, ToWorker } from './messages.js' */

/** The number of hits that stands for `count: 'always'`. */
const ALWAYS = 2 ** 32 - 1
/** Kafka's id for no broker. */
const NO_BROKER = -1

/** The driver calls these hooks before and after each turn, and whenever a fault hits. */
export class TestHooks {
  #server
  #post
  #faults

  /**
   * The faults that the server was last given.
   * @type {PendingFault[]}
   */
  #pending = []

  /**
   * The ids of the `advance` requests that are answered when the server has caught up with its clock.
   * @type {number[]}
   */
  #advances = []

  /**
   * @param {QueueServer} server
   * @param {Extract<ToWorker, { type: 'open' }>} options
   * @param {(message: FromWorker) => void} post
   */
  constructor(server, { faults, aheadMs = 0 }, post) {
    this.#server = server
    this.#post = post
    this.#faults = faults ? new FaultSlots(faults) : new PostedFaults(post)
    server.advanceTo(aheadMs)
  }

  /** @param {Extract<ToWorker, { type: 'faults' | 'advance' }>} message */
  handleMessage(message) {
    if (message.type === 'advance') {
      this.#server.advanceTo(message.aheadMs)
      this.#advances.push(message.id)
    } else if (this.#faults instanceof PostedFaults) this.#faults.handleMessage(message)
  }

  beforeTurn() {
    const hadAny = this.#pending.length > 0
    this.#pending = this.#faults.pending(QUEUES_KEY)
    if (!hadAny && this.#pending.length === 0) return

    const rules = this.#pending.map(({ rule, hitCount }) => ({
      ...rule,
      hitsLeft: rule.count === 'always' ? ALWAYS : Number(rule.count) - hitCount,
    }))
    this.#server.setFaults(rules)
  }

  /**
   * @param {number} id
   * @param {string} clientId
   * @param {string} [queue]
   * @param {string} [exchange]
   */
  hit(id, clientId, queue, exchange) {
    const fault = this.#pending.find(({ rule }) => rule.id === id)
    if (fault) this.#faults.claim(fault, { broker: NO_BROKER, clientId, queue, exchange })
  }

  afterTurn() {
    if (this.#advances.length === 0 || this.#server.isAdvancing()) return
    for (const id of this.#advances.splice(0)) this.#post({ type: 'response', id, response: { status: 204, body: '' } })
  }
}
