// Under `trunk serve`, builds the other parts once the page is served. trunk-hook.mjs starts it in the background, with
// the process ids of Trunk and of itself. It ends with Trunk, or at the next hook.
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { TARGET } from './lib/env.mjs'
import { followWithDocs, followWithParts } from './lib/follow.mjs'
import { main } from './lib/processes.mjs'

const POLL_MS = 100
const [trunk, hook] = process.argv.slice(2)
const { TRUNK_STAGING_DIR: stage = '', TRUNK_DIST_DIR: site = '' } = process.env
const abort = new AbortController()

await main(async () => {
  setInterval(() => readFileSync(join(TARGET, 'trunk-hook.pid'), 'utf8') === hook || abort.abort(), POLL_MS).unref()
  // Trunk moves the staged files into the site after the hook.
  const isStaged = () => ['sdk', 'profile.txt'].some((name) => existsSync(join(stage, name)))
  while (isStaged() && !abort.signal.aborted) await pause(POLL_MS)
  await followWithParts(site, abort.signal)
  await followWithDocs(site, abort.signal)
}, Number(trunk))
