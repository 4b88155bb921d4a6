// What a handler has sent, until the broker has stored it. After a crash or a refusal, the handler runs again with the
// state that these messages have left, and may then send nothing, as in a join. The outbox adds what that run leaves
// out.
/** @import { Call, HandlerChange, Send } from './types.js' */
import { sendIdsOf } from './messages.js'

/** Messages that never come again, as after a purge, make room for later ones. */
const MESSAGES_MAX = 1000

/** @param {Send} send */
const isSend = ({ output, value, key = '', routingKey = '', delay = 0, headers = {}, tried }) =>
  [output, value, key, routingKey, tried?.sendId, ...Object.values(headers)].every((one) => typeof one === 'string') &&
  [delay, tried?.at, tried?.index].every((one) => Number.isSafeInteger(one) && Number(one) >= 0)

/**
 * A second run may give another value the same id. A topic has U+FFFD in place of a lone surrogate.
 * @type {(sendId: string | undefined, value: string) => string}
 */
export const identityOf = (sendId, value) => `${sendId} ${value.replace(/\p{Cs}/gu, '\ufffd')}`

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

  /** All that has to be stored. */
  get rows() {
    return this.#changed ? [...this.#sends].map(([origin, sends]) => ({ origin, sends })) : []
  }

  /** @param {Record<string, unknown>} row one of `rows` */
  restore({ origin, sends }) {
    if (typeof origin !== 'string' || !Array.isArray(sends) || !sends.every(isSend)) throw new TypeError()
    this.#sends.set(origin, sends)
    this.#changed ??= new Set()
  }

  /** For another handler, which has stored none of these yet. */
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
   * Adds the sends of earlier runs that are not among these, and keeps them all.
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
   * An output of a message's unstored sends that the service no longer has.
   * @param {Call} call
   */
  missingFor({ origin, outputs }) {
    return this.#sends.get(origin)?.find(({ output }) => !outputs.includes(output))?.output
  }

  /**
   * The broker has refused a result of each of these messages.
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
