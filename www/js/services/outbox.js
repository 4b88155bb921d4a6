// The transactional outbox of a handler: it keeps what the handler has sent until the broker has stored it.
//
// After a crash or a refusal, the handler runs again on the same message, but with the state that its first run has
// left. It may then send nothing, as in a join. The outbox adds the sends that the second run leaves out.
/** @import { Call, HandlerChange, Send } from './types.js' */
import { sendIdsOf } from './messages.js'

/** Messages that never come again, as after a purge, make room for later ones. */
const MESSAGES_MAX = 1000

/** @param {Send} send */
const isSend = ({ output, value, key = '', routingKey = '', delay = 0, headers = {}, tried }) =>
  [output, value, key, routingKey, tried?.sendId, ...Object.values(headers)].every((one) => typeof one === 'string') &&
  [delay, tried?.at, tried?.index].every((one) => Number.isSafeInteger(one) && Number(one) >= 0)

/**
 * What makes two sends the same. It includes the value, because a second run may give another value the same id. Lone
 * surrogates are replaced, because a topic stores them as U+FFFD.
 * @type {(sendId: string | undefined, value: string) => string}
 */
export const identityOf = (sendId, value) => `${sendId} ${value.replace(/\p{Cs}/gu, '\ufffd')}`

/** The unconfirmed sends of one handler, by the message that has caused them. */
export class Outbox {
  /**
   * By the origin of the message that has caused them, the oldest first.
   * @type {Map<string, Send[]>}
   */
  #sends = new Map()

  /**
   * The origins whose sends differ from the stored ones. Null until the outbox has to be stored.
   * @type {Set<string> | null}
   */
  #changed = null

  /** The outbox in its stored form. It is empty until `startStoring` is called. */
  get rows() {
    return this.#changed ? [...this.#sends].map(([origin, sends]) => ({ origin, sends })) : []
  }

  /** @param {Record<string, unknown>} row one of `rows` */
  restore({ origin, sends }) {
    if (typeof origin !== 'string' || !Array.isArray(sends) || !sends.every(isSend)) throw new TypeError()
    this.#sends.set(origin, sends)
    this.#changed ??= new Set()
  }

  /** Makes a copy for another handler, with every entry marked as not stored yet. */
  copy() {
    const copy = new Outbox()
    copy.#sends = new Map(this.#sends)
    copy.startStoring()
    return copy
  }

  /** Call it when the state changes. Until then, a second run would send the same, so nothing needs to be stored. */
  startStoring() {
    this.#changed ??= new Set(this.#sends.keys())
  }

  /**
   * The changes since the last call.
   * @returns {HandlerChange[]}
   */
  takeChanges() {
    const origins = [...(this.#changed ?? [])]
    this.#changed?.clear()
    return origins.map((key) => ({ table: 'outbox', key, value: this.#sends.get(key) ?? null }))
  }

  /**
   * Remembers the sends of a run. Returns them, preceded by the sends of earlier runs that this one has left out.
   * @param {Call} call
   * @param {Send[]} sends
   * @param {boolean} changesState true if this run has changed the state
   */
  complete(call, sends, changesState) {
    const { origin, outputs } = call
    const kept = sendIdsOf(call, sends).map((sendId, index) => ({
      ...sends[index],
      tried: { at: Date.now(), index, sendId },
    }))

    const earlier = this.#sends.get(origin) ?? []
    const identitiesOf = (/** @type {Send[]} */ all) => all.map(({ tried, value }) => identityOf(tried?.sendId, value))
    const before = identitiesOf(earlier)
    const now = new Set(identitiesOf(kept))

    // A retry that sends something new has corrected what the broker refused. But if a handler with state leaves that
    // unchanged, it may only be reporting a duplicate, so it corrects just the send whose place it takes.
    const sendsNew = new Set([...before, ...now]).size > new Set(before).size
    const correctsAll = sendsNew && (changesState || !this.#changed)
    const sendIds = new Set(kept.map(({ tried }) => tried.sendId))
    const isCorrected = (/** @type {Send} */ { isRefused, tried }) =>
      isRefused && (correctsAll || sendIds.has(tried?.sendId ?? ''))
    const added = earlier.filter(
      (send, at) => outputs.includes(send.output) && !now.has(before[at]) && !isCorrected(send),
    )

    if (added.length || kept.length) this.#set(origin, [...added, ...kept])
    return [...added, ...sends]
  }

  /**
   * The name of a removed output for which this message still has an unconfirmed send, if there is one.
   * @param {Call} call
   */
  missingFor({ origin, outputs }) {
    return this.#sends.get(origin)?.find(({ output }) => !outputs.includes(output))?.output
  }

  /**
   * Notes that the broker has refused a result of each of these messages.
   * @param {string[]} origins
   */
  markRefused(origins) {
    for (const origin of origins) {
      const marked = this.#sends.get(origin)?.map((send) => ({ ...send, isRefused: true }))
      if (marked) this.#set(origin, marked)
    }
  }

  /** @param {string[]} origins */
  remove(origins) {
    for (const origin of origins) if (this.#sends.delete(origin)) this.#changed?.add(origin)
  }

  /**
   * @param {string} origin
   * @param {Send[]} sends
   */
  #set(origin, sends) {
    this.#sends.delete(origin)
    this.#sends.set(origin, sends)
    this.#changed?.add(origin)

    const [oldest] = this.#sends.keys()
    if (this.#sends.size > MESSAGES_MAX) this.remove([oldest])
  }
}
