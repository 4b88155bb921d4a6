// The buttons on the cards of Play's picture, for JMS.
import { html } from 'lit'
import { rich, t } from '../../../i18n/index.js'
import { navigate } from '../../../kit/router.js'
import { StompConsumer, stompConsumers } from '../../../queues/jms/clients.js'
import { VHOST, destinationsOf, isPlainName } from '../../../queues/jms/destination.js'
import { path } from '../../../queues/server.js'
import { DEAD_LETTER_QUEUE, queueName } from '../../picture/queues/jms.js'
import { addButton, journal, killButton, menu, settleButtons } from '../buttons.js'
import { serverButton } from '../common.js'
import { purge } from '../dialogs.js'
import { quoted } from '../sentence.js'
import { addConsumer, changeConsumer } from './consumer-dialog.js'
import { addDestination, removeQueue, removeTopic, retry } from './dialogs.js'

/**
 * @typedef {import('./play.js').JmsPlay} Play
 * @typedef {import('../../picture/queues/types.js').Consumer} Drawn
 * @typedef {import('../../picture/queues/types.js').Queue} Queue
 * @typedef {import('../../../queues/jms/destination.js').Destination} Destination
 * @typedef {import('../buttons.js').Entry} Entry
 */

/** How a STOMP client's selector is stored. */
const CONVERTING = 'convert_string_expressions:'

/** @param {Drawn} drawn */
const ownOf = ({ tag }) => stompConsumers().find((one) => one.tag === tag)

/** @param {Play} play @returns {import('../../picture/queues/types.js').Parts} */
export function partsOf(play) {
  /** @type {import('../../picture/queues/types.js').Scene} */
  const scene = play.drawn
  const destinations = destinationsOf(scene)
  const consume = async (/** @type {Destination[]} */ from) => {
    const consumer = await addConsumer(play.drawn, from)
    if (consumer) say(play, consumer, 'start')
  }
  const create = async () => {
    const destination = await addDestination(scene)
    if (destination) play.composer.choose(destination)
  }
  /** @type {(destination: Destination) => Entry[]} */
  const uses = (destination) =>
    isPlainName(destination.name)
      ? [
          ['send', t('activemq.sendHere'), () => play.composer.choose(destination)],
          ['consume', t('queues.add.consumer'), () => consume([destination])],
        ]
      : []
  return {
    server: serverButton,
    journal: () => journal(play),
    queues: () => addButton(play, 'destination', t('activemq.add'), create),
    consumers: () =>
      addButton(play, 'consumer', t('queues.add.consumer'), () => consume(destinations), destinations.length > 0),
    exchange: ({ name }) =>
      menu(play, { kind: 'exchange', name }, name, [
        ...uses({ kind: 'topic', name }),
        ['inspect', t('nav.inspect'), () => navigate('#/destinations')],
        !scene.bindings.some(({ source }) => source === name) && [
          'delete',
          t('topics.delete'),
          () => removeTopic(name),
        ],
      ]),
    queue: (queue) => {
      const { name, type, subscription, exclusive } = queue
      return menu(play, { kind: 'queue', name }, queueName(queue), [
        name === DEAD_LETTER_QUEUE && ['retry', t('queues.retry'), () => retry(name)],
        ...(subscription ? [] : uses({ kind: 'queue', name })),
        canResume(scene, queue) && ['resume', t('activemq.resume'), () => resume(play, queue)],
        ['inspect', t('nav.inspect'), () => navigate(path`#/destinations/${name}`)],
        type !== 'stream' && !exclusive && ['purge', t('queues.purge'), () => purge(VHOST, name, queueName(queue))],
        !exclusive && ['delete', t('topics.delete'), () => removeQueue(scene, queue)],
      ])
    },
    consumer: (drawn) => consumerButtons(play, drawn),
    deliveries: (drawn) => {
      const own = ownOf(drawn)
      return own ? settleButtons(play, own, drawn, play.sentence.queueName(drawn.queue), ['ack', 'reject']) : ''
    },
  }
}

/** True for a durable subscription without a subscriber that STOMP can ask for as it is. Any other request would empty it. @param {import('../../picture/queues/types.js').Scene} scene @param {Queue} queue */
function canResume(scene, { name, subscription, arguments: given }) {
  if (!subscription?.name || scene.consumers.some(({ queue }) => queue === name)) return false
  const isSame = !('x-jms-no-local' in given) && String(given['x-jms-selector'] ?? CONVERTING).startsWith(CONVERTING)
  return isSame && subscription.topics.length === 1
}

/** @param {Play} play @param {Queue} queue */
function resume(play, { subscription }) {
  if (!subscription?.name) return
  const { client_id: clientId, name, topics, selector } = subscription
  const source = {
    from: { kind: /** @type {const} */ ('topic'), name: topics[0] },
    selector: selector ?? '',
    durable: { clientId, name },
  }
  // By hand, because the messages may be those of somebody's program.
  const consumer = new StompConsumer(clientId, source, { prefetch: 1, isManual: true })
  say(play, consumer, 'start')
  return consumer.start()
}

/** Says what a start or a kill means. @param {Play} play @param {StompConsumer} own @param {'kill' | 'start'} action @param {Drawn} [drawn] */
function say(play, { name, source: { from, durable }, held, settings }, action, drawn) {
  const params = { name, queue: from.name, count: settings.prefetch, text: held[0] && quoted(held[0].text) }
  const ofQueue =
    action === 'start' ? 'queues.say.consumes' : held.length ? 'queues.say.killed' : 'queues.say.killedIdle'
  const ofTopic = () => rich(`activemq.say.${durable ? 'durable' : 'passing'}.${action}`, params)
  if (from.kind === 'topic') play.sentence.begin(ofTopic)
  else play.sentence.begin(() => rich(ofQueue, params), drawn?.messages.slice(0, 1))
}

/** @param {Play} play @param {Drawn} drawn */
function consumerButtons(play, drawn) {
  const own = ownOf(drawn)
  if (!own) return ''
  const change = async () => (await changeConsumer(own)) && own.state !== 'crashed' && say(play, own, 'start')
  return html`${killButton(play, own, (action) => say(play, own, action, drawn))}
  ${menu(play, { kind: 'consumer', id: drawn.id }, own.name, [
    ['settings', t('activemq.settings'), change],
    ['remove', t('live.do.remove'), () => own.remove()],
  ])}`
}
