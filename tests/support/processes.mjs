// The processes of the browsers that this test has started, for tests that freeze or kill them.
import { execFileSync } from 'node:child_process'
import { readFileSync } from 'node:fs'

/** @typedef {import('playwright-core').Page} Page */

/** The process of a page: the renderer that uses CPU time while the page works. @param {Page} page */
export async function rendererOf(page) {
  const ticks = (pid) => {
    const [user, system] = readFileSync(`/proc/${pid}/stat`, 'utf8').split(') ')[1].split(' ').slice(11, 13)
    return Number(user) + Number(system)
  }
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
  const lines = execFileSync('ps', ['-eww', '-o', 'pid=,ppid=,args='], { encoding: 'utf8' })
    .trim()
    .split('\n')
    .map((line) => line.trim().split(/\s+/))
  const parents = new Map(lines.map(([pid, parent]) => [pid, parent]))
  const isOurs = (pid) => pid !== undefined && (pid === String(process.pid) || isOurs(parents.get(pid)))
  return lines.filter(([pid, , ...args]) => args.includes(argument) && isOurs(pid)).map(([pid]) => Number(pid))
}
