// Builds the site in Trunk's staging folder (Trunk.toml).
import { spawn, spawnSync } from 'node:child_process'
import { mkdir, readFile, writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { Failure, IS_WINDOWS, ROOT, TARGET } from './lib/env.mjs'
import { buildForChanges, buildPart, giveUp } from './lib/follow.mjs'
import { main, run } from './lib/processes.mjs'

const { TRUNK_STAGING_DIR: stage, TRUNK_DIST_DIR: site = '', TRUNK_PROFILE } = process.env

/**
 * Trunk serves nothing before its hooks have ended, so the other parts are built by a process that outlives this one.
 */
function follow() {
  const args = ['scripts/trunk-follow.mjs', String(process.ppid), String(process.pid)]
  const options = /** @type {const} */ ({ cwd: ROOT, stdio: 'inherit' })
  // On Windows, Node ends its own children when it exits, and a detached one has no terminal.
  if (IS_WINDOWS) spawnSync('cmd.exe', ['/d', '/c', 'start', '/b', 'node', ...args], options)
  else spawn(process.execPath, args, options).unref()
}

await main(async () => {
  if (!stage) throw new Failure('only Trunk runs this script')
  const profile = TRUNK_PROFILE === 'release' ? 'release' : 'quick'
  // Ends the builds that follow the last hook.
  await mkdir(TARGET, { recursive: true })
  await writeFile(join(TARGET, 'trunk-hook.pid'), String(process.pid))
  const index = join(stage, 'index.html')
  const page = await readFile(index, 'utf8')
  // `trunk serve` adds a script to the body, which reloads the page.
  const isServed = page.includes('.well-known/trunk/ws')

  if (profile === 'release' || !isServed) await run(['node', 'scripts/build.mjs', profile, stage])
  else {
    buildForChanges()
    if (!(await buildPart(stage, 'page'))) {
      // Trunk goes on serving the last page, which may be waiting for a part.
      giveUp(site)
      throw new Failure()
    }
    follow()
  }
  if (!isServed) return
  const built = await readFile(index, 'utf8')
  await writeFile(index, built.slice(0, built.indexOf('</head>')) + page.slice(page.indexOf('</head>')))
}, process.ppid)
