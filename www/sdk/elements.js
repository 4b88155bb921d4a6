// `<tabmq-lab>` and `<tabmq-cluster>`: one view of tabmq's page in another site. Importing this file defines them.
//
// Each is a frame, so that neither the site's styles and keys nor the view's reach the other. Nothing is loaded until
// the element is seen, and nothing needs storage.
import { ALL_PARTS, PageFrame, pageUrl } from './embed/index.js'

/** @param {(element: HTMLElement) => string} viewOf the address behind `#/` */
const elementClass = (viewOf) =>
  class extends HTMLElement {
    static observedAttributes = ['src', 'lang', 'lesson', 'step', 'view']
    #box = document.createElement('div')
    #frame = new PageFrame(this.#box, ALL_PARTS, 'element')

    /**
     * Undefined for the demo, and null while the app's cluster is not open yet.
     * @type {unknown}
     */
    #cluster

    /** The address that the frame was last given. */
    #href = ''
    #isSeen = false
    #visibilityObserver = new IntersectionObserver((entries) => {
      this.#isSeen ||= entries.some(({ isIntersecting }) => isIntersecting)
      this.attributeChangedCallback()
    })

    constructor() {
      super()
      // Reserves the frame's space, so that the site's text does not jump.
      this.#box.style.height = '600px'
      this.attachShadow({ mode: 'open' }).append(this.#box)
      // A value that was set before the element was defined hides the setter.
      if (!Object.hasOwn(this, 'cluster')) return
      this.#cluster = this.cluster ?? null
      Reflect.deleteProperty(this, 'cluster')
    }

    get cluster() {
      return this.#cluster
    }

    set cluster(cluster) {
      if ((cluster ?? null) === this.#cluster) return
      this.#cluster = cluster ?? null
      this.#clear()
      this.attributeChangedCallback()
    }

    connectedCallback() {
      this.#visibilityObserver.observe(this.#box)
    }

    disconnectedCallback() {
      this.#visibilityObserver.disconnect()
      this.#clear()
    }

    attributeChangedCallback() {
      if (!this.#isSeen || !this.isConnected || this.#cluster === null) return
      this.#box.style.height = ''
      const src = this.getAttribute('src')
      if (src && !URL.canParse(src, document.baseURI)) return this.#fail(`src is not a URL: ${src}`)
      if (src && this.#cluster) return this.#fail('set either src or cluster, not both')
      if (!this.#cluster && this.hasAttribute('cluster'))
        return this.#fail(
          "cluster is a property, not an attribute. Import 'tabmq/elements' before rendering the element.",
        )

      const address = pageUrl(this, { src })
      address.hash ||= `#/${viewOf(this)}`
      if (address.href === this.#href) return
      const isSamePage = address.href.split('#')[0] === this.#href.split('#')[0]
      this.#href = address.href
      const title = this.title || `tabmq: ${viewOf(this).split('?')[0]}`
      if (isSamePage && this.#frame.navigate) this.#frame.navigate(address)
      else if (src) this.#frame.load(address, title)
      else this.#frame.run(address, title, this.#cluster)
    }

    #clear() {
      this.#href = ''
      this.#frame.clear()
    }

    /** @param {string} reason */
    #fail(reason) {
      this.#clear()
      this.#frame.fail(reason)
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
    if (!customElements.get(tag)) customElements.define(tag, elementClass(viewOf))
