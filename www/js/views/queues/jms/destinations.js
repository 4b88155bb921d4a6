// Inspect: what ActiveMQ's web console has. `#/destinations/NAME` is the page of a queue or a subscription.
import { html } from 'lit'
import { number, t } from '../../../i18n/index.js'
import { emptyState } from '../../../kit/parts.js'
import { navigate } from '../../../kit/router.js'
import { useStyles } from '../../../kit/styles.js'
import { View } from '../../../kit/view.js'
import { clientName } from '../../../queues/jms/clients.js'
import { VHOST, isPlainName } from '../../../queues/jms/destination.js'
import { Poll } from '../../../queues/poll.js'
import { path, server } from '../../../queues/server.js'
import { lastKnown } from '../../last-known.js'
import { queueName } from '../../picture/queues/jms.js'
import { serverNotice, withoutValue } from '../common.js'
import { purge } from '../dialogs.js'
import { Pages } from '../pages.js'
import { addDestination, removeQueue, retry } from './dialogs.js'
import { message } from './message.js'
import { askSend } from './send-dialog.js'
import { consumerTable, countsOf, queueTable, scheduleTable, stateTag, subscriberTable, topicTable } from './tables.js'

useStyles('./jms.css', import.meta.url)

/**
 * @typedef {import('../../picture/queues/types.js').Scene} Scene
 * @typedef {import('../../picture/queues/types.js').Queue} Queue
 * @typedef {import('./message.js').Message} Message
 * @typedef {{ messages: Message[], skip: number }} Page the queue's messages, or without a queue the scheduled ones
 */

const SCHEDULES_MAX = 100
const SCHEDULE_BYTES_MAX = 1000

class Destinations extends View {
  static slices = ['page']
  static properties = { param: {}, filter: { state: true } }
  #subject = ''
  /** @type {Poll<{ scene: Scene, page: Page }>} */ poll = new Poll(this, () => this.#load())
  #pages = new Pages(() => this.poll.refresh())

  constructor() {
    super()
    this.param = ''
    this.filter = ''
  }

  get pageTitle() {
    return this.param
  }

  async #load() {
    const { param } = this
    /** @type {Scene} */
    const scene = await server.api('GET', 'tabmq/jms/scene?messages=0')
    /** @type {(path: string) => Promise<Message[]>} */
    const get = (path) => server.api('GET', path)
    if (scene.queues.some(({ name, exclusive }) => name === param && !exclusive))
      return { scene, page: await this.#pages.load(path`tabmq/jms/queues/${param}/messages`, get) }
    const jobs =
      !param && scene.scheduled
        ? await get(`tabmq/jms/schedules?count=${SCHEDULES_MAX}&truncate=${SCHEDULE_BYTES_MAX}`)
        : []
    return { scene, page: { messages: jobs.sort((a, b) => Number(a.due) - Number(b.due)), skip: 0 } }
  }

  willUpdate() {
    if (this.param !== this.#subject) this.poll.restart()
    this.#subject = this.param
  }

  /** @type {import('./tables.js').Acts} */
  #acts = (change) => async () => {
    await change()
    this.poll.refresh()
  }

  render() {
    const heading = html`<h1 class="hidden">${t('nav.destinations')}</h1>`
    if (!this.poll.value) return html`${heading}${withoutValue(this.poll)}`
    const { scene, page } = this.poll.value
    const queue = scene.queues.find(({ name }) => name === this.param)
    const back = html`<a href="#/destinations">${t('nav.destinations')}</a>`
    if (this.param && !queue) return html`${heading}${emptyState(t('activemq.missing', { name: this.param }), back)}`
    return html`${serverNotice()}${queue ? this.#queue(scene, queue, page) : this.#overview(scene, page.messages)}`
  }

  /** @param {Scene} scene @param {Message[]} jobs */
  #overview(scene, jobs) {
    const wanted = this.filter.trim().toLowerCase()
    const fits = (/** @type {string[]} */ ...names) => names.some((name) => name.toLowerCase().includes(wanted))
    const found = scene.queues.filter(({ name, subscription: one }) =>
      one ? fits(one.name ?? '', one.client_id, ...one.topics) : fits(name),
    )
    const acts = this.#acts
    return html`<div class="head queue-head">
        <h1>${t('nav.destinations')}</h1>
        <p class="lead">${t('activemq.lead')} ${lastKnown(this.poll.silence)}</p>
        <div class="row">
          <input
            type="search"
            name="filter"
            aria-label=${t('queues.filterNames')}
            placeholder=${t('queues.filterNames')}
            .value=${this.filter}
            @input=${(/** @type {import('../../../kit/field.js').Entered} */ { target }) => (this.filter = target.value)}
          />
          <button type="button" data-do="add-destination" @click=${acts(() => addDestination(scene))}>
            ${t('activemq.add')}
          </button>
          <button type="button" class="primary" data-do="send" @click=${acts(askSend)}>
            ${t('activemq.sendTitle')}
          </button>
        </div>
      </div>
      <div class="layout queue-layout jms-tables">
        ${queueTable(
          scene,
          found.filter(({ subscription }) => !subscription),
          acts,
        )}
        ${topicTable(
          scene,
          scene.exchanges.filter(({ name }) => fits(name)),
          acts,
        )}
      </div>
      ${subscriberTable(
        scene,
        found.filter(({ subscription }) => subscription),
        acts,
      )}
      ${scheduleTable(
        wanted ? 0 : (scene.scheduled ?? 0),
        jobs.filter(({ destination }) => fits(destination)),
        acts,
      )}`
  }

