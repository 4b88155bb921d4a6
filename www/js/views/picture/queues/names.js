// The names that the picture and its sentences use for queues and clients, whose real names are often generated.
import { t } from '../../../i18n/index.js'
import { visible } from '../names.js'

/**
 * @typedef {import('./types.js').Scene} Scene
 * @typedef {import('./types.js').Queue} Queue
 * @typedef {import('./types.js').Consumer} Consumer
 */

const GENERATED_QUEUE = /^(amq\.gen-|amq\.rabbitmq\.reply-to|temp-queue:|temporary:|ID:)/
const GENERATED_CLIENT = /^(amq\.ctag-|ctag\d|ID:|tabmq-page\.|stomp-|sub-\d|\d+$)/

/** @param {string} name */
export const exchangeName = (name) => visible(name) || t('queues.defaultExchange')

/**
 * True for a queue whose name the server or a client library has made up.
 * @param {string} name
 */
export const isGenerated = (name) => GENERATED_QUEUE.test(name)

/**
 * A client's own name without the suffix that makes the page's client ids unique; '' if it has none.
 * @param {string | null | undefined} id
 */
const givenName = (id) => (!id || GENERATED_CLIENT.test(id) ? '' : id.replace(/-[a-z0-9]{4}\.\d+$/, ''))

/**
 * '' for a consumer that has only generated ids.
 * @param {Scene} scene
 * @param {Consumer} consumer
 */
export const consumerName = ({ connections }, { label, connection, tag }) =>
  label ?? (givenName(connections.find(({ id }) => id === connection)?.label) || givenName(tag))

/**
 * The form of Play has a connection in each tab.
 * @param {string} label
 */
export const producerName = (label) =>
  /^play-[a-z0-9]{4}(\.\d+)?$/.test(label) ? t('queues.otherTab') : givenName(label) || label

/**
 * A queue without a name of its own is called after its consumer.
 * @param {Scene} scene
 * @param {string} queue
 */
export function queueLabel(scene, queue) {
  const isSubscription = queue.startsWith('subscription://')
  if (!isSubscription && !isGenerated(queue)) return visible(queue)
  const { subscription } = scene.queues.find(({ name }) => name === queue) ?? {}
  if (subscription?.name && subscription.name !== subscription.client_id) return subscription.name
  const [reader, other] = scene.consumers.filter((one) => one.queue === queue)
  if (reader?.isCaller) return t('queues.replyQueue')
  const name = (reader && !other && consumerName(scene, reader)) || givenName(subscription?.client_id)
  if (name) return t(isSubscription ? 'queues.subscriptionOf' : 'queues.queueOf', { name })
  return isSubscription ? t('queues.aSubscription') : t('queues.temporaryQueue', { id: queue.slice(-4) })
}
