// The user's latest actions on this page that other tools could repeat: calls of the page's admin and producers, and
// actions on brokers and links. commands/ writes them as commands.
import { Notifier } from '../notifier.js'

const ACTIONS_MAX = 200
/** Calls of an admin that change something. */
export const CHANGES = [
  'createTopics',
  'deleteTopics',
  'createPartitions',
  'alterConfigs',
  'deleteTopicRecords',
  'setOffsets',
  'resetOffsets',
  'deleteGroups',
  'alterPartitionReassignments',
  'electLeaders',
  'abortTransaction',
  'forceTerminateTransaction',
]
export const SOURCE_CHANGES = ['kill', 'stop', 'start', 'addBroker', 'decommission', 'setLink']
/** The number of records that are kept from one send. */
const MESSAGES_MAX = 3

/** @typedef {import('../../sdk/index.js').Kafka} Kafka */
/** @typedef {{ at: number, what: string, given: any[] }} Action */

export class Actions extends Notifier {
  /** Oldest first. @type {Action[]} */
  list = []

  /** @param {string} what @param {any[]} given */
  add(what, given) {
    this.list.push({ at: Date.now(), what, given })
    if (this.list.length > ACTIONS_MAX) this.list.shift()
    this.changed()
  }

  clear() {
    this.list = []
    this.changed()
  }

  /**
   * Wraps a source, so that its successful changes are recorded.
   * @template {object} S @param {S} source @returns {S}
   */
  source(source) {
    return this.#recording(source, SOURCE_CHANGES)
  }

  /** Wraps a client, so that its successful changes are recorded. @param {Kafka} kafka @returns {Kafka} */
  kafka(kafka) {
    return new Proxy(kafka, {
      get: (target, name) => {
        if (name === 'admin') return (/** @type {any} */ options) => this.#recording(target.admin(options), CHANGES)
        if (name === 'producer') return (/** @type {any} */ options) => this.#producer(target.producer(options))
        const value = Reflect.get(target, name)
        return typeof value === 'function' ? value.bind(target) : value
      },
    })
  }

  /** @template {object} T @param {T} object @param {string[]} names @returns {T} */
  #recording(object, names) {
    return new Proxy(object, {
      get: (target, name) => {
        const value = Reflect.get(target, name)
        if (typeof value !== 'function') return value
        if (!names.includes(String(name))) return value.bind(target)
        return (/** @type {any[]} */ ...given) => {
          const answer = value.apply(target, given)
          // `createTopics` resolves with false if the topic already existed.
          const worked = (/** @type {unknown} */ result) => result !== false && this.add(String(name), given)
          if (typeof answer?.then === 'function') answer.then(worked, () => {})
          else worked(answer)
          return answer
        }
      },
    })
  }

  /** @param {import('../../sdk/index.js').Producer} producer */
  #producer(producer) {
    const send = producer.send.bind(producer)
    producer.send = async (record) => {
      const sent = await send(record)
      const { topic, messages, acks, compression } = record
      this.add('send', [
        {
          topic,
          acks,
          compression,
          messages: messages.slice(0, MESSAGES_MAX),
          more: Math.max(0, messages.length - MESSAGES_MAX),
        },
      ])
      return sent
    }
    return producer
  }
}
