// A cluster with its clients: producers at the top, each broker with a lane for each of its replicas, and consumers at the
// bottom. It draws a `Scene`. Its events: `pick` with a `Selection`, and `room` with the number of records that fit a lane.
import { html, nothing } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { t } from '../../i18n/index.js'
import { css } from '../../kit/css.js'
import { rove } from '../../kit/roving.js'
import { useStyles } from '../../kit/styles.js'
import { term } from '../../kit/terms.js'
import { View } from '../../kit/view.js'
import { drawFlights } from '../lab/flights.js'
import { laneClass, nodeName, partitionName } from '../lab/words.js'

useStyles('./picture.css', import.meta.url)

/**
 * @typedef {import('../../lab/types.js').Scene} Scene
 * @typedef {import('../../lab/types.js').Partition} Partition
 * @typedef {import('../../lab/types.js').Client} Client
 * @typedef {import('../../lab/types.js').Selection} Selection
 */

/** The width of a record in a lane, with the gap, in px. */
const CELL_PX = 38
/** The most partitions that are named on a member. */
const CHIPS_MAX = 6
/** @type {Record<string, string>} */
const SIGNS = { commit: '✓', abort: '✕', poison: '!', tombstone: '∅' }
/** @type {Record<string, string>} */
const TONES = { acked: 'good', waiting: 'warn', failed: 'bad', missing: 'bad', lost: 'bad' }

/** The place of an offset in a lane. @param {Partition} partition @param {number} offset */
const at = ({ first }, offset) => css({ left: `${Math.max(0, offset - first) * CELL_PX}px` })

