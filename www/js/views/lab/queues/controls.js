// The controls of a Lab run outside any lesson, on the picture of queues.
import { html } from 'lit'
import { t } from '../../../i18n/index.js'
import { isService } from '../../../lab/commands.js'
import { nodeName } from '../../picture/names.js'
import { formButton, freeName, quickButton, settingsOf } from '../controls.js'

/**
 * @typedef {import('../../../lab/types.js').Command} Command
 * @typedef {import('../../picture/queues/types.js').Parts} Parts
 */

/** The time that a worker added on the picture takes for a message, in ms: slow enough to be seen. */
const WORK_MS = 1500

/**
 * @param {import('../../../lab/session.js').Session} session
 * @param {import('../../../lab/types.js').RunSnapshot} snapshot
 * @returns {Parts}
 */
export function controls(session, snapshot) {
  const { queues: scene, brokers } = snapshot.scene
  const quick = (/** @type {Command} */ command, /** @type {string} */ label) => quickButton(session, command, label)
  const asked = formButton.bind(null, session, snapshot)
  const isUp = (state = 'running') => ['running', 'stopping'].includes(state)
  const start = (/** @type {Command} */ command) => quick(command, t('lab.quick.start'))
  const kill = (/** @type {Command} */ command) => quick(command, t('lab.quick.kill'))
  const exchange = snapshot.script.commands.find((command) => command.do === 'exchange')?.exchange
  const first = scene?.queues[0]?.name
  const named = (/** @type {string} */ kind, field = kind) => ({ do: kind, [field]: freeName(snapshot, field, kind) })
  const worker = (/** @type {string} */ queue) => {
    // A plain worker beside a service would take its messages, and send no outputs.
    const like = {
      ...settingsOf(snapshot, scene?.consumers.find((one) => one.queue === queue && !one.destination)?.label ?? ''),
      ...named('worker', 'client'),
    }
    return isService(like) ? like : { ...named('worker', 'client'), queue, workMs: WORK_MS }
  }
  const destination = snapshot.script.commands.find((command) => command.destination)?.destination
  /** @type {Parts} */
  const ofJms = {
    producers: () => html`<p>${asked({ ...named('sender', 'client'), destination }, t('lab.quick.producer'))}</p>`,
    consumers: () => asked({ ...named('receiver', 'client'), destination, workMs: WORK_MS }, t('lab.quick.consumer')),
  }
  /** @type {Parts} */
  const ofAmqp = {
    producers: () =>
      html`<p>
        ${asked({ ...named('publisher', 'client'), exchange, keys: exchange || !first ? [] : [first] }, t('lab.quick.producer'))}
      </p>`,
    consumers: () =>
      first && asked({ ...named('worker', 'client'), queue: first, workMs: WORK_MS }, t('lab.quick.consumer')),
    exchanges: () => asked(named('exchange'), t('labQueues.quick.exchange')),
    queues: () => asked(named('queue'), t('labQueues.quick.queue')),
    queue: ({ name: queue }) =>
      html`<span
        >${asked({ do: 'bind', exchange, queue }, t('labQueues.quick.bind'))}
        ${quick(worker(queue), t('labQueues.quick.worker'))}</span
      >`,
  }
  return {
    ...(scene?.jms ? ofJms : ofAmqp),
    server: () =>
      html`<span
        >${scene?.state === 'running' ? quick({ do: 'freezeQueueServer' }, t('labQueues.quick.freeze')) : ''}
        ${scene?.state === 'killed' || scene?.state === 'frozen' ? start({ do: 'startQueueServer' }) : ''}
        ${scene?.state === 'killed' ? '' : kill({ do: 'crashQueueServer' })}</span
      >`,
    journal: () =>
      html`<p class="lab-journal">
        ${t('labQueues.journal')}
        ${brokers.map(
          ({ id: broker, state }) =>
            html`<span class=${isUp(state) ? '' : 'bad'} data-broker=${broker}
              >${nodeName(broker)} ${isUp(state) ? kill({ do: 'crash', broker }) : start({ do: 'start', broker })}</span
            >`,
        )}
      </p>`,
    producer: ({ label: client, state }) =>
      isUp(state) ? quick({ do: 'send', client }, t('lab.quick.send')) : start({ do: 'startClient', client }),
    consumer: ({ label: client, state }) =>
      isUp(state) ? kill({ do: 'crashClient', client }) : start({ do: 'startClient', client }),
  }
}
