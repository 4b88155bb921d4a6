// `?embed=1`: one view without the page's frame, for an iframe in another site (sdk/elements.js).
import { option } from '../app.js'

export const isEmbedded = option('embed') === '1'

/** Hides the frame, and tells the site how high the view is. @param {HTMLElement} shell */
export function embed(shell) {
  document.body.classList.add('embedded')
  new ResizeObserver(() => {
    const height = shell.offsetHeight + 1
    // A frame that shrank while it loads would make the site's text jump, and bring the next element into sight.
    const isLoading = !shell.querySelector('.view > *') || shell.querySelector('[data-loading]')
    if (!isLoading || height > innerHeight) parent.postMessage({ type: 'tabmq.height', height }, '*')
  }).observe(shell)
}
