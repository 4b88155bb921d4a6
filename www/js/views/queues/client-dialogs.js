// The dialogs that add and change Play's consumers and repeating producers. They stay open if the server refuses.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { field, needed, openWhen, wholeNumber } from '../../kit/field.js'
import { openForm } from '../../kit/form-dialog.js'
import { LIMITS, byteLength } from '../../queues/setup-check.js'
import { CONSUMERS_MAX } from '../picture/queues/picture.js'
import { options } from './composer.js'

/**
 * @typedef {import('./stage.js').Stage} Stage
 * @typedef {import('../../kit/field.js').Rule} Rule
 * @typedef {import('../../queues/types.js').ConsumerBase} ConsumerBase
 * @typedef {import('./message-fields.js').Values} Values
 * @typedef {object} Source a broker's fields for what a consumer reads
 * @property {Values} values
 * @property {Record<string, Rule>} rules
 * @property {(form: import('../../kit/field.js').Form, name: unknown) => unknown} fields `name` is that field of a new consumer
 * @property {(values: Values, base: ConsumerBase) => import('../../queues/types.js').ConsumerSetup} setupOf
 */

/** @param {number} max bytes @returns {Rule} */
export const atMost = (max) => (text) => (byteLength(text) > max ? t('queues.long', { max }) : '')

/** @param {Stage} play @returns {Rule} */
const newName = (play) => (text, values) =>
  needed()(text, values) ||
  atMost(LIMITS.clientNameBytes)(text, values) ||
  (play.clients.find(play.vhost, text.trim()) ? t('queues.taken') : '')

/** Why a queue can't get another consumer; '' if it can. @param {import('../picture/queues/types.js').Scene} scene @param {string} queue */
export const whyFull = (scene, queue) =>
  scene.consumers.filter((one) => one.queue === queue).length >= CONSUMERS_MAX
    ? t('queues.consumersMax', { count: CONSUMERS_MAX })
    : ''

/**
 * Resolves with the name of the consumer that was added or changed.
 * @param {Stage} play @param {ConsumerBase} before @param {Source} source @param {{ isNew: boolean }} how
 */
export function askConsumer(play, before, source, { isNew }) {
  const { clients, vhost, broker } = play
  const modes = ['work', 'manual', 'auto'].map((value) => ({ value, label: t(`build.acks.${value}`) }))
  /** @param {import('../../kit/field.js').Form} form */
  function fields(form) {
    const { acks, replies } = form.values
    return html`${source.fields(form, isNew ? field(form, 'name', { label: t('queues.name'), width: 14 }) : '')}
      ${field(form, 'acks', { label: t('queues.acks'), type: 'select', options: modes, hint: t(`build.acksHint.${acks}`) })}
      <div class="row queue-numbers">
        ${acks === 'manual' ? '' : field(form, 'workMs', { label: t('build.workMs'), type: 'number', width: 8, hint: t('build.workHint') })}
        ${acks === 'auto' ? '' : field(form, 'prefetch', { label: t('queues.prefetch'), type: 'number', width: 8, hint: t(`build.prefetchHint.${broker}`) })}
      </div>
      <details data-more="reply" ${openWhen(replies)}>
        <summary>${t('build.replies')}</summary>
        <div class="queue-section">
          ${field(form, 'replies', { label: t('build.repliesToRequests'), type: 'checkbox' })}
          ${replies ? field(form, 'reply', { label: t('build.reply'), width: 30, hint: t('build.replyHint', { body: '{body}' }) }) : ''}
        </div>
      </details>
      ${isNew ? '' : html`<p class="hint">${t('build.restartHint')}</p>`}`
  }
  const [workRule, prefetchRule] = [wholeNumber(0, LIMITS.workMs), wholeNumber(0, LIMITS.prefetch)]
  /** @param {Values} values */
  async function work(values) {
    const ack = /** @type {ConsumerBase['ack']} */ (values.acks)
    const name = isNew ? values.name.trim() : before.name
    const base = {
      ...{ name, ack, running: before.running },
      workMs: ack === 'manual' ? before.workMs : Number(values.workMs),
      prefetch: ack === 'auto' ? before.prefetch : Number(values.prefetch),
      reply: values.replies ? values.reply : null,
    }
    await clients.put(vhost, source.setupOf(values, base))
    return name
  }
  return openForm({
    title: () => (isNew ? t('queues.add.consumer') : before.name),
    action: () => t(isNew ? 'broker.start' : 'queues.apply'),
    values: {
      ...{ name: before.name, acks: before.ack, workMs: String(before.workMs), prefetch: String(before.prefetch) },
      ...{ replies: before.reply === null ? '' : 'on', reply: before.reply ?? 're: {body}' },
      ...source.values,
    },
    rules: {
      ...(isNew && { name: newName(play) }),
      ...source.rules,
      workMs: (text, values) => (values.acks === 'manual' ? '' : workRule(text, values)),
      prefetch: (text, values) => (values.acks === 'auto' ? '' : prefetchRule(text, values)),
      reply: (text, values) => (values.replies ? atMost(LIMITS.textBytes)(text, values) : ''),
    },
    fields,
    work,
  }).closed
}

/** The settings of a new consumer. It takes no message of an app for good unless the user says so. @param {string} name @param {boolean} isPlayground @returns {ConsumerBase} */
export const newConsumer = (name, isPlayground) => ({
  ...{ name, prefetch: 1, workMs: 2000, reply: null, running: true },
  ack: isPlayground ? 'work' : 'manual',
})

/** Adds a producer that repeats the form's message, or changes one. @param {Stage} play @param {import('../../queues/producer.js').Setup} [before] */
export const askProducer = (play, before) =>
  play.ask((scene) => {
    const { clients, vhost, fields, composer, messageField } = play
    const message = before?.message ?? composer.message
    if (!message) return
    /** @param {import('../../kit/field.js').Form} form */
    function view(form) {
      const parts = fields.fields(form, scene)
      return html`${before ? '' : field(form, 'name', { label: t('queues.name') })}
      ${field(form, 'text', { label: t('play.message'), width: 30, hint: t('build.textHint', { n: '{n}' }) })}
      ${field(form, 'everyMs', { label: t('build.everyMs'), type: 'number', width: 8 })} ${parts.shown}${options(parts)}`
    }
    return openForm({
      title: () => before?.name ?? t('build.add.producer'),
      action: () => t(before ? 'queues.apply' : 'broker.start'),
      values: {
        ...fields.valuesOf(message),
        name: before?.name ?? clients.freeName(vhost, 'producer'),
        text: before ? message.text : `${messageField?.value || message.text} {n}`,
        everyMs: String(before?.everyMs ?? 1000),
      },
      rules: {
        ...(!before && { name: newName(play) }),
        text: atMost(LIMITS.textBytes),
        everyMs: wholeNumber(LIMITS.everyMsMin, LIMITS.everyMs),
        ...fields.rules,
      },
      fields: view,
      work: (values) =>
        clients.put(vhost, {
          name: before?.name ?? values.name.trim(),
          message: fields.messageOf(values, values.text),
          everyMs: Number(values.everyMs),
          running: before?.running ?? true,
        }),
    }).closed
  })
