// The tables of Inspect's destinations: queues, topics, subscribers, schedules, and one queue's consumers.
import { html } from 'lit'
import { duration, number, t } from '../../../i18n/index.js'
import { clipped } from '../../../kit/parts.js'
import '../../../kit/table.js'
import { VHOST, isPlainName } from '../../../queues/jms/destination.js'
import { path } from '../../../queues/server.js'
import { traffic } from '../../../queues/traffic.js'
import { openMessage } from '../../messages/open.js'
import { shortName } from '../../messages/queues/history.js'
import { headerText, timeOf } from '../../messages/queues/jms.js'
import { queueName } from '../../picture/queues/jms.js'
import { groupBy } from '../../picture/queues/layout.js'
import { purge } from '../dialogs.js'
import { removeQueue, removeSchedule, removeTopic } from './dialogs.js'
import { askSend } from './send-dialog.js'

/**
 * @typedef {import('../../picture/queues/types.js').Scene} Scene
 * @typedef {import('../../picture/queues/types.js').Queue} Queue
 * @typedef {{ destination: string, due: number | null, properties: Record<string, unknown>, payload: string,
 *   payload_encoding: string, payload_bytes: number }} Message a scheduled one
 * @typedef {(change: () => unknown) => () => void} ActionHandlerFactory makes an event handler that shows the outcome
 *   of a change
 */
/**
 * @template Row
 * @typedef {import('../../../kit/table.js').Column<Row>} Column
 */

const TEXT_MAX = 40
/** The bytes of a scheduled message's body that are read. */
export const SCHEDULE_BYTES_MAX = 1000

/**
 * @template Row
 * @param {string} id
 * @param {string} title
 * @param {Row[]} rows
 * @param {(row: Row) => unknown} key
 * @param {Column<Row>[]} columns
 * @param {string} [note]
 */
const panel = (id, title, rows, key, columns, note) =>
  html`<section class="panel" data-panel=${id}>
    <h2>${title}</h2>
    ${note ? html`<p class="hint">${note}</p>` : ''}
    <tabmq-table
      .label=${title}
      .rows=${rows}
      .key=${key}
      .columns=${columns}
      .empty=${html`<p class="note">${t('queues.none')}</p>`}
    ></tabmq-table>
  </section>`

/**
 * @param {string} action
 * @param {string} text
 * @param {string} name the name of the row
 * @param {() => void} click
 */
const button = (action, text, name, click) =>
  html`<button type="button" class="quiet small" data-do=${action} aria-label="${text}: ${name}" @click=${click}>
    ${text}
  </button>`

/** @param {string | null | undefined} selector */
const selectorCell = (selector) =>
  selector ? html`<code title=${selector}>${clipped(selector, TEXT_MAX * 2)}</code>` : ''

/**
 * The address of a queue's or subscription's page.
 * @param {Queue} queue
 */
export const pageOf = ({ name, subscription }) =>
  subscription ? path`#/subscriptions/${name}` : path`#/destinations/${name}`

/** @returns {Column<Queue>} */
const nameColumn = () => ({
  id: 'name',
  label: t('queues.name'),
  value: queueName,
  cell: (queue) => html`<a class="inspect-link" href=${pageOf(queue)}>${shortName(queueName(queue))}</a>`,
})

/**
 * The counts of a queue, as ActiveMQ's console has them.
 * @param {Queue} queue
 */
export const countsOf = ({ ready, unacked, enqueued = 0, dispatched = 0, dequeued = 0 }) => ({
  pending: ready + unacked,
  enqueued,
  dispatched,
  dequeued,
})

/**
 * @param {(keyof ReturnType<typeof countsOf>)[]} ids
 * @returns {Column<Queue>[]}
 */
const countColumns = (...ids) =>
  ids.map((id) => ({ id, label: t(`activemq.count.${id}`), value: (queue) => countsOf(queue)[id], number: true }))

/**
 * @param {Scene} scene
 * @param {Queue[]} rows
 * @param {ActionHandlerFactory} handlerFor
 */
