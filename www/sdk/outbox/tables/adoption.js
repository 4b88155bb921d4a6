// Takes over a topic that an outbox has sent as a queue of records, as 0.9.0 did with tables.
import { COMPACTION_LIMIT, ConfigResourceTypes, outboxGroupOf } from '../../base/index.js'
import { letterTopicOf, packed, rowKeyOf, topicConfigs } from '../../kafka/index.js'
import { commitsOfLimit } from '../compaction-limit.js'
import { Decisions } from '../decisions.js'
import { plainError } from '../errors.js'
import { Letters, nameOf, unwrap } from '../letters.js'
import { LogReader } from '../log-reader.js'
import { NOTHING_COMMITTED, commitsOf, isTableCommit, letterTopicsOf, progressOf } from '../progress.js'
import { isPassedOver } from '../records.js'
import { takenOf } from './records.js'

/** @import { KafkaMessage } from '../../index.js' */
/** @import { Action } from '../../kafka/table/changes.js' */
/** @import { Packed } from '../../kafka/table/encoding.js' */
/** @import { PlainError } from '../errors.js' */
/** @import { Progress } from '../progress.js' */
/** @import { Host } from '../upstream.js' */

/**
 * A record that the server lacks.
 * @typedef {object} Open
 * @property {number} partition
 * @property {KafkaMessage} record
 * @property {string | null} key
 * @property {number} tries
 * @property {PlainError | undefined} [error] set if it is failed
 */

/** @param {KafkaMessage} record */
const keyOf = ({ key }) => key && rowKeyOf(key)

/**
 * A restore changes offsets, so a letter finds its record by this.
 * @param {KafkaMessage} record
 */
const signatureOf = (record) => JSON.stringify([keyOf(record), record.timestamp, packed(record.value)])

/**
 * Where the tail of a topic begins, and the actions that put what lies before it into the journal.
 * @param {Host} host
 * @param {{ topic: string, topicId: string, starts: number[] }} target
 * @returns {Promise<{ positions: number[], actions: Action[] }>}
 */
export async function adopt(host, { topic, topicId, starts }) {
  const { admin, kafka } = host
  let commits = await commitsOf(admin, topic)
  if (commits.size === 0) commits = new Map((await commitsOfLimit(admin, topic)).map((one) => [one.partition, one]))
  const wasQueue = ![...commits.values()].some(isTableCommit) && (commits.size > 0 || (await hasLimit(host, topic)))
  const ends = await admin.listOffsets({ topic })

  const progress = starts.map((_, partition) => {
    const commit = commits.get(partition) ?? NOTHING_COMMITTED
    const found = progressOf(wasQueue ? commit : { ...commit, metadata: null }, { topic, topicId })
    // A commit beyond the end is that of another log.
    return found && found.upTo <= Number(ends.find((end) => end.partition === partition)?.offset) ? found : undefined
  })
  const positions = starts.map((start, partition) => Math.max(start, progress[partition]?.upTo ?? 0))
  if (!wasQueue) return { positions, actions: [] }

  const reader = new LogReader(kafka, admin)
  try {
    const letterTopics = new Set([...letterTopicsOf(commits, topic), ownLetterTopic(host, topic)])
    const letters = await Promise.all([...letterTopics].map((name) => openLetters(reader, topic, name)))
    const actions = await actionsFor(host, { topic, topicId, positions, progress, letters: letters.flat() })
    const [hold] = progress.flatMap((one) => one?.hold ?? []).sort((a, b) => b.until - a.until)
    return { positions, actions: hold ? [...actions, ['hold', topic, hold]] : actions }
  } finally {
    reader.close()
  }
}

/**
 * @param {Host} host
 * @param {string} topic
 */
const hasLimit = async ({ admin }, topic) => COMPACTION_LIMIT in (await topicConfigs(admin, topic))

/**
 * @param {Host} host
 * @param {string} topic
 */
const ownLetterTopic = ({ options }, topic) =>
  topic === options.topic ? options.deadLetterTopic : letterTopicOf(topic)

/**
 * The letters that are failed, or to be sent again.
 * @param {LogReader} reader
 * @param {string} topic
 * @param {string} deadLetterTopic
 * @returns {Promise<(Open & { topicId: string | undefined })[]>}
 */
async function openLetters(reader, topic, deadLetterTopic) {
  const letters = new Letters(reader, topic, deadLetterTopic)
  const decisions = new Decisions({ reader, deadLetterTopic, group: outboxGroupOf(topic) })
  await letters.refresh()
  await decisions.refresh()
  const open = [...letters.all.values()].filter((letter) => decisions.outcomeOf(letter).state !== 'settled')
  const messages = await reader.recordsAt(
    deadLetterTopic,
    open.map(({ place }) => place),
  )
  return open.flatMap((letter, at) => {
    const message = messages[at]
    if (!message) return []
    const { record, state, tries, ...reason } = { ...unwrap(letter, message), ...decisions.outcomeOf(letter) }
    const error = state === 'failed' ? plainError(Object.assign(new Error(), reason)) : undefined
    const { partition, topicId } = letter
    return { partition, topicId, record, key: keyOf(record), tries: error ? tries : 0, error }
  })
}

