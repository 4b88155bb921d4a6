// What the reader can do to a broker or a client.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { commandWords } from './words.js'

/**
 * @typedef {import('../../lab/session.js').Session} Session
 * @typedef {import('../../lab/types.js').Command} Command
 */

/** The engine's bounds of a client's pace, in ms. */
const [PACE_MIN, PACE_MAX] = [5, 60000]

/** @param {Session} session @param {Command} command */
const button = (session, command, label = commandWords(command)) =>
  html`<button
    type="button"
    class=${command.do.startsWith('crash') ? 'danger' : ''}
    data-do=${command.do}
    @click=${() => session.command(command)}
  >
    ${label}
  </button>`

/** @param {Session} session @param {import('../../lab/types.js').Broker} broker @param {import('../../lab/types.js').Scene} scene */
export function brokerControls(session, { id, state }, { links }) {
  const names = {
    running: ['crash', 'stop', 'freeze', 'holdReplication'],
    frozen: ['start', 'crash'],
    stopping: ['crash'],
  }[/** @type {string} */ (state)] ?? ['start']
  const commands = [
    ...names.map((name) => ({ do: name, broker: id })),
    { do: 'isolate', brokers: [id] },
    ...(links.length ? [{ do: 'heal' }] : []),
  ]
  return html`<div class="row">${commands.map((command) => button(session, command))}</div>`
}

/** @param {Session} session @param {import('../../lab/types.js').Client} client */
export function clientControls(session, { name: client, state, group, paceMs, count = null }) {
  const running = [
    ...(count === null ? [] : ['keepSending']),
    'crashClient',
    'stopClient',
    ...(group ? [] : ['send', 'loseAck']),
  ]
  const names = state === 'running' ? running : state === 'stopping' ? ['crashClient'] : ['startClient']
  return html`<div class="row">
    ${names.map((name) => button(session, { do: name, client }))}
    ${button(session, { do: 'pace', client, ms: Math.min(paceMs * 4, PACE_MAX) }, t('lab.slower'))}
    ${button(session, { do: 'pace', client, ms: Math.max(Math.round(paceMs / 4), PACE_MIN) }, t('lab.faster'))}
  </div>`
}
