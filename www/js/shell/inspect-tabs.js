// The tabs of Inspect, for the chosen broker.
import { html, nothing } from 'lit'
import { t } from '../i18n/index.js'
import { broker } from './broker.js'
import { TABS } from './routes.js'

/** @param {string} shown the name of the current view */
export function inspectTabs(shown) {
  const tabs = TABS[broker()]
  const isShown = (/** @type {string} */ path) => path.split('/')[0] === shown
  const link = (/** @type {string} */ path, /** @type {string} */ text, /** @type {string | false} */ current) =>
    html`<a href="#/${path}" aria-current=${current || nothing}>${text}</a>`
  const open = tabs.find(({ views }) => views.length > 1 && views.some(isShown))
  return html`<nav class="inspect-tabs" aria-label=${t('nav.inspect')}>
    <div>
      ${tabs.map((tab) => link(tab.views[0], t(tab.label), tab === open ? 'true' : tab.views.some(isShown) && 'page'))}
    </div>
    ${open ? html`<div class="inspect-views">${open.views.map((name) => link(name, t(`nav.${name}`), isShown(name) && 'page'))}</div>` : ''}
  </nav>`
}
