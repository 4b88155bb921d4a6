// An iframe that shows the page, or the reason why it can't. The frame keeps styles, keys and element names apart from
// the app's.
import { runPage } from './host.js'
import { checkCluster } from './lease.js'
import { memoryLocation } from './location.js'

/** The frame's height until the page reports its own, and its maximum height, in px. */
const HEIGHT = 600
const HEIGHT_MAX = 4000
/** The time within which the page must appear before the frame shows an error, in ms. */
const LOAD_WAIT_MS = 30000

/**
 * The address of the embedded page, without a view.
 * @param {Element} element whose language the page takes by default
 * @param {{ src?: string | null, lang?: string }} given
 */
export function pageUrl(element, { src, lang = element.closest('[lang]')?.getAttribute('lang') ?? undefined }) {
  // The package's own page is never requested from this host.
  const url = new URL(src || 'http://tabmq.invalid/', document.baseURI)
  url.searchParams.set('embed', '1')
  if (lang) url.searchParams.set('lang', lang.split('-')[0].toLowerCase())
  return url
}

/** The iframe of one embedded playground. */
export class PageFrame {
  #parent
  #parts
  #mode
  #shown = new AbortController()
  #isHidden = false
  #alert = document.createElement('p')

  /**
   * Goes to another view of the running page, if there is one.
   * @type {((url: URL) => void) | null}
   */
  navigate = null

  /**
   * @param {ParentNode} parent
   * @param {import('./types.js').Parts} parts
   * @param {'element' | 'devtools'} mode
   */
  constructor(parent, parts, mode) {
    this.#parent = parent
    this.#parts = parts
    this.#mode = mode
    this.#alert.setAttribute('role', 'alert')
    this.#alert.style.cssText = `margin: 0; padding: 12px 48px 12px 16px; border-left: 4px solid #b02a25; background: #fae4e1;
      color: #1b1e25; font: 14px/1.5 system-ui, sans-serif; overflow-wrap: anywhere`
  }

  /**
   * Runs the package's page in an empty frame. Its code comes from the app's bundle, so no HTML file is needed.
   * @param {URL} url only its query and hash are used
   * @param {string} title
   * @param {unknown} [cluster]
   */
  run(url, title, cluster) {
    let link
    try {
      link = cluster === undefined ? undefined : checkCluster(cluster)
    } catch (error) {
      return this.fail(error.message)
    }
    const { frame, signal, loaded } = this.#create(title)
    const onClusterClosed = () => {
      this.clear()
      this.#showAlert('The cluster is closed.')
    }
    link?.cluster.closed.addEventListener('abort', onClusterClosed, { signal })
    // A reload happens in a later task, as in a browser, so that the page can finish its handler.
    const reload = () => void setTimeout(() => signal.aborted || this.run(new URL(url.href), title, cluster))

    frame.onload = async () => {
      // The browser unloads the frame if an ancestor is removed, and loads it again if the ancestor is put back.
      frame.onload = reload
      const running = new AbortController()
      signal.addEventListener('abort', () => running.abort())
      try {
        const window = windowOf(frame)
        window.addEventListener('pagehide', ({ persisted }) => persisted || running.abort())
        const isHidden = () => this.#isHidden || document.hidden || running.signal.aborted
        Object.defineProperty(window.document, 'hidden', { get: isHidden })
        const hashChanged = () => window.setTimeout(() => window.dispatchEvent(new window.Event('hashchange')))
        const { location, history } = memoryLocation(url, { hashChanged, reload })
        this.navigate = location.replace

        await Promise.all([this.#parts.sdk(), this.#parts.page()])
        loaded()
        const resize = (/** @type {number} */ height) => setHeight(frame, height)
        const mode = this.#mode
        await runPage(this.#parts, { window, location, history, signal: running.signal, mode, link, resize })
      } catch (error) {
        if (!running.signal.aborted) this.fail(error.message)
      }
    }
    // Unlike about:blank, an empty srcdoc is not in quirks mode.
    frame.srcdoc = Reflect.get(globalThis, 'trustedTypes')?.emptyHTML ?? ''
    this.#parent.append(frame)
  }

  /**
   * Shows a page that a site serves.
   * @param {URL} url
   * @param {string} title
   */
  load(url, title) {
    const { frame, signal, loaded } = this.#create(title, url.origin + url.pathname)
    /** @param {MessageEvent} event */
    const resize = ({ source, data }) => {
      if (source !== frame.contentWindow || data?.type !== 'tabmq.height') return
      loaded()
      setHeight(frame, data.height)
    }
    addEventListener('message', resize, { signal })

    frame.onload = () => {
      this.navigate = (next) => frame.contentWindow?.location.replace(next)
      // The document is null if the page is of another origin.
      const page = frame.contentDocument
      if (!page) return
      const script = /** @type {HTMLScriptElement | null} */ (page.querySelector('script[src$="js/main.js"]'))
      if (!script)
        return this.fail(`${url.pathname} is not tabmq's page. Remove the src attribute to use the package's page.`)
      // A server with clean URLs redirects ui/index.html to ui, which can lose the query and break relative paths.
      const isBroken = `${page.location.pathname}/index.html` === url.pathname || !page.location.search
      if (isBroken) this.run(url, title)
    }
    frame.src = url.href
    this.#parent.append(frame)
  }

  /**
   * A hidden page stops drawing and polling, as it does in a background tab.
   * @param {boolean} isHidden
   */
  setHidden(isHidden) {
    this.#isHidden = isHidden
    this.#parent.querySelector('iframe')?.contentDocument?.dispatchEvent(new Event('visibilitychange'))
  }

  /**
   * Replaces the page with an error.
   * @param {string} reason
   */
  fail(reason) {
    this.clear()
    this.#reportLoadError(reason)
  }

  /** Removes the page, and ends everything that it has started. */
  clear() {
    this.#shown.abort()
    this.#alert.remove()
    this.navigate = null
  }

  /** @param {string} title */
  #create(title, source = 'its script') {
    this.clear()
    const { signal } = (this.#shown = new AbortController())
    const frame = Object.assign(document.createElement('iframe'), { title, height: HEIGHT, allow: 'clipboard-write' })
    frame.style.cssText = `display: block; width: 100%; border: 0; ${this.#mode === 'devtools' ? 'height: 100%' : 'border-radius: 10px'}`

    const onTimeout = () =>
      frame.isConnected && this.#reportLoadError(`${source} did not respond within ${LOAD_WAIT_MS / 1000} s`)
    const timer = setTimeout(onTimeout, LOAD_WAIT_MS)
    const loaded = () => {
      clearTimeout(timer)
      if (!signal.aborted) this.#alert.remove()
    }
    signal.addEventListener('abort', () => {
      clearTimeout(timer)
      frame.onload = null
      frame.remove()
    })
    return { frame, signal, loaded }
  }

  /** @param {string} reason */
  #reportLoadError(reason) {
    this.#showAlert(`tabmq could not be loaded: ${reason}`)
    console.error(this.#alert.textContent)
  }

  /** @param {string} text */
  #showAlert(text) {
    this.#alert.textContent = text
    this.#parent.prepend(this.#alert)
  }
}

/** @param {HTMLIFrameElement} frame */
function windowOf(frame) {
  if (!frame.contentDocument) throw new Error('a sandboxed page needs allow-same-origin')
  return /** @type {import('./types.js').PageWindow} */ (frame.contentWindow)
}

/**
 * @param {HTMLIFrameElement} frame
 * @param {number} height
 */
function setHeight(frame, height) {
  frame.height = String(Math.min(height, HEIGHT_MAX))
}
