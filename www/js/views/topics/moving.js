// Adds partitions, moves them to other brokers (KIP-455), and gives leadership back to the preferred replicas.
import { html } from 'lit'
import { field, wholeNumber } from '../../kit/field.js'
import { chooser } from '../../kit/chooser.js'
import { openForm } from '../../kit/form-dialog.js'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { attempt, toast } from '../../kit/toasts.js'
import { commandsOf } from '../../commands/index.js'
import { leading } from './facts.js'
import { progressPanel } from './progress.js'

/** @typedef {import('../../state/sources.js').PartitionState} PartitionState */

/** ELECTION_NOT_NEEDED: the preferred replica already leads. */
const NOT_NEEDED = 84
/** The number of partitions whose fields the dialog shows at once. */
const PAGE = 12

export const notPreferred = (/** @type {PartitionState} */ { leader, replicas, isr }) =>
  leader !== null && replicas.length > 0 && leader !== replicas[0] && isr.includes(replicas[0])

/** @param {string} topic @param {number[]} partitions */
export async function electPreferred(topic, partitions) {
  await attempt(t('topics.electing'), async () => {
    const { topics } = await app.admin.electLeaders({ electionType: 'preferred', topics: [{ topic, partitions }] })
    const failed = topics
      .flatMap((one) => one.partitions)
      .filter(({ errorCode }) => errorCode !== 0 && errorCode !== NOT_NEEDED)
    if (failed.length)
      throw new Error(failed.map(({ partition, error }) => `${topic}-${partition}: ${error}`).join(', '))
    toast(t('topics.elected', { count: partitions.length }), 'good')
  })
}

/** @param {string} topic @param {number[]} partitions */
async function cancelMove(topic, partitions) {
  const call = {
    topics: [{ topic, partitionAssignment: partitions.map((partition) => ({ partition, replicas: null })) }],
  }
  if (await attempt(t('topics.cancelMove'), () => app.admin.alterPartitionReassignments(call)))
    toast(t('topics.moveCancelled'), 'good')
}

/** Parses broker ids like `1, 2, 3`; null if the text is invalid. @param {string} text @returns {number[] | null} */
function ids(text) {
  const parts = String(text)
    .split(/[\s,]+/)
    .filter(Boolean)
  return parts.length && parts.every((part) => /^\d+$/.test(part)) ? parts.map(Number) : null
}

/** @param {string} text */
function judge(text) {
  const found = ids(text)
  if (!found) return t('topics.replicasWrong')
  const missing = found.find((id) => !app.store.model.brokers.has(id))
  if (missing !== undefined) return t('topics.noBroker', { id: String(missing) })
  return new Set(found).size === found.length ? '' : t('topics.twice')
}

/** Shows a dialog for the new replicas of each partition. @param {string} topic */
export function openMove(topic) {
  const partitions = app.store.sources.partitions(topic)
  const values = Object.fromEntries(
    partitions.map(({ replicas, removing }, index) => [
      `p${index}`,
      replicas.filter((id) => !removing.includes(id)).join(', '),
    ]),
  )
  /** @param {Record<string, string>} entered */
  const changed = (entered) =>
    names.flatMap((name, partition) => {
      const replicas = ids(entered[name])
      return replicas && replicas.join(', ') !== values[name] ? [{ partition, replicas }] : []
    })
  const call = (/** @type {Record<string, string>} */ entered) => ({
    topics: [{ topic, partitionAssignment: changed(entered) }],
  })
  const names = Object.keys(values)
  let first = 0
  const turn = (/** @type {number} */ index) => {
    first = index - (index % PAGE)
    dialog.update()
  }
  const pages = () =>
    chooser({
      name: 'page',
      label: t('topics.partitions'),
      options: names.flatMap((_, index) => (index % PAGE ? [] : [String(index)])),
      value: String(first),
      textOf: (from) => `${from}–${Math.min(Number(from) + PAGE, names.length) - 1}`,
      choose: (from) => turn(Number(from)),
    })
  const brokers = app.store.brokers().map(({ id }) => id)
  const dialog = openForm({
    title: () => t('topics.moveTitle', { topic }),
    action: () => t('topics.moveNow'),
    values,
    rules: Object.fromEntries(names.map((name) => [name, judge])),
    before() {
      const wrong = names.findIndex((name) => judge(dialog.form.values[name]))
      if (wrong >= 0) turn(wrong)
    },
    async work(entered) {
      const { length: count } = changed(entered)
      if (count === 0) throw new Error(t('topics.nothingMoves'))
      await app.admin.alterPartitionReassignments(call(entered))
      toast(t('topics.moveBegun', { count }), 'good')
    },
    commands: (entered) =>
      changed(entered).length ? commandsOf([{ what: 'alterPartitionReassignments', given: [call(entered)] }]) : [],
    fields: (form) =>
      html`<p>${t('topics.moveText', { brokers: brokers.join(', ') })}</p>
        ${names.length > PAGE ? pages() : ''}
        <div class="move-fields">
          ${names.slice(first, first + PAGE).map((name, index) => field(form, name, { label: t('topics.partitionNumber', { partition: String(first + index) }), width: 12, mono: true }))}
        </div>`,
  })
}

/** The reassignments in progress. @param {string} topic @param {PartitionState[]} partitions */
export function moving(topic, partitions) {
  const under = partitions.flatMap((partition, index) => {
    const { adding, removing, progress } = partition
    if (!adding.length && !removing.length) return []
    const { logStart, logEnd } = leading(partition)
    const bars = (app.source.can('watchBrokers') ? adding : []).map((id) => {
      const [done, of] = [Math.max(0, (progress[id]?.logEnd ?? 0) - logStart), logEnd - logStart]
      return { done, of, text: t('topics.copying', { id, done, of }) }
    })
    const text = t('topics.movingText', { adding: adding.join(', ') || '–', removing: removing.join(', ') || '–' })
    return [{ index, text, bars }]
  })
  const cancel = () =>
    cancelMove(
      topic,
      under.map(({ index }) => index),
    )
  const button = html`<button type="button" class="danger" data-do="cancel-move" @click=${cancel}>
    ${t('topics.cancelMove')}
  </button>`
  return progressPanel('moving', t('topics.moving', { count: under.length }), button, under)
}

/** @param {string} topic @param {number} now */
export function morePartitions(topic, now) {
  const call = (/** @type {string} */ count) => ({ topicPartitions: [{ topic, count: Number(count) || now + 1 }] })
  openForm({
    title: () => t('topics.morePartitions'),
    action: () => t('topics.add'),
    values: { count: String(now + 1) },
    rules: { count: wholeNumber(now + 1, 10000) },
    errorsAt: 'count',
    async work({ count }) {
      await app.admin.createPartitions(call(count))
      toast(t('topics.partitionsAdded', { topic, count: Number(count) }), 'good')
    },
    commands: ({ count }) => commandsOf([{ what: 'createPartitions', given: [call(count)] }]),
    fields: (form) =>
      html`<p>${t('topics.morePartitionsText', { count: now })}</p>
        ${field(form, 'count', { label: t('topics.partitions'), type: 'number', width: 6 })}`,
  })
}
