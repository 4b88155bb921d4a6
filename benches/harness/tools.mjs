// Finds the repository's files and the installed tools.
import { execFileSync } from 'node:child_process'
import { fileURLToPath } from 'node:url'
import { findBrowsers } from '../../scripts/lib/browsers.mjs'

/** @param {string} path from the root of the repository */
export const fromRoot = (path) => fileURLToPath(new URL(`../../${path}`, import.meta.url))

/**
 * Runs a script with the variables of scripts/unix/env.sh, and returns what it has printed. Its stderr is passed on.
 * @param {string} script for bash, in the root of the repository
 */
export const shell = (script) =>
  execFileSync('bash', ['-c', `. scripts/unix/env.sh; ${script}`], {
    cwd: fromRoot(''),
    stdio: ['ignore', 'pipe', 'inherit'],
    encoding: 'utf8',
  }).trim()

/** @param {string} program */
export const isInstalled = (program) => shell(`command -v ${program} || true`) !== ''

/** Empty if there is none. */
export const chromiumPath = () => findBrowsers().CHROMIUM

/** Such as "Chromium 156". Empty if there is none. */
export function chromiumVersion() {
  const path = chromiumPath()
  return path && execFileSync(path, ['--version', '--no-sandbox'], { encoding: 'utf8', stdio: 'pipe' }).split('.')[0]
}
