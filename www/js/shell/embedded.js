// `?embed=1`: the page in an iframe of another site (sdk/embed/).
import { host } from '../host.js'
import { hasUrl, visit } from '../kit/router.js'

/**
 * Follows a link without adding to the site's history.
 * @param {MouseEvent} event
 */
function followLink(event) {
  const link = /** @type {Element} */ (event.target).closest('a[href]:not([target], [download])')
  const opensTab = event.button === 1 || event.ctrlKey || event.metaKey || event.shiftKey
  if (!link || event.button > 1 || event.defaultPrevented || (opensTab && hasUrl)) return
  event.preventDefault()
  visit(String(link.getAttribute('href')))
}

/**
 * Except in the devtools, this hides the header and reports the view's height to the site.
 * @param {HTMLElement} shell
 */
export function embed(shell) {
  addEventListener('click', followLink)
  addEventListener('auxclick', followLink)
  if (host?.mode === 'devtools') return
  document.body.classList.add('embedded')
  const resize = host?.resize ?? ((height) => parent.postMessage({ type: 'tabmq.height', height }, '*'))
  new ResizeObserver(() => {
    const height = shell.offsetHeight + 1
    // A frame that shrank while it loads would make the site's text jump, and bring the next element into sight.
    const isLoading = !shell.querySelector('.view > *') || shell.querySelector('[data-loading]')
    resize(isLoading ? Math.max(height, innerHeight) : height)
  }).observe(shell)
}

/**
 * Whether an app of this site has a stored cluster of this name open.
 * @param {string | null} name
 */
export async function isOpenInApp(name) {
  if (!name) return false
  const { held = [] } = (await navigator.locks?.query().catch(() => null)) ?? {}
  if (held.some((lock) => lock.name === `tabmq/${name}`)) return true
  console.warn(`tabmq: no stored cluster named '${name}' is open, so this frame shows a new cluster in memory.`)
  return false
}