  /** @param {Scene} scene @param {Queue} queue @param {Page} page */
  #queue(scene, queue, page) {
    const { name, type, ready, subscription, exclusive } = queue
    const hasDeadLetters = page.messages.some(({ died_in }) => died_in)
    /** @type {(action: string, text: string, look: string, change: () => unknown) => unknown} */
    const button = (action, text, look, change) =>
      html`<button type="button" class=${look} data-do=${action} @click=${this.#acts(change)}>${text}</button>`
    const remove = async () => (await removeQueue(scene, queue)) && navigate('#/destinations')
    const messages = () =>
      exclusive
        ? html`<p>${t('activemq.private')}</p>`
        : type === 'stream'
          ? html`<p>${t('queues.stream')} <a href=${path`#/queues/${name}`}>${name}</a></p>`
          : this.#pages.view(ready, page, message, t('activemq.browseHint'))
    return html`<div class="head queue-head">
        <h1><bdi>${clientName(queueName(queue))}</bdi></h1>
        <p class="lead">
          ${subscription ? html`${t('activemq.subscribes', { client: subscription.client_id, topic: subscription.topics.join(', ') })} ${subscription.selector ? html`<code>${subscription.selector}</code>` : ''} ${stateTag(scene, queue)}` : t('activemq.about.queue')}
          ${lastKnown(this.poll.silence)}
        </p>
        <div class="row">
          ${hasDeadLetters ? button('retry', t('queues.retry'), 'primary', () => retry(name)) : ''}
          ${isPlainName(name) ? button('send', t('activemq.sendTitle'), '', () => askSend({ kind: 'queue', name })) : ''}
          ${exclusive || type === 'stream' ? '' : button('purge', t('queues.purge'), '', () => purge(VHOST, name, queueName(queue)))}
          ${exclusive ? '' : button('delete', t('topics.delete'), 'danger', remove)}
        </div>
      </div>
      <div class="layout queue-layout jms-queue">
        <section class="panel" data-panel="messages">${messages()}</section>
        <div class="side">
          <section class="panel" data-panel="counts">
            <dl class="jms-counts">
              ${Object.entries(countsOf(queue)).map(
                ([id, count]) =>
                  html`<div>
                    <dt>${t(`activemq.count.${id}`)}</dt>
                    <dd>${number(count)}</dd>
                  </div>`,
              )}
            </dl>
            <p class="hint">${t('activemq.countsHint')}</p>
          </section>
          ${consumerTable(scene, name)}
        </div>
      </div>`
  }
}
customElements.define('tabmq-destinations', Destinations)
