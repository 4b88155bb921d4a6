// The buttons on the cards of Play's picture of queues.
import { html } from 'lit'
import { app } from '../../app.js'
import { rich, t } from '../../i18n/index.js'
import { navigate } from '../../kit/router.js'
import { toast } from '../../kit/toasts.js'
import { Consumer, consumers, textOf } from '../../queues/clients.js'
import { JOURNAL, server } from '../../queues/server.js'
import { lastKnown } from '../last-known.js'
import { exchangeName } from '../picture/queues/cards.js'
import { CONSUMERS_MAX } from '../picture/queues/picture.js'
import { hrefOf, serverButton } from './common.js'
import { addBinding, addExchange, addQueue, askConsumer, purge, remove } from './dialogs.js'
import { quoted } from './sentence.js'

/**
 * @typedef {import('./play.js').QueuePlay} Play
 * @typedef {import('../picture/queues/types.js').Consumer} Drawn
 * @typedef {import('../picture/queues/types.js').Selection} Selection
 * @typedef {[action: string, text: string, run: () => unknown]} Entry
 */

const OUTCOMES = /** @type {const} */ (['ack', 'requeue', 'reject'])

/** @param {Drawn} drawn */
const ownOf = ({ tag }) => [...consumers].find((one) => one.tag === tag)

/** @param {Play} play @returns {import('../picture/queues/types.js').Parts} */
export function partsOf(play) {
  const { vhost, composer } = play
  /** @type {import('../picture/queues/types.js').Scene} */
  const scene = play.scene
  const inspect = (/** @type {string} */ kind, /** @type {string} */ name) =>
    /** @type {Entry} */ (['inspect', t('nav.inspect'), () => navigate(hrefOf(kind, vhost, name))])
  /** @type {(kind: string, run: () => unknown, isPossible?: boolean) => unknown} */
  const adds = (kind, run, isPossible = true) =>
    html`<button
      type="button"
      class="quiet"
      data-do="add-${kind}"
      aria-label=${t(`queues.add.${kind}`)}
      ?disabled=${!server.isUp || !isPossible}
      @click=${() => play.act(run)}
    >
      + ${t('queues.add')}
    </button>`
  const queueNames = scene.queues.map(({ name }) => name)
  return {
    server: () => html`${play.vhostChooser()} ${serverButton()}`,
    journal: () => html`${journal()} ${lastKnown(play.poll.silence)}`,
    exchanges: () => adds('exchange', () => addExchange(vhost, scene)),
    queues: () => adds('queue', () => addQueue(vhost, scene, composer.exchange)),
    consumers: () => adds('consumer', () => addConsumer(play, queueNames), queueNames.length > 0),
    exchange: ({ name }) =>
      menu(play, { kind: 'exchange', name }, exchangeName(name), [
        ['send', t('queues.sendHere'), () => composer.choose(name)],
        name !== '' && ['bind', `${t('queues.bind')}…`, () => addBinding(vhost, scene, 'exchange', name, '')],
        inspect('exchange', name),
        !/^(amq\.|$)/.test(name) && ['delete', t('topics.delete'), () => remove(vhost, 'exchange', name)],
      ]),
    queue: ({ name, type }) =>
      menu(play, { kind: 'queue', name }, name, [
        ['consume', t('queues.add.consumer'), () => addConsumer(play, [name])],
        ['bind', `${t('queues.bind')}…`, () => addBinding(vhost, scene, 'queue', name, composer.exchange)],
        inspect('queue', name),
        type !== 'stream' && ['purge', t('queues.purge'), () => purge(vhost, name)],
        ['delete', t('topics.delete'), () => remove(vhost, 'queue', name, type)],
      ]),
    consumer: (drawn) => consumerButtons(play, drawn),
    deliveries: (drawn) => settleButtons(play, drawn),
  }
}

/** @param {Play} play @param {Selection} selection @param {string} name @param {(Entry | false)[]} entries */
function menu(play, selection, name, entries) {
  const isOpen = JSON.stringify(play.selection) === JSON.stringify(selection)
  const button = (/** @type {Entry} */ [action, text, run]) =>
    html`<button type="button" data-menu-do=${action} @click=${() => play.act(run)}>${text}</button>`
  return html`<button
      type="button"
      class="quiet"
      data-menu=${name}
      aria-label=${t('play.actions', { name })}
      aria-expanded=${isOpen}
      @click=${() => play.pick(selection)}
    >
      ⋯
    </button>
    ${isOpen ? html`<div class="play-actions">${entries.map((entry) => (entry ? button(entry) : ''))}</div>` : ''}`
}

