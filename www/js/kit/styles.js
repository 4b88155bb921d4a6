// A view's or component's own style sheet, beside its module, which links it:
//
//   useStyles('./topics.css', import.meta.url)
//
// The shell waits for `stylesReady()` before it shows a view, so that nothing is drawn without its styles.
import { host } from '../host.js'

/**
 * A promise for each linked sheet, by URL.
 * @type {Map<string, Promise<void>>}
 */
const sheets = new Map()

/**
 * Links a style sheet, once.
 * @param {string} name relative to the module
 * @param {string} module its `import.meta.url`
 */
export function useStyles(name, module) {
  const { href, pathname } = new URL(name, module)
  if (host) return host.addStyles(pathname)
  if (sheets.has(href)) return
  const link = Object.assign(document.createElement('link'), { rel: 'stylesheet', href })
  const arrival = new Promise((resolve) => {
    link.onload = () => resolve(undefined)
    // A view without its styles can still be used.
    link.onerror = () => resolve(console.warn(`${href} could not be loaded`))
  })
  sheets.set(href, arrival)
  document.head.append(link)
}

/** Resolves when every linked style sheet has loaded. */
export const stylesReady = () => Promise.all(sheets.values())
