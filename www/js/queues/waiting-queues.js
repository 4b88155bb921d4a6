// RabbitMQ's delays: a queue without consumers, whose messages expire and are dead-lettered to their output.
/** @import { Place } from '../services/types.js' */
import { delayArgumentsOf, delayPlaceOf } from '../services/delays.js'
import { path, server } from './server.js'

/** Declares the queues in which delayed messages wait on RabbitMQ. */
export class WaitingQueues {
  #vhost
  /** @type {Map<string, Promise<void>>} */
  #declared = new Map()

  /** @param {string} vhost */
  constructor(vhost) {
    this.#vhost = vhost
  }

  /**
   * Declares the queue for a delay, and then sends. After a failure it is declared again, since it may have been
   * deleted.
   * @param {Place} output
   * @param {number} ms
   * @param {() => Promise<unknown>} send
   */
  async use(output, ms, send) {
    const { name } = /** @type {Place} */ (delayPlaceOf('rabbitmq', output, ms))
    if (!this.#declared.has(name)) this.#declared.set(name, this.#declare(name, output, ms))
    try {
      await this.#declared.get(name)
      await send()
    } catch (error) {
      this.#declared.delete(name)
      throw error
    }
  }

  /** @type {(name: string, output: Place, ms: number) => Promise<void>} */
  async #declare(name, output, ms) {
    const vhost = this.#vhost
    await server.api('PUT', path`queues/${vhost}/${name}`, { durable: true, arguments: delayArgumentsOf(output, ms) })
    if (output.kind !== 'exchange') return
    // The default exchange would need the queue's name as the routing key, and the message would lose its own.
    await server.api('PUT', path`exchanges/${vhost}/${name}`, { durable: true, type: 'fanout' })
    await server.api('POST', path`bindings/${vhost}/e/${name}/q/${name}`, {})
  }
}
