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
import { mkdir, mkdtemp, readdir, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { findBrowsers } from '../../scripts/lib/browsers.mjs'
import { serve } from '../../scripts/serve.mjs'
import { acquire, launch, preventReuse, shareRenderer } from './chromium.mjs'
import { defer } from './defer.mjs'
import { untilWith } from './pages/until.js'
import { fromRoot } from './root.mjs'

export { defer, fromRoot, shareRenderer }

/** @typedef {import('node:test').TestContext} TestContext */
/** @typedef {import('playwright-core').Page} Page */
/** @typedef {import('playwright-core').BrowserContext} BrowserContext */

export const { CHROMIUM, HEADLESS_SHELL, FIREFOX, GECKODRIVER, WEBKIT_DRIVER, MINIBROWSER } = findBrowsers()

/**
 * Serves the built site: dist/ at /, tests/support/pages/ at /pages/, and files built only for tests (kafkajs.js) at
 * /dist-test/. All have the same origin, as in an app that has copied dist/sdk/ into its site.
 * @param {TestContext} t
 * @param {Record<string, string | string[]>} [mounts] more of them: URL prefix to folder
 * @param {() => Record<string, string>} [headers] in place of the CSP
 */
export async function startSite(t, mounts = {}, headers = undefined) {
  const site = await serve({
    headers,
    mounts: {
      '/': fromRoot('dist'),
      '/pages/': fromRoot('tests/support/pages'),
      '/dist-test/': fromRoot('dist-test'),
      ...mounts,
    },
  })
  // A page that outlived its site would report the scripts that it can no longer load.
  defer(t, () => site.close(), { last: true })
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

/** The `options` for a test that looks at animations, or needs free play to run by itself. Others get reduced motion. */
export const MOTION = { reducedMotion: 'no-preference' }

/** The engines with which Chromium stores IndexedDB. */
export const ENGINES = /** @type {const} */ (['LevelDB', 'SQLite'])

/** The engines that have stored a database in a profile. Only LevelDB's folders have a suffix. @param {string} profile */
async function enginesOf(profile) {
  const folders = await readdir(join(profile, 'Default/IndexedDB'))
  return [...new Set(folders.map((name) => (/\.(leveldb|blob)$/.test(name) ? 'LevelDB' : 'SQLite')))]
}

/**
 * Opens Chromium with a profile on the real disk. (An ordinary Playwright context has its IndexedDB in memory, which would
 * prove nothing about durability.) Pass the same `profile` again to restart the browser with its data. Where Chromium's
 * headless shell is installed, it is that: the same engine and storage, for less processor time.
 *
 * Unless it has a `profile` or an `engine`, the browser may come from an earlier test of the file, without its pages and data.
 * @param {TestContext} t
 * @param {import('./chromium.mjs').Settings & { profile?: string, errorsAllowed?: RegExp }} [settings]
 *   errorsAllowed: uncaught page errors that the test expects; options: for launchPersistentContext; args: arguments of
 *   the browser; engine: of IndexedDB, and the test fails if the browser has used the other one
 */
export async function openChromium(t, { profile, errorsAllowed, options = {}, args, engine } = {}) {
  // scripts/test.mjs lists such tests briefly, and then fails.
  if (!CHROMIUM && process.env.TABMQ_SKIPS) t.todo('no browser')
  assert.ok(CHROMIUM, 'install Google Chrome, Chromium or Microsoft Edge')
  if (engine) profile ??= await temporaryProfile(t)
  const shared = profile ? undefined : await acquire({ options, args })
  const context = shared?.context ?? (await launch(profile, { options, args, engine }))
  /** @type {string[]} */
  const errors = []
  context.on('weberror', (error) => errors.push(String(error.error().stack || error.error())))
  context.on('console', (message) => {
    if (message.type() === 'error') t.diagnostic(`console: ${message.text()} ${message.location().url}`)
  })
  defer(t, async () => {
    // A test that has timed out may still be using the browser.
    if (t.signal?.aborted) preventReuse(context)
    await (shared ? shared.release() : context.close())
    if (engine) assert.deepEqual(await enginesOf(profile), [engine], 'the engine of IndexedDB')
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

export const until = untilWith({ timeoutMs: 60_000, pauseMs: 50 })

/**
 * The path for a screenshot that people can look at (test-results/ is not in git).
 * @param {string} name with its extension
 */
export async function resultFile(name) {
  await mkdir(fromRoot('test-results'), { recursive: true })
  return join(fromRoot('test-results'), name)
}
