// Apps process half of their messages on one tabmq, are migrated with the command, and process the other half on
// another.
import { test } from 'node:test'
import { Migration } from './migration.mjs'
import { fromFolder, fromRunningCluster, fromSnapshot } from './scenarios.mjs'
import { openTabmq } from './targets.mjs'

const LIMIT = { timeout: 300_000 }
/** @param {import('node:test').TestContext} t */
const prepare = async (t) => Migration.prepare(t, await openTabmq(t))

test('apps continue exactly where they were after their data folder is migrated', LIMIT, async (t) => {
  await fromFolder(await prepare(t))
})

test('a migration of a snapshot that is killed three times loses and repeats nothing', LIMIT, async (t) => {
  await fromSnapshot(await prepare(t), ['copying small batches', 'copying the journal', 'setting offsets'], 1)
})

test('a running cluster is migrated through a restart of the target, and a second run catches up', LIMIT, async (t) => {
  await fromRunningCluster(await prepare(t))
})
