// A lesson's text with its terms, and with the names of its clients, topics and queues in the picture's colours.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { term, withTerms } from '../../kit/terms.js'
import { isAboutQueues } from '../../lab/queue-part.js'
import { laneClass } from '../picture/names.js'

/** @typedef {import('../../lab/lesson-types.js').Lesson} Lesson */

/**
 * The CSS class of a client's name, by the command that adds the client. Null means the class of its queue.
 * @type {Record<string, string | null>}
 */
const ROLES = {
  producer: 'writer',
  publisher: 'writer',
  sender: 'writer',
  consumer: 'reader',
  worker: null,
  receiver: null,
}
const BROKERS_MAX = 9
const PARTITIONS_MAX = 12
/** Takes the place of each name while the terms are searched for. */
const BLANK = '\uFFFC'

const escaped = (/** @type {string} */ text) => text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')

/** Draws a lesson's texts with their terms and names marked. */
export class Texts {
  /**
   * The class of each name.
   * @type {Map<string, string>}
   */
  #classes = new Map()

  /**
   * The names that may also be ordinary words, such as the topic "tickets".
   * @type {Set<string>}
   */
  #words = new Set()

  #isAboutQueues
  #pattern

  /**
   * @param {Lesson} lesson
   * @param {import('../../lab/types.js').Script} script the script of the run that is shown
   * @param {Map<string, string>} colours the classes that the picture of queues has given to its names
   */
  constructor(lesson, { commands }, colours) {
    this.#isAboutQueues = isAboutQueues(lesson)
    const add = (/** @type {string | undefined} */ name, kind = '') => {
      if (!name || (this.#classes.has(name) && !kind)) return
      this.#classes.set(name, kind)
      if (/^\p{L}+$/u.test(name)) this.#words.add(name)
    }

    for (const { topic, group, exchange, queue, destination } of commands) {
      for (const name of [topic, group, exchange]) add(name)
      for (const name of [queue, destination?.split('/')[2]]) add(name, colours.get(name))
    }
    for (const { client, do: kind } of commands.filter((command) => Object.hasOwn(ROLES, command.do))) {
      this.#classes.set(client, ROLES[kind] ?? colours.get(client) ?? '')
      this.#words.delete(client)
    }
    if (commands.some((command) => command.do === 'topic')) this.#addPlaces()

    const names = [...this.#classes.keys()].sort((a, b) => b.length - a.length).map(escaped)
    // The first branch skips the terms that the author has marked.
    this.#pattern = new RegExp(`\\[\\[.+?\\]\\]|(?<![\\w.-])(${names.join('|') || '(?!)'})(?![.-]?\\w)`, 'g')
  }

  /**
   * A text with its names.
   * @param {string} text
   */
  named(text) {
    return this.#withNames(text, (rest) => [rest])
  }

  /**
   * A text with its names and terms. In a lesson about queues only marked terms count: "ack" means something else
   * there.
   * @param {string} text
   */
  explained(text) {
    return this.#withNames(text, this.#isAboutQueues ? withMarkedTerms : (rest) => withTerms(rest).flat())
  }

  #addPlaces() {
    const add = (/** @type {string} */ name, /** @type {string} */ kind) => {
      const first = name[0]
      const rest = name.slice(1)
      this.#classes.set(first.toLowerCase() + rest, kind).set(first.toUpperCase() + rest, kind)
    }
    for (let id = 1; id <= BROKERS_MAX; id++) add(t('picture.broker', { id }), '')
    for (let index = 0; index < PARTITIONS_MAX; index++)
      add(t('picture.partition', { partition: String(index) }), laneClass(index))
  }

  /**
   * @param {string} text
   * @param {(text: string) => unknown[]} split returns texts and templates
   */
  #withNames(text, split) {
    /** @type {string[]} */
    const names = []
    const isKorean = /[가-힣]/.test(text)
    const rest = text.replaceAll(BLANK, '').replace(this.#pattern, (match, name, at, all) => {
      const isName = name && (!this.#words.has(name) || isKorean || /[“"‘]/.test(all[at - 1] ?? ''))
      if (!isName) return match
      names.push(name)
      return BLANK
    })
    const marked = (name = '') => html`<b class="pic-name lesson-name ${this.#classes.get(name)}">${name}</b>`
    return split(rest).map((part) =>
      typeof part === 'string'
        ? part.split(BLANK).map((words, index) => (index ? [marked(names.shift()), words] : words))
        : part,
    )
  }
}

/** @param {string} text */
function withMarkedTerms(text) {
  const marked = (/** @type {string[]} */ [id, words = id]) => term(id, words)
  return text.split(/\[\[(.+?)\]\]/).map((part, index) => (index % 2 ? marked(part.split('|')) : part))
}
