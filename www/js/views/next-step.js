// The link after Play's sentence. It offers the first step of the tour that the user has not done, and does it on a
// click.
import { html } from 'lit'
import { t } from '../i18n/index.js'
import { restartsFromDisk } from '../state/reload.js'
import { hasTour, isDone, markDone } from '../state/tour.js'

/**
 * @typedef {object} Offer
 * @property {string} step a `Step`, or the name of a detour, which is offered whenever it is listed
 * @property {string} text
 * @property {() => unknown} run
 */

/** @returns {Offer | false} */
export const reloadOffer = () =>
  restartsFromDisk() && { step: 'reload', text: t('tour.reload'), run: () => location.reload() }

/**
 * It is done after one click, because the message may not wait anywhere.
 * @param {() => void} send
 * @returns {Offer}
 */
export const moreOffer = (send) => ({
  step: 'more',
  text: t('tour.more'),
  run() {
    markDone('more')
    send()
  },
})

/**
 * Sends what the user has typed, or else a greeting.
 * @param {HTMLInputElement | null} field
 */
export function sendFrom(field) {
  if (!field) return
  field.value ||= t('tour.greeting')
  field.form?.requestSubmit()
}

/** @param {Offer} offer */
export const offerLink = ({ step, text, run }) =>
  html`<button type="button" class="play-next" data-next=${step} @click=${run}>
    ${t('tour.next', { step: text })}
  </button>`

/** @param {() => (Offer | false)[]} listOffers the steps that are possible now, in their order */
export function nextStep(listOffers) {
  if (!hasTour()) return ''

  const offer = listOffers().find((one) => one && !isDone(one.step))
  if (offer) return offerLink(offer)
  if (isDone('learn')) return ''

  return html`<a class="play-next" data-next="learn" href="#/learn" @click=${() => markDone('end')}
    >${t('tour.next', { step: t('tour.learn') })}</a
  >`
}
