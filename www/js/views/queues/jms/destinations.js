// Inspect for ActiveMQ: what its web console shows of queues, or of topics if `kind` says so. `#/destinations/NAME` is
// the page of a queue.
import { html } from 'lit'
import { keyed } from 'lit/directives/keyed.js'
import { t } from '../../../i18n/index.js'
import { emptyState } from '../../../kit/parts.js'
import { navigate } from '../../../kit/router.js'
import { useStyles } from '../../../kit/styles.js'
import { View } from '../../../kit/view.js'
import { VHOST, isPlainName } from '../../../queues/jms/destination.js'
import { Poll } from '../../../queues/poll.js'
import { path, server } from '../../../queues/server.js'
import { traffic } from '../../../queues/traffic.js'
import { lastKnown } from '../../last-known.js'
import { firstOf, idsOf } from '../../messages/queues/api.js'
import '../../messages/queues/browser.js'
import { shortName } from '../../messages/queues/history.js'
import { diedIn } from '../../messages/queues/jms.js'
import { queueName } from '../../picture/queues/jms.js'
import { serverNotice, withoutValue } from '../common.js'
import { purge } from '../dialogs.js'
import { QueueRates, figures } from '../figures.js'
import { foreignSwitch, isForeignToActiveMq } from '../foreign.js'
import { addDestination, removeQueue, retry } from './dialogs.js'
import { askSend } from './send-dialog.js'
import {
  SCHEDULE_BYTES_MAX,
  consumerTable,
  countsOf,
  pageOf,
  queueTable,
  scheduleTable,
  stateTag,
  subscriberTable,
  topicTable,
} from './tables.js'

useStyles('../inspect.css', import.meta.url)

/**
 * @typedef {import('../../picture/queues/types.js').Scene} Scene
 * @typedef {import('../../picture/queues/types.js').Queue} Queue
 * @typedef {import('./tables.js').Message} Message
 * @typedef {{ ids: import('../../messages/queues/api.js').Ids | null, hasDeadLetters: boolean,
 *   rates: import('../figures.js').PerSecond }} Details of the queue or subscription that is shown
 */

const SCHEDULES_MAX = 100

/** The view of ActiveMQ's queues, and the base class of the view of its topics. */
export class Destinations extends View {
  static slices = ['page']
  static properties = { param: {}, filter: { state: true }, showsForeign: { state: true } }
  /** @type {'queue' | 'topic'} */
  kind = 'queue'
  #polledParam = ''
  #rates = new QueueRates()
  /** @type {Poll<{ scene: Scene, jobs: Message[], details?: Details }>} */
  poll = new Poll(this, () => this.#load())

  constructor() {
    super()
    this.param = ''
    this.filter = ''
    this.showsForeign = false
  }

  get pageTitle() {
    return this.param
  }

  get #list() {
    return this.kind === 'queue'
      ? { title: t('nav.queues'), address: '#/destinations' }
      : { title: t('nav.topics'), address: '#/subscriptions' }
  }

  connectedCallback() {
    super.connectedCallback()
    // Keep the traffic recorded while this view is open, because a scheduled message's history comes from it.
    this.own(traffic.watch(() => {}))
  }

  async #load() {
    const { param } = this
    /** @type {Scene} */
    const scene = await server.api('GET', 'tabmq/jms/scene?messages=0')
    const queue = scene.queues.find(({ name }) => name === param)
    if (queue) {
      const { pending: _, ...totals } = countsOf(queue)
      const rates = this.#rates.take(param, totals)
      const ids = queue.type === 'stream' ? null : await idsOf(VHOST, param)
      const hasDeadLetters = (ids ? await firstOf(VHOST, param, ids) : []).some(diedIn)
      return { scene, jobs: [], details: { ids, rates, hasDeadLetters } }
    }

