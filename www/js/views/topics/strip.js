// A partition drawn to scale: its segments from the log start to the log end offset, the last stable offset, the high
// watermark, and the positions of its readers. The same facts are shown beside it as text.
import { html } from 'lit'
import { css } from '../../kit/css.js'
import { bytes, number, t } from '../../i18n/index.js'

/** With more segments than this, several are drawn as one. */
const BLOCKS_MAX = 160

/**
 * @param {import('../../../sdk/model.js').Replica} replica
 * @param {{ name: string, shares: boolean, committed: number | null, position: number | null }[]} readers
 * @param {Map<string, string>} colours
 */
export function strip(replica, readers, colours) {
  const { logStart, lastStable, highWatermark, logEnd } = replica
  const size = logEnd - logStart
  if (size <= 0) return html`<div class="offset-strip empty-log"><span>${t('topics.noRecords')}</span></div>`
  const at = (/** @type {number} */ offset) => `${Math.min(100, Math.max(0, ((offset - logStart) / size) * 100))}%`
  const span = (/** @type {number} */ from, /** @type {number} */ to) =>
    css({ left: at(from), width: `${(Math.max(0, Math.min(to, logEnd) - Math.max(from, logStart)) / size) * 100}%` })
  const pin = (
    /** @type {'committed' | 'position'} */ kind,
    /** @type {(typeof readers)[number]} */ { name, shares },
    /** @type {number | null} */ offset,
  ) =>
    offset === null
      ? ''
      : html`<i
          class="pin ${kind}"
          title="${name}: ${kind === 'position' ? t('topics.readsAt', { offset }) : t(shares ? 'topics.finishedTo' : 'topics.committedAt', { offset })}"
          ${css({ left: at(offset), '--reader': colours.get(name) ?? '' })}
        ></i>`
  return html`<div class="offset-strip" aria-hidden="true">
    <div class="track">
      ${replica.segments.length === 0 ? html`<i class="segment" ${span(logStart, logEnd)}></i>` : ''}
      ${blocks(replica).map(
        ({ from, to, size, active }, index) =>
          html`<i
            class="segment ${index % 2 ? 'odd' : ''} ${active ? 'active' : ''}"
            title="${t('topics.segment', { from, to: to - 1, size: bytes(size) })}${active ? ` ${t('topics.segmentActive')}` : ''}"
            ${span(from, to)}
          ></i>`,
      )}
      ${highWatermark < logEnd ? html`<i class="uncommitted" title=${t('topics.uncommitted', { count: logEnd - highWatermark })} ${span(Math.max(highWatermark, logStart), logEnd)}></i>` : ''}
      ${
        lastStable < highWatermark
          ? html`<i
                class="unstable"
                title=${t('topics.unstable', { from: lastStable, to: highWatermark - 1 })}
                ${span(Math.max(lastStable, logStart), highWatermark)}
              ></i
              ><i
                class="stable"
                title="${t('topics.lastStable')} ${number(lastStable)}"
                ${css({ left: at(lastStable) })}
              ></i>`
          : ''
      }
      <i
        class="watermark"
        title="${t('topics.highWatermark')} ${number(highWatermark)}"
        ${css({ left: at(highWatermark) })}
      ></i>
    </div>
    <div class="pins">
      ${readers.map((reader) => html`${pin('committed', reader, reader.committed)}${pin('position', reader, reader.position)}`)}
    </div>
  </div>`
}

/**
 * The segments, without the parts before the log start.
 * @param {import('../../../sdk/model.js').Replica} replica
 */
function blocks({ segments, logStart, logEnd, bytes: total }) {
  const closed = segments.slice(0, -1).reduce((sum, [, size]) => sum + size, 0)
  const all = segments
    .map(([base, size], index) => {
      const active = index === segments.length - 1
      return {
        from: Math.max(base, logStart),
        to: active ? logEnd : segments[index + 1][0],
        size: active ? Math.max(size, total - closed) : size,
        active,
      }
    })
    .filter(({ from, to }) => to > from)
  const step = Math.ceil(all.length / BLOCKS_MAX)
  if (step <= 1) return all
  const merged = []
  for (let index = 0; index < all.length; index += step) {
    const group = all.slice(index, index + step)
    const last = group[group.length - 1]
    merged.push({
      from: group[0].from,
      to: last.to,
      size: group.reduce((sum, { size }) => sum + size, 0),
      active: last.active,
    })
  }
  return merged
}
