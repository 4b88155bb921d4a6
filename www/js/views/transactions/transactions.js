// Transactions: the state of each transactional id, those that hang in a partition, and a form that begins one.
import { html } from 'lit'
import { useStyles } from '../../kit/styles.js'
import { termLine, withTerms } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { confirm } from '../../kit/dialog.js'
import { Form, field, wholeNumber } from '../../kit/field.js'
import { copyAs, emptyState } from '../../kit/parts.js'
import { attempt, toast } from '../../kit/toasts.js'
import { app } from '../../app.js'
import { duration, t } from '../../i18n/index.js'
import { isOpen } from '../../state/transactions.js'
import { TIMEOUT_MS, begin, end, isOwn, onOwn } from '../../work/transactions.js'
import { commandsOf } from '../../commands/index.js'
import { lastKnown, lasting } from '../last-known.js'
import { partitionsInWords } from '../partitions.js'
import '../../kit/table.js'
import './hanging.js'

useStyles('./transactions.css', import.meta.url)

const RECORDS_MAX = 10_000

/** @typedef {ReturnType<typeof transactionsNow>[number]} Row */

/** The view of Kafka's transactions. */
class Transactions extends View {
  static slices = ['transactions', 'topics', 'page']
  static everyMs = 200
  static properties = { param: {}, query: { attribute: false } }
  /** The id of the transaction that the form's note reports as open. */
  #begun = ''

  constructor() {
    super()
    this.form = new Form(
      this,
      { topic: '', records: '5' },
      {
        topic: (text) => (app.store.model.topics.has(text) ? '' : t('form.needed')),
        records: wholeNumber(1, RECORDS_MAX),
      },
    )
  }

  connectedCallback() {
    super.connectedCallback()
    this.own(onOwn(() => this.requestUpdate()))
  }

  willUpdate() {
    const id = this.#begun
    // Clear the note when the transaction ends, also if the coordinator has ended it at its timeout.
    if (!id || (isOwn(id) && !app.store.model.transactions.get(id)?.state.startsWith('Complete'))) return
    this.#begun = ''
    this.form.say('')
  }

  render() {
    return html`<div class="head">
        <h1>${t('transactions.title')}</h1>
        <p class="lead">${withTerms(t('transactions.lead'))}</p>
      </div>
      <section class="panel">
        <div class="row spread">
          <h2>${t('transactions.ids')}</h2>
          ${copyAs(commandsOf([{ what: 'listTransactions', given: [] }]))}
        </div>
        <tabmq-table
          .label=${t('transactions.title')}
          .rows=${transactionsNow()}
          .key=${(/** @type {Row} */ row) => row.id}
          .columns=${columns()}
          .empty=${emptyState(t('transactions.empty'))}
        ></tabmq-table>
      </section>
      <tabmq-hanging></tabmq-hanging>
      <section class="panel">
        <h2>${t('transactions.try')}</h2>
        <p class="hint">${t('transactions.tryHint', { took: duration(TIMEOUT_MS) })}</p>
        ${termLine('transaction', 'coordinator', 'lastStableOffset', 'exactlyOnce')} ${this.#beginForm()}
      </section>`
  }

  #beginForm() {
    const { form } = this
    const topics = app.store.userTopics()
    if (topics.length === 0)
      return emptyState(t('produce.noTopic'), html`<a href="#/topics">${t('produce.makeTopic')}</a>`)
    if (!topics.includes(form.values.topic))
      form.values.topic = topics.find((topic) => topic === app.store.selectedTopic) ?? topics[0]
    return html`<form
      novalidate
      data-form="begin"
      @submit=${(/** @type {SubmitEvent} */ event) =>
        form.submit(event, async ({ topic, records }) => {
          const id = await begin(topic, Number(records))
          this.#begun = id
          return t('transactions.begun', { id, topic, count: Number(records) })
        })}
    >
      ${field(form, 'topic', { label: t('topics.topic'), type: 'select', options: topics })}
      ${field(form, 'records', { label: t('topics.records'), type: 'number', width: 6 })}
      <button class="primary" ?disabled=${form.busy}>${t('transactions.begin')}</button>
      <div class="whole">${form.note('begin')}</div>
    </form>`
  }
}
customElements.define('tabmq-transactions', Transactions)

