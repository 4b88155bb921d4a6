// Notices that npx has ended. It starts a command in a shell, passes signals to that shell only, and SIGKILL to nobody.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'
import { isRunning } from '../folder/lock.js'

/** The time between two polls, in ms. */
const POLL_MS = 500

/**
 * The name and the parent of a process; null if the system does not tell.
 * @param {number} pid
 */
function describe(pid) {
  try {
    if (process.platform === 'linux') {
      const [, name, parent] = /\((.*)\) \S (\d+)/s.exec(readFileSync(`/proc/${pid}/stat`, 'utf8')) ?? []
      return { name, parent }
    }
    const line = execFileSync('ps', ['-o', 'ppid=,comm=', '-p', String(pid)], { encoding: 'utf8', stdio: 'pipe' })
    const [, parent, name] = /(\d+) +(.*)/.exec(line) ?? []
    return { name, parent }
  } catch {
    return null
  }
}

/**
 * Calls `end` when the npx that has started this process is gone.
 * @param {() => void} end
 */
export function watchNpx(end) {
  if (process.env.npm_command === 'exec') watchNpm(end)
}

/**
 * Calls `end` when this process's parent is gone, or the parent of its shell.
 * @param {() => void} end
 */
export function watchNpm(end) {
  const parent = process.ppid
  // Windows ends the shell together with npx, but gives an orphan no new parent.
  if (process.platform === 'win32') return void setInterval(() => isRunning(parent) || end(), POLL_MS).unref()
  const parentAtStart = describe(parent)
  // Some shells replace themselves by the command. Then the parent is npx, whose own parent may end.
  const isShell = /(^|\/)[a-z]{0,2}sh$/.test(parentAtStart?.name ?? '')
  const isOrphan = () => isShell && (describe(parent) ?? parentAtStart)?.parent !== parentAtStart?.parent
  setInterval(() => (process.ppid !== parent || isOrphan()) && end(), POLL_MS).unref()
}
