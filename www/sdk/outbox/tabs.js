// What the outboxes of all tabs tell each other, and the events after which a page should try its server again.

/**
 * `tryNow` also ends a Retry-After. `return`: the user is back. `flush`: a flush has begun. `poll`: a visible tab wants
 * fresh rows.
 * @typedef {'tryNow' | 'return' | 'flush' | 'poll'} WakeReason
 * @typedef {{ wake: WakeReason } | import('./shared-error.js').Message} Message
 */

/** Node and workers have no document, and count as visible. */
export const isVisible = () => globalThis.document?.visibilityState !== 'hidden'

/**
 * Calls `wake` when the user returns to the page.
 * @param {() => void} wake
 * @param {AbortSignal} ended
 */
export function onReturn(wake, ended) {
  const onVisible = () => isVisible() && wake()
  // The listener is removed by hand, because an emulated DOM accepts only its own signals as the option `signal`.
  globalThis.document?.addEventListener('visibilitychange', onVisible)
  ended.addEventListener('abort', () => globalThis.document?.removeEventListener('visibilitychange', onVisible))
}

/**
 * Connects the outboxes that share a topic. The version of what they say is in the channel's name.
 * @param {{ clusterId: string, topics: string[] }} outbox
 * @param {(message: Message) => void} heard
 * @param {AbortSignal} ended
 * @returns {(message: Message) => void} tells the others
 */
export function connectTabs({ clusterId, topics }, heard, ended) {
  // jsdom has no BroadcastChannel, and no other tabs.
  if (!globalThis.BroadcastChannel) return () => {}
  const channel = new BroadcastChannel(`tabmq outbox 2 ${clusterId}`)
  channel.onmessage = ({ data }) => topics.some((topic) => data.topics.includes(topic)) && heard(data.message)
  ended.addEventListener('abort', () => channel.close())
  return (message) => ended.aborted || channel.postMessage({ topics, message })
}
