// The resizable panel at the bottom of the window, and the button that replaces it while it is hidden.

/** The panel's default height, its limits, and the step of an arrow key, in percent of the window's height. */
const HEIGHT = 55
const HEIGHT_MIN = 20
const HEIGHT_MAX = 95
const KEY_STEP = 5
/** The prefix of the keys in sessionStorage, where the user's changes last through a reload. */
const STORAGE_PREFIX = 'tabmq.devtools'
const LABELS = {
  en: { show: 'Show the tabmq devtools', hide: 'Hide the tabmq devtools', resize: 'Resize the tabmq devtools' },
  ko: { show: 'tabmq 개발자 도구 열기', hide: 'tabmq 개발자 도구 숨기기', resize: 'tabmq 개발자 도구 크기 조절' },
}

const STYLES = `
:host { all: initial !important; display: contents !important }
.panel, .show { position: fixed; z-index: 2147483000; color-scheme: light dark }
.panel { inset: auto 0 0; background: light-dark(#f7f6f3, #111318); box-shadow: 0 -1px #80859066, 0 -8px 24px -12px #0005 }
.space { position: absolute; width: 1px; visibility: hidden }
.panel[hidden] ~ .space { display: none }
.resize { position: absolute; inset: -4px 0 auto; height: 8px; cursor: ns-resize; touch-action: none; outline: 0 }
.resize:is(:hover, :focus-visible) { background: linear-gradient(#5a60de 0 0) center / 100% 3px no-repeat }
button { border: 0; cursor: pointer }
.show { inset: auto 16px 16px auto; padding: 8px 16px; border-radius: 99px; background: #4046c4; color: #fff;
  font: 600 14px/20px system-ui, sans-serif; box-shadow: 0 2px 10px #0004 }
.hide { position: absolute; top: 6px; right: 16px; width: 28px; height: 28px; border-radius: 6px;
  background: linear-gradient(#808590 0 0) center / 12px 2px no-repeat }
.hide:hover { background-color: #80859030 }
@media print { .panel, .show, .space { display: none } }`

/**
 * @param {ShadowRoot} root
 * @param {{ lang: string | null, open: boolean, onToggle: (panel: HTMLElement, isOpen: boolean) => void }} options
 *   `onToggle` is also called with the first state
 */
export function createDock(root, { lang, open, onToggle }) {
  const sheet = new CSSStyleSheet()
  sheet.replaceSync(STYLES)
  root.adoptedStyleSheets = [sheet]
  /**
   * @param {string} tag
   * @param {keyof typeof LABELS.en} className
   */
  const control = (tag, className) => {
    const title = LABELS[lang === 'ko' ? 'ko' : 'en'][className]
    return Object.assign(document.createElement(tag), { className, title, ariaLabel: title })
  }

  const show = control('button', 'show')
  const hide = control('button', 'hide')
  const handle = control('div', 'resize')
  const panel = Object.assign(document.createElement('div'), { className: 'panel' })
  show.textContent = 'tabmq'
  panel.append(handle, hide)
  // Lets the app's last lines scroll above the panel, without taking part in its layout.
  const space = Object.assign(document.createElement('div'), { className: 'space' })
  root.append(panel, show, space)
  makeResizable(panel, space, handle)

  /** @param {boolean} isOpen */
  function toggle(isOpen) {
    panel.hidden = !isOpen
    show.hidden = isOpen
    onToggle(panel, isOpen)
  }

  show.onclick = hide.onclick = () => {
    const isOpen = !show.hidden
    remember('open', isOpen)
    toggle(isOpen)
    ;(isOpen ? hide : show).focus()
  }
  toggle((remembered('open') ?? String(open)) === 'true')
}

/** @param {'open' | 'height'} name */
function remembered(name) {
  try {
    return sessionStorage.getItem(`${STORAGE_PREFIX}.${name}`)
  } catch {
    return null
  }
}

/**
 * @param {'open' | 'height'} name
 * @param {boolean | number} value
 */
function remember(name, value) {
  try {
    sessionStorage.setItem(`${STORAGE_PREFIX}.${name}`, String(value))
  } catch {
    // Without storage, the change lasts as long as the panel.
  }
}

/**
 * @param {HTMLElement} panel
 * @param {HTMLElement} space
 * @param {HTMLElement} handle
 */
function makeResizable(panel, space, handle) {
  let height = Number(remembered('height')) || HEIGHT
  /** @param {number} wanted */
  function resize(wanted) {
    height = Math.max(HEIGHT_MIN, Math.min(wanted, HEIGHT_MAX))
    panel.style.height = `${height}%`
    space.style.height = `${height}vh`
    handle.ariaValueNow = String(Math.round(height))
  }

  Object.assign(handle, { role: 'separator', tabIndex: 0 })
  handle.onpointerdown = (event) => {
    event.preventDefault()
    handle.setPointerCapture(event.pointerId)
  }
  handle.onpointermove = ({ pointerId, clientY }) => {
    if (handle.hasPointerCapture(pointerId)) resize(100 * (1 - clientY / innerHeight))
  }
  handle.onlostpointercapture = () => remember('height', height)
  handle.onkeydown = (event) => {
    const step = { ArrowUp: KEY_STEP, ArrowDown: -KEY_STEP }[event.key]
    if (!step) return
    event.preventDefault()
    resize(height + step)
    remember('height', height)
  }
  resize(height)
}
