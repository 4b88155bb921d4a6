// Inspect: the queues, and each one's messages, consumers and bindings. Looking at messages changes nothing.
import { html } from 'lit'
import { dateTime, number, t } from '../../i18n/index.js'
import { clipped } from '../../kit/parts.js'
import { attempt, toast } from '../../kit/toasts.js'
import { server, path } from '../../queues/server.js'
import { exchangeName } from '../picture/queues/cards.js'
import { purge } from './dialogs.js'
import { Inspector, facts, link } from './inspector.js'
import { BODY_MAX, LINE_MAX, Pages } from './pages.js'

/**
 * @typedef {{ consumer_tag: string, prefetch_count: number, ack_required: boolean, active: boolean }} Consumer
 * @typedef {import('./inspector.js').Entry & { messages_ready: number, messages_unacknowledged: number, consumers: number,
 *   consumer_details?: Consumer[], kafka_topic?: string }} Queue
 * @typedef {{ count: number, reason: string, queue: string, time: number }} Death
 * @typedef {{ payload: string, payload_encoding: string, payload_bytes: number, exchange: string, routing_key: string,
 *   redelivered: boolean, properties: { headers?: { 'x-death'?: Death[] } } }} Message
 * @typedef {{ bindings: import('./inspector.js').Binding[], messages: Message[], skip: number }} Details
 */

/** A client may publish any header under this name. @param {Message} message @returns {Death[]} */
function deathsOf({ properties }) {
  const deaths = properties.headers?.['x-death']
  return Array.isArray(deaths) && deaths.every((one) => typeof one?.queue === 'string') ? deaths : []
}

/** @extends {Inspector<Queue, Details>} */
class Queues extends Inspector {
  #pages = new Pages(() => this.poll.refresh())

  constructor() {
    super('queue')
  }

  /** @param {string} address @returns {Promise<Details>} */
  async loadDetails(address) {
    /** @type {(path: string) => Promise<Message[]>} */
    const get = (path) => server.api('GET', path)
    const [bindings, page] = await Promise.all([
      server.api('GET', `${address}/bindings`),
      this.#pages.load(`tabmq/${address}/messages`, get),
    ])
    return /** @type {Details} */ ({ bindings, ...page })
  }

  /** @returns {import('../../kit/table.js').Column<Queue>[]} */
  columns() {
    return [
      { id: 'ready', label: t('queues.column.ready'), value: (row) => row.messages_ready, number: true },
      { id: 'unacked', label: t('queues.column.unacked'), value: (row) => row.messages_unacknowledged, number: true },
      { id: 'consumers', label: t('picture.consumers'), value: (row) => row.consumers, number: true },
    ]
  }

  /** @param {Queue} queue @param {Details} details */
  page(queue, details) {
    const {
      vhost,
      name,
      type,
      messages_ready: ready,
      messages_unacknowledged: unacked,
      consumer_details: consumers = [],
    } = queue
    const hasDeadLetters = details.messages.some((message) => deathsOf(message).length)
    /** @type {import('../../kit/table.js').Column<Consumer>[]} */
    const columns = [
      {
        id: 'tag',
        label: t('queues.tag'),
        value: (one) => one.consumer_tag,
        cell: (one) =>
          html`${one.consumer_tag} ${one.active ? '' : html`<span class="tag">${t('queues.standby')}</span>`}`,
      },
      {
        id: 'prefetch',
        label: t('queues.prefetch'),
        cell: (one) => (!one.ack_required ? t('queues.noAck') : one.prefetch_count ? number(one.prefetch_count) : '∞'),
      },
    ]
    return {
      lead: html`<span data-counts
        >${t('queues.ready', { count: ready })} · ${t('queues.unacked', { count: unacked })}</span
      >`,
      buttons: html`${hasDeadLetters ? html`<button type="button" class="primary" data-do="retry" title=${t('queues.retryTitle')} @click=${() => this.act(retry(queue))}>${t('queues.retry')}</button>` : ''}
      ${type === 'stream' ? '' : html`<button type="button" data-do="purge" @click=${() => this.act(purge(vhost, name))}>${t('queues.purge')}</button>`}`,
      main: html`<section class="panel" data-panel="messages">
        ${type === 'stream' ? html`<p>${t('queues.stream')} <a href=${path`#/records?topic=${queue.kafka_topic ?? name}`}>${queue.kafka_topic}</a></p>` : this.#pages.view(ready, details, (one) => message(vhost, one), t('queues.browseHint'))}
      </section>`,
      side: html`<section class="panel" data-panel="consumers">
          <h2>${t('picture.consumers')}</h2>
          <tabmq-table
            .label=${t('picture.consumers')}
            .rows=${consumers}
            .key=${(/** @type {Consumer} */ one) => consumers.indexOf(one)}
            .columns=${columns}
            .empty=${html`<p class="note">${t('queues.none')}</p>`}
          ></tabmq-table>
        </section>
        ${this.bindings(t('queues.bindings'), details.bindings, 'source')}`,
    }
  }
}
customElements.define('tabmq-queues', Queues)

/** @param {string} vhost @param {Message} one */
function message(vhost, one) {
  const { payload, payload_encoding: encoding, payload_bytes: bytes, exchange, routing_key, redelivered } = one
  const { headers = {}, ...properties } = one.properties
  const deaths = deathsOf(one)
  const others = Object.fromEntries(Object.entries(headers).filter(([name]) => name !== 'x-death' || !deaths.length))
  const death = (/** @type {Death} */ { count, reason, queue, time }) =>
    html`<li>
      ${link('queue', vhost, queue)} <span class="tag warn">${reason} × ${count}</span>
      ${Math.abs(time) < 8e12 ? html`<span class="note">${dateTime(time * 1000)}</span>` : ''}
    </li>`
  return html`<details>
    <summary>
      <bdi>${clipped(payload, LINE_MAX) || '␣'}</bdi> <code>${routing_key}</code>
      ${deaths.length ? html`<span class="tag warn">${deaths[0].reason}</span>` : ''}
      ${redelivered ? html`<span class="tag">${t('queues.redelivered')}</span>` : ''}
    </summary>
    <pre tabindex="0" dir="auto">${clipped(payload, BODY_MAX)}</pre>
    <p class="note">
      ${t('queues.origin', { exchange: exchangeName(exchange), size: { bytes } })}
      ${encoding === 'base64' ? '(base64)' : ''}
    </p>
    ${
      deaths.length
        ? html`<h3>x-death</h3>
            <ol data-deaths>
              ${deaths.map(death)}
            </ol>`
        : ''
    }
    ${
      Object.keys(properties).length
        ? html`<h3>${t('queues.properties')}</h3>
            ${facts(properties)}`
        : ''
    }
    ${
      Object.keys(others).length
        ? html`<h3>${t('queues.headerTable')}</h3>
            ${facts(others)}`
        : ''
    }
  </details>`
}

/** @param {Queue} queue */
const retry = ({ vhost, name }) =>
  attempt(t('queues.retry'), async () => {
    /** @type {{ retried: number, left: number }} */
    const { retried, left } = await server.api('POST', path`tabmq/queues/${vhost}/${name}/retry`, {})
    toast(t('queues.retried', { count: retried, left }), 'good')
  })
