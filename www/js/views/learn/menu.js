// A lesson's menu: its settings, the panels, and the ways out of it.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { said } from '../../lab/lesson-format.js'
import './present.js'

/**
 * @typedef {object} Actions
 * @property {(run: number) => void} chooseRun
 * @property {() => void} playFreely
 * @property {() => string} hash the address of what is shown
 */

const PANELS = ['story', 'messages', 'ledger']
/** The gap between the menu and its button, in px. */
const GAP = 4

/**
 * @param {import('./lesson.js').LessonPosition} place
 * @param {import('../../lab/session.js').Session} session
 * @param {Actions} actions
 */
export function lessonMenu({ id, link, lesson, run: shown }, session, { chooseRun, playFreely, hash }) {
  const setting = (/** @type {(typeof lesson.runs)[0]} */ { label }, /** @type {number} */ run) =>
    html`<button type="button" data-setting=${run} aria-pressed=${run === shown} @click=${() => chooseRun(run)}>
      <bdi>${said(label)}</bdi>
    </button>`
  const panel = (/** @type {string} */ name) => {
    const isOpen = session.focus.panel === name && !session.focus.selection
    const toggle = () => session.lookAt({ panel: isOpen ? '' : name, selection: null })
    return html`<button type="button" data-panel=${name} aria-pressed=${isOpen} @click=${toggle}>
      ${t(`lab.panel.${name}`)}
    </button>`
  }
  const group = (/** @type {string} */ label, /** @type {unknown} */ buttons) =>
    html`<div role="group" aria-label=${label}><small aria-hidden="true">${label}</small>${buttons}</div>`
  return html`<button type="button" class="lesson-more" data-do="menu" popovertarget="lesson-menu">
      ${t('lessons.menu')}
    </button>
    <div
      id="lesson-menu"
      popover
      @beforetoggle=${placeBelowButton}
      @click=${{ handleEvent: closeOnChoice, capture: true }}
    >
      ${group(t('lessons.setting'), lesson.runs.map(setting))} ${group(t('lessons.panels'), PANELS.map(panel))}
      <div>
        <button type="button" data-do="free" @click=${playFreely}>${t('lessons.free')}</button>
        <a data-do="edit" href="#/lessons/edit?${link ? `lesson=${link}` : `from=${id}`}">${t('lessons.edit')}</a>
        <tabmq-present .hash=${hash}></tabmq-present>
      </div>
    </div>`
}

/** @param {Event} event */
function partsOf({ currentTarget }) {
  const menu = /** @type {HTMLElement} */ (currentTarget)
  return { menu, button: /** @type {HTMLElement} */ (menu.previousElementSibling) }
}

/** @param {Event} event */
function placeBelowButton(event) {
  const { menu, button } = partsOf(event)
  const { right, bottom } = button.getBoundingClientRect()
  menu.style.top = `${scrollY + bottom + GAP}px`
  menu.style.right = `${document.documentElement.clientWidth - right}px`
}

/**
 * It runs before the entry's own action, so that a dialog gives the focus back to the menu's button.
 * @param {Event} event
 */
function closeOnChoice(event) {
  if (!(/** @type {Element} */ (event.target).closest('button, a'))) return
  const { menu, button } = partsOf(event)
  menu.hidePopover()
  button.focus()
}