    /** @type {Message[]} */
    const jobs =
      !param && scene.scheduled
        ? await server.api('GET', `tabmq/jms/schedules?count=${SCHEDULES_MAX}&truncate=${SCHEDULE_BYTES_MAX}`)
        : []
    return { scene, jobs: jobs.sort((a, b) => Number(a.due) - Number(b.due)) }
  }

  willUpdate() {
    if (this.param !== this.#polledParam) this.poll.restart()
    this.#polledParam = this.param

    // The page of a subscription belongs to the topics, whichever address has led to it.
    const queue = this.poll.value?.scene.queues.find(({ name }) => name === this.param)
    if (queue && this.isConnected && Boolean(queue.subscription) !== (this.kind === 'topic'))
      location.replace(pageOf(queue))
  }

  /** @type {import('./tables.js').ActionHandlerFactory} */
  #handlerFor = (change) => async () => {
    await change()
    this.poll.refresh()
  }

  render() {
    const { title, address } = this.#list
    const heading = html`<h1 class="hidden">${title}</h1>`
    if (!this.poll.value) return html`${heading}${withoutValue(this.poll)}`

    const { scene, jobs, details } = this.poll.value
    const queue = scene.queues.find(({ name }) => name === this.param)
    const back = html`<a href=${address}>${title}</a>`
    if (this.param && !queue) return html`${heading}${emptyState(t('activemq.missing', { name: this.param }), back)}`
    return html`${serverNotice()}${queue && details ? this.#queue(scene, queue, details) : html`${heading}${this.#overview(scene, jobs)}`}`
  }

  /**
   * @param {Scene} scene
   * @param {Message[]} jobs
   */
  #overview(scene, jobs) {
    const { kind } = this
    const wanted = this.filter.trim().toLowerCase()
    const matchesFilter = (/** @type {string[]} */ ...names) =>
      names.some((name) => name.toLowerCase().includes(wanted))
    const all = scene.queues.filter(({ subscription }) => Boolean(subscription) === (kind === 'topic'))
    const native = all.filter((queue) => !isForeignToActiveMq(queue))
    const shown = (this.showsForeign ? all : native).filter(({ name, subscription: one }) =>
      one ? matchesFilter(one.name ?? '', one.client_id, ...one.topics) : matchesFilter(name),
    )
    const topics = scene.exchanges.filter(({ name }) => matchesFilter(name))
    const scheduled = jobs.filter(({ destination }) => destination.includes(`${kind}://`) && matchesFilter(destination))
    const handlerFor = this.#handlerFor
    return html`<div class="head inspect-head">
        <p class="lead">${t(`activemq.about.${kind}`)} ${lastKnown(this.poll.silence)}</p>
        <div class="row">
          <input
            type="search"
            name="filter"
            aria-label=${t('queues.filterNames')}
            placeholder=${t('queues.filterNames')}
            .value=${this.filter}
            @input=${(/** @type {import('../../../kit/field.js').Entered} */ { target }) => (this.filter = target.value)}
          />
          <button type="button" data-do="add-destination" @click=${handlerFor(() => this.#add(scene))}>
            ${t('activemq.add')}
          </button>
          <button type="button" class="primary" data-do="send" @click=${handlerFor(() => askSend({ kind, name: '' }))}>
            ${t('activemq.sendTitle')}
          </button>
        </div>
      </div>
      ${kind === 'queue' ? queueTable(scene, shown, handlerFor) : [topicTable(scene, topics, handlerFor), subscriberTable(scene, shown, handlerFor)]}
      ${scheduleTable(jobs.length, scene.scheduled ?? 0, scheduled, handlerFor)}
      ${foreignSwitch(all.length - native.length, this)}`
  }

  /** @param {Scene} scene */
  async #add(scene) {
    const added = await addDestination(scene)
    if (added && added.kind !== this.kind) navigate(added.kind === 'queue' ? '#/destinations' : '#/subscriptions')
  }

  /**
   * @param {Scene} scene
   * @param {Queue} queue
   * @param {Details} details
   */
  #queue(scene, queue, { ids, rates, hasDeadLetters }) {
    const { name, type, subscription, exclusive } = queue
    /** @type {(action: string, text: string, className: string, change: () => unknown) => unknown} */
    const button = (action, text, className, change) =>
      html`<button type="button" class=${className} data-do=${action} @click=${this.#handlerFor(change)}>
        ${text}
      </button>`
    const remove = async () => (await removeQueue(scene, queue)) && navigate(this.#list.address)
    const counts = Object.entries(countsOf(queue)).map(([id, count]) => ({
      id,
      label: t(`activemq.count.${id}`),
      count,
      rate: rates[id],
    }))
    const messages = html`<tabmq-queue-messages
      jms
      .vhost=${VHOST}
      .queue=${name}
      .ids=${ids}
      @queue-changed=${() => this.poll.refresh()}
    ></tabmq-queue-messages>`
    const lead = subscription
      ? html`${t('activemq.subscribes', { client: shortName(subscription.client_id), topic: subscription.topics.join(', ') })}
        ${subscription.selector ? html`<code>${subscription.selector}</code>` : ''} ${stateTag(scene, queue)}`
      : ids
        ? t('activemq.about.queue')
        : html`${t('queues.stream')} <a href=${path`#/queues/${name}`}>${name}</a>`
    return html`<div class="head inspect-head">
        <h1><bdi>${shortName(queueName(queue))}</bdi></h1>
        <p class="lead">${lead} ${exclusive ? t('inspect.temporary') : ''} ${lastKnown(this.poll.silence)}</p>
        <div class="row">
          ${hasDeadLetters ? button('retry', t('queues.retry'), 'primary', () => retry(name)) : ''}
          ${isPlainName(name) ? button('send', t('activemq.sendTitle'), '', () => askSend({ kind: 'queue', name })) : ''}
          ${exclusive || type === 'stream' ? '' : button('purge', t('queues.purge'), '', () => purge(VHOST, name, queueName(queue)))}
          ${exclusive ? '' : button('delete', t('topics.delete'), 'danger', remove)}
        </div>
      </div>
      ${figures(counts, t('activemq.countsHint'))} ${keyed(`${type} ${name}`, messages)} ${consumerTable(scene, name)}`
  }
}
customElements.define('tabmq-destinations', Destinations)
