// Is a site's sdk/amqp.js or sdk/registry.js while the page is served and that part is still being built (build.mjs).
// The part's status.txt says `building` or `failed`, and is deleted once the real script is there. Importing this file
// never waits, so only what calls the part does.
import { t } from '../js/i18n/index.js'
import { toast } from '../js/kit/toasts.js'

const POLL_MS = 500
const part = new URL(import.meta.url).pathname.endsWith('/amqp.js') ? 'queues' : 'registry'

async function buildStatus() {
  try {
    const response = await fetch(new URL(`../${part}/status.txt`, import.meta.url), { cache: 'no-store' })
    return response.status === 404 ? 'built' : (await response.text()).trim()
  } catch {
    // Ctrl-C ends the server together with the build.
    return 'failed'
  }
}

/** Resolves with the first status that is not `building`. */
async function outcome() {
  for (;;) {
    const status = await buildStatus()
    if (status !== 'building') return status
    await new Promise((resolve) => setTimeout(resolve, POLL_MS))
  }
}

/** @type {Record<string, (...args: unknown[]) => unknown>} */
let real
/** @type {Promise<typeof real> | undefined} */
let loading

async function load() {
  const ended = outcome()
  if ((await buildStatus()) === 'building') toast(t(`pending.${part}`), '', ended)
  if ((await ended) !== 'built') {
    const reason = t(`pending.failed.${part}`)
    toast(reason, 'bad')
    throw new Error(reason)
  }
  // The page keeps this module under the name without a query.
  return (real = await import(`${import.meta.url}?built`))
}

/** @type {(name: string) => typeof real[string]} */
const whenBuilt =
  (name) =>
  async (...args) =>
    (await (loading ??= load()))[name](...args)

export const openQueues = whenBuilt('openQueues')
export const openRegistry = whenBuilt('openRegistry')
export const _openCodec = whenBuilt('_openCodec')

// These take the result of `openQueues`, so the real script is loaded by then.
/** @param {unknown[]} args */
export const webSocketFactory = (...args) => real.webSocketFactory(...args)
/** @param {unknown[]} args */
export const serveAttached = (...args) => real.serveAttached(...args)
