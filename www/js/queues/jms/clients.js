// The page's producer and Play's consumers for STOMP.
import { Consumer, consumers, textOf } from '../consumer.js'
import { TAB } from '../server.js'
import { connect } from './connection.js'
import { stompName } from './destination.js'

/**
 * @typedef {import('./destination.js').Destination} Destination
 * @typedef {object} Source what a consumer asks for
 * @property {Destination} from
 * @property {string} selector
 * @property {{ clientId: string, name: string }} [durable]
 */

/** The most groups of a consumer whose names are remembered. */
const GROUPS_MAX = 20

/** @type {Promise<import('./connection.js').Connection> | null} */
let producer = null
let connections = 0

/** The server may not have noticed yet that an earlier connection has closed, so each one has a new id. @param {string} name */
const newClientId = (name) => `${name}-${TAB}.${++connections}`

/** The name in a client id of this tab; any other id as it is. @param {string} clientId */
export const clientName = (clientId) => clientId.replace(new RegExp(`-${TAB}\\.\\d+$`), '')

/** @param {string | null} clientId */
export const isProducer = (clientId) => Boolean(clientId?.startsWith(`page-${TAB}.`))

export function openProducer() {
  if (producer) return producer
  const forget = () => producer === opening && (producer = null)
  const opening = connect(newClientId('page'), forget)
  opening.catch(forget)
  return (producer = opening)
}

/** Sends a TextMessage, a persistent one by default. Resolves with its receipt. @param {Destination} to @param {string} body @param {Record<string, string>} headers */
export async function send(to, body, headers) {
  const { ask } = await openProducer()
  await ask((client, receipt) =>
    client.publish({
      destination: stompName(to),
      headers: { persistent: 'true', ...headers, destination: stompName(to), receipt },
      body,
      // With a length it would be a BytesMessage, and without one a NUL would end the frame.
      skipContentLengthHeader: !body.includes('\0'),
    }),
  )
}

export class StompConsumer extends Consumer {
  /** The message groups that it has got on this connection. @type {Set<string>} */ groups = new Set()
  clientId = ''

  /** It does not start yet. @param {string} name @param {Source} source @param {import('../consumer.js').Settings} settings */
  constructor(name, source, settings) {
    super(name, settings)
    this.source = source
    this.tag = `stomp-${this.tag}-${++connections}`
  }

  /** @param {import('../consumer.js').Run} run */
  async open(run) {
    const { from, selector, durable } = this.source
    const groups = (this.groups = new Set())
    this.clientId = durable?.clientId ?? newClientId(this.name)
    const { ask, cut } = await connect(this.clientId, run.closed)
    if (!run.opened(cut)) return
    const headers = {
      ...{ id: this.tag, ack: 'client-individual', 'activemq.prefetchSize': String(this.settings.prefetch) },
      ...(selector && { selector }),
      ...(durable && { 'activemq.subscriptionName': durable.name }),
    }
    await ask((client, receipt) => {
      const received = (/** @type {import('@stomp/stompjs').IMessage} */ message) => {
        const { JMSXGroupID: group, JMSXGroupSeq: sequence } = message.headers
        if (Number(sequence) < 0) groups.delete(group)
        else if (group && groups.size < GROUPS_MAX) groups.add(group)
        // If the connection has just closed, the message is delivered again.
        const settle = (/** @type {string} */ outcome) =>
          client.connected && message[outcome === 'ack' ? 'ack' : 'nack']()
        run.received({ text: textOf(message.binaryBody), settle })
      }
      client.subscribe(stompName(from), received, { ...headers, receipt })
    })
  }

  /** It stays, since the client that has its id now may go. */
  refused() {}
}

export const stompConsumers = () => [...consumers].filter((one) => one instanceof StompConsumer)
