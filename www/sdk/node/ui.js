// `cluster.ui()` and `npx tabmq --ui`: serves the page of tabmq, which joins the cluster of this process
// (tabs/websocket-join.js).
import { recordTraffic } from '../base/index.js'
import { Entrance } from './ports/page/entrance.js'
import { servePage } from './ports/page/pages.js'
import { site } from './ports/page/site.js'

/**
 * Resolves with the page's address. Whoever knows it can use the cluster.
 * @param {import('./ports/page/pages.js').Admit} admit
 * @param {AbortSignal} closed ends it @param {{ host: string, port: number }} options
 */
export async function serveUi(admit, closed, { host, port }) {
  const entrance = new Entrance({
    command: 'ui',
    host,
    origins: [],
    onRefused: () => {},
    onPage: (socket) => servePage(socket, admit),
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
