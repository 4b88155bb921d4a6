// The cards of the picture of queues: producers, exchanges, queues and consumers, and the keys of bindings.
import { html, nothing } from 'lit'
import { number, t } from '../../../i18n/index.js'
import { queueName } from './jms.js'
import { bindingNode, nodeOf } from './layout.js'

/**
 * @typedef {import('./types.js').Binding} Binding
 * @typedef {import('./types.js').Message} Message
 * @typedef {import('./types.js').Selection} Selection
 * @typedef {object} Drawing what each card is drawn from
 * @property {import('./types.js').Parts} parts
 * @property {boolean} [jms]
 * @property {string} selected the node of the selection
 * @property {import('./flights.js').Flights} flights
 * @property {(selection: Selection) => () => void} picks
 */

/** The most keys that are drawn before a queue or an exchange. */
export const KEYS_MAX = 4

/** @param {string} name */
export const exchangeName = (name) => name || t('queues.defaultExchange')

/** What a binding asks of a message. @param {Binding} binding */
export function keyText({ routing_key, arguments: given, implicit }) {
  if (implicit === 'alternate') return t('queues.alternate')
  const headers = Object.entries(given ?? {}).map(([name, value]) => `${name}=${JSON.stringify(value)}`)
  return headers.join(' ').replaceAll('"', '') || routing_key
}

/**
 * @param {Drawing} drawing @param {Exclude<Selection, { kind: 'binding' }>} selection
 * @param {{ name: string, state?: string, facts?: unknown, controls: unknown, body?: unknown }} card
 */
function card({ picks, selected, flights }, selection, { name, state = 'running', facts, controls, body }) {
  const node = nodeOf(selection.kind, 'name' in selection ? selection.name : selection.id)
  const note = flights.notes.get(node)
  return html`<div
    class="pic-client qp-${selection.kind} ${state} ${node === selected ? 'selected' : ''}"
    data-node=${node}
  >
    <div class="pic-top">
      <button type="button" class="pic-head" @click=${picks(selection)}>
        <b><bdi>${name}</bdi></b> ${state === 'running' ? facts : html`<em>${t(`picture.state.${state}`)}</em>`}
      </button>
      ${controls}
    </div>
    ${body} ${note ? html`<small class="qp-note">${note()}</small>` : ''}
  </div>`
}

/** @param {Drawing} drawing @param {string} queue @param {Message[]} messages @param {string} [kind] */
const cells = ({ flights }, queue, messages, kind = '') =>
  messages.map(
    ({ id, text, routing_key, redelivered, group, properties }) =>
      html`<li
        class="${kind} ${redelivered ? 'redelivered' : ''} ${flights.isUnderWay(id, queue) ? 'under-way' : ''}"
        title=${[...(properties ?? [routing_key]), group && `JMSXGroupID=${group}`, redelivered && t('queues.redelivered')].filter(Boolean).join(', ') || nothing}
      >
        <bdi>${kind ? '✓ ' : redelivered ? '↻ ' : ''}${text === null ? '…' : text || '␣'}</bdi
        >${group ? html`<bdi class="qp-tag">${group}</bdi>` : ''}
      </li>`,
  )

/** @param {Drawing} drawing @param {import('./types.js').Producer} producer */
export function producerCard(drawing, producer) {
  const { connection: id, label: name, state, content } = producer
  if (content) return html`<div data-node=${nodeOf('producer', id)}>${content}</div>`
  return card(drawing, { kind: 'producer', id }, { name, state, controls: drawing.parts.producer?.(producer) })
}

/** @param {Drawing} drawing @param {import('./types.js').Exchange} exchange */
export const exchangeCard = (drawing, exchange) =>
  card(
    drawing,
    { kind: 'exchange', name: exchange.name },
    {
      name: exchangeName(exchange.name),
      facts: html`<small>${drawing.jms ? t('queues.jms.topic') : exchange.type}</small>`,
      controls: drawing.parts.exchange?.(exchange),
    },
  )

/**
 * The keys of the bindings that lead to one card.
 * @param {Drawing} drawing @param {Binding[]} bindings @param {string} home the exchange beside which the card stands
 */
