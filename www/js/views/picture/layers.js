// The picture's details. Each is off until the reader asks for it, or a lesson teaches it.
import { html } from 'lit'
import { t } from '../../i18n/index.js'

/** @typedef {import('../../lab/types.js').Layer} Layer */

/**
 * `copies` has no switch: `replicas` shows them in full.
 * @type {Layer[]}
 */
const SWITCHED = ['replicas', 'offsets', 'keys', 'acks', 'watermark', 'commits', 'segments', 'quorum']

/**
 * What Play shows, for a link that is made in another view.
 * @type {{ layers: Layer[] }}
 */
export const played = { layers: [] }

/**
 * The details that a link asks for.
 * @param {URLSearchParams} query
 */
export const layersIn = (query) => SWITCHED.filter((layer) => query.get('layers')?.split(',').includes(layer))

/**
 * The reverse of `layersIn`, to stand before a link's other parameters.
 * @param {Layer[]} layers
 */
export function layersQuery(layers) {
  const switched = SWITCHED.filter((layer) => layers.includes(layer))
  return switched.length ? `layers=${switched.join(',')}&` : ''
}

/**
 * @param {Layer[]} layers those that are on
 * @param {(layers: Layer[]) => void} changed
 * @param {Layer[]} [offered]
 */
export function layerSwitches(layers, changed, offered = SWITCHED) {
  const toggle = (/** @type {Layer} */ layer) =>
    changed(layers.includes(layer) ? layers.filter((one) => one !== layer) : [...layers, layer])
  return html`<div class="pic-layers" role="group" aria-label=${t('picture.layers')}>
    <span aria-hidden="true">${t('picture.layers')}</span>
    ${offered.map(
      (layer) =>
        html`<button
          type="button"
          data-layer=${layer}
          aria-pressed=${layers.includes(layer)}
          @click=${() => toggle(layer)}
        >
          ${t(`picture.layer.${layer}`)}
        </button>`,
    )}
  </div>`
}
