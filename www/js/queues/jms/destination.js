// A destination of JMS, and the queues of a scene that belong to it.
import { addTexts } from '../../i18n/index.js'
import { isPlainName } from '../setup-check.js'

export { isPlainName }
export { VHOST } from './vhost.js'

await addTexts('queues-activemq')

/**
 * @typedef {import('../types.js').Destination} Destination
 * @typedef {import('../../views/picture/queues/types.js').Scene} Scene
 */

/**
 * As STOMP writes it.
 * @param {Destination} destination
 */
export const stompName = ({ kind, name }) => `/${kind}/${name}`

/**
 * The reverse of `stompName`.
 * @param {string} text
 * @returns {Destination}
 */
export const parseStompName = (text) => ({
  kind: text.startsWith('/topic/') ? 'topic' : 'queue',
  name: text.slice('/queue/'.length),
})

/**
 * The destinations that the page can send to, queues first.
 * @param {Scene} scene
 * @returns {Destination[]}
 */
export function destinationsOf({ queues, exchanges }) {
  /** @type {(kind: Destination['kind'], all: { name: string }[]) => Destination[]} */
  const of = (kind, all) => all.filter(({ name }) => isPlainName(name)).map(({ name }) => ({ kind, name }))
  const isOwn = (/** @type {Destination} */ { name }) => Number(name.startsWith('ActiveMQ.'))
  return [...of('queue', queues), ...of('topic', exchanges)].sort((a, b) => isOwn(a) - isOwn(b))
}
