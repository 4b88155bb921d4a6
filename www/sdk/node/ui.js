// `cluster.ui()` and `npx tabmq --ui`: serves the page of tabmq, which joins the cluster of this process
// (tabs/websocket-join.js).
import { randomUUID } from 'node:crypto'
import { recordTraffic } from '../base/index.js'
import { FarPort, Tunnel, VERSION } from '../net/index.js'
import { Entrance } from './ports/page/entrance.js'
import { site } from './ports/page/site.js'

/**
 * Resolves with the page's address. Whoever knows it can use the cluster.
 * @param {(page: string, port: MessagePort, gone: Promise<void>) => void} admit lets a page join
 * @param {AbortSignal} closed ends it @param {{ host: string, port: number }} options
 */
export async function serveUi(admit, closed, { host, port }) {
  const entrance = new Entrance({
    command: 'ui',
    host,
    origins: [],
    onRefused: () => {},
    onPage: (socket) => serve(socket, admit),
    answer: site,
  })
  await entrance.open(port)
  if (closed.aborted) entrance.close()
  closed.throwIfAborted()
  closed.addEventListener('abort', () => entrance.close())
  // The page may be opened after the app has run.
  recordTraffic(closed)
  return entrance.pageUrl('join')
}

/** @param {import('ws').WebSocket} socket @param {Parameters<typeof serveUi>[0]} admit */
function serve(socket, admit) {
  const id = randomUUID()
  /** @type {FarPort | null} */ let port = null
  const tunnel = new Tunnel(/** @type {any} */ (socket), (message) => {
    if (port) return port.heard(message)
    // The page is ready to hear the state of the cluster.
    port = new FarPort(tunnel, () => socket.close())
    admit(id, /** @type {any} */ (port), new Promise((resolve) => socket.on('close', () => resolve())))
  })
  socket.on('close', () => tunnel.ended())
  tunnel.say({ version: VERSION, tab: id })
}
