import { execFileSync } from 'node:child_process'
import { fromRoot } from './root.mjs'

const NAMES = ['CHROMIUM', 'CHROMEDRIVER', 'HEADLESS_SHELL', 'FIREFOX', 'GECKODRIVER', 'WEBKIT_DRIVER', 'MINIBROWSER']

/**
 * The paths of the browsers and their drivers, as found by scripts/env.sh; '' if there is none. Child processes inherit the
 * result, so that a run of many files searches once.
 * @returns {Record<string, string>}
 */
export function findBrowsers() {
  const script = `. scripts/env.sh; find_browsers; printf '%s\\n' ${NAMES.map((name) => `"$${name}"`).join(' ')}`
  process.env.TABMQ_BROWSERS ??= execFileSync('bash', ['-c', script], { cwd: fromRoot(''), encoding: 'utf8' })
  const paths = process.env.TABMQ_BROWSERS.split('\n')
  return Object.fromEntries(NAMES.map((name, at) => [name, paths[at]]))
}