export function keys({ picks, selected, jms }, bindings, home) {
  const key = (/** @type {Binding} */ binding) => {
    const [node, text] = [bindingNode(binding), keyText(binding)]
    const route = jms ? binding.source : `${exchangeName(binding.source)} → ${binding.destination}`
    return html`<button
      type="button"
      class="qp-key ${binding.implicit || !text ? 'implicit' : ''} ${node === selected ? 'selected' : ''}"
      data-node=${node}
      title="${text} (${route})"
      @click=${picks({ kind: 'binding', binding })}
    >
      ${binding.source === home ? '' : html`<span class="qp-from" aria-hidden="true">${exchangeName(binding.source)}: </span>`}<bdi
        >${text || t(jms ? 'queues.jms.all' : 'queues.noKey')}</bdi
      ><span class="hidden"> (${route})</span>
    </button>`
  }
  const more = bindings.length - KEYS_MAX
  return html`<div class="qp-keys">
    ${bindings.slice(0, KEYS_MAX).map(key)}${more > 0 ? html`<small>+${number(more)}</small>` : ''}
  </div>`
}

/** @param {Drawing} drawing @param {import('./types.js').Queue} queue @param {boolean} isRead true if it has a consumer that runs */
export function queueCard(drawing, queue, isRead) {
  const { type, ready, unacked, messages, subscription, dead_letter_exchange: deadLetters = null } = queue
  const [name, selection] = [queueName(queue), /** @type {const} */ ({ kind: 'queue', name: queue.name })]
  if (queue.hasEnded)
    return html`<div class="pic-client qp-queue qp-ended" data-node=${nodeOf('queue', queue.name)}>
      <small>${isRead ? '…' : t('queues.jms.ended')}</small>
    </div>`
  const role = !subscription ? 'queue' : subscription.name === null ? 'subscription' : 'durable'
  const facts = html`${type !== 'classic' ? html`<small>${type}</small>` : drawing.jms ? html`<small>${t(`queues.jms.${role}`)}</small>` : ''}
    ${role === 'durable' && !isRead ? html`<small class="qp-offline">${t('queues.jms.offline')}</small>` : ''}
    <small data-ready=${ready}>${t('queues.ready', { count: ready })}</small>
    ${unacked ? html`<small>${t('queues.unacked', { count: unacked })}</small>` : ''}`
  const body = html`<ol class="pic-received qp-ready" aria-label=${t('queues.readyIn', { name })}>
      ${cells(drawing, queue.name, messages)}
    </ol>
    ${deadLetters === null ? '' : html`<small class="qp-dead">${t('queues.deadLettersTo', { exchange: exchangeName(deadLetters) })}</small>`}`
  return card(drawing, selection, { name, facts, body, controls: drawing.parts.queue?.(queue) })
}

/** @param {Drawing} drawing @param {import('./types.js').Consumer} consumer @param {string} name */
export function consumerCard(drawing, consumer, name) {
  const { id, queue, state, prefetch, no_ack, active, unacked, messages, done = [] } = consumer
  const holds = prefetch ? t('queues.holds', { count: unacked, prefetch }) : t('queues.unacked', { count: unacked })
  const { selector, groups = 0, groupNames = [] } = consumer
  const owned =
    groupNames.length === groups
      ? t('queues.jms.groupNames', { count: groups, names: groupNames.join(', ') })
      : t('queues.jms.groups', { count: groups })
  const facts = html`<small>${!active ? t('queues.standby') : no_ack ? t('queues.noAck') : holds}</small>
    ${groups ? html`<small class="qp-owned" data-groups=${groups}>${owned}</small>` : ''}`
  const body = html`<div class="qp-deliveries">
    ${selector ? html`<code class="qp-selector" title=${selector}><span class="hidden">${t('queues.jms.selector')}: </span><bdi>${selector}</bdi></code>` : ''}
    <ol class="pic-received" aria-label=${t('picture.received', { name })}>
      ${cells(drawing, queue, messages)}${cells(drawing, queue, done, 'done')}
    </ol>
    ${drawing.parts.deliveries?.(consumer)}
  </div>`
  return card(
    drawing,
    { kind: 'consumer', id },
    { name, state, facts, body, controls: drawing.parts.consumer?.(consumer) },
  )
}
