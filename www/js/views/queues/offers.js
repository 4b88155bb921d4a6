// The steps of the tour on RabbitMQ and ActiveMQ. A queue deletes what is acked, so the new consumer comes last: the
// messages that wait for it first show that they survive the kill and the reload.
import { t } from '../../i18n/index.js'
import { attempt } from '../../kit/toasts.js'
import { server } from '../../queues/server.js'
import { isDone, markDone } from '../../state/tour.js'
import { moreOffer, reloadOffer, sendFrom } from '../next-step.js'
import { stopConsumers } from './buttons.js'
import { consumerDraft, say } from './client-dialogs.js'
import { controlServer } from './common.js'

/** @typedef {import('./stage.js').Stage} Stage */

/**
 * Adds a consumer without a form.
 * @param {Stage} play
 * @param {string} queue
 */
function addConsumerNow(play, queue) {
  const draft = consumerDraft(play, play.drawn, { kind: 'queue', name: queue })
  return attempt(t('queues.add.consumer'), async () => {
    await play.services.put(draft)
    markDone('add')
    say(play, 'start', draft.name)
  })
}

/**
 * Starts the stopped consumers of a queue that another one reads. False if there are none.
 * @param {Stage} play
 * @param {string} queue
 * @returns {import('../next-step.js').Offer | false}
 */
function shareOffer(play, queue) {
  const readers = play.clients
    .consumers(play.vhost)
    .filter(({ service }) => service.inputs.some(({ kind, name }) => kind === 'queue' && name === queue))
  const stopped = readers.filter(({ isWanted }) => !isWanted)

  function start() {
    markDone('share')
    play.sentence.shared(queue)
    return Promise.all(stopped.map(({ service, name }) => play.services.start(service.name, name)))
  }
  const isPossible = stopped.length > 0 && stopped.length < readers.length
  return isPossible && { step: 'share', text: t('tour.share'), run: () => play.act(start) }
}

/**
 * @param {Stage} play
 * @returns {(import('../next-step.js').Offer | false)[]}
 */
export function offersOf(play) {
  const { clients, vhost, scene } = play
  const consumers = clients.consumers(vhost)
  const running = clients.isElsewhere ? [] : consumers.filter(({ isWanted }) => isWanted)
  const send = () => sendFrom(play.messageField)

  // A worker on any other queue could empty the dead letters, or take messages that wait for a retry or a delay.
  const inputs = consumers.flatMap(({ service }) => service.inputs).filter(({ kind }) => kind === 'queue')
  const queues = scene.queues.filter(({ name, type }) => type !== 'stream' && inputs.some((one) => one.name === name))
  const queue = queues.find(({ ready }) => ready > 0) ?? queues[0]
  const isStopped = consumers.length > 0 && !consumers.some(({ isWanted }) => isWanted)
  const needsMessage = isStopped && !isDone('add') && !scene.queues.some(({ ready, unacked }) => ready + unacked > 0)

  return [
    { step: 'send', text: t('tour.send'), run: send },
    running.length > 0 && {
      step: 'stop',
      text: t('tour.stop'),
      run: () => play.act(() => stopConsumers(play, running)),
    },
    needsMessage && moreOffer(send),
    server.isUp && { step: 'kill', text: t('queues.tour.kill'), run: () => controlServer('kill') },
    reloadOffer(),
    Boolean(queue) && { step: 'add', text: t('tour.add'), run: () => play.act(() => addConsumerNow(play, queue.name)) },
    Boolean(queue) && shareOffer(play, queue.name),
  ]
}
