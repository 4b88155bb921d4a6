// Listens for the events after which a page may reach its server again. Node has no such events, so there the outbox
// relies on its own pauses.

/**
 * True if the browser believes that it has no network. The server may be reachable all the same, behind a VPN or on
 * this machine.
 */
export const isOffline = () => globalThis.navigator?.onLine === false

/**
 * Calls `wake` when the network is back, and when the user returns to the page.
 * @param {() => void} wake
 * @returns {() => void} removes the listeners
 */
export function onWake(wake) {
  const onVisible = () => document.visibilityState === 'visible' && wake()
  // The listeners are removed by hand, because an emulated DOM accepts only its own signals as the option `signal`.
  globalThis.addEventListener?.('online', wake)
  globalThis.document?.addEventListener('visibilitychange', onVisible)
  return () => {
    globalThis.removeEventListener?.('online', wake)
    globalThis.document?.removeEventListener('visibilitychange', onVisible)
  }
}

/**
 * Connects the outboxes of one topic in all tabs. The version of what they say is in the channel's name.
 * @param {string} name the name of the cluster and the topic
 * @param {() => void} tryNow is called when another one asks for it
 * @param {AbortSignal} ended
 * @returns {() => void} asks the others
 */
export function shareTryNow(name, tryNow, ended) {
  // jsdom has no BroadcastChannel, and no other tabs.
  if (!globalThis.BroadcastChannel) return () => {}
  const channel = new BroadcastChannel(`tabmq outbox 1 ${name}`)
  channel.onmessage = ({ data }) => data === 'tryNow' && tryNow()
  ended.addEventListener('abort', () => channel.close())
  return () => channel.postMessage('tryNow')
}
