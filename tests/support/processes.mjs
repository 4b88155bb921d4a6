// The processes of the browsers that this test has started, for tests that freeze or kill them.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** @typedef {import('playwright-core').Page} Page */

/** The CPU time that a process has used, in hundredths of a second. @param {number} pid @returns {number} */
function ticks(pid) {
  // Linux's ps prints only whole seconds.
  if (process.platform === 'linux') {
    const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 13)
    return Number(user) + Number(system)
  }
  // macOS has no /proc. Its ps prints minutes and seconds, such as 1:02.35.
  const time = execFileSync('ps', ['-o', 'time=', '-p', String(pid)], { encoding: 'utf8' })
  return 100 * time.split(':').reduce((sum, part) => 60 * sum + Number(part), 0)
}

/** The process of a page: the renderer that uses CPU time while the page works. @param {Page} page */
export async function rendererOf(page) {
  const before = new Map(ownProcesses('--type=renderer').map((pid) => [pid, ticks(pid)]))
  await page.evaluate(() => {
    const end = performance.now() + 1500
    while (performance.now() < end);
  })
  const worked = [...before].map(([pid, then]) => ({ pid, ticks: ticks(pid) - then }))
  return worked.toSorted((a, b) => b.ticks - a.ticks)[0].pid
}

/** The descendants of this process that have an argument. @param {string} argument */
export function ownProcesses(argument) {
  const lines = execFileSync('ps', ['-Aww', '-o', 'pid=', '-o', 'ppid=', '-o', 'args='], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
  const parents = new Map(lines.map(([pid, parent]) => [pid, parent]))
  const isOurs = (pid) => pid !== undefined && (pid === String(process.pid) || isOurs(parents.get(pid)))
  return lines.filter(([pid, , ...args]) => args.includes(argument) && isOurs(pid)).map(([pid]) => Number(pid))
}
