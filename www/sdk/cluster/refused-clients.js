// Tells the console why a broker has cut off a client. As in Kafka, the client itself only sees its socket close.

/** How `describe_unserved_version` in src/kafka/protocol/wire.rs begins. */
const UNSERVED_VERSION = /^\w+ version \d+ is not served\. /
/** Clients choose their own ids, so there can be any number of reasons. */
const WARNINGS_MAX = 100

/**
 * Warns once for each client and request whose version is not served.
 * @param {import('../events/feed.js').Feed} feed
 * @param {AbortSignal} closed
 */
export function warnOfRefusedClients(feed, closed) {
  /** @type {Set<string>} */
  const printed = new Set()

  const unwatch = feed.watch(({ type, reason }) => {
    if (type !== 'connectionRefused' || !UNSERVED_VERSION.test(reason)) return
    if (printed.has(reason) || printed.size >= WARNINGS_MAX) return

    printed.add(reason)
    // Control characters are replaced, so that a client's id can't send escape sequences to the terminal.
    console.warn(`tabmq: closed a Kafka connection: ${reason.replace(/\p{Cc}/gu, '\ufffd')}.`)
  })
  closed.addEventListener('abort', unwatch)
}