export function queueTable(scene, rows, handlerFor) {
  const consumers = groupBy(scene.consumers, ({ queue }) => queue)
  const actions = (/** @type {Queue} */ queue) => {
    const { name, type, exclusive } = queue
    if (exclusive) return ''
    return [
      isPlainName(name)
        ? button(
            'send',
            t('play.send'),
            name,
            handlerFor(() => askSend({ kind: 'queue', name })),
          )
        : '',
      type === 'stream'
        ? ''
        : button(
            'purge',
            t('queues.purge'),
            name,
            handlerFor(() => purge(VHOST, name)),
          ),
      button(
        'delete',
        t('topics.delete'),
        name,
        handlerFor(() => removeQueue(scene, queue)),
      ),
    ]
  }
  return panel('queues', t('queues.queues'), rows, ({ name }) => name, [
    nameColumn(),
    ...countColumns('pending'),
    {
      id: 'consumers',
      label: t('picture.consumers'),
      value: ({ name }) => consumers.get(name)?.length ?? 0,
      number: true,
    },
    ...countColumns('enqueued', 'dequeued'),
    { id: 'actions', label: '', cell: actions },
  ])
}

/**
 * @param {Scene} scene
 * @param {Scene['exchanges']} rows
 * @param {ActionHandlerFactory} handlerFor
 */
export function topicTable({ bindings }, rows, handlerFor) {
  const subscriptions = groupBy(bindings, ({ source }) => source)
  const actions = (/** @type {{ name: string }} */ { name }) => [
    isPlainName(name)
      ? button(
          'send',
          t('play.send'),
          name,
          handlerFor(() => askSend({ kind: 'topic', name })),
        )
      : '',
    subscriptions.has(name)
      ? ''
      : button(
          'delete',
          t('topics.delete'),
          name,
          handlerFor(() => removeTopic(name)),
        ),
  ]
  return panel('topics', t('nav.topics'), rows, ({ name }) => name, [
    {
      id: 'name',
      label: t('queues.name'),
      value: ({ name }) => name,
      cell: ({ name }) => html`<bdi class="inspect-link" title=${name}>${name}</bdi>`,
    },
    {
      id: 'subscriptions',
      label: t('activemq.subscribers'),
      value: ({ name }) => subscriptions.get(name)?.length ?? 0,
      number: true,
    },
    { id: 'enqueued', label: t('activemq.count.enqueued'), value: ({ enqueued = 0 }) => enqueued, number: true },
    { id: 'actions', label: '', cell: actions },
  ])
}

/**
 * @param {Scene} scene
 * @param {Queue} queue a subscription
 */
export function stateTag({ consumers }, { name, subscription }) {
  const state = !subscription?.name ? 'passing' : consumers.some(({ queue }) => queue === name) ? 'online' : 'offline'
  return html`<span class="tag ${state === 'offline' ? 'warn' : ''}">${t(`activemq.state.${state}`)}</span>`
}

/**
 * @param {Scene} scene
 * @param {Queue[]} rows
 * @param {ActionHandlerFactory} handlerFor
 */
export const subscriberTable = (scene, rows, handlerFor) =>
  panel('subscribers', t('activemq.subscribers'), rows, ({ name }) => name, [
    nameColumn(),
    { id: 'state', label: t('queues.type'), cell: (queue) => stateTag(scene, queue) },
    {
      id: 'client',
      label: t('activemq.clientId'),
      value: ({ subscription }) => shortName(subscription?.client_id ?? ''),
    },
    { id: 'topic', label: t('activemq.topic'), value: ({ subscription }) => subscription?.topics.join(', ') },
    {
      id: 'selector',
      label: t('queues.jms.selector'),
      cell: ({ subscription }) => selectorCell(subscription?.selector),
    },
    ...countColumns('pending', 'enqueued', 'dequeued'),
    {
      id: 'actions',
      label: '',
      cell: (queue) =>
        queue.subscription?.name
          ? button(
              'delete',
              t('topics.delete'),
              queueName(queue),
              handlerFor(() => removeQueue(scene, queue)),
            )
          : '',
    },
  ])

/**
 * Describes how a schedule repeats after its next delivery.
 * @param {Message} job
 */
