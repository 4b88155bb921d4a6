// Removes a broker permanently. Its replicas move to the other brokers while clients read and write them. Then it stops
// being a voter, stops, and its data is deleted. `decommission` events report the progress. Moves that have begun
// continue after an error.
import { KafkaJSNonRetriableError, coded } from '../base/index.js'
import { moveAway } from './reassignment.js'
import { checkQuorumWithout, leaveQuorum } from './voters.js'

/** The decommissioning of a broker fails after this time without progress, in ms. */
const MOVE_WAIT_MS = 60000

/**
 * What it needs of the cluster.
 * @typedef {object} Brokers
 * @property {(id: number) => boolean} isUp
 * @property {(id: number) => Promise<void>} start
 * @property {(id: number) => Promise<void>} stop
 * @property {(id: number, voters: number[]) => Promise<void>} forget removes a broker that has left, and its data
 * @property {(ms: number, condition: () => boolean, late: () => Error) => Promise<unknown>} until
 */

export class Decommission {
  #id
  #admin
  #feed
  #cluster

  /**
   * @param {number} id @param {import('../kafka/admin/admin.js').Admin} admin
   * @param {import('../events/feed.js').Feed} feed @param {Brokers} cluster
   */
  constructor(id, admin, feed, cluster) {
    this.#id = id
    this.#admin = admin
    this.#feed = feed
    this.#cluster = cluster
  }

  async run() {
    const [id, admin, cluster] = [this.#id, this.#admin, this.#cluster]
    await checkQuorumWithout(admin, id, this.#others())
    for (let left = await this.#moveAway(); ; left = await this.#moveAway()) {
      if (left === 0 && !cluster.isUp(id)) break
      // A controller that expected the broker to return may have placed new replicas on it.
      if (left > 0 && !cluster.isUp(id)) await cluster.start(id)
      else if (left === 0) {
        await leaveQuorum(admin, id)
        this.#report('stopping')
        await cluster.stop(id)
      }
    }
    // The broker may have been down from the beginning, and still be a voter.
    const voters = await leaveQuorum(admin, id)
    await admin.unregisterBroker(id).catch((error) => {
      // An earlier call, whose response was lost, has unregistered the broker.
      if (error.type !== 'BROKER_ID_NOT_REGISTERED') throw error
    })
    await cluster.forget(id, voters)
    this.#report('gone')
  }

  /** @param {'moving' | 'stopping' | 'gone'} phase */
  #report(phase, partitions = 0, of = 0) {
    this.#feed.emit({ type: 'decommission', broker: this.#id, phase, partitions, of })
  }

  /** The other brokers that run. */
  #others() {
    return this.#feed
      .brokers()
      .filter((broker) => broker.state === 'running' && broker.id !== this.#id)
      .map((broker) => broker.id)
  }

  /** Moves all replicas off the broker, and waits until they are gone. Returns the number of replicas. */
  async #moveAway() {
    const [id, model] = [this.#id, this.#feed.model]
    const held = await moveAway(this.#admin, model, id, this.#others())
    // The broker that responds may be behind. The model, built from all brokers' events, is at least as new.
    const told = () => [...model.topics.values()].flat().filter((partition) => partition?.replicas.includes(id)).length
    if (held.length === 0 && told() === 0) return 0
    if (held.length === 0) {
      const was = told()
      await this.#cluster.until(
        MOVE_WAIT_MS,
        () => told() !== was,
        () =>
          new KafkaJSNonRetriableError(
            coded(
              'replicasOfUnclear',
              'The brokers do not agree on the replicas of broker {id}; call it again to continue',
              { id },
            ),
          ),
      )
      return was
    }
    const onIt = () =>
      held.filter(({ topic, partition }) => model.topics.get(topic)?.[partition]?.replicas.includes(id)).length
    let left = -1
    let copied = -1
    while (left !== 0) {
      const progress = () => {
        const now = onIt()
        const bytes = this.#feed.brokers().reduce((sum, { storageBytes }) => sum + storageBytes, 0)
        const moved = now !== left || bytes > copied
        if (now !== left) {
          left = now
          this.#report('moving', now, held.length)
        }
        copied = bytes
        return moved
      }
      await this.#cluster.until(
        MOVE_WAIT_MS,
        progress,
        () =>
          new KafkaJSNonRetriableError(
            coded(
              'stillThere',
              '{left} of {held} partitions are still on broker {id}, and nothing moved for {seconds} s; call it again to continue',
              { left, held: held.length, id, seconds: MOVE_WAIT_MS / 1000 },
            ),
          ),
      )
    }
    return held.length
  }
}
