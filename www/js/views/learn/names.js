// Finds the glossary's terms that a question calls by name, so that "quorum queue" is not taken for "quorum".
import { BROKERS } from '../../shell/broker.js'
import { isOfOtherBroker } from './entries.js'
import { spellingsOf, termsOf } from './words.js'

/** @import { Entry } from './entries.js' */

/**
 * Without spaces, which Korean compounds may or may not have.
 * @param {string} name
 */
const keyOf = (name) => spellingsOf(name).join('')

/** The words of a question that compares two things. */
const COMPARING = new Set(spellingsOf('vs versus difference differ same 차이 차이점 다른가요 달라요 같은 건가요 비교'))

/** Matches the names of the glossary's terms in a question. */
export class Names {
  /**
   * The terms that have each name.
   * @type {Map<string, Set<Entry>>}
   */
  #terms = new Map()

  /** @param {Entry[]} entries */
  constructor(entries) {
    for (const entry of entries.filter(({ kind }) => kind === 'term')) {
      // In "Topic (ActiveMQ)", the broker is not a second name.
      const parts = entry.names.flatMap((name) => name.split(/[(),]/)).filter((part) => !entry.brokers.includes(part))
      const names = [...entry.names, ...parts, ...entry.topics]
      for (const key of names.map(keyOf)) this.#terms.set(key, (this.#terms.get(key) ?? new Set()).add(entry))
    }
  }

  /**
   * `isAll` says that the question consists of names, which it may compare. Beside another name, a broker's name only
   * says whose term is meant.
   * @param {string} question
   */
  find(question) {
    const words = spellingsOf(question)
    const brokers = BROKERS.filter((broker) => termsOf(question).includes(broker))
    const meanings = this.#divide(words.filter((word) => !COMPARING.has(word))).map((terms) =>
      terms.filter((term) => !isOfOtherBroker(term, brokers)),
    )

    const all = meanings.flat()
    const others = all.filter(({ id }) => !brokers.some((broker) => broker === id))
    return {
      terms: new Set(others.length ? others : all),
      isAll: meanings.length > 0 && meanings.every((terms) => terms.length > 0),
      count: meanings.filter((terms) => terms.some((term) => others.includes(term))).length,
      isComparison: words.some((word) => COMPARING.has(word)),
    }
  }

  /**
   * Takes the longest name at each place, or else one word.
   * @param {string[]} words
   * @returns {Entry[][]} the terms of each part
   */
  #divide(words) {
    if (!words.length) return []
    const keys = words.map((_, last) => words.slice(0, last + 1).join(''))
    const last = keys.findLastIndex((key) => this.#terms.has(key))
    return [[...(this.#terms.get(keys[last]) ?? [])], ...this.#divide(words.slice(Math.max(last, 0) + 1))]
  }
}