function repetitionCell({
  properties: { AMQ_SCHEDULED_CRON: cron, AMQ_SCHEDULED_PERIOD: ms = 0, AMQ_SCHEDULED_REPEAT: repeat },
}) {
  const count = Number(repeat)
  const period = duration(Number(ms))
  if (cron) return html`<code>${cron}</code>`
  return !count ? '' : count < 0 ? t('activemq.forever', { period }) : t('activemq.times', { count, period })
}

/**
 * Opens a scheduled message from the recorded traffic. If it was not recorded, shows what its row has.
 * @param {Message} job
 */
function openScheduled({ destination, due, properties, payload, payload_encoding: encoding, payload_bytes: size }) {
  const recorded = traffic
    .recent()
    .findLast(
      ({ origin, content }) =>
        origin?.delayed && content && headerText(content, 'scheduledJobId') === properties.scheduledJobId,
    )
  if (recorded) return openMessage({ vhost: VHOST, id: recorded.id, jms: true })
  const isCut = size > SCHEDULE_BYTES_MAX
  return openMessage({
    title: t('messages.title'),
    lead: isCut ? t('records.cut', { shown: { bytes: SCHEDULE_BYTES_MAX }, size: { bytes: size } }) : '',
    parts: [{ label: t('messages.body') + (encoding === 'base64' ? ' (base64)' : ''), text: payload }],
    steps: [{ text: t('inspect.scheduledFor', { destination, time: timeOf(due ?? 0) }) }],
    notes: [t('inspect.noSteps')],
  })
}

/**
 * @param {number} shown the schedules that were read, of queues and topics
 * @param {number} count the number of all schedules
 * @param {Message[]} rows
 * @param {ActionHandlerFactory} handlerFor
 */
export function scheduleTable(shown, count, rows, handlerFor) {
  const text = (/** @type {Message} */ { payload }) => clipped(payload, TEXT_MAX) || '␣'
  const remove = (/** @type {Message} */ job) =>
    button(
      'delete',
      t('topics.delete'),
      text(job),
      handlerFor(() => removeSchedule(String(job.properties.scheduledJobId), text(job))),
    )
  /** @type {Column<Message>[]} */
  const columns = [
    { id: 'due', label: t('activemq.due'), value: ({ due }) => due, cell: ({ due }) => timeOf(due ?? 0) },
    { id: 'destination', label: t('activemq.destination'), value: ({ destination }) => destination },
    {
      id: 'message',
      label: t('play.message'),
      cell: (job) =>
        html`<button type="button" class="quiet inspect-link" @click=${() => openScheduled(job)}>
          <bdi>${text(job)}</bdi>
        </button>`,
    },
    { id: 'repeats', label: t('activemq.repeat'), cell: repetitionCell },
    { id: 'actions', label: '', cell: remove },
  ]
  const note = count > shown ? t('inspect.someSchedules', { shown, count }) : ''
  return panel('schedules', t('activemq.schedules'), rows, (job) => rows.indexOf(job), columns, note)
}

/**
 * @param {Scene} scene
 * @param {string} name the name of the queue
 */
export function consumerTable({ consumers, connections }, name) {
  const labels = new Map(connections.map(({ id, label, name }) => [id, shortName(label || name)]))
  const rows = consumers.filter(({ queue }) => queue === name)
  return panel('consumers', t('picture.consumers'), rows, ({ id }) => id, [
    {
      id: 'client',
      label: t('activemq.clientId'),
      cell: ({ connection, active }) =>
        html`${labels.get(connection)} ${active ? '' : html`<span class="tag">${t('queues.standby')}</span>`}`,
    },
    { id: 'selector', label: t('queues.jms.selector'), cell: ({ selector }) => selectorCell(selector) },
    { id: 'groups', label: t('nav.groups'), value: ({ groups = 0 }) => groups, number: true },
    { id: 'unacked', label: t('queues.column.unacked'), value: ({ unacked }) => unacked, number: true },
    {
      id: 'prefetch',
      label: t('queues.prefetch'),
      value: ({ prefetch }) => prefetch,
      cell: ({ prefetch }) => (prefetch ? number(prefetch) : '∞'),
      number: true,
    },
  ])
}
