// Adds partitions, moves them to other brokers (KIP-455), and gives leadership back to the preferred replicas.
import { html } from 'lit'
import { Form, field, wholeNumber } from '../../kit/field.js'
import { chooser } from '../../kit/chooser.js'
import { openDialog } from '../../kit/dialog.js'
import { copyAs } from '../../kit/parts.js'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { attempt, toast } from '../../kit/toasts.js'
import { commandsOf } from '../../commands/index.js'
import { LISTED_MAX, leading } from './facts.js'

/** @typedef {import('../../state/sources.js').Known} Known */

/** ELECTION_NOT_NEEDED: the preferred replica already leads. */
const NOT_NEEDED = 84
/** The number of partitions whose fields the dialog shows at once. */
const PAGE = 12

export const notPreferred = (/** @type {Known} */ { leader, replicas, isr }) =>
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
  /** @type {any} */ let dialog = null
  const form = new Form(
    { requestUpdate: () => dialog?.update() },
    values,
    Object.fromEntries(Object.keys(values).map((name) => [name, judge])),
  )
  const changed = () =>
    Object.keys(values).flatMap((name, partition) => {
      const replicas = ids(form.values[name])
      return replicas && replicas.join(', ') !== values[name] ? [{ partition, replicas }] : []
    })
  const call = () => ({ topics: [{ topic, partitionAssignment: changed() }] })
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
  /** @param {SubmitEvent} event */
  const submit = (event) => {
    const wrong = names.findIndex((name) => judge(form.values[name]))
    if (wrong >= 0) turn(wrong)
    return form.submit(event, async () => {
      const { length: count } = changed()
      if (count === 0) throw new Error(t('topics.nothingMoves'))
      await app.admin.alterPartitionReassignments(call())
      toast(t('topics.moveBegun', { count }), 'good')
      dialog.close()
    })
  }
  dialog = openDialog({
    title: () => t('topics.moveTitle', { topic }),
    body: ({ close }) =>
      html`<form novalidate class="stacked" @submit=${submit}>
        <p>
          ${t('topics.moveText', {
            brokers: app.store
              .brokers()
              .map(({ id }) => id)
              .join(', '),
          })}
        </p>
        ${names.length > PAGE ? pages() : ''}
        <div class="move-fields">
          ${names.slice(first, first + PAGE).map((name, index) => field(form, name, { label: t('topics.partitionNumber', { partition: String(first + index) }), width: 12, mono: true }))}
        </div>
        ${form.note('move')}
        <div class="row end">
          ${copyAs(changed().length ? commandsOf([{ what: 'alterPartitionReassignments', given: [call()] }]) : [])}
          <button type="button" @click=${() => close()}>${t('dialog.cancel')}</button
          ><button class="primary" ?disabled=${form.busy}>${t('topics.moveNow')}</button>
        </div>
      </form>`,
  })
}

/**
 * The reassignments in progress, as the controller's events report them.
 * @param {string} topic @param {Known[]} partitions
 */
export function moving(topic, partitions) {
  const under = partitions.flatMap((/** @type {Known} */ partition, /** @type {number} */ index) =>
    partition.adding.length || partition.removing.length ? [{ index, partition }] : [],
  )
  if (under.length === 0) return ''
  return html`<section class="panel" data-moving>
    <div class="row spread">
      <h2>${t('topics.moving', { count: under.length })}</h2>
      <button
        type="button"
        class="danger"
        data-do="cancel-move"
        @click=${() =>
          cancelMove(
            topic,
            under.map(({ index }) => index),
          )}
      >
        ${t('topics.cancelMove')}
      </button>
    </div>
    <ul class="moves">
      ${under.slice(0, LISTED_MAX).map(({ index, partition }) => {
        const { logStart, logEnd } = leading(partition)
        return html`<li>
          <b>${t('topics.partitionNumber', { partition: index })}</b>
          ${t('topics.movingText', { adding: partition.adding.join(', ') || '–', removing: partition.removing.join(', ') || '–' })}
          ${partition.adding.map((/** @type {number} */ id) => {
            if (app.source.isKafka) return ''
            const there = partition.progress[id]
            const done = there ? Math.max(0, there.logEnd - logStart) : 0
            return html`<span class="copying"
              ><progress
                aria-label=${t('topics.copying', { id, done, of: logEnd - logStart })}
                max=${Math.max(1, logEnd - logStart)}
                .value=${Math.min(done, Math.max(1, logEnd - logStart))}
              ></progress>
              ${t('topics.copying', { id, done, of: logEnd - logStart })}</span
            >`
          })}
        </li>`
      })}
    </ul>
  </section>`
}

/** @param {string} topic @param {number} now */
export function morePartitions(topic, now) {
  /** @type {any} */ let dialog = null
  const form = new Form(
    { requestUpdate: () => dialog?.update() },
    { count: String(now + 1) },
    { count: wholeNumber(now + 1, 10000) },
  )
  const call = () => ({ topicPartitions: [{ topic, count: Number(form.values.count) || now + 1 }] })
  dialog = openDialog({
    title: () => t('topics.morePartitions'),
    body: ({ close }) =>
      html`<form
        novalidate
        class="stacked"
        @submit=${(/** @type {SubmitEvent} */ event) =>
          form.submit(event, async ({ count }) => {
            try {
              await app.admin.createPartitions(call())
            } catch (error) {
              error.field = 'count'
              throw error
            }
            toast(t('topics.partitionsAdded', { topic, count: Number(count) }), 'good')
            close()
          })}
      >
        <p>${t('topics.morePartitionsText', { count: now })}</p>
        ${field(form, 'count', { label: t('topics.partitions'), type: 'number', width: 6 })}
        <div class="row end">
          ${copyAs(commandsOf([{ what: 'createPartitions', given: [call()] }]))}
          <button type="button" @click=${() => close()}>${t('dialog.cancel')}</button
          ><button class="primary" ?disabled=${form.busy}>${t('topics.add')}</button>
        </div>
      </form>`,
  })
}
