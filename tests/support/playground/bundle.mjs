// What is in the page's chunks, whose names do not say it.
import { readFileSync } from 'node:fs'
import { fromRoot } from '../root.mjs'

/**
 * The path of each URL, and those of the sources that are bundled in it (`/www/js/app.js`).
 * @param {string[]} urls
 */
export function withSources(urls) {
  /** @type {import('../../../scripts/bundle-page.mjs').Bundle} */
  const bundle = JSON.parse(readFileSync(fromRoot('dist/bundle.json'), 'utf8'))
  return urls.flatMap((url) => {
    const { pathname } = new URL(url)
    return [pathname, ...(bundle[pathname.slice(1)]?.sources ?? []).map((source) => `/${source}`)]
  })
}
