// Which queues and subscribers get a message, and how many they hold: the `Topology` of services/types.d.ts.
import { VIRTUAL } from '../services/model.js'
import { ownerOf } from './client.js'

/**
 * @typedef {import('../views/picture/queues/types.js').Scene} Scene
 * @typedef {import('./instance.js').QueueInstance} Instance
 */

/** What each input of an instance reads. A temporary subscription ends with its connection. @param {Instance} instance */
export const readsOf = ({ service, temporaryQueue, tag }) =>
  service.inputs.map(({ kind, name }) => {
    if (kind !== 'topic') return `queue:${kind === 'queue' ? name : temporaryQueue}:`
    return `topic:${name}:${encodeURIComponent(service.options.durable?.clientId ?? tag)}`
  })

/** @param {string[]} pattern @param {string[]} words */
function matches(pattern, words) {
  // Whether the pattern so far matches the first 0, 1, 2… words.
  let fits = [true, ...words.map(() => false)]
  for (const part of pattern) {
    const first = fits.indexOf(true)
    fits = fits.map((_, at) =>
      part === '#' ? first >= 0 && at >= first : at > 0 && fits[at - 1] && (part === '*' || part === words[at - 1]),
    )
  }
  return fits[words.length]
}

/** The queues that AMQP's bindings lead to; null if only the broker can tell. @param {Scene} scene @param {string} first @param {string} key */
function routed({ exchanges, bindings }, first, key) {
  /** @type {Set<string>} */ const queues = new Set()
  const reached = new Set([first])
  for (const name of reached) {
    const { type = '', alternate_exchange: alternate } = exchanges.find((one) => one.name === name) ?? {}
    if (!['fanout', 'direct', 'topic'].includes(type)) return null
    const taken = bindings.filter(({ source, implicit, routing_key: pattern }) => {
      if (source !== name || implicit) return false
      return type === 'topic' ? matches(wordsOf(pattern), wordsOf(key)) : type === 'fanout' || pattern === key
    })
    for (const one of taken) (one.destination_type === 'queue' ? queues : reached).add(one.destination)
    if (!taken.length && alternate) reached.add(alternate)
  }
  return [...queues]
}

/** @param {string} key */
const wordsOf = (key) => (key ? key.split('.') : [])

/** @param {Scene} scene @param {Instance[]} instances @returns {import('../services/types.js').Topology} */
export function topologyOf(scene, instances) {
  const queues = new Map(scene.queues.map((queue) => [queue.name, queue]))
  const hasSubscribed = (/** @type {Instance} */ { state, service }) =>
    state === 'running' ||
    scene.queues.some(
      ({ subscription }) => subscription && subscription.client_id === service.options.durable?.clientId,
    )
  const readers = instances.flatMap((instance) =>
    readsOf(instance)
      .map((subscription, at) => ({ subscription, instance, input: instance.service.inputs[at] }))
      .filter(({ input }) => input.kind !== 'topic' || hasSubscribed(instance)),
  )
  const read = new Set(readers.map(({ subscription }) => subscription))
  /** @param {string} subscription */
  const placeOf = (subscription) => ({
    kind: /** @type {'queue' | 'topic'} */ (subscription.slice(0, subscription.indexOf(':'))),
    name: subscription.slice(subscription.indexOf(':') + 1, subscription.lastIndexOf(':')),
  })
  /** @param {string} subscription */
  const queueOf = (subscription) =>
    subscription.startsWith('queue') ? queues.get(placeOf(subscription).name) : undefined
  /** @param {string} subscription */
  const keepsRejected = (subscription) => !scene.jms && typeof queueOf(subscription)?.dead_letter_exchange === 'string'

  /** @param {import('../services/types.js').Place} place @param {string} key */
  function queuesAfter({ kind, name }, key) {
    if (kind === 'topic') return [...queues.keys()].filter((queue) => VIRTUAL.exec(queue)?.[1] === name)
    if (kind === 'exchange' && name) return routed(scene, name, key)
    // ActiveMQ creates a missing queue.
    return [name || key].filter((queue) => scene.jms || queues.has(queue))
  }

  return {
    keepsRejected,
    reach(place, key) {
      const all = queuesAfter(place, key)?.map((name) => `queue:${name}:`)
      if (!all) return null
      const subscribers = readers.filter(({ input }) => input.kind === 'topic' && input.name === place.name)
      // Only the broker evaluates a selector.
      const certain = subscribers.filter(({ instance }) => place.kind === 'topic' && !instance.service.options.selector)
      const hasOthers = place.kind === 'topic' && scene.bindings.some(({ source }) => source === place.name)
      return {
        read: [...all.filter((one) => read.has(one)), ...certain.map(({ subscription }) => subscription)],
        unread: all.filter((one) => !read.has(one)),
        isUnroutable: !all.length && !certain.length && !hasOthers,
      }
    },
    depthOf(subscription) {
      const { kind, name } = placeOf(subscription)
      if (kind === 'topic') return read.has(subscription) ? Infinity : 0
      const stored = [name, `${name}.retry`].flatMap((one) => queues.get(one) ?? [])
      // The broker has forgotten what a consumer without acks holds.
      const held = readers.flatMap(({ instance, subscription: own }) =>
        own === subscription && instance.service.options.ack === 'auto' ? instance.held.length : [],
      )
      const counts = [...stored.map(({ ready, unacked }) => ready + unacked), ...held]
      return counts.reduce((sum, count) => sum + count, scene.scheduled ?? 0)
    },
    endOf(subscription) {
      const [place, limits] = [placeOf(subscription), queueOf(subscription)?.limits]
      if (scene.consumers.some(({ queue, tag }) => queue === place.name && !ownerOf(tag))) return 'completed'
      const isCapped = typeof (limits?.max_length ?? limits?.max_length_bytes) === 'number'
      const hasTtl = typeof limits?.message_ttl === 'number'
      if ((hasTtl || isCapped) && keepsRejected(subscription)) return 'deadLettered'
      return { place, cause: hasTtl === isCapped ? 'removed' : hasTtl ? 'expired' : 'overflowed' }
    },
  }
}
