// Launches Chromium, and passes it on from one test of a file to the next.
import { mkdtemp, rm, statfs } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { isDeepStrictEqual } from 'node:util'
import { findBrowsers } from '../../scripts/lib/browsers.mjs'
import { serve } from '../../scripts/serve.mjs'
import { fromRoot } from './root.mjs'
import { LATE_TIER_UP } from './system/v8-flags.mjs'

/**
 * @typedef {import('playwright-core').BrowserContext} BrowserContext
 * @typedef {object} Settings
 * @property {object} [options]
 * @property {string[]} [args]
 * @property {'LevelDB' | 'SQLite'} [engine]
 *
 * @typedef {object} Reusable
 * @property {BrowserContext} context
 * @property {Settings} settings
 * @property {() => Promise<void>} reset
 * @property {() => Promise<void>} close
 */

/** Chromium takes only the last such list, so this one repeats what the tests need of Playwright's. */
const UNUSED_FEATURES = [
  // They take a third of the processor time until the page is open.
  ...['WebUIOmniboxPopup', 'WebUIOmniboxAimPopup', 'WebUIOmniboxFullPopup', 'SpareRendererForSitePerProcess'],
  // They ask servers on the internet.
  ...[
    'AimEnabled',
    'LensOverlay',
    'MediaRouter',
    'NetworkTimeServiceQuerying',
    'OptimizationHints',
    'PreconnectToSearch',
  ],
  // They change how a page loads or closes.
  ...['AvoidCorsURLLoaderRestartOnRedirect', 'AvoidUnnecessaryBeforeUnloadCheckSync', 'DestroyProfileOnBrowserClose'],
  ...['HttpsFirstBalancedModeAutoEnable', 'HttpsUpgrades', 'PaintHolding', 'ThirdPartyStoragePartitioning'],
]

const SQLITE = 'IdbSqliteBackingStore'

/** The methods of a context whose effects outlast its pages. */
const LASTING = [
  ...['addCookies', 'addInitScript', 'close', 'exposeBinding', 'exposeFunction', 'grantPermissions', 'newCDPSession'],
  ...['route', 'routeFromHAR', 'routeWebSocket', 'setDefaultNavigationTimeout', 'setDefaultTimeout'],
  ...['setExtraHTTPHeaders', 'setGeolocation', 'setOffline'],
]

const WASM = { kafka: '/sdk/tabmq_bg.wasm', queues: '/sdk/queues_bg.wasm', lab: '/lab/lab_bg.wasm' }

/**
 * The paths of the wasm files that a shared renderer keeps compiled.
 * @type {string[] | undefined}
 */
let keptWasm
/** @type {WeakSet<BrowserContext>} */
const changed = new WeakSet()
/** @type {Reusable | undefined} */
let idle
// Scripts import this module too, and have no hook that would close an idle browser.
let keepsIdle = Boolean(process.argv[1]?.endsWith('.test.mjs'))
if (keepsIdle)
  after(async () => {
    keepsIdle = false
    await takeIdle()?.close()
  })

/**
 * @param {string} profile
 * @param {Settings} settings
 */
export async function launch(profile, { options, args = [], engine }) {
  // An import would take twice as long, and tests without Chromium would pay for it too.
  /** @type {typeof import('playwright-core')} */
  const { chromium } = createRequire(import.meta.url)('playwright-core')
  const { CHROMIUM, HEADLESS_SHELL } = findBrowsers()
  const shm = await statfs('/dev/shm').catch(() => null)
  const context = await chromium.launchPersistentContext(profile, {
    executablePath: HEADLESS_SHELL || CHROMIUM,
    headless: true,
    // This default puts shared memory on the disk, which is only needed where /dev/shm is small.
    ignoreDefaultArgs: shm && shm.bavail * shm.bsize > 2e9 ? ['--disable-dev-shm-usage'] : [],
    // For machines without a GPU, without network, or where the tests run as root.
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      // No origin lives long enough for compiled scripts to be worth storing.
      '--v8-cache-options=none',
      `--js-flags=${LATE_TIER_UP}`,
      `--disable-features=${UNUSED_FEATURES.concat(engine === 'LevelDB' ? SQLITE : [])}`,
      ...(engine === 'SQLite' ? [`--enable-features=${SQLITE}`] : []),
      ...args,
    ],
    // Without a GPU, animations take a quarter of a test's CPU time.
    reducedMotion: 'reduce',
    ...options,
  })
  context.setDefaultTimeout(90_000)
  return context
}

