// The buttons on the cards of Play's picture of queues.
import { html } from 'lit'
import { rich, t } from '../../i18n/index.js'
import { navigate } from '../../kit/router.js'
import { toast } from '../../kit/toasts.js'
import { AmqpConsumer, amqpConsumers } from '../../queues/clients.js'
import { freeName } from '../../queues/consumer.js'
import { exchangeName } from '../picture/queues/cards.js'
import { CONSUMERS_MAX } from '../picture/queues/picture.js'
import { addButton, journal, killButton, menu, settleButtons } from './buttons.js'
import { hrefOf, serverButton } from './common.js'
import { addBinding, addExchange, addQueue, askConsumer, purge, remove } from './dialogs.js'
import { quoted } from './sentence.js'

/**
 * @typedef {import('./play.js').QueuePlay} Play
 * @typedef {import('../picture/queues/types.js').Consumer} Drawn
 * @typedef {import('./buttons.js').Entry} Entry
 */

/** @param {Drawn} drawn */
const ownOf = ({ tag }) => amqpConsumers().find((one) => one.tag === tag)

/** @param {Play} play @returns {import('../picture/queues/types.js').Parts} */
export function partsOf(play) {
  const { vhost, composer } = play
  /** @type {import('../picture/queues/types.js').Scene} */
  const scene = play.scene
  const inspect = (/** @type {string} */ kind, /** @type {string} */ name) =>
    /** @type {Entry} */ (['inspect', t('nav.inspect'), () => navigate(hrefOf(kind, vhost, name))])
  /** @type {(kind: string, run: () => unknown, isPossible?: boolean) => unknown} */
  const adds = (kind, run, isPossible) => addButton(play, kind, t(`queues.add.${kind}`), run, isPossible)
  const queueNames = scene.queues.map(({ name }) => name)
  return {
    server: () => html`${play.vhostChooser()} ${serverButton()}`,
    journal: () => journal(play),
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
    deliveries: (drawn) => {
      const own = ownOf(drawn)
      return own ? settleButtons(play, own, drawn, own.queue, ['ack', 'requeue', 'reject']) : ''
    },
  }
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
  const { name } = new AmqpConsumer(play.vhost, queue, freeName('worker'), settings)
  play.sentence.begin(() => t('queues.say.consumes', { name, queue, count: settings.prefetch }))
}

/** @param {Play} play @param {Drawn} drawn */
function consumerButtons(play, drawn) {
  const own = ownOf(drawn)
  if (!own) return ''
  const { name, queue } = own
  const say = (/** @type {string} */ action) => {
    const key =
      action === 'start' ? 'queues.say.consumes' : own.held.length ? 'queues.say.killed' : 'queues.say.killedIdle'
    const params = { name, queue, count: own.settings.prefetch, text: own.held[0] && quoted(own.held[0].text) }
    play.sentence.begin(() => rich(key, params), drawn.messages.slice(0, 1))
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
  return html`${killButton(play, own, say)}
  ${menu(play, { kind: 'consumer', id: drawn.id }, name, [
    ['settings', t('queues.settings'), change],
    ['remove', t('live.do.remove'), () => own.remove()],
  ])}`
}
