// The sentence below the picture, in the terms of JMS.
import { html } from 'lit'
import { rich, t } from '../../../i18n/index.js'
import { DEAD_LETTER_QUEUE, isScheduled, queueName, topicOf } from '../../picture/queues/jms.js'
import { Sentence, listed, quoted } from '../sentence.js'

export class JmsSentence extends Sentence {
  #play

  /** @param {{ drawn: import('../../picture/queues/types.js').Scene }} play */
  constructor(play) {
    super()
    this.#play = play
  }

  /** A subscription that is called as its subscriber is would stand twice in a sentence. @param {string} name */
  queueName(name) {
    if (!name.startsWith('subscription://')) return name
    const { subscription: one } = this.#play.drawn.queues.find((queue) => queue.name === name) ?? {}
    return one?.name && one.name !== one.client_id ? one.name : t('activemq.itsSubscription')
  }

  /** @param {Extract<import('../../picture/queues/types.js').TraceEvent, { type: 'routed' }>} event @param {number | undefined} producer */
  routed(event, producer) {
    const { message, connection, cause, routingKey: name, queues } = event
    if (cause !== null && this.followed.has(cause)) {
      this.followed.add(message)
      if (isScheduled(event)) return
      this.effect = () => t(name === DEAD_LETTER_QUEUE ? 'activemq.say.dead' : 'activemq.say.due', { name })
    }
    if (cause !== null || connection !== producer) return
    const outcome = isScheduled(event)
      ? 'scheduled'
      : !topicOf(event)
        ? 'queued'
        : queues.length
          ? 'copied'
          : 'unwanted'
    const known = new Map(this.#play.drawn.queues.map((queue) => [queue.name, queueName(queue)]))
    const names = listed(queues.map((name) => known.get(name) ?? '…'))
    const params = () => ({ text: quoted(event.text), name, names, count: queues.length })
    this.begin(
      () => html`${rich(`activemq.say.sent.${outcome}`, params())} ${this.#offline(queues)}`,
      [{ id: message }],
    )
    if (outcome === 'queued') this.effect = () => this.#whyItWaits(name, message)
  }

  /** @param {string} queue @param {number} id */
  #whyItWaits(queue, id) {
    const { queues, consumers } = this.#play.drawn
    const { group, properties } = queues.find(({ name }) => name === queue)?.messages.find((one) => one.id === id) ?? {}
    const readers = consumers.filter((one) => one.queue === queue && (one.state ?? 'running') === 'running')
    const owner = group && readers.find(({ groupNames }) => groupNames?.includes(group))
    if (owner) return t('activemq.say.owned', { group, name: owner.label ?? owner.tag })
    const isUnwanted = readers.length && readers.every((one) => one.selector && !one.unacked && one.active)
    return isUnwanted && properties?.length
      ? t('activemq.say.unmatched', { properties: properties.join(', ') })
      : t('activemq.say.waits')
  }

  /** Names those of these subscriptions that keep messages for a subscriber who is offline now. @param {string[]} names */
  #offline(names) {
    const { queues, consumers } = this.#play.drawn
    const read = new Set(consumers.flatMap(({ queue, state = 'running' }) => (state === 'running' ? queue : [])))
    const kept = queues.filter(
      ({ name, subscription, ready }) => subscription && ready && names.includes(name) && !read.has(name),
    )
    return kept.length ? t('activemq.say.kept', { names: listed(kept.map(queueName)), count: kept.length }) : ''
  }
}
