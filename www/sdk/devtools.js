// tabmq/devtools: a panel that shows an app's cluster. Importing this file does nothing else.
import { QUEUE_LINK, by, check, flag, flattened, oneOf, text } from './base/index.js'
import { CORE_PARTS, PageFrame, checkCluster, createDock, languageOf } from './embed/index.js'

/** Unmounts the docked panel. There is room for only one. @type {(() => void) | undefined} */
let unmountDocked

/** @type {typeof import('./devtools.js').mountDevtools} */
export function mountDevtools(given, options = {}) {
  if (!globalThis.document) return { unmount() {} }
  const { cluster } = checkCluster(given)
  const { target, view, open, lang = languageOf(target ?? document.documentElement) } = checkOptions(cluster, options)
  const url = new URL(`http://tabmq.invalid/?embed=1${lang ? `&lang=${encodeURIComponent(lang)}` : ''}#/${view}`)

  const element = document.createElement('tabmq-devtools')
  const root = element.attachShadow({ mode: 'open' })
  /** @type {PageFrame | undefined} */ let frame
  /** @param {ParentNode} parent */
  function fill(parent) {
    frame = new PageFrame(parent, CORE_PARTS, 'devtools')
    frame.run(url, 'tabmq devtools', cluster)
  }
  function unmount() {
    cluster.closed.removeEventListener('abort', unmount)
    if (unmountDocked === unmount) unmountDocked = undefined
    frame?.clear()
    element.remove()
  }
  cluster.closed.addEventListener('abort', unmount)

  if (target) {
    if (!open) console.warn("tabmq: ignored 'open' of mountDevtools. A panel with a target is always open.")
    element.style.cssText = 'display: grid; height: 100%; min-height: 320px'
    fill(root)
  } else {
    unmountDocked?.()
    unmountDocked = unmount
    createDock(root, { lang, open, fill })
  }
  ;(target ?? document.body ?? document.documentElement).append(element)
  return { unmount }
}

/** @param {import('./index.js').Cluster} cluster @param {unknown} options */
function checkOptions(cluster, options) {
  /** @type {import('./base/options.js').Rule<Element | undefined>} */
  const target = { check: (value) => value === undefined || value?.nodeType === Node.ELEMENT_NODE, want: 'an element' }
  try {
    return check(options, { target, view: by(text, 'play'), open: by(flag, true), lang: oneOf('en', 'ko') })
  } catch (error) {
    // This bundle has its own copy of the error classes.
    throw Reflect.get(cluster, QUEUE_LINK).restored(flattened(error))
  }
}
