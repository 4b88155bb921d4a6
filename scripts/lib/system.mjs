// Installs programs from the system's packages where it may, and otherwise says how.
import { existsSync, readFileSync } from 'node:fs'
import { Failure, find, say } from './env.mjs'
import { locked } from './files.mjs'
import { runQuietly } from './processes.mjs'

/**
 * @typedef {object} Package
 * @property {string} name for the user
 * @property {() => unknown} isInstalled
 * @property {string} apt
 * @property {string} [snap] for Ubuntu, which has its browsers only as snaps, each with its driver
 * @property {string} [brew]
 */

export const IS_ROOT = process.getuid?.() === 0
const release = existsSync('/etc/os-release') ? readFileSync('/etc/os-release', 'utf8') : ''
export const DISTRIBUTION = /^ID=(.*)/m.exec(release)?.[1]

/**
 * The shell command that installs these, or '' if this system has none.
 * @param {Package[]} packages
 */
function commandFor(packages) {
  if (process.platform === 'darwin') {
    const names = packages.map(({ brew }) => brew)
    return find('brew') && names.every(Boolean) ? `brew install ${names.join(' ')}` : ''
  }
  if (!find('apt-get')) return ''
  const isSnap = (/** @type {Package} */ { snap }) => snap && DISTRIBUTION === 'ubuntu'
  const debs = packages.filter((each) => !isSnap(each)).map(({ apt }) => apt)
  const snaps = packages.filter(isSnap).map(({ snap }) => `snap install ${snap}`)
  const apt = ['apt-get update -qq', `apt-get install -qqy --no-install-recommends ${debs.join(' ')}`]
  return [...(debs.length > 0 ? apt : []), ...new Set(snaps)].join(' && ')
}

/** @param {Package[]} packages */
export async function systemPackages(...packages) {
  const missing = () => packages.filter(({ isInstalled }) => !isInstalled())
  if (missing().length === 0) return
  await locked("the system's package manager", async () => {
    const names = missing()
      .map(({ name }) => name)
      .join(', ')
    if (!names) return
    const command = commandFor(missing())
    if (!command) throw new Failure(`install ${names}, then run the same command again`)
    if (!IS_ROOT && process.platform !== 'darwin')
      throw new Failure(`install ${names}, then run the same command again: sudo sh -c '${command}'`)
    const what = `installing ${names}`
    say(`${what} (about 2 min)`)
    await runQuietly(['sh', '-c', command], { what, env: { DEBIAN_FRONTEND: 'noninteractive' } })
    if (missing().length > 0) throw new Failure(`${missing()[0].name} is still missing after: ${command}`)
  })
}
