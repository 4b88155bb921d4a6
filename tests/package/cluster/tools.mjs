import { openChromium, startSite } from '../../support/browser.mjs'

/**
 * Starts a site and Chromium, and opens an empty page of the site.
 * @param {import('node:test').TestContext} t
 * @param {Parameters<typeof openChromium>[1]} [settings]
 */
export async function openBlank(t, settings = {}, open = openChromium) {
  const site = await startSite(t)
  const browser = await open(t, settings)
  return { site, browser, page: await browser.open(`${site.url}/pages/blank.html`) }
}
