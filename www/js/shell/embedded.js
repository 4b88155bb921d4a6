// `?embed=1`: one view without the page's frame, for an iframe in another site (sdk/elements.js).
import { option } from '../app.js'

export const isEmbedded = option('embed') === '1'

/** Hides the frame, and tells the site how high the view is. @param {HTMLElement} shell */
export function embed(shell) {
  document.body.classList.add('embedded')
  new ResizeObserver(() => parent.postMessage({ type: 'tabmq.height', height: shell.offsetHeight + 1 }, '*')).observe(
    shell,
  )
}
