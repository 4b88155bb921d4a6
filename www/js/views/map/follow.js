// Sends a message to a place of the map, or picks its latest one, so that it can walk the map.
import { html } from 'lit'
import { keyed } from 'lit/directives/keyed.js'
import { app } from '../../app.js'
import { t } from '../../i18n/index.js'
import { attempt, toast } from '../../kit/toasts.js'
import { routesByKey } from './graph.js'
import { howItWaits } from './words.js'

/**
 * @typedef {import('./types.js').Node} Node
 * @typedef {import('./types.js').Trail} Trail
 * @typedef {object} Messages a trail is undefined if the page can't find the message
 * @property {(place: Node, key: string, text: string, signal: AbortSignal) => Promise<Trail | undefined>} send
 * @property {(place: Node, signal: AbortSignal) => Promise<Trail | undefined>} latest
 * @property {(place: Node) => string} hrefOf
 */

/**
 * The controls of a topic, a queue or an exchange.
 * @param {Messages} messages
 * @param {Node} place
 * @param {(trail: Trail) => void} found
 */
export function placeControls(messages, place, found) {
  /**
   * True if it has worked.
   * @param {string} action
   * @param {string} missing
   * @param {(signal: AbortSignal) => Promise<Trail | undefined>} find
   */
  function follow(action, missing, find) {
    app.store.pause(false)
    return attempt(action, async (signal) => {
      const trail = await find(signal)
      signal.throwIfAborted()
      if (trail) found(trail)
      else toast(missing)
    })
  }
  const submit = async (/** @type {SubmitEvent & { target: HTMLFormElement }} */ event) => {
    event.preventDefault()
    const { message, key } = event.target
    const text = message.value
    if (!text) {
      toast(t('play.empty'))
      return message.focus()
    }
    message.value = ''
    const typedKey = routesByKey(place) && !bindingKeys.includes(key.value) ? key.value.trim() : key.value
    const send = (/** @type {AbortSignal} */ signal) => messages.send(place, typedKey, text, signal)
    if (!(await follow(t('play.send'), t('map.notFound'), send))) message.value ||= text
  }
  const keyLabel = routesByKey(place) ? t('map.routingKey') : t('play.key')
  const bindingKeys = routesByKey(place) ? place.outs.flatMap(({ keys }) => keys) : []
  const bound = bindingKeys.find((key) => !/[*#]/.test(key)) ?? ''
  const latest = () => follow(t('map.latest'), t('map.noLatest'), (signal) => messages.latest(place, signal))
  const form = html`<form class="map-send" autocomplete="off" @submit=${submit}>
    <input
      name="message"
      dir="auto"
      enterkeyhint="send"
      aria-label=${t('play.message')}
      placeholder=${t('play.placeholder')}
    />
    <input name="key" dir="auto" aria-label=${keyLabel} placeholder=${keyLabel} value=${bound} />
    <button class="primary">${t('play.send')}</button>
  </form>`
  return html`${place.delayMs ? '' : keyed(place.id, form)}
    <button type="button" data-do="latest" @click=${latest}>${t('map.latest')}</button>
    <a data-do="messages" href=${messages.hrefOf(place)}>${t('map.messages')}</a>
    ${place.delayMs ? html`<p class="map-handler">${howItWaits(place)}</p>` : ''}`
}
