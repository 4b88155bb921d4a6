// Dates follow the wall clock, and timeouts do not.
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'

const here = (name) => fileURLToPath(new URL(name, import.meta.url))
const env = { ...process.env, NODE_OPTIONS: `--require ${JSON.stringify(here('wall-clock.cjs'))}` }
async function run(app, ...given) {
  await promisify(execFile)(process.execPath, [here(app), ...given], { env, timeout: 180_000 })
}

test('after 8 days of sleep, records, retention and delays follow the date, and nobody is fenced', () =>
  run('app.mjs', '192'))
test('a clock that is set back by 8 hours stalls and expires nothing', () => run('app.mjs', '-8'))
test('queues survive a restart after the clock is set back, and TTLs follow the date', { tags: ['more'] }, () =>
  run('queues.mjs'),
)
