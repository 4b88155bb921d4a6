// Tells the console why a broker has refused a client. As in Kafka, the client itself only sees its socket close, or an
// error that names neither its principal nor the operation.
import { limitedWarnings } from '../base/index.js'

/** How `describe_unserved_version` in src/kafka/protocol/wire.rs begins. */
const UNSERVED_VERSION = /^\w+ version \d+ is not served\. /

/**
 * Warns once for each client and request whose version is not served, and for each right that a principal lacks.
 * @param {import('../events/feed.js').Feed} feed
 * @param {AbortSignal} closed
 */
export function warnOfRefusedClients(feed, closed) {
  const warnOfVersion = limitedWarnings('versions of requests')
  const warnOfDenial = limitedWarnings('denied access')

  const unwatch = feed.watch((event) => {
    if (event.type === 'connectionRefused' && UNSERVED_VERSION.test(event.reason))
      warnOfVersion(`closed a Kafka connection: ${event.reason}`)
    if (event.type !== 'accessDenied') return

    const { principal, operation, resourceType, resourceName, host, api } = event
    const denial = `denied ${principal} the operation ${operation} on ${resourceType} '${resourceName}'`
    warnOfDenial(`${denial} (${api ? `${api} ` : ''}from ${host})`, denial)
  })
  closed.addEventListener('abort', unwatch)
}
