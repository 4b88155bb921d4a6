// `<tabmq-lab>` and `<tabmq-cluster>`: one view of tabmq's page in another site. Importing this file defines them.
//
// Each is a frame, so that neither the site's styles and keys nor the view's reach the other. Nothing is loaded until the
// element is seen, and nothing needs storage.

/** The frame's height until the view has told its own, and the most that it gets, in px. */
const [HEIGHT, HEIGHT_MAX] = [600, 4000]
/** In a variable, so that bundlers do not take the page for an asset. */
const PAGE = './ui/index.html'

/** @param {(element: HTMLElement) => string} viewOf the address behind `#/` */
const embedding = (viewOf) =>
  class extends HTMLElement {
    static observedAttributes = ['src', 'lang', 'lesson', 'step', 'view']
    #frame = document.createElement('iframe')
    #isSeen = false
    #sight = new IntersectionObserver((entries) => {
      this.#isSeen ||= entries.some(({ isIntersecting }) => isIntersecting)
      this.attributeChangedCallback()
    })

    /** @param {MessageEvent} event */
    #resize = ({ source, data }) => {
      if (source === this.#frame.contentWindow && data?.type === 'tabmq.height')
        this.#frame.height = String(Math.min(data.height, HEIGHT_MAX))
    }

    constructor() {
      super()
      Object.assign(this.#frame, { height: HEIGHT, allow: 'clipboard-write' })
      Object.assign(this.#frame.style, { display: 'block', width: '100%', border: '0', borderRadius: '10px' })
      this.attachShadow({ mode: 'open' }).append(this.#frame)
    }

    connectedCallback() {
      this.#frame.title = this.title || `tabmq: ${viewOf(this).split('?')[0]}`
      this.#sight.observe(this.#frame)
      addEventListener('message', this.#resize)
    }

    disconnectedCallback() {
      this.#sight.disconnect()
      removeEventListener('message', this.#resize)
    }

    attributeChangedCallback() {
      if (!this.#isSeen) return
      const src = this.getAttribute('src')
      const address = src ? new URL(src, document.baseURI) : new URL(PAGE, import.meta.url)
      const lang = this.closest('[lang]')?.getAttribute('lang')
      address.searchParams.set('embed', '1')
      if (lang) address.searchParams.set('lang', lang.slice(0, 2))
      address.hash ||= `#/${viewOf(this)}`
      if (this.#frame.src !== address.href) this.#frame.src = address.href
    }
  }

/** @type {Record<string, (element: HTMLElement) => string>} */
const VIEWS = {
  'tabmq-lab': (element) =>
    element.hasAttribute('lesson')
      ? `lessons/${element.getAttribute('lesson')}?step=${element.getAttribute('step') ?? 0}`
      : 'lab',
  'tabmq-cluster': (element) => element.getAttribute('view') ?? 'play',
}

// A server that renders a page has no custom elements.
if (globalThis.customElements)
  for (const [tag, viewOf] of Object.entries(VIEWS))
    if (!customElements.get(tag)) customElements.define(tag, embedding(viewOf))
