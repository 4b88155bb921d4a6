// What Inspect needs of the page's STOMP clients.
import { clientsOf } from '../clients.js'
import { PARTS } from '../setup-check.js'
import { TAB } from '../server.js'
import { VHOST } from './destination.js'

/**
 * The name in a client id of this tab; any other id as it is.
 * @param {string} clientId
 */
export const clientName = (clientId) => clientId.replace(new RegExp(`-${TAB}\\.\\d+$`), '')

/**
 * Sends a TextMessage, a persistent one by default. Resolves with its receipt.
 * @param {import('../types.js').Destination} to
 * @param {string} text
 * @param {Record<string, string>} properties
 */
export const send = (to, text, properties) =>
  clientsOf('activemq')
    .sender(VHOST)
    .send({ ...PARTS.activemq.message({ to }, ''), text, properties })
