// The ways to migrate the shop. migrate.test.mjs runs them against tabmq, and compare.mjs against Apache Kafka.
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { until } from '../../../support/node.mjs'
import { contentsOf } from './migration.mjs'

/** @typedef {import('./migration.mjs').Migration} Migration */

/**
 * The cluster stops in the middle of a transaction. Its folder stays as it is, and a late rerun is refused.
 * @param {Migration} migration
 */
export async function fromFolder(migration) {
  const { shop } = migration
  await shop.beginPayment()
  await shop.cluster.close()
  const files = await contentsOf(shop.dataDir)

  await migration.run(shop.dataDir)
  await migration.checkTopics()
  await migration.processRest()

  const used = await migration.targetState()
  assert.equal((await migration.start(shop.dataDir).ended).status, 3)
  assert.deepEqual(await migration.targetState(), used)
  assert.deepEqual(await contentsOf(shop.dataDir), files)
}

/**
 * The command is killed at each of the points, and then runs to its end.
 * @param {Migration} migration
 * @param {Parameters<Migration['kill']>[1]} points
 * @param {number} seed
 */
export async function fromSnapshot(migration, points, seed) {
  const { shop } = migration
  await shop.beginPayment()
  const file = join(shop.folder, 'shop.zip')
  await writeFile(file, await shop.cluster.snapshot())
  await shop.cluster.close()

  await migration.kill(file, points, seed)
  await migration.run(file)
  await migration.checkTopics()
  await migration.processRest()
}

/**
 * A first run loses a broker of the target. The apps go on working, and a second run catches up, once an open
 * transaction has ended.
 * @param {Migration} migration
 */
export async function fromRunningCluster(migration) {
  const { shop } = migration
  const source = shop.settings.brokers.join()
  await migration.runThroughRestart(source)

  await shop.sell('second')
  await migration.processHalf()
  const abort = await shop.beginPayment()
  const command = migration.start(source)
  await until(
    () => `the command waits for the transaction: ${command.printed.out}${command.printed.err}`,
    () => /open transaction/.test(command.printed.err) || command.child.exitCode !== null,
  )
  await abort()
  await command.succeeded()
  await shop.cluster.close()

  await migration.checkTopics()
  await migration.processRest()
}
