// The space-time diagram: a lane for each client, broker and storage, and a row for each fact. Time runs downwards, and
// is not to scale, because a frame takes a thousandth of the time between two records.
import { html } from 'lit'
import { repeat } from 'lit/directives/repeat.js'
import { t } from '../../i18n/index.js'
import { css } from '../../kit/css.js'
import { rove } from '../../kit/roving.js'
import { sentence } from './facts.js'
import { laneClass } from '../picture/names.js'
import { actorName, frameLabel, recordNames, seconds } from './words.js'

/**
 * @typedef {import('../../lab/types.js').Fact} Fact
 * @typedef {import('../../lab/types.js').Node} Node
 */

const ABOUT = ['records', 'groups', 'cluster', 'routine']

/**
 * @param {import('../../lab/session.js').Session} session
 * @param {import('../../lab/types.js').RunSnapshot} snapshot
 */
export function diagram(session, { traffic = [], scene }) {
  const { about } = session.focus
  const toggle = (/** @type {string} */ name) =>
    session.lookAt({ about: ABOUT.filter((one) => about.includes(one) !== (one === name)) })
  const lanes = lanesOf(scene, traffic)
  const row = (/** @type {Fact} */ fact, /** @type {number} */ index) =>
    html`<li>
      <button
        type="button"
        data-fact=${fact.id}
        tabindex=${index === traffic.length - 1 ? 0 : -1}
        @click=${() => session.select({ kind: 'fact', id: fact.id })}
      >
        <time>${seconds(fact.at)}</time><span class="hidden">${sentence(fact)}</span
        ><span class="diagram-lanes" aria-hidden="true">${drawn(fact, lanes)}</span>
      </button>
    </li>`
  return html`<div class="row diagram-filter">
      ${ABOUT.map((name) => html`<label class="check"><input type="checkbox" name=${name} .checked=${about.includes(name)} @change=${() => toggle(name)} />${t(`lab.about.${name}`)}</label>`)}
    </div>
    <div class="diagram" ${css({ '--lanes': String(lanes.length) })}>
      <div>
        <p aria-hidden="true">
          ${lanes.map((node) => (node === null ? html`<small>${t('lab.storage')}</small>` : html`<b>${actorName(node)}</b>`))}
        </p>
        <ol @keydown=${rove}>
          ${repeat(traffic, ({ id }) => id, row)}
        </ol>
      </div>
    </div>`
}

/**
 * The lanes from left to right: the writers, the brokers, and the consumers. Null is the preceding broker's storage.
 * @param {import('../../lab/types.js').Scene} scene
 * @param {Fact[]} traffic
 * @returns {(Node | null)[]}
 */
function lanesOf({ clients }, traffic) {
  const ends = traffic.flatMap(({ kind, node, to }) =>
    kind === 'frame' ? [node, to] : kind === 'stored' ? [node] : [],
  )
  const nodes = [...new Set(ends)].sort()
  const reads = (/** @type {Node} */ node) => clients.some(({ name, group }) => name === node && group)
  return [
    ...nodes.filter((node) => typeof node === 'string' && !reads(node)),
    ...nodes.filter((node) => typeof node === 'number').flatMap((id) => [id, null]),
    ...nodes.filter(reads),
  ]
}

/**
 * @param {Fact} fact
 * @param {(Node | null)[]} lanes
 */
function drawn(fact, lanes) {
  const laneIndex = lanes.indexOf(fact.node)
  const arrow = (
    /** @type {number} */ from,
    /** @type {number} */ to,
    /** @type {string} */ kind,
    /** @type {string} */ label,
  ) =>
    html`<span
      class="diagram-arrow ${kind} ${to < from ? 'leftwards' : ''} ${laneClass(fact.lane)}"
      ${css({ '--from': String(Math.min(from, to)), '--length': String(Math.abs(to - from)) })}
      ><span>${label}</span></span
    >`
  if (fact.kind === 'stored') return arrow(laneIndex + 1, laneIndex, 'response', `✓ ${recordNames(fact.numbers)}`)
  if (fact.kind !== 'frame') return sentence(fact)
  const kind = `${fact.answers === null ? '' : 'response'} ${fact.arrives === null ? 'lost' : ''} ${fact.error ? 'refused' : ''}`
  // A follower's request names the records that it has stored, but does not carry them.
  return arrow(
    laneIndex,
    lanes.indexOf(fact.to),
    kind,
    fact.api === 'Fetch' && fact.answers === null ? fact.api : frameLabel(fact),
  )
}