/**
 * Reads the topic, to find the waiting records, the letters that no later change has replaced, and the rows under both.
 * @param {Host} host
 * @param {{ topic: string, topicId: string, positions: number[], progress: (Progress | undefined)[],
 *   letters: Awaited<ReturnType<typeof openLetters>> }} found
 */
async function actionsFor({ kafka, clusterId, signal }, { topic, topicId, positions, progress, letters }) {
  if (letters.length === 0 && progress.every((one) => !one?.tries.size)) return []
  const unfound = new Map(letters.map((letter) => [signatureOf(letter.record), letter]))
  /** @type {Map<string | null, { server?: Packed, base?: Packed | undefined, open: Open[], hasChange?: boolean }>} */
  const keys = new Map()
  /** @type {number[]} */
  const counts = []
  let hasGaps = false

  for await (const { partition, message: record } of kafka.consumer({ topic, to: 'latest', signal })) {
    const offset = Number(record.offset)
    hasGaps ||= offset !== (counts[partition] ?? 0)
    counts[partition] = offset + 1
    const key = keyOf(record)
    const row = keys.get(key) ?? { open: [] }
    keys.set(key, row)

    const isChange = !isPassedOver(record)
    const letter = isChange && unfound.size > 0 ? unfound.get(signatureOf(record)) : undefined
    if (letter) unfound.delete(signatureOf(record))
    // The sender takes these from the tail.
    if (offset >= positions[partition] && !letter) continue

    const tries = progress[partition]?.tries.get(offset)
    const open = letter ?? (isChange && tries !== undefined && { partition, record, key, tries })
    if (open && row.open.length === 0) row.base = row.server
    if (open) row.open.push(open)
    else row.server = packed(record.value)
    // An accepted change has replaced the letters before it.
    if (isChange && !open && key !== null) row.open = []
    row.hasChange ||= isChange
  }

  for (const letter of unfound.values()) {
    const row = keys.get(letter.key) ?? { open: [] }
    // Compaction has removed its record for a later change, or together with a later deletion.
    const isReplaced = letter.key !== null && (row.hasChange || (!keys.has(letter.key) && letter.topicId === topicId))
    if (!isReplaced) keys.set(letter.key, { ...row, open: [...row.open, letter] })
  }

  /** @type {{ timestamp: number, actions: Action[] }[]} */
  const steps = []
  for (const [key, { server, base = null, open }] of keys) {
    let timestamp = 0
    for (const { partition, record, tries, error } of open) {
      const id = `${clusterId}.${nameOf(topic, partition, record)}`
      const change = { ...takenOf(id, { ...record, key, value: packed(record.value) }), base, tries }
      /** @type {Action[]} */
      const actions = [['take', topic, change]]
      if (error) actions.push(['fail', topic, id, error])
      // If compaction may have removed the server's row, a `cancel` keeps the change rather than lose the row.
      if (key !== null)
        actions.push(['row', topic, key, server === undefined && hasGaps ? change.value : (server ?? null)])
      steps.push({ timestamp: (timestamp = Math.max(timestamp, change.timestamp)), actions })
    }
  }
  return steps.sort((a, b) => a.timestamp - b.timestamp).flatMap(({ actions }) => actions)
}

/**
 * Marks the group as that of a table, and removes what the queue has left. The journal must have all of it.
 * @param {Host} host
 * @param {{ topic: string, starts: number[] }} binding
 * @param {(offsets: number[]) => Promise<void> | undefined} commit
 */
export async function finishAdoption(host, { topic, starts }, commit) {
  const { admin, kafka } = host
  const commits = await commitsOf(admin, topic)
  if (![...commits.values()].some(isTableCommit)) {
    const reader = new LogReader(kafka, admin)
    const letterTopics =
      commits.size > 0 ? new Set([...letterTopicsOf(commits, topic), ownLetterTopic(host, topic)]) : []
    await commit(starts.map((start, partition) => Math.max(start, Number(commits.get(partition)?.offset ?? 0))))
    try {
      for (const name of letterTopics) await deleteLetters(host, new Letters(reader, topic, name), name)
    } finally {
      reader.close()
    }
  }

  if (!(await hasLimit(host, topic))) return
  const configEntries = [{ name: COMPACTION_LIMIT, value: null }]
  await admin.alterConfigs({ resources: [{ type: ConfigResourceTypes.TOPIC, name: topic, configEntries }] })
}

/**
 * Spares the records of others that share the topic.
 * @param {Host} host
 * @param {Letters} letters
 * @param {string} topic theirs
 */
async function deleteLetters({ admin }, letters, topic) {
  await letters.refresh()
  const partitions = [...letters.positions].map(([partition, { ownTo }]) => ({ partition, offset: ownTo }))
  if (letters.all.size > 0) await admin.deleteTopicRecords({ topic, partitions }, letters.topicId)
}