class Picture extends View {
  static properties = { scene: { attribute: false }, flights: { attribute: false }, selection: { attribute: false } }
  #sizes = new ResizeObserver(([{ contentRect }]) => {
    if (contentRect.width) this.#tell('room', Math.max(3, Math.floor(contentRect.width / CELL_PX)))
  })
  /** @type {Element | null} */ #measured = null

  constructor() {
    super()
    /** @type {Scene} */ this.scene = { brokers: [], links: [], partitions: [], clients: [] }
    /** @type {import('../lab/flights.js').Flight[]} */ this.flights = []
    /** @type {Selection | null} */ this.selection = null
  }

  render() {
    const { brokers, clients, lags } = this.scene
    const lag = (/** @type {string} */ group) =>
      lags && html`<small>${term('lag', t('lab.figure.lag'))} ${lags[group]}</small>`
    const row = (/** @type {unknown} */ name, /** @type {string | null} */ group) => {
      const members = clients.filter((client) => client.group === group)
      if (!members.length) return ''
      return html`<div class="pic-clients">
        <span class="pic-name">${name}</span>
        <div>${members.map((client) => this.#client(client))}</div>
      </div>`
    }
    const groups = [...new Set(clients.flatMap(({ group }) => group ?? []))]
    return html`${row(term('producer', t('lab.producers')), null)}
      <div class="pic-brokers" @keydown=${rove}>${brokers.map((broker) => this.#broker(broker))}</div>
      ${groups.map((group) => row(html`${term('group', t('lab.group'))} <b>${group}</b> ${lag(group)}`, group))}
      ${this.#legend()}
      <svg class="pic-flights" aria-hidden="true"></svg>`
  }

  updated() {
    drawFlights(this, this.flights)
    const cells = this.querySelector('.pic-cells')
    if (cells === this.#measured) return
    this.#measured = cells
    this.#sizes.disconnect()
    if (cells) this.#sizes.observe(cells)
  }

  /** @param {string} type @param {unknown} detail */
  #tell(type, detail) {
    this.dispatchEvent(new CustomEvent(type, { detail }))
  }

  /** @param {Selection} selection */
  #picks(selection) {
    return () => this.#tell('pick', selection)
  }

  /** @param {Client} client */
  #client({
    name,
    id = name,
    remark,
    isForeign,
    state,
    group,
    done,
    acks,
    fates = {},
    hindrance,
    partitions,
    working,
  }) {
    const counts = Object.entries(fates).filter(([fate]) => fate !== 'acked' && TONES[fate])
    if (acks !== 0) counts.unshift(['acked', (fates.acked ?? 0) + (fates.lost ?? 0)])
    const own = partitions
      .slice(0, CHIPS_MAX)
      .map((index) => html`<i class="pic-chip ${laneClass(index)}">P${index}</i>`)
    if (partitions.length > CHIPS_MAX) own.push(html`<small>+${partitions.length - CHIPS_MAX}</small>`)
    return html`<button
      type="button"
      class="pic-client ${state}"
      data-node=${id}
      @click=${this.#picks({ kind: 'client', name: id })}
    >
      <span
        ><b>${name}</b> ${group === null ? html`<small>acks=${acks === -1 ? 'all' : acks}</small>` : own}
        ${remark ? html`<small class="warn">${remark}</small>` : ''}
        ${state === 'running' ? (group === null || own.length || isForeign ? '' : html`<small>${t('lab.idle')}</small>`) : html`<em>${t(`lab.state.${state}`)}</em>`}</span
      >
      ${
        group === null
          ? html`<span
              ><small>${t('lab.count.sent', { count: done })}</small>
              ${counts.map(([fate, count]) => html`<small class=${TONES[fate]}>${t(`lab.count.${fate}`, { count })} </small>`)}
              ${hindrance ? html`<small class="bad">${hindrance}</small>` : ''}</span
            >`
          : html`<span
              ><small>${isForeign ? '' : t('lab.count.processed', { count: done })}</small>
              <small class="pic-working">${working === null ? '' : `▸ #${working}`}</small></span
            >`
      }
    </button>`
  }

  /** @param {import('../../lab/types.js').Broker} broker */
  #broker({ id, state, isVoter, isController }) {
    const { links, partitions, brokers } = this.scene
    const faulty = (/** @type {string} */ fault, /** @type {(link: Scene['links'][0]) => unknown} */ has) => {
      const peers = links.filter((link) => link.from === id && has(link)).map(({ to }) => to)
      return peers.length ? html`<em>${t(`lab.fault.${fault}`, { peers: peers.join(', ') })}</em>` : ''
    }
    const role = isController ? t('lab.controller') : isVoter && brokers.length > 3 ? t('lab.voter') : ''
    return html`<div class="pic-broker ${state}">
      <button type="button" class="pic-head" data-node=${id} @click=${this.#picks({ kind: 'broker', id })}>
        <b>${nodeName(id)}</b>
        <small>${role}</small> ${state === 'running' ? '' : html`<em>${t(`lab.state.${state}`)}</em>`}
        ${faulty('cut', ({ cut }) => cut)} ${faulty('held', ({ held, cut }) => held && !cut)}
        ${faulty('slow', ({ delayMs, lossPercent }) => delayMs || lossPercent)}
      </button>
      <div class="pic-lanes">${partitions.map((partition) => this.#lane(partition, id))}</div>
    </div>`
  }

  /** @param {Partition} known @param {number} broker */
  #lane(known, broker) {
    const { topic, partition, leader, isr, first, highWatermark, committed } = known
    const replica = known.replicas.find((one) => one.broker === broker)
    if (!replica) return ''
    const role =
      leader === broker ? 'leader' : leader === null ? 'leaderless' : isr.includes(broker) ? 'follower' : 'behind'
    const earlier = this.scene.isLive ? 0 : Math.min(first, replica.end) - replica.start
    const marks = () =>
      html`<i class="pic-watermark" ${at(known, highWatermark)}></i>${Object.entries(committed).map(
          ([group, offset]) =>
            html`<i
              class="pic-commit ${offset < first ? 'earlier' : ''}"
              title="${group}: ${offset}"
              ${at(known, offset)}
            ></i>`,
        )}`
    return html`<div class="pic-lane ${role} ${laneClass(partition)}" data-lane="${broker}/${partitionName(known)}">
      <button
        type="button"
        class="pic-head"
        tabindex="-1"
        @click=${this.#picks({ kind: 'partition', topic, partition })}
      >
        <b>${this.scene.isLive ? `P${partition}` : partitionName(known)}</b>
        <small
          >${t(`lab.role.${role}`)}${earlier > 0 ? html`<span title=${t('lab.page.earlier')}> ◂${earlier}</span>` : ''}</small
        >
      </button>
      <div class="pic-cells">
        ${repeat(
          replica.cells,
          // Live lanes may have all new records at each drawing, so their elements are used again.
          ({ offset }, index) => (this.scene.isLive ? index : offset),
          (cell) => this.#cell(known, cell),
        )}
        ${replica.segments.filter((base) => base > first).map((base) => html`<i class="pic-segment" ${at(known, base)}></i>`)}
        ${role === 'leader' ? marks() : ''}
      </div>
    </div>`
  }

  /** @param {Partition} known @param {import('../../lab/types.js').Cell} cell */
  #cell(known, { offset, state, record, number, key, content = 'plain' }) {
    const title = t('lab.cell', { offset, state: t(`lab.cell.${state}`) })
    if (record === undefined)
      return html`<span class="pic-cell marker" title=${title} ${at(known, offset)}
        ><small>${offset}</small>${SIGNS[state]}</span
      >`
    const isChosen = this.selection?.kind === 'record' && this.selection.id === record
    return html`<button
      type="button"
      class="pic-cell ${state}"
      tabindex="-1"
      title=${title}
      data-record=${record}
      aria-current=${isChosen ? 'true' : nothing}
      ${at(known, offset)}
      @click=${this.#picks({ kind: 'record', id: record })}
    >
      ${this.scene.isLive ? String(offset).slice(-4) : html`<small>${offset} ${key}</small>${SIGNS[content] ?? '#'}${number}`}
    </button>`
  }

  /** Explains what can be seen now. */
  #legend() {
    const { partitions, clients } = this.scene
    const replicas = partitions.flatMap((partition) => partition.replicas)
    const seen = new Set(replicas.flatMap(({ cells }) => cells.flatMap(({ state, content }) => [state, content])))
    const rare = /** @type {const} */ (['open', 'lost', 'stale', 'aborted', 'commit', 'abort', 'poison', 'tombstone'])
    const sample = (/** @type {string} */ state) =>
      html`<li><i class="pic-cell ${SIGNS[state] ? 'marker' : state}">${SIGNS[state]}</i>${t(`lab.cell.${state}`)}</li>`
    return html`<ul class="pic-legend lane-0">
      <li class="leader">
        <i class="pic-cell committed"></i
        ><span
          >${t(this.scene.isLive ? 'live.legend' : 'lab.legend.record')} ${term('offset', t('lab.legend.offset'))}</span
        >
      </li>
      ${sample('pending')} ${rare.filter((state) => seen.has(state)).map(sample)}
      <li><i class="pic-watermark"></i>${term('highWatermark', t('lab.figure.highWatermark'))}</li>
      ${clients.some(({ group }) => group) ? html`<li><i class="pic-commit"></i>${term('commit', t('lab.legend.commit'))}</li>` : ''}
      ${replicas.some(({ segments }) => segments.some(Boolean)) ? html`<li><i class="pic-segment"></i>${term('segment', t('lab.legend.segment'))}</li>` : ''}
    </ul>`
  }
}
customElements.define('tabmq-picture', Picture)
