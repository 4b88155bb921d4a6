// Checks what `pull` returns, and encodes its rows as their tables would.
import { TabmqOptionError, asBytes, breakIfDue, messageOf } from '../../base/index.js'
import { encoded, isWellFormed, openReplicas, packed, sendable } from '../../kafka/index.js'

/** @import { Packed } from '../../kafka/table/encoding.js' */
/** @import { Host } from '../upstream.js' */

/** The most characters of a page's keys and values. */
const LENGTH_MAX = 32 << 20

/**
 * @typedef {object} Page
 * @property {Map<string, Map<string, Packed>>} rows by topic and key
 * @property {unknown} cursor undefined if there is none
 * @property {boolean} more
 * @property {Set<string>} otherTopics those of rows that are not for this outbox
 */

/** @param {string} problem */
const refusal = (problem) => new TabmqOptionError('pull', problem)

/**
 * Rejects if anything in the page can't be stored.
 * @param {unknown} result
 * @param {Host} host
 * @param {import('./tables.js').Tables} tables
 * @returns {Promise<Page>}
 */
export async function pageOf(result, { closed }, { replicas }) {
  const { rows, cursor, more = false, ...others } = Object(result)
  if (!Array.isArray(rows)) throw refusal('must return { rows, cursor, more }, in which rows is a list')
  if (typeof more !== 'boolean') throw refusal('must return true or false as more')
  const [other] = Object.keys(others)
  if (cursor === undefined && other !== undefined)
    throw refusal(
      `has returned '${other}', but no cursor. Return a cursor, or for all of the server's rows only { rows }`,
    )
  const targets = new Map(replicas.map(({ topic, configs }) => [topic, { configs, encode: encoderOf(closed, topic) }]))
  /** @type {Page} */
  const page = {
    rows: new Map(replicas.map(({ topic }) => [topic, new Map()])),
    cursor: cursorOf(cursor),
    more,
    otherTopics: new Set(),
  }

  let length = 0
  for (const [at, row] of rows.entries()) {
    const pause = breakIfDue()
    if (pause) await pause
    const { topic = replicas.length === 1 ? replicas[0].topic : undefined, key, value } = Object(row)
    if (typeof topic !== 'string') throw refusal(`has returned row ${at} without the name of its topic`)
    const target = targets.get(topic)
    if (!target && page.cursor === undefined)
      throw refusal(`has returned all rows, but some are for '${topic}', which is not among topics`)
    if (!target) {
      page.otherTopics.add(topic)
      continue
    }
    if (typeof key !== 'string' || !isWellFormed(key)) throw refusal(`has returned row ${at}, whose key is no text`)
    let stored
    try {
      if (value === undefined) throw new Error('it has no value. For a deleted row, that is null')
      stored = value === null ? null : packed(target.encode(value))
      if (!target.configs.fits(key, sendable(stored))) throw new Error("it exceeds its topic's max.message.bytes")
    } catch (error) {
      throw refusal(
        `has returned the row '${key.slice(0, 100)}' of '${topic}', which can't be stored: ${messageOf(error)}`,
      )
    }
    if ((length += key.length + (stored?.length ?? 0)) > LENGTH_MAX)
      throw refusal(`has returned over ${LENGTH_MAX >> 20} MB. Return smaller pages, with more: true`)
    page.rows.get(topic)?.set(key, stored)
  }
  return page
}

/** @param {unknown} cursor */
function cursorOf(cursor) {
  try {
    return cursor === undefined || cursor === null ? undefined : JSON.parse(String(encoded('json', cursor)))
  } catch (error) {
    throw refusal(`has returned a cursor that can't be stored: ${messageOf(error)}`)
  }
}

/**
 * Only the open tables of a topic tell whether a string is a JSON value or the row's text.
 * @param {AbortSignal} closed stands for the cluster
 * @param {string} topic
 * @returns {(value: unknown) => string | Uint8Array}
 */
function encoderOf(closed, topic) {
  const tables = openReplicas(closed)
    .of(topic)
    .filter(({ isTable }) => isTable)
  const kinds = new Set(tables.map(({ decode }) => decode === 'json'))
  return (value) => {
    if (typeof value === 'string' && kinds.size !== 1)
      throw new Error("it is a string, so this tab's tables of the topic must be open, and agree on decode")
    const isRaw = typeof value === 'string' ? kinds.has(false) : asBytes(value)
    return encoded(isRaw ? undefined : 'json', value)
  }
}
