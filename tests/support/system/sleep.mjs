// Lets the computer of a page sleep.

/** Runs in a page and in its workers. `Date` goes on during sleep, and `performance.now()` stands still. */
function followSleep(slept) {
  const { now } = Date
  Object.defineProperty(performance, 'timeOrigin', { value: performance.timeOrigin + slept })
  Date.now = () => now() + slept
  // Only in the page does this count as a test runner's fake.
  if (!globalThis.document) Object.assign(globalThis, { Date: class extends Date {} })
  globalThis.sleepFor = (ms) => void (slept += ms)
}

function inPageAndWorkers(script) {
  globalThis.eval(script)
  globalThis.Blob = class extends Blob {
    constructor(parts, options) {
      super(options?.type === 'text/javascript' ? [script, ...parts] : parts, options)
    }
  }
}

/**
 * A tab that is opened after the computer has slept for so many ms.
 * @param {import('playwright-core').BrowserContext} context
 * @param {string} url
 */
export async function openAfterSleep(context, url, slept = 0) {
  const page = await context.newPage()
  await page.addInitScript(inPageAndWorkers, `(${followSleep})(${slept});\n`)
  await page.goto(url)
  return page
}

/**
 * A computer's threads wake together. Here the brokers go first, so that no record comes from their future.
 * @param {import('playwright-core').Page} page
 * @param {number} ms
 */
export async function sleep(page, ms) {
  // Workers are listed in the order of their start.
  for (const worker of page.workers()) await worker.evaluate((ms) => globalThis.sleepFor(ms), ms)
  await page.evaluate((ms) => globalThis.sleepFor(ms), ms)
}
