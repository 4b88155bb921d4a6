// For tests in which replication plays no part: one broker takes less processor time than three.

/**
 * A browser for `openPage`, whose first cluster has one broker.
 * @param {{ context: import('playwright-core').BrowserContext }} browser
 */
export const withOneBroker = ({ context }) => ({
  /** @param {string} url */
  async open(url) {
    const page = await context.newPage()
    // A script for the whole context would keep the next test from reusing the browser.
    await page.addInitScript(() => {
      if (location.protocol === 'http:')
        localStorage['tabmq.clusters'] ??= JSON.stringify({ playground: { brokers: 1, profile: 'lab' } })
    })
    await page.goto(url)
    return page
  },
})
