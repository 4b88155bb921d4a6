// tabmq/devtools: a panel that shows an app's cluster. Importing this file has no side effects.
import { QUEUE_LINK, TabmqOptionError, by, check, flag, flattened, oneOf, recordTraffic, text } from './base/index.js'
import { CORE_PARTS, PageFrame, checkCluster, createDock, pageUrl } from './embed/index.js'

/**
 * The function that unmounts the panel in each target. The docked panel's key is the document.
 * @type {WeakMap<Node, () => void>}
 */
const mounted = new WeakMap()

/** @type {typeof import('./devtools.js').mountDevtools} */
export function mountDevtools(given, options = {}) {
  // A server has no document, and the simulated DOM of a unit test has no workers.
  if (!globalThis.document || !globalThis.Worker) return { unmount() {} }
  const { cluster } = checkCluster(given)
  const { target, view, open, lang } = checkOptions(cluster, options)
  const url = pageUrl(target ?? document.documentElement, { lang })
  url.hash = `#/${view ?? ''}`

  const mountKey = target ?? document
  const element = document.createElement('tabmq-devtools')
  const root = element.attachShadow({ mode: 'open' })
  /** @type {PageFrame | undefined} */
  let frame
  /**
   * @param {ParentNode} parent
   * @param {boolean} isOpen
   */
  function toggle(parent, isOpen) {
    if (frame || !isOpen) return frame?.setHidden(!isOpen)
    frame = new PageFrame(parent, CORE_PARTS, 'devtools')
    frame.run(url, 'tabmq devtools', cluster)
  }
  // A panel that is opened later shows what the app has sent until then.
  const endRecording = recordTraffic(cluster.closed)
  // Client routers, such as Astro's, replace the body.
  const bodyObserver = new MutationObserver(() => element.isConnected || document.body?.append(element))
  if (!target) bodyObserver.observe(document.documentElement, { childList: true })
  function unmount() {
    bodyObserver.disconnect()
    endRecording()
    cluster.closed.removeEventListener('abort', unmount)
    if (mounted.get(mountKey) === unmount) mounted.delete(mountKey)
    frame?.clear()
    element.remove()
  }
  mounted.get(mountKey)?.()
  mounted.set(mountKey, unmount)
  cluster.closed.addEventListener('abort', unmount)

  if (target) {
    if (!open) console.warn("tabmq: ignored 'open' of mountDevtools. A panel with a target is always open.")
    element.style.cssText = 'display: grid; height: 100%; min-height: 320px'
    toggle(root, true)
  } else createDock(root, { lang: url.searchParams.get('lang'), open, onToggle: toggle })
  ;(target ?? document.body ?? document.documentElement).append(element)
  return { unmount }
}

/**
 * @param {import('./index.js').Cluster} cluster
 * @param {import('./devtools.js').DevtoolsOptions} options
 */
function checkOptions(cluster, options) {
  /** @type {import('./base/options.js').Rule<Element | undefined>} */
  const target = { check: (value) => value === undefined || value.nodeType === Node.ELEMENT_NODE, want: 'an element' }
  /** @type {import('./base/options.js').Rule<string | undefined>} */
  const view = { check: (value) => value === undefined || text.check(value), want: text.want }
  try {
    if (options && 'nodeType' in Object(options))
      throw new TabmqOptionError('options', 'must not be an element: pass it as { target }')
    // A selector that has matched nothing must not dock the panel.
    if (options?.target === null) throw new TabmqOptionError('target', 'must be an element, not null')
    return check(options, { target, view, open: by(flag, true), lang: oneOf('en', 'ko') })
  } catch (error) {
    // This bundle has its own copy of the error classes.
    throw Reflect.get(cluster, QUEUE_LINK).restored(flattened(error))
  }
}
