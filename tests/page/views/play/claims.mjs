// Compares what Play has shown with the clients' logs (client-logs.mjs). Each check has the form "if the page shows
// this, a log has had that", so a page that is merely late passes.
import { QueueLog } from './client-logs.mjs'

/**
 * @typedef {object} Card
 * @property {string} name
 * @property {string[]} messages
 *
 * @typedef {object} Shown
 * @property {string} sentence
 * @property {Card[]} consumers
 * @property {Card[]} queues
 *
 * @typedef {{ faults: string[], checked: Set<string> }} Result `checked`: the kinds of claims that the page has made
 */

/** @returns {Result & { claim: (kind: string, isTrue: unknown, what: string) => void }} */
function newResult() {
  const faults = []
  const checked = new Set()
  const claim = (kind, isTrue, what) => {
    checked.add(kind)
    if (!isTrue && !faults.includes(`${kind}: ${what}`)) faults.push(`${kind}: ${what}`)
  }
  return { faults, checked, claim }
}

/**
 * True if `all` has the items of `some` in their order.
 * @param {string[]} some
 * @param {string[]} all
 */
const isInOrder = (some, all) => all.reduce((found, one) => found + Number(one === some[found]), 0) === some.length
const bare = (/** @type {string} */ message) => message.replace(/^[✓↻] /, '')
const subjectOf = (/** @type {string} */ sentence) => /“(.*?)”/.exec(sentence)?.[1] ?? ''
/**
 * The names in the part of a sentence that the pattern's group takes.
 * @param {string} sentence
 * @param {RegExp} pattern
 */
const namesIn = (sentence, pattern) => pattern.exec(sentence)?.[1].split(/,? and |, /) ?? []

/**
 * @param {object[]} timeline
 * @param {string[]} names of the consumers
 */
export function logOf(timeline, names) {
  const log = new QueueLog(names)
  for (const entry of timeline) log.add(entry)
  return log
}

/**
 * @param {{ shown?: Shown, socket?: number }[]} timeline
 * @param {Record<string, string>} queueOf by consumer
 * @param {string[]} streams
 * @returns {Result}
 */
export function checkQueues(timeline, queueOf, streams) {
  const { claim, ...result } = newResult()
  const log = new QueueLog(Object.keys(queueOf))
  const got = (name, text) => log.deliveries.filter((one) => one.client === name && one.text === text)
  const isFinished = ({ needsAck, end }) => !needsAck || end === 'ack'
  /** A killed consumer may have missed a delivery that had left the server. */
  const timesSent = (queue, text) => {
    const at = log.publishes.findIndex((one) => one.text === text)
    const cuts = log.cuts.filter(({ published }) => published > at)
    return [...log.deliveries.filter((one) => one.text === text), ...cuts].filter(
      ({ client }) => queueOf[client] === queue,
    ).length
  }

  /** @param {Shown} shown */
  function checkPicture({ consumers, queues }) {
    for (const { name, messages } of consumers.filter(({ name }) => name in queueOf)) {
      for (const message of messages) {
        const text = bare(message)
        const where = `${message} at ${name}`
        claim('drawn', got(name, text).length, where)
        if (message.startsWith('✓')) claim('drawn as done', got(name, text).some(isFinished), where)
        if (message.startsWith('↻')) claim('drawn as redelivered', timesSent(queueOf[name], text) > 1, where)
      }
      const received = log.deliveries.filter(({ client }) => client === name).map(({ text }) => text)
      if (messages.length > 1) claim('order', isInOrder(messages.map(bare), received), `${messages} at ${name}`)
    }
    for (const { name, messages } of queues)
      for (const message of messages.filter((one) => one.startsWith('↻')))
        claim('drawn as redelivered', timesSent(name, bare(message)) > 0, `${message} in ${name}`)
  }

  /** @param {string} sentence */
  function checkSentence(sentence) {
    const text = subjectOf(sentence)
    const each = (kind, pattern, isTrue) =>
      namesIn(sentence, pattern).forEach((name) => claim(kind, isTrue(name), sentence))
    const ended = (end) => (name) => got(name, text).some((one) => one.end === end)
    each('has it', /([^.\s][^.]*) (?:has|received) it\b/, (name) => got(name, text).length)
    each(
      'has it again',
      /delivered again, to (\w+)/,
      (name) => got(name, text).length && timesSent(queueOf[name], text) > 1,
    )
    each('acked', /(?:^|\. )(\w+(?:,? \w+)*?)(?<!has not|before it) acked (?:it|“)/, ended('ack'))
    each('gave back', /^(\w+) (?:gave|rejected) “/, ended('nack'))
    each('killed', /^(\w+) was killed before/, (name) => got(name, text).some(({ end }) => end !== 'ack'))
    each('deleted', /(\S+) delete[sd] (?:it|the message)/, (queue) => {
      const finished = log.deliveries.filter((one) => one.text === text && isFinished(one))
      return finished.length && !streams.includes(queue)
    })
    each('confirmed', /server confirmed “(.*?)”/, () =>
      log.publishes.some((one) => one.text === text && one.isConfirmed),
    )
    each('routed', /(?:routed|copied|gave) “(.*?)” to/, () => log.publishes.some((one) => one.text === text))
    each('reply', /received (?:the reply )?“(.*?)”/, (reply) => log.deliveries.some((one) => one.text === reply))
  }

  for (const entry of timeline) {
    log.add(entry)
    if (!entry.shown) continue
    checkPicture(entry.shown)
    checkSentence(entry.shown.sentence)
  }
  return result
}

/**
 * @param {{ shown?: Shown, acked?: string, member?: string, partition?: number, from?: number, to?: number }[]}
 *   timeline
 * @param {string[][]} topic the values of each partition at the end, by offset
 * @returns {Result}
 */
export function checkKafka(timeline, topic) {
  const { claim, ...result } = newResult()
  const acked = new Set()
  /** @type {Record<string, string[]>} */
  const received = {}
  for (const { shown, member, partition, from, to, ...entry } of timeline) {
    if (entry.acked) acked.add(entry.acked)
    if (member) (received[member] ??= []).push(...topic[partition].slice(from, to))
    if (!shown) continue
    for (const { name, messages } of shown.consumers) {
      for (const text of messages) claim('drawn', received[name]?.includes(text), `${text} at ${name}`)
      if (messages.length > 1) claim('order', isInOrder(messages, received[name] ?? []), `${messages} at ${name}`)
    }
    const { sentence } = shown
    const text = subjectOf(sentence)
    for (const index of namesIn(sentence, /stored (?:“.*” )?in partition (\d)/))
      claim('stored', acked.has(text) && topic[Number(index)].includes(text), sentence)
    for (const name of namesIn(sentence, /([^.\s][^.]*) received it/))
      claim('has it', received[name]?.includes(text), sentence)
  }
  return result
}
