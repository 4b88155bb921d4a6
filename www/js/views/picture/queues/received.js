// Corrects the server's scene by what a view's own consumers have really received. The scene is some ms older than
// that.
import { groupBy } from './layout.js'

/**
 * @typedef {import('./types.js').Scene} Scene
 * @typedef {import('./types.js').Message} Message
 */

/**
 * True for a delivery that its consumer has finished with for good.
 * @param {import('./types.js').Delivery} delivery
 */
const isFinished = ({ outcome }) => outcome === 'ack' || outcome === 'auto' || outcome === 'reject'

/**
 * No queue has a message that a consumer holds or has finished, and `delivered_before` is set where a log proves it.
 * The protocol's flag `redelivered` proves nothing: after a restart, the server sets it on every stored message.
 * @param {Scene} scene
 * @param {(queue: string, id: number) => boolean} wasDeliveredBefore by the server's trace
 * @returns {Scene}
 */
export function asReceived(scene, wasDeliveredBefore) {
  const readers = groupBy(
    scene.consumers.filter(({ log }) => log?.length),
    ({ queue }) => queue,
  )
  if (!readers.size) return scene
  const logOf = (/** @type {string} */ queue) => readers.get(queue)?.flatMap(({ log = [] }) => log) ?? []
  const marked = (/** @type {string} */ queue, /** @type {Message[]} */ messages) =>
    messages.map((message) => {
      const { id, redelivered } = message
      const isAgain =
        redelivered && (wasDeliveredBefore(queue, id) || logOf(queue).some((one) => one !== message && one.id === id))
      return isAgain ? { ...message, delivered_before: true } : message
    })
  const queues = scene.queues.map((queue) => {
    if (!readers.has(queue.name) || queue.type === 'stream') return queue
    const log = logOf(queue.name)
    // A finished message comes back if the server has died before it stored the ack.
    const hasLeft = (/** @type {Message} */ { id, redelivered }) =>
      log.some((one) => one.id === id && (one.outcome === null || (isFinished(one) && !redelivered)))
    const messages = queue.messages.filter((message) => !hasLeft(message))
    const ready = queue.ready - queue.messages.length + messages.length
    return { ...queue, ready, messages: marked(queue.name, messages) }
  })
  const consumers = scene.consumers.map((one) =>
    one.log ? { ...one, messages: marked(one.queue, one.messages), done: marked(one.queue, one.done ?? []) } : one,
  )
  return { ...scene, queues, consumers }
}
