// Finds `npx tabmq --ui` again after it has restarted. sdk/node/ports/page/restarts.js explains why this is safe.
import { app } from '../app.js'

const ANSWER_WAIT_MS = 3000

/** @param {string} hex */
const bytesOf = (hex) => Uint8Array.from(hex.match(/../g) ?? [], (pair) => parseInt(pair, 16))

/**
 * Empty if this page can't follow a restart.
 * @returns {string}
 */
export const restartKey = () => Object(app.source.cluster)[Symbol.for('tabmq.devtoolsLink')]?.().restartKey ?? ''

/** The page loads its parts late, and another program at its port could send one that reads the key. */
export function refuseScriptsOnceClosed() {
  if (!restartKey()) return
  const policy = { httpEquiv: 'Content-Security-Policy', content: "script-src 'none'" }
  const refuse = () => document.head.append(Object.assign(document.createElement('meta'), policy))
  app.source.cluster?.closed.addEventListener('abort', refuse)
}

/** The address of the command's page; null if nothing answers at this page's port, or another program does. */
export async function runningAt() {
  try {
    const path = `/running/${crypto.randomUUID()}`
    const { headers } = await fetch(location.origin + path, {
      method: 'HEAD',
      credentials: 'omit',
      redirect: 'error',
      referrerPolicy: 'no-referrer',
      signal: AbortSignal.timeout(ANSWER_WAIT_MS),
    })
    const sealed = bytesOf(headers.get('tabmq-address') ?? '')
    const key = await crypto.subtle.importKey('raw', bytesOf(restartKey()), 'AES-GCM', false, ['decrypt'])
    const cipher = { name: 'AES-GCM', iv: sealed.slice(0, 12), additionalData: new TextEncoder().encode(path) }
    return new URL(new TextDecoder().decode(await crypto.subtle.decrypt(cipher, key, sealed.slice(12))))
  } catch {
    return null
  }
}