/** All transactional ids, the open ones first. */
function transactionsNow() {
  const { model, sources } = app.store
  return [...model.transactions]
    .map(([id, transaction]) => ({
      id,
      ...transaction,
      startedAt: transaction.startedAt ?? null,
      isOpen: isOpen(transaction),
      ...sources.transactionCoordinator(id),
    }))
    .sort((a, b) => Number(b.isOpen) - Number(a.isOpen) || a.id.localeCompare(b.id))
}

/** @returns {import('../../kit/table.js').Column<Row>[]} */
const columns = () => [
  { id: 'id', label: t('transactions.id'), value: ({ id }) => id, cell: ({ id }) => html`<b><bdi>${id}</bdi></b>` },
  {
    id: 'state',
    label: t('groups.state'),
    value: ({ state }) => state,
    cell: ({ state, silence }) =>
      html`<span class=${state === 'Ongoing' && !silence ? 'warn' : ''} title=${t(`transactions.state.${state}`)}
          >${state}</span
        >
        ${lastKnown(silence)}`,
  },
  {
    id: 'since',
    label: t('transactions.open'),
    title: t('transactions.openTitle'),
    value: ({ isOpen, startedAt }) => (isOpen ? -(startedAt ?? 0) : 0),
    cell: ({ isOpen, startedAt, timeoutMs }) =>
      isOpen && startedAt !== null
        ? html`<span title=${t('transactions.timeout', { took: duration(timeoutMs) })}>${lasting(startedAt)}</span>`
        : '–',
  },
  {
    id: 'partitions',
    label: t('topics.partitions'),
    cell: ({ partitions }) => (partitions.length ? partitionLinks(partitions) : '–'),
  },
  {
    id: 'producer',
    label: t('records.producer'),
    cell: ({ producerId, epoch }) => t('transactions.producer', { id: String(producerId), epoch }),
  },
  {
    id: 'coordinator',
    label: t('transactions.coordinator'),
    value: ({ broker }) => broker ?? -1,
    cell: ({ broker }) =>
      broker === null ? '–' : html`<a href="#/network/broker-${broker}">${t('broker.name', { id: broker })}</a>`,
  },
  { id: 'actions', label: '', cell: actions },
]

/**
 * Links to the partitions of a transaction.
 * @param {Row['partitions']} partitions
 */
function partitionLinks(partitions) {
  /** @type {Map<string, number[]>} */
  const topics = new Map()
  for (const { topic, partition } of partitions) {
    if (!topics.has(topic)) topics.set(topic, [])
    topics.get(topic)?.push(partition)
  }
  return [...topics].map(
    ([topic, indexes], at) =>
      html`${at ? '; ' : ''}<a href="#/topics/${encodeURIComponent(topic)}?partition=${Math.min(...indexes)}"
          >${partitionsInWords({ [topic]: indexes })}</a
        >`,
  )
}

/** @param {Row} row */
function actions({ id, state }) {
  if (state !== 'Ongoing') return ''
  if (isOwn(id))
    return html`<div class="row-actions">
      <button type="button" class="small" data-do="commit" @click=${() => finish(id, true)}>
        ${t('transactions.commit')}
      </button>
      <button type="button" class="small danger" data-do="abort" @click=${() => finish(id, false)}>
        ${t('transactions.abort')}
      </button>
    </div>`
  return html`<div class="row-actions">
    <button
      type="button"
      class="small danger"
      data-do="terminate"
      title=${t('transactions.terminateTitle')}
      @click=${() => terminate(id)}
    >
      ${t('transactions.abort')}…
    </button>
  </div>`
}

/**
 * @param {string} id
 * @param {boolean} isCommit
 */
async function finish(id, isCommit) {
  if (await attempt(t('transactions.ending', { id }), () => end(id, isCommit)))
    toast(t(isCommit ? 'transactions.committed' : 'transactions.aborted', { id }), 'good')
}

/**
 * Aborts the transaction of another client.
 * @param {string} id
 */
async function terminate(id) {
  const title = t('transactions.terminate', { id })
  const text = t('transactions.terminateText')
  if (!(await confirm({ title, text, action: t('transactions.abort'), danger: true }))) return
  if (await attempt(t('transactions.ending', { id }), () => app.admin.forceTerminateTransaction(id)))
    toast(t('transactions.aborted', { id }), 'good')
}
