// Tells the Traffic view of any tab why an outbox fails. www/js/views/traffic/outbox-errors.js is the other end.

/**
 * @param {() => { memberId: string, message: string | undefined }} getStatus returns the member id, and the error
 *   message if the outbox is failing
 * @param {AbortSignal} signal closes the channel
 */
export function shareError(getStatus, signal) {
  if (!globalThis.BroadcastChannel) return
  const channel = new BroadcastChannel('tabmq outbox errors 1')
  channel.onmessage = ({ data }) => data === 'ask' && channel.postMessage(getStatus())
  signal.addEventListener('abort', () => channel.close())
}
