// Shows the details of the item that the reader has clicked in the picture of queues.
import { html } from 'lit'
import { t } from '../../../i18n/index.js'
import { exchangeName } from '../../picture/queues/cards.js'
import { clientControls, commandButton } from '../controls.js'
import { queueWords } from './jms.js'

/**
 * @param {import('../../../lab/session.js').Session} session
 * @param {import('../../../lab/queues/types.js').QueueScene} scene
 * @param {import('../../picture/queues/types.js').Selection} selection
 * @param {(buttons: unknown) => unknown} controls shows buttons where the reader may give commands
 * @returns {import('../inspector.js').Details | undefined} undefined if it does not exist at this time
 */
export function details(session, scene, selection, controls) {
  switch (selection.kind) {
    case 'exchange': {
      if (scene.jms) return { title: selection.name, body: html`<p>${t('labQueues.jms.topic')}</p>` }
      const type = selection.name ? scene.exchanges.find(({ name }) => name === selection.name)?.type : 'default'
      if (!type) return undefined
      return { title: exchangeName(selection.name), body: html`<p>${t(`labQueues.routes.${type}`)}</p>` }
    }
    case 'binding': {
      const { source: exchange, destination: queue, routing_key: pattern, implicit } = selection.binding
      if (scene.jms)
        return {
          title: `${exchange} → ${queueWords(queue)}`,
          body: html`<p>${pattern ? t('labQueues.jms.selected', { selector: pattern }) : t('labQueues.jms.all')}</p>`,
        }
      const type = implicit ? 'default' : scene.exchanges.find(({ name }) => name === exchange)?.type
      if (!type) return undefined
      return {
        title: `${exchangeName(exchange)} → ${queue}${pattern && `: ${pattern}`}`,
        body: html`<p>${t(`labQueues.routes.${type}`)}</p>
          ${implicit ? '' : controls(html`<p>${commandButton(session, { do: 'unbind', exchange, queue, pattern })}</p>`)}`,
      }
    }
    case 'queue': {
      const queue = scene.queues.find(({ name }) => name === selection.name)
      if (!queue) return undefined
      const settings = Object.entries(queue.subscription ? {} : queue.arguments).map(
        ([name, value]) => `${name}=${JSON.stringify(value)}`,
      )
      return {
        title: queueWords(queue.name),
        body: html`<p>${t('labQueues.queueHas', { ready: queue.ready, unacked: queue.unacked })}</p>
          ${settings.map((setting) => html`<p><code>${setting}</code></p>`)}`,
      }
    }
    default: {
      const client = [...scene.producers, ...scene.consumers].find(({ connection }) => connection === selection.id)
      if (!client) return undefined
      const { label: name, state, paceMs, destination } = client
      const [pace, count, commands] =
        'finished' in client
          ? [t('labQueues.pace.worker', { queue: destination ?? client.queue, ms: paceMs }), null, []]
          : [
              t('labQueues.pace.publisher', {
                exchange: destination ?? exchangeName(client.exchange ?? ''),
                ms: paceMs,
              }),
              client.count,
              ['send'],
            ]
      return {
        title: name,
        body: html`<p>${pace}</p>
          ${controls(clientControls(session, { name, state, paceMs, count }, commands))}`,
      }
    }
  }
}
