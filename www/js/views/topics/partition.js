// A partition's card: its log drawn to scale, its offsets, its readers and its replicas. Also its row in a table.
import { html, nothing } from 'lit'
import { css } from '../../kit/css.js'
import { term } from '../../kit/terms.js'
import { app } from '../../app.js'
import { bytes, number, t } from '../../i18n/index.js'
import { leading, readersOf } from './facts.js'
import { hidden } from './hidden.js'
import { electPreferred, notPreferred } from './moving.js'
import { strip } from './strip.js'
import { lastKnown } from '../last-known.js'

/** @typedef {import('../../state/sources.js').PartitionState} PartitionState */
/**
 * @typedef {object} NumberedPartition
 * @property {number} index
 * @property {PartitionState} partition
 */

/**
 * @param {string} topic
 * @param {NumberedPartition} numbered
 * @param {{ colours: Map<string, string>, isPointed: boolean, open: boolean, toggle: (open: boolean) => void }} look
 *   open: its table of replicas is shown
 */
export function card(topic, { index, partition }, { colours, isPointed, open, toggle }) {
  const { leader, ledBy, leaderEpoch, replicas, isr, silence } = partition
  const replica = leading(partition)
  const { logStart, lastStable, highWatermark, logEnd } = replica
  const readers = readersOf(topic, index, partition)
  // Only the first partition explains its terms, because each explanation is a stop for the Tab key.
  const explained = (/** @type {string} */ id, /** @type {string} */ words) => (index ? words : term(id, words))
  return html`<article
    class="partition ${isPointed ? 'pointed' : ''}"
    data-partition=${index}
    aria-label=${t('topics.partitionNumber', { partition: String(index) })}
  >
    <header class="inline">
      <h3>${t('topics.partitionNumber', { partition: String(index) })}</h3>
      <p class="leader" data-leader=${leader ?? nothing}>
        ${leader !== null ? t('topics.ledBy', { leader, epoch: leaderEpoch }) : html`<b class="bad">${ledBy === null ? t('topics.noLeader') : t('topics.leaderDown', { id: ledBy })}</b>`}
        ${lastKnown(silence)}
      </p>
      <p class="replicas">${replicas.map((/** @type {number} */ id) => chip(id, partition))}</p>
      ${notPreferred(partition) ? html`<button type="button" class="small" data-do="elect-one" title=${t('topics.electTitle', { leader: replicas[0] })} @click=${() => electPreferred(topic, [index])}>${t('topics.elect')}</button>` : ''}
      <a
        class="to-records"
        href=${`#/records?topic=${encodeURIComponent(topic)}&partition=${index}`}
        aria-label=${t('topics.recordsOf', { partition: String(index) })}
        >${t('nav.records')}</a
      >
    </header>
    ${strip(replica, readers, colours)} ${hidden(topic, index, replica)}
    <dl class="offsets">
      <div>
        <dt>${t('topics.logStart')}</dt>
        <dd data-log-start>${number(logStart)}</dd>
      </div>
      <div>
        <dt>${explained('lastStableOffset', t('topics.lastStable'))}</dt>
        <dd data-last-stable>${number(lastStable)}</dd>
      </div>
      <div>
        <dt>${explained('highWatermark', t('topics.highWatermark'))}</dt>
        <dd data-high-watermark>${number(highWatermark)}</dd>
      </div>
      ${ifWatched(
        html`<div>
            <dt>${t('topics.logEnd')}</dt>
            <dd data-log-end>${number(logEnd)}</dd>
          </div>
          <div>
            <dt>${explained('segment', t('topics.segments'))}</dt>
            <dd data-segments>${number(replica.segments.length)}</dd>
          </div>`,
      )}
      <div>
        <dt>${t('topics.bytes')}</dt>
        <dd>${bytes(replica.bytes)}</dd>
      </div>
    </dl>
    ${
      readers.length
        ? html`<ul class="readers">
            ${readers.map((reader) => readerLine(reader, colours))}
          </ul>`
        : ''
    }
    <details
      ?open=${open}
      @toggle=${(/** @type {Event & { target: HTMLDetailsElement }} */ event) => {
        if (event.target.open !== open) toggle(event.target.open)
      }}
    >
      <summary>${t('topics.replicasOf', { count: replicas.length, inSync: isr.length })}</summary>
      ${open ? replicasTable(partition, index, logEnd) : ''}
    </details>
  </article>`
}

/**
 * The columns of a table of partitions.
 * @param {number} chosen
 * @param {(index: number) => void} choose
 * @returns {import('../../kit/table.js').Column<NumberedPartition>[]}
 */
export const columns = (chosen, choose) => [
  {
    id: 'partition',
    label: t('topics.partition'),
    value: ({ index }) => index,
    cell: ({ index }) =>
      html`<button
        type="button"
        class="small ${index === chosen ? 'primary' : 'quiet'}"
        aria-pressed=${index === chosen ? 'true' : 'false'}
        @click=${() => choose(index)}
      >
        ${t('topics.partitionNumber', { partition: String(index) })}
      </button>`,
  },
  {
    id: 'replicas',
    label: t('topics.replicas'),
    value: ({ partition }) => partition.isr.length - partition.replicas.length,
    cell: ({ partition }) =>
      html`${partition.replicas.map((id) => chip(id, partition))} ${lastKnown(partition.silence)}`,
  },
  {
    id: 'records',
    label: t('topics.records'),
    value: ({ partition }) => Math.max(0, leading(partition).highWatermark - leading(partition).logStart),
    number: true,
  },
]

/**
 * Shows a part only if the brokers report to the page. A real Kafka does not tell its clients these facts.
 * @param {import('lit').TemplateResult} part
 */
const ifWatched = (part) => (app.source.can('watchBrokers') ? part : '')

const roleOf = (/** @type {number} */ id, /** @type {PartitionState} */ { leader, isr }) =>
  id === leader ? 'leader' : isr.includes(id) ? 'inSync' : 'outOfSync'

const chip = (/** @type {number} */ id, /** @type {PartitionState} */ partition) =>
  html`<span
    class="replica ${partition.isr.includes(id) ? 'in-sync' : ''} ${id === partition.leader ? 'leads' : ''}"
    title=${t(`replica.${roleOf(id, partition)}`, { id })}
    >${id}<span class="hidden"> ${t(`replica.${roleOf(id, partition)}`, { id })}</span></span
  >`

/**
 * @param {ReturnType<typeof readersOf>[number]} reader
 * @param {Map<string, string>} colours
 */
function readerLine({ name, group, shares, committed, position, lag }, colours) {
  return html`<li class="inline" data-reader=${name}>
    <i class="dot" ${css({ '--reader': colours.get(name) ?? '' })} aria-hidden="true"></i>
    ${group ? html`<a href=${`#/groups/${encodeURIComponent(name)}`}><bdi>${name}</bdi></a>` : html`<span><bdi>${name}</bdi> <span class="rate">${t('topics.noGroup')}</span></span>`}
    <span
      >${committed === null ? (group ? t('topics.nothingCommitted') : '') : t(shares ? 'topics.finishedTo' : 'topics.committedAt', { offset: committed })}</span
    >
    ${position === null ? '' : html`<span>${t('topics.readsAt', { offset: position })}</span>`}
    ${lag === null ? '' : html`<span class=${lag > 0 ? '' : 'rate'}>${t('topics.lag', { lag })}</span>`}
    ${committed === null ? '' : lastKnown(app.store.sources.coordinator(name))}
  </li>`
}

/**
 * @param {PartitionState} partition
 * @param {number} index
 * @param {number} logEnd
 */
function replicasTable(partition, index, logEnd) {
  const { replicas, progress, leaderEpoch } = partition
  /** @typedef {[string, (replica: import('../../../sdk/model.js').Replica) => unknown]} Figure */
  /** @type {Figure[]} */
  const allFigures = [
    [t('topics.epoch'), (replica) => number(replica.leaderEpoch >= 0 ? replica.leaderEpoch : leaderEpoch)],
    [t('topics.logStart'), (replica) => number(replica.logStart)],
    [t('topics.highWatermark'), (replica) => number(replica.highWatermark)],
    [t('topics.logEnd'), (replica) => number(replica.logEnd)],
    [
      t('topics.behind'),
      (replica) => (replica.logEnd < logEnd ? html`<b class="warn">${number(logEnd - replica.logEnd)}</b>` : 0),
    ],
    [t('topics.segments'), (replica) => number(replica.segments.length)],
    [t('topics.bytes'), (replica) => bytes(replica.bytes)],
  ]
  const figures = app.source.can('watchBrokers') ? allFigures : allFigures.slice(-1)
  const row = (/** @type {number} */ id) => {
    const role = roleOf(id, partition)
    const isDown = !app.store.sources.isUp(id)
    const replica = isDown && !app.source.can('watchBrokers') ? undefined : progress[id]
    return html`<tr data-replica=${id}>
      <td><a href=${`#/network/broker-${id}`}>${t('broker.name', { id })}</a></td>
      <td class=${role === 'outOfSync' ? 'warn' : ''}>
        ${t(`topics.role.${role}`)}${isDown ? html` <b class="bad">${t('topics.down')}</b>` : ''}
      </td>
      ${figures.map(([, figureOf]) => html`<td class="number">${replica ? figureOf(replica) : '–'}</td>`)}
    </tr>`
  }
  const label = t('topics.replicasOfPartition', { partition: String(index) })
  return html`<div class="scroll" tabindex="0" role="region" aria-label=${label}>
    <table class="replica-table">
      <thead>
        <tr>
          <th>${t('topics.broker')}</th>
          <th>${t('topics.role')}</th>
          ${figures.map(([name]) => html`<th class="number">${name}</th>`)}
        </tr>
      </thead>
      <tbody>
        ${replicas.map(row)}
      </tbody>
    </table>
  </div>`
}

/** The legend of the strips. */
export function legend() {
  const entry = (/** @type {string} */ className, /** @type {string} */ text) =>
    html`<li><i class=${className} aria-hidden="true"></i>${text}</li>`
  return html`<ul class="legend" aria-label=${t('topics.legend')}>
    ${ifWatched(entry('segment', t('topics.legend.segments')))}${entry('stable', t('topics.lastStable'))}${entry('unstable', t('topics.legend.unstable'))}
    ${entry('watermark', t('topics.highWatermark'))}${ifWatched(entry('uncommitted', t('topics.legend.uncommitted')))}
    ${entry('pin committed', t('topics.legend.committed'))}${ifWatched(entry('pin position', t('topics.legend.position')))}
  </ul>`
}
