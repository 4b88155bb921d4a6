// All three brokers share one cluster, and RabbitMQ's and ActiveMQ's clients share the virtual host `/`. Each broker's
// lists leave out what belongs to another one, until the user asks for it.
import { html } from 'lit'
import { t } from '../../i18n/index.js'
import { VHOST } from '../../queues/jms/destination.js'
import { withoutOtherBrokers } from '../../queues/scenes.js'
import { path, server } from '../../queues/server.js'

/**
 * Marks the queues or exchanges that RabbitMQ's picture leaves out.
 * @template {{ vhost: string, name: string }} Entry
 * @param {'queue' | 'exchange'} kind
 * @param {Entry[]} entries
 * @returns {Promise<(Entry & { isForeign?: boolean })[]>}
 */
export async function markForeign(kind, entries) {
  if (!entries.some(({ vhost }) => vhost === VHOST)) return entries
  const scene = withoutOtherBrokers(await server.api('GET', path`tabmq/scene/${VHOST}?messages=0`), VHOST)
  const own = new Set(scene[`${kind}s`].map(({ name }) => name))
  return entries.map((entry) => ({ ...entry, isForeign: entry.vhost === VHOST && !own.has(entry.name) }))
}

/**
 * True for a queue that only RabbitMQ's clients can make.
 * @param {import('../picture/queues/types.js').Queue} queue
 */
export const isForeignToActiveMq = ({ name, type, exclusive }) =>
  !name.includes('://') && (name.startsWith('amq.') || type !== 'classic' || Boolean(exclusive))

/**
 * @param {number} count the number of foreign entries
 * @param {{ showsForeign: boolean }} view
 */
export const foreignSwitch = (count, view) =>
  count
    ? html`<label class="check"
        ><input
          type="checkbox"
          name="foreign"
          .checked=${view.showsForeign}
          @change=${() => (view.showsForeign = !view.showsForeign)}
        />
        ${t('inspect.foreign', { count })}</label
      >`
    : ''
