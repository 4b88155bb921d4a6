// The dialogs that add and change a consumer of Play. They stay open if the server refuses the selector.
import { html } from 'lit'
import { t } from '../../../i18n/index.js'
import { field, wholeNumber } from '../../../kit/field.js'
import { openForm } from '../../../kit/form-dialog.js'
import { freeName } from '../../../queues/consumer.js'
import { StompConsumer } from '../../../queues/jms/clients.js'
import { parseStompName, stompName } from '../../../queues/jms/destination.js'
import { server } from '../../../queues/server.js'
import { CONSUMERS_MAX } from '../../picture/queues/picture.js'
import { PREFETCH_MAX, settingsFields } from '../dialogs.js'

/** @typedef {import('../../../kit/field.js').Form} Form */

/** @param {Form} form @param {string} hint */
const fields = (form, hint) =>
  html`${field(form, 'selector', { label: t('queues.jms.selector'), mono: true, width: 30, hint })}
  ${settingsFields(form, t('activemq.acks.manual'))}`

/** @param {Record<string, string>} values */
const settingsOf = ({ prefetch, acks }) => ({ prefetch: Number(prefetch), isManual: acks === 'manual' })

/** @param {import('../../picture/queues/types.js').Scene} scene @param {import('../../../queues/jms/destination.js').Destination[]} destinations */
export function addConsumer(scene, destinations) {
  const isFull = (/** @type {string} */ from) =>
    scene.consumers.filter(({ queue }) => `/queue/${queue}` === from).length >= CONSUMERS_MAX
  /** @param {Record<string, string>} values */
  async function work(values) {
    const from = parseStompName(values.from)
    const taken = scene.queues.map(({ subscription }) => subscription?.client_id ?? '')
    const name = freeName(from.kind === 'topic' ? 'reader' : 'worker', taken)
    const durable = from.kind === 'topic' && values.durable ? { clientId: name, name } : undefined
    const consumer = new StompConsumer(name, { from, selector: values.selector.trim(), durable }, settingsOf(values))
    await consumer.connect().catch((error) => {
      consumer.remove()
      throw error
    })
    return consumer
  }
  return openForm({
    title: () => t('queues.add.consumer'),
    action: () => t('broker.start'),
    values: { from: stompName(destinations[0]), durable: '', selector: '', prefetch: '1', acks: 'manual' },
    rules: {
      from: (from) => (isFull(from) ? t('queues.consumersMax', { count: CONSUMERS_MAX }) : ''),
      prefetch: wholeNumber(1, PREFETCH_MAX),
    },
    fields: (form) =>
      html`${field(form, 'from', { label: t('activemq.destination'), type: 'select', options: destinations.map(stompName) })}
      ${parseStompName(form.values.from).kind === 'topic' ? field(form, 'durable', { label: t('activemq.durable'), type: 'checkbox' }) : ''}
      ${fields(form, t('activemq.selectorHint'))}`,
    errorsAt: 'selector',
    work,
  }).closed
}

/** @param {StompConsumer} consumer */
export function changeConsumer(consumer) {
  const { name, source, settings } = consumer
  /** @param {Record<string, string>} values */
  async function work(values) {
    const selector = values.selector.trim()
    if (selector === source.selector) return consumer.change(settingsOf(values))
    if (!server.isUp) throw new Error(t('queues.isDown'))
    const wasKilled = consumer.state === 'crashed'
    ;[consumer.source, consumer.settings] = [{ ...source, selector }, settingsOf(values)]
    await consumer.connect().catch((error) => {
      ;[consumer.source, consumer.settings] = [source, settings]
      if (!wasKilled) consumer.start()
      throw error
    })
  }
  const { prefetch, isManual } = settings
  return openForm({
    title: () => name,
    action: () => t('queues.apply'),
    values: { selector: source.selector, prefetch: String(prefetch), acks: isManual ? 'manual' : 'auto' },
    rules: { prefetch: wholeNumber(1, PREFETCH_MAX) },
    fields: (form) =>
      fields(form, `${t('activemq.selectorHint')} ${source.durable ? t('activemq.selectorEmpties') : ''}`),
    errorsAt: 'selector',
    work: (values) => work(values).then(() => true),
  }).closed
}
