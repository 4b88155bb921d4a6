// The controls of a Lab run outside any lesson: the common commands on the picture, and more for a chosen broker or
// client.
import { html, nothing } from 'lit'
import { t } from '../../i18n/index.js'
import { commandOf, instancesOf } from '../../lab/commands.js'
import { askCommand } from './forms.js'
import { commandWords } from './words.js'

/**
 * @typedef {import('../../lab/session.js').Session} Session
 * @typedef {import('../../lab/types.js').Command} Command
 * @typedef {import('../../lab/types.js').RunSnapshot} RunSnapshot
 */

/** The engine's bounds of a client's pace, in ms. */
const PACE_MIN = 5
const PACE_MAX = 60000
/** The time that a consumer added on the picture takes for a record, in ms: slow enough to be seen. */
const WORK_MS = 300

/**
 * @param {Session} session
 * @param {Command} command
 */
export const commandButton = (session, command, label = commandWords(command)) =>
  html`<button
    type="button"
    class=${command.do.startsWith('crash') ? 'danger' : ''}
    data-do=${command.do}
    @click=${() => session.command(command)}
  >
    ${label}
  </button>`

/**
 * A small button in a picture.
 * @param {Session} session
 * @param {Command} command
 * @param {string} label
 * @param {() => unknown} [act]
 */
export const quickButton = (session, command, label, act) =>
  html`<button
    type="button"
    class="small ${command.do.startsWith('crash') ? 'danger' : 'quiet'}"
    data-quick=${command.do}
    title=${act ? nothing : commandWords(command)}
    @click=${act ?? (() => session.command(command))}
  >
    ${label}
  </button>`

/**
 * Opens the form for any command, filled in with this one.
 * @param {Session} session
 * @param {RunSnapshot} snapshot
 * @param {Command} command
 */
export function openCommand(session, { script }, command) {
  const submit = async (/** @type {Command} */ given) => ((await session.command(given)) ? null : session.error)
  askCommand({ command, others: script.commands, submit })
}

/**
 * Opens the form for services, filled in with a client's command.
 * @param {Session} session
 * @param {Command} command
 */
const openService = (session, command, isNew = true) =>
  import('./service-form.js')
    .then(({ editClient }) => editClient(session, command, isNew))
    .catch((error) => session.fail(error))

/**
 * A button that opens the form for a command.
 * @param {Session} session
 * @param {RunSnapshot} snapshot
 * @param {Command} command
 * @param {string} label
 */
export const formButton = (session, snapshot, command, label) =>
  quickButton(session, command, label, () =>
    command.client ? openService(session, command) : openCommand(session, snapshot, command),
  )

/**
 * What one more client needs to work as this one does.
 * @param {RunSnapshot} snapshot
 * @param {string} name
 */
export function settingsOf({ script, clock }, name) {
  const own = ['at', 'client', 'crashAfter', 'crashOn', 'instances', 'replaces']
  return Object.fromEntries(
    Object.entries(commandOf(script, name, clock.now) ?? {}).filter(([field]) => !own.includes(field)),
  )
}

/**
 * A name that no command has yet, also no later one.
 * @param {RunSnapshot} snapshot
 * @param {string} field
 * @param {string} stem
 */
export function freeName({ script }, field, stem) {
  const taken = new Set(
    script.commands.flatMap((command) => (field === 'client' ? instancesOf(command) : command[field])),
  )
  let number = 1
  while (taken.has(`${stem}-${number}`)) number++
  return `${stem}-${number}`
}

/**
 * @param {Session} session
 * @param {RunSnapshot} snapshot
 * @returns {import('../picture/picture.js').Parts}
 */
export function pictureControls(session, snapshot) {
  const { partitions, clients, links } = snapshot.scene
  const topic = partitions[0]?.topic
  const short = quickButton.bind(null, session)
  const asked = formButton.bind(null, session, snapshot)
  const member = (/** @type {string} */ group) => {
    // A new member reads as the others of its group do.
    const name = clients.find((client) => client.group === group)?.name ?? ''
    const like = { do: 'consumer', topic, ...settingsOf(snapshot, name), group }
    return short({ ...like, client: freeName(snapshot, 'client', 'consumer') }, t('lab.quick.consumer'))
  }
  const reader = freeName(snapshot, 'client', 'reader')
  return {
    producers: () =>
      topic &&
      html`<p>
        ${asked({ do: 'producer', topic, client: freeName(snapshot, 'client', 'producer') }, t('lab.quick.producer'))}
      </p>`,
    brokers: () =>
      html`${asked({ do: 'topic', topic: freeName(snapshot, 'topic', 'topic') }, t('lab.quick.topic'))}
      ${links.length ? short({ do: 'heal' }, t('lab.do.heal')) : ''}`,
    broker: ({ id, state }) =>
      ['running', 'stopping'].includes(state)
        ? short({ do: 'crash', broker: id }, t('lab.quick.kill'))
        : state !== 'removed'
          ? short({ do: 'start', broker: id }, t('lab.quick.start'))
          : '',
    client: ({ name: client, state, group }) =>
      !['running', 'stopping'].includes(state)
        ? short({ do: 'startClient', client }, t('lab.quick.start'))
        : group === null
          ? short({ do: 'send', client }, t('lab.quick.send'))
          : short({ do: 'crashClient', client }, t('lab.quick.kill')),
    group: member,
    groups: () =>
      topic && html`<p>${asked({ do: 'consumer', topic, client: reader, workMs: WORK_MS }, t('lab.quick.group'))}</p>`,
  }
}

/**
 * @param {Session} session
 * @param {import('../../lab/types.js').Broker} broker
 * @param {import('../../lab/types.js').Scene} scene
 */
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
  return html`<div class="row">${commands.map((command) => commandButton(session, command))}</div>`
}

/**
 * @param {Session} session
 * @param {Pick<import('../../lab/types.js').Client, 'name' | 'state' | 'paceMs' | 'count'>} client
 * @param {string[]} more the commands that only its kind of client takes
 */
export function clientControls(session, { name: client, state, paceMs, count = null }, more) {
  const running = [...(count === null ? [] : ['keepSending']), 'crashClient', 'stopClient', ...more]
  const names = state === 'running' ? running : state === 'stopping' ? ['crashClient'] : ['startClient']
  const command = session.run && commandOf(session.run.snapshot.script, client, session.now)
  const change = () =>
    command &&
    openService(
      session,
      {
        ...command,
        ...(state === 'running' && { [more.includes('send') ? 'everyMs' : 'workMs']: paceMs }),
        ...(command.count !== undefined && { count }),
      },
      false,
    )
  return html`<div class="row">
    <button type="button" data-do="change" @click=${change}>${t('lab.change')}</button>
    ${names.map((name) => commandButton(session, { do: name, client }))}
    ${commandButton(session, { do: 'pace', client, ms: Math.min(paceMs * 4, PACE_MAX) }, t('lab.slower'))}
    ${commandButton(session, { do: 'pace', client, ms: Math.max(Math.round(paceMs / 4), PACE_MIN) }, t('lab.faster'))}
  </div>`
}