/**
 * Runs the pages of this file's tests in one process, which compiles these wasm files only once.
 * The tabs then share a thread, so this is not for tests that block, freeze or crash a tab, or measure its memory.
 * @param {(keyof typeof WASM)[]} modules
 */
export function shareRenderer(...modules) {
  keptWasm = modules.map((name) => WASM[name])
}

/**
 * V8 reuses the code of a module with the same bytes while that module is alive in the process.
 * @param {import('playwright-core').Page} page
 * @param {string[]} paths
 */
async function keepCompiled(page, paths) {
  const site = await serve({ mounts: { '/': [fromRoot('dist'), fromRoot('tests/support/pages')] } })
  try {
    await page.goto(`${site.url}/blank.html`)
    await page.evaluate(async (paths) => {
      const modules = await Promise.all(paths.map((path) => WebAssembly.compileStreaming(fetch(path))))
      Object.assign(globalThis, { modules })
    }, paths)
  } finally {
    await site.close()
  }
}

/**
 * Keeps later tests from getting this browser.
 * @param {BrowserContext} context
 */
export const preventReuse = (context) => void changed.add(context)

/**
 * Returns the idle browser if it has these settings, and otherwise a new one. It has no other user until `release`.
 * @param {Settings} settings
 */
export async function acquire(settings) {
  let browser = takeIdle()
  if (!isDeepStrictEqual(browser?.settings, settings)) {
    await browser?.close()
    browser = await launchReusable(settings)
  }
  async function release() {
    try {
      if (!keepsIdle || changed.has(browser.context)) return
      await browser.reset()
      idle ??= browser
    } finally {
      if (idle !== browser) await browser.close()
    }
  }
  return { context: browser.context, release }
}

function takeIdle() {
  const browser = idle
  idle = undefined
  return browser
}

/**
 * @param {Settings} settings
 * @returns {Promise<Reusable>}
 */
async function launchReusable(settings) {
  const profile = await mkdtemp(join(tmpdir(), 'tabmq-profile-'))
  const args = [...(settings.args ?? []), ...(keptWasm ? ['--process-per-site'] : [])]
  const context = await launch(profile, { ...settings, args })
  async function close() {
    await context.close()
    await rm(profile, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 })
  }
  const [blank] = context.pages()
  if (keptWasm)
    await keepCompiled(blank, keptWasm).catch(async (error) => {
      await close()
      throw error
    })
  const devtools = await context.newCDPSession(blank)
  for (const name of LASTING) {
    const method = context[name].bind(context)
    context[name] = (/** @type {unknown[]} */ ...args) => (preventReuse(context), method(...args))
  }
  // With a permission, the next test could read this one's clipboard.
  if (settings.options && 'permissions' in settings.options) preventReuse(context)
  /** @type {Set<string>} */
  const origins = new Set()
  context.on('close', preventReuse)
  context.on('page', (page) => {
    page.on('crash', () => preventReuse(context))
    page.on('framenavigated', (frame) => frame.url().startsWith('http') && origins.add(new URL(frame.url()).origin))
  })
  const events = /** @type {import('node:events').EventEmitter} */ (/** @type {unknown} */ (context))
  const ownListeners = events.eventNames().flatMap((name) => events.listeners(name))
  return {
    context,
    settings,
    async reset() {
      await Promise.all(context.pages().map((page) => page !== blank && page.close()))
      for (const name of events.eventNames())
        for (const listener of /** @type {(() => void)[]} */ (events.listeners(name)))
          if (!ownListeners.includes(listener)) events.off(name, listener)
      // A later test may get the same port, and so the same origin.
      for (const origin of origins) await devtools.send('Storage.clearDataForOrigin', { origin, storageTypes: 'all' })
      origins.clear()
    },
    close,
  }
}
