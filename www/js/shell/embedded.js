// `?embed=1`: the page in an iframe of another site (sdk/embed/).
import { host } from '../host.js'
import { navigate } from '../kit/router.js'

/** Keeps links out of the site's history. Except in the devtools, also hides the header and reports the view's height. @param {HTMLElement} shell */
export function embed(shell) {
  addEventListener('click', (event) => {
    const hash = /** @type {Element} */ (event.target).closest('a[href^="#"]')?.getAttribute('href')
    if (!hash || event.defaultPrevented) return
    event.preventDefault()
    navigate(hash)
  })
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

/** Whether an app of this site has a stored cluster of this name open. @param {string | null} name */
export async function isOpenInApp(name) {
  if (!name) return false
  const { held = [] } = (await navigator.locks?.query().catch(() => null)) ?? {}
  if (held.some((lock) => lock.name === `tabmq/${name}`)) return true
  console.warn(`tabmq: no stored cluster named '${name}' is open, so this frame shows a new cluster in memory.`)
  return false
}
