// A teacher's two buttons: Present, and Copy link with a QR code. The presentation ends when they leave the page.
//
//   <tabmq-present .hash=${() => '#/lessons/keys?step=1'}></tabmq-present>
import { html } from 'lit'
import { lang, t } from '../../i18n/index.js'
import { openDialog } from '../../kit/dialog.js'
import { hasUrl } from '../../kit/router.js'
import { useStyles } from '../../kit/styles.js'
import { toast } from '../../kit/toasts.js'
import { View } from '../../kit/view.js'
import { LINK_MAX } from '../../lab/address.js'
import { qrCode } from '../qr-code.js'

useStyles('./present.css', import.meta.url)

const root = document.documentElement
const isPresenting = () => root.classList.contains('presenting')

/** The buttons for presenting a lesson and for sharing its link. */
class Present extends View {
  /** The address of what is shown, from its `#` on. */
  hash = () => location.hash

  connectedCallback() {
    super.connectedCallback()
    const ended = new AbortController()
    const { signal } = ended
    // In full screen the browser keeps Escape to itself.
    document.addEventListener('fullscreenchange', () => document.fullscreenElement || this.#present(false), { signal })
    document.addEventListener(
      'keydown',
      ({ key }) => key === 'Escape' && !document.querySelector('dialog[open], :popover-open') && this.#present(false),
      { signal },
    )
    this.own(() => {
      ended.abort()
      this.#present(false)
    })
  }

  render() {
    const link = html`<button type="button" class="quiet" data-do="link" @click=${() => shareLink(this.hash())}>
      ${t('present.link')}
    </button>`
    return html`${hasUrl ? link : ''}
      <button type="button" class="quiet" data-do="present" @click=${() => this.#present(!isPresenting())}>
        ${t(isPresenting() ? 'present.end' : 'present.begin')}
      </button>`
  }

  /** @param {boolean} isOn */
  #present(isOn) {
    if (isOn === isPresenting()) return
    root.classList.toggle('presenting', isOn)
    // A browser that refuses, or has no full screen, presents in its window.
    if (isOn) root.requestFullscreen?.().catch(() => {})
    else if (document.fullscreenElement) document.exitFullscreen().catch(() => {})
    this.requestUpdate()
  }
}
customElements.define('tabmq-present', Present)

/**
 * Shows a link with its QR code. The link keeps only the language of the page's options, because the others name
 * clusters of this browser.
 * @param {string} hash
 */
export async function shareLink(hash) {
  const { href } = new URL(`?lang=${lang()}${hash}`, location.href)
  if (href.length > LINK_MAX) return toast(t('lab.link.long'), 'bad')
  /** @type {'copied' | 'refused' | ''} */
  let clipboard = ''
  /** @type {unknown} */
  let code = ''
  const dialog = openDialog({
    title: () => t('present.link'),
    body: () =>
      html`<input class="present-link" name="link" readonly aria-label=${t('present.address')} .value=${href} />
        <p class="note" role="status">${clipboard && t(`present.clipboard.${clipboard}`)}</p>
        ${code}`,
  })
  dialog.element.querySelector('input')?.select()
  const copy = async () => navigator.clipboard.writeText(href)
  copy()
    .then(
      () => (clipboard = 'copied'),
      () => (clipboard = 'refused'),
    )
    .then(dialog.update)
  code = await qrCode(href)
  dialog.update()
}
