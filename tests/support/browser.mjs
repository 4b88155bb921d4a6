// For all browser tests: serves the built site on a local port, and opens a Chromium with its IndexedDB on disk.
//
//   import { test } from 'node:test'
//   import { startSite, openChromium } from './browser.mjs'
//
//   test('a sentence about the outcome', { timeout: 120_000 }, async (t) => {
//     const site = await startSite(t)
//     const browser = await openChromium(t)
//     const page = await browser.open(site.url)
//     ...
//   })
//
// Everything started with a `t` is closed at the end of that test. Uncaught errors of a page fail the test.
import assert from 'node:assert/strict'
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { chromium } from 'playwright-core'
import { serve } from '../../scripts/serve.mjs'
import { defer } from './defer.mjs'
import { findBrowsers } from './find-browsers.mjs'
import { untilWith } from './pages/until.js'
import { fromRoot } from './root.mjs'

export { defer, fromRoot }

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('playwright-core').Page} Page */
/** @typedef {import('playwright-core').BrowserContext} BrowserContext */

export const { CHROMIUM, HEADLESS_SHELL, FIREFOX, GECKODRIVER, WEBKIT_DRIVER, MINIBROWSER } = findBrowsers()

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

/**
 * Serves the built site: dist/ at /, tests/support/pages/ at /pages/, files built only for tests (kafkajs.js) at /dist-test/,
 * and the package's unbundled sources at /sources/. All have the same origin, as in an app that has copied dist/sdk/ into its
 * site.
 * @param {TestContext} t
 * @param {Record<string, string | string[]>} [mounts] more of them: URL prefix to folder
 */
export async function startSite(t, mounts = {}) {
  const site = await serve({
    mounts: {
      '/': fromRoot('dist'),
      '/pages/': fromRoot('tests/support/pages'),
      '/dist-test/': fromRoot('dist-test'),
      '/sources/': [fromRoot('www/sdk'), fromRoot('dist/sdk')],
      ...mounts,
    },
  })
  defer(t, () => site.close())
  return site
}

/**
 * A folder for a browser's profile, removed at the end of the test.
 * @param {TestContext} t
 */
export async function temporaryProfile(t) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-profile-'))
  // A browser that is shutting down may still be writing.
  defer(t, () => rm(folder, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 }))
  return folder
}

/**
 * Opens Chromium with a profile on the real disk. (An ordinary Playwright context has its IndexedDB in memory, which would
 * prove nothing about durability.) Pass the same `profile` again to restart the browser with its data. Where Chromium's
 * headless shell is installed, it is that: the same engine and storage, for less processor time.
 * @param {TestContext} t
 * @param {{ profile?: string, errorsAllowed?: RegExp, options?: object, args?: string[] }} [settings]
 *   errorsAllowed: uncaught page errors that the test expects; options: for launchPersistentContext; args: arguments of
 *   the browser
 */
export async function openChromium(t, { profile, errorsAllowed, options, args = [] } = {}) {
  assert.ok(CHROMIUM, 'Chromium is missing: make setup')
  const context = await chromium.launchPersistentContext(profile ?? (await temporaryProfile(t)), {
    executablePath: HEADLESS_SHELL || CHROMIUM,
    headless: true,
    // For machines without a GPU, with a small /dev/shm, without network, or where the tests run as root.
    args: [
      '--no-sandbox',
      '--disable-gpu',
      '--disable-dev-shm-usage',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      // No profile lives long enough for compiled scripts to be worth storing.
      '--v8-cache-options=none',
      `--disable-features=${UNUSED_FEATURES}`,
      ...args,
    ],
    ...options,
  })
  /** @type {string[]} */
  const errors = []
  context.on('weberror', (error) => errors.push(String(error.error().stack ?? error.error())))
  context.on('console', (message) => {
    if (message.type() === 'error') t.diagnostic(`console: ${message.text()} ${message.location().url}`)
  })
  defer(t, async () => {
    await context.close()
    const unexpected = errors.filter((error) => !errorsAllowed?.test(error))
    assert.deepEqual(unexpected, [], 'uncaught errors in the page')
  })
  return {
    context,
    /** Uncaught errors so far. */
    errors,
    /** @param {string} url @returns {Promise<Page>} a new page, loaded */
    async open(url) {
      const page = await context.newPage()
      await page.goto(url)
      return page
    },
    /** Closes the browser. Its profile is kept until the end of the test. */
    close: () => context.close(),
  }
}

/**
 * As `openChromium`, but never the headless shell: for tests of what the browser does with its tabs, processes, settings and disk.
 * @type {typeof openChromium}
 */
export const openWholeChromium = (t, settings) =>
  openChromium(t, { ...settings, options: { executablePath: CHROMIUM, ...settings?.options } })

export const until = untilWith({ timeoutMs: 30_000, pauseMs: 50 })

/**
 * The path for a screenshot that people can look at (test-results/ is not in git).
 * @param {string} name with its extension
 */
export async function resultFile(name) {
  await mkdir(fromRoot('test-results'), { recursive: true })
  return join(fromRoot('test-results'), name)
}
