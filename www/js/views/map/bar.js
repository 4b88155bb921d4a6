// The bar above both views of Play: the detailed picture and the map.
import { html, nothing } from 'lit'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import '../presets/menu.js'
import { playAddress } from '../../shell/broker.js'

/**
 * @param {import('../../shell/broker.js').Broker} broker
 * @param {{ vhost?: string, isMap?: boolean, more?: unknown }} [options] more: the view's own controls
 */
export function playBar(broker, { vhost = '', isMap = false, more = '' } = {}) {
  const end = broker === 'rabbitmq' && vhost ? `/${encodeURIComponent(vhost)}` : ''
  const map = broker === 'kafka' ? '#/map' : `#/map/${broker}${end}`
  return html`<div class="play-bar">
    <nav aria-label=${t('nav.play')}>
      <a href="${playAddress(broker)}${end}" aria-current=${isMap ? nothing : 'page'}
        >${t(broker === 'kafka' ? 'nav.topic' : 'nav.queues')}</a
      >
      <a href=${map} data-do="map" aria-current=${isMap ? 'page' : nothing}>${t('nav.map')}</a>
    </nav>
    ${app.isPlayground && app.source.can('demos') ? html`<tabmq-presets broker=${broker}></tabmq-presets>` : ''} ${more}
  </div>`
}
