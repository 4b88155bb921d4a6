// What a handler has sent while it ran ahead of the broker, until it is stored. After a crash, it runs again with the state
// that these messages have left, and may then send nothing, as in a join. The outbox adds what that run leaves out.
/** @import { Call, Send } from './types.js' */
import { remember, sendIdsOf } from './messages.js'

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
  /** By the origin of the message that has caused them. @type {Map<string, Send[]>} */ #sends = new Map()
  /** Only a handler that changes its state needs its outbox after a reload. */ isSaved = false

  /** What to save, if anything. */
  get rows() {
    return this.isSaved && this.#sends.size ? [...this.#sends].map(([origin, sends]) => ({ origin, sends })) : undefined
  }

  /** @param {Record<string, unknown>} row one of `rows` */
  restore({ origin, sends }) {
    if (typeof origin !== 'string' || !Array.isArray(sends) || !sends.every(isSend)) throw new TypeError()
    this.#sends.set(origin, sends)
    this.isSaved = true
  }

  /** Adds the sends of earlier runs that are not among these, and keeps them all. @type {(call: Call, sends: Send[]) => Send[]} */
  complete(call, sends) {
    const { origin, outputs, isAhead } = call
    const kept = sendIdsOf(call, sends).map((sendId, index) => ({
      ...sends[index],
      tried: { at: Date.now(), index, sendId },
    }))
    const repeated = new Set(kept.map(({ tried, value }) => identityOf(tried.sendId, value)))
    const added = (this.#sends.get(origin) ?? []).filter(
      ({ output, value, tried }) => outputs.includes(output) && !repeated.has(identityOf(tried?.sendId, value)),
    )
    if (isAhead && added.length + kept.length) remember(this.#sends, origin, [...added, ...kept], MESSAGES_MAX)
    return [...added, ...sends]
  }

  /** An output of a message's unstored sends that the service no longer has. @param {Call} call */
  missingFor({ origin, outputs }) {
    return this.#sends.get(origin)?.find(({ output }) => !outputs.includes(output))?.output
  }

  /** True if `rows` has changed. @param {string[]} origins */
  remove(origins) {
    return origins.filter((origin) => this.#sends.delete(origin)).length > 0 && this.isSaved
  }
}
