// An iframe that shows the page, or the reason why it can't. The frame keeps styles, keys and element names apart from the app's.
import { runPage } from './host.js'
import { checkCluster } from './lease.js'
import { memoryLocation } from './location.js'

/** The frame's height until the page reports its own, and its maximum height, in px. */
const [HEIGHT, HEIGHT_MAX] = [600, 4000]
/** The time within which the page must appear before the frame shows an error, in ms. */
const LOAD_WAIT_MS = 30000

/** @param {Element} element */
export const languageOf = (element) => element.closest('[lang]')?.getAttribute('lang')?.slice(0, 2)

export class PageFrame {
  #parent
  #parts
  #mode
  #shown = new AbortController()
  #alert = document.createElement('p')
  /** Goes to another view of the running page, if there is one. @type {((url: URL) => void) | null} */
  navigate = null

  /** @param {ParentNode} parent @param {import('./types.js').Parts} parts @param {'element' | 'devtools'} mode */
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
   * @param {URL} url only its query and hash are used @param {string} title @param {unknown} [cluster]
   */
  run(url, title, cluster) {
    let link
    try {
      link = cluster === undefined ? undefined : checkCluster(cluster)
    } catch (error) {
      return this.fail(error.message)
    }
    const { frame, signal, loaded } = this.#create(title)
    const closed = () => {
      this.clear()
      this.#say('The cluster is closed.')
    }
    link?.cluster.closed.addEventListener('abort', closed, { signal })
    const reload = () => signal.aborted || this.run(new URL(url.href), title, cluster)
    const start = async () => {
      const window = /** @type {import('./types.js').PageWindow} */ (frame.contentWindow)
      if (!frame.contentDocument) throw new Error('a sandboxed page needs allow-same-origin')
      // The browser unloads the frame if an ancestor is removed, and loads it again if the ancestor is put back.
      const running = new AbortController()
      signal.addEventListener('abort', () => running.abort())
      window.addEventListener('pagehide', ({ persisted }) => persisted || running.abort())
      frame.onload = reload
      const hashChanged = () => window.setTimeout(() => window.dispatchEvent(new window.Event('hashchange')))
      const { location, history } = memoryLocation(url, { hashChanged, reload })
      this.navigate = location.replace
      const resize = (/** @type {number} */ height) => setHeight(frame, height)
      const placement = { window, location, history, signal: running.signal, mode: this.#mode, link, resize }
      const page = () => this.#parts.page().finally(loaded)
      await runPage({ ...this.#parts, page }, placement).catch((error) => {
        if (!running.signal.aborted) throw error
      })
    }
    frame.onload = () => start().catch((error) => signal.aborted || this.fail(error.message))
    // Unlike about:blank, an empty srcdoc is not in quirks mode.
    frame.srcdoc = Reflect.get(globalThis, 'trustedTypes')?.emptyHTML ?? ''
    this.#parent.append(frame)
  }

  /** Shows a page that a site serves. @param {URL} url @param {string} title */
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
      // Null for another origin.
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

  /** Replaces the page with an error. @param {string} reason */
  fail(reason) {
    this.clear()
    this.#report(reason)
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
    const late = () => frame.isConnected && this.#report(`${source} did not respond within ${LOAD_WAIT_MS / 1000} s`)
    const timer = setTimeout(late, LOAD_WAIT_MS)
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
  #report(reason) {
    this.#say(`tabmq could not be loaded: ${reason}`)
    console.error(this.#alert.textContent)
  }

  /** @param {string} text */
  #say(text) {
    this.#alert.textContent = text
    this.#parent.prepend(this.#alert)
  }
}

/** @param {HTMLIFrameElement} frame @param {number} height */
function setHeight(frame, height) {
  frame.height = String(Math.min(height, HEIGHT_MAX))
}