function journal() {
  const [known] = app.store.sources.partitions(JOURNAL)
  if (!known) return ''
  const topic = html`<a href="#/topics/${JOURNAL}">${JOURNAL}</a>`
  const ids = [...known.isr].sort((a, b) => a - b).join(', ')
  return html`<small data-journal
      >${rich(ids ? 'queues.journal' : 'queues.journalOffline', { topic, ids, count: known.isr.length })}</small
    >
    ${lastKnown(known.silence)}`
}

/** @param {Play} play @param {string[]} queues */
async function addConsumer(play, queues) {
  const chosen = await askConsumer(
    () => t('queues.add.consumer'),
    () => t('broker.start'),
    queues,
    { prefetch: 1, isManual: true },
  )
  if (!chosen) return
  const { queue, ...settings } = chosen
  if (play.drawn.consumers.filter((one) => one.queue === queue).length >= CONSUMERS_MAX)
    return toast(t('queues.consumersMax', { count: CONSUMERS_MAX }), 'bad')
  let number = 1
  while ([...consumers].some(({ name }) => name === `worker-${number}`)) number++
  const { name } = new Consumer(play.vhost, queue, `worker-${number}`, settings)
  play.sentence.begin(() => t('queues.say.consumes', { name, queue, count: settings.prefetch }))
}

/** @param {Play} play @param {Drawn} drawn */
function consumerButtons(play, drawn) {
  const own = ownOf(drawn)
  if (!own) return ''
  const { name, queue } = own
  const action = own.state === 'running' || own.state === 'starting' ? 'kill' : 'start'
  const toggle = () => {
    const key =
      action === 'start' ? 'queues.say.consumes' : own.held.length ? 'queues.say.killed' : 'queues.say.killedIdle'
    const params = { name, queue, count: own.settings.prefetch, text: own.held[0] && quoted(textOf(own.held[0])) }
    play.sentence.begin(() => rich(key, params), drawn.messages.slice(0, 1))
    own[action]()
  }
  const change = async () => {
    const settings = await askConsumer(
      () => name,
      () => t('queues.apply'),
      [queue],
      own.settings,
    )
    if (!settings) return
    own.change(settings)
    play.sentence.begin(() => t('queues.say.consumes', { name, queue, count: settings.prefetch }))
  }
  return html`<button
      type="button"
      class="play-${action}"
      data-do="${action}-${name}"
      aria-label=${t(`queues.consumer.${action}`, { name })}
      ?disabled=${!server.isUp}
      @click=${() => play.act(toggle)}
    >
      ${t(`broker.${action}`)}
    </button>
    ${menu(play, { kind: 'consumer', id: drawn.id }, name, [
      ['settings', t('queues.settings'), change],
      ['remove', t('live.do.remove'), () => own.remove()],
    ])}`
}

/** The buttons keep the focus while there is no message, so they are not `disabled`. @param {Play} play @param {Drawn} drawn */
function settleButtons(play, drawn) {
  const own = ownOf(drawn)
  if (!own?.settings.isManual) return ''
  const settle = (/** @type {import('../../queues/clients.js').Outcome} */ outcome) => {
    if (!own.held.length) return
    const params = { name: own.name, queue: own.queue, text: quoted(textOf(own.held[0])) }
    play.sentence.begin(() => rich(`queues.say.did.${outcome}`, params), drawn.messages.slice(0, 1))
    own.settle(outcome)
  }
  return html`<div class="queue-settle" role="group" aria-label=${t('queues.oldest', { name: own.name })}>
    ${OUTCOMES.map(
      (outcome) =>
        html`<button
          type="button"
          class="small"
          data-do="${outcome}-${own.name}"
          aria-disabled=${!own.held.length}
          @click=${() => play.act(() => settle(outcome))}
        >
          ${t(`queues.do.${outcome}`)}
        </button>`,
    )}
  </div>`
}
