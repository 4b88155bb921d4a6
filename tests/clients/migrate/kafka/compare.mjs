// Apps process half of their messages on tabmq, are migrated with the command, and process the other half on Apache
// Kafka: three brokers with logins, ACLs, a topic policy and unusual defaults. SEED chooses other points at which the
// command is killed.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectKafka, migrate } from '../../../../dist/sdk/node.js'
import { defer } from '../../../support/node.mjs'
import { numberFrom } from '../../../support/variables.mjs'
import { JAVA_APPS } from './apps.mjs'
import { KILL_POINTS, Migration } from './migration.mjs'
import { isNamed, permissionsIn } from './permissions.mjs'
import { fromFolder, fromRunningCluster, fromSnapshot } from './scenarios.mjs'
import { openManaged } from './targets.mjs'

const PERMISSIONS = permissionsIn('docs/operate/migrate.md')
/** The docs call `AlterConfigs` on topics optional. */
const REQUIRED = PERMISSIONS.filter(({ topic, allow }) => !(topic && allow[0] === 'AlterConfigs'))

/**
 * @param {string} name
 * @param {(migration: Migration, kafka: Awaited<ReturnType<typeof openManaged>>['kafka'], t:
 *   import('node:test').TestContext) => Promise<void>} check
 * @param {import('./apps.mjs').App[]} [moreApps]
 */
function compare(name, check, moreApps) {
  test(name, { timeout: 900_000 }, async (t) => {
    const target = await openManaged(t)
    if (!target) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
    await target.kafka.grant('queues', ...permissionsIn('docs/operate/journal.md'), {
      topic: 'payments',
      allow: ['Read'],
    })
    await check(await Migration.prepare(t, target, moreApps), target.kafka, t)
  })
}

compare(
  "a data folder moves with the documented ACLs, and Kafka's own consumers continue, too",
  async (migration, kafka, t) => {
    await checkPermissions(migration, kafka, t)
    await kafka.grant('migrator', ...PERMISSIONS)
    await fromFolder(migration)
  },
  JAVA_APPS,
)

compare('a migration of a snapshot that is killed ten times loses and repeats nothing', async (migration, kafka) => {
  await kafka.grant('migrator', ...PERMISSIONS)
  const points = /** @type {(keyof typeof KILL_POINTS)[]} */ (Object.keys(KILL_POINTS))
  await fromSnapshot(migration, points, numberFrom('SEED', 1))
})

compare(
  'a running cluster is migrated through the restart of a broker, and a second run catches up',
  async (migration, kafka) => {
    await kafka.grant('migrator', ...PERMISSIONS)
    await fromRunningCluster(migration)
  },
)

/**
 * The plan names all missing ACLs at once, and each one alone. Nothing is written.
 * @type {Parameters<typeof compare>[1]}
 */
async function checkPermissions(migration, kafka, t) {
  const { shop, target } = migration
  for (const flags of [['--dry-run'], []]) {
    const { status, out, all } = await migration.start(shop.settings.brokers.join(), { flags: ['--json', ...flags] })
      .ended
    assert.equal(status, 3, all)
    const { missingPermissions: named } = JSON.parse(out)
    assert.deepEqual(
      REQUIRED.filter((one) => !named.some((missing) => isNamed(one, missing))),
      [],
    )
    assert.deepEqual(
      named.filter((missing) => !REQUIRED.some((one) => isNamed(one, missing))),
      [],
    )
  }

  const to = await connectKafka(target.settingsOf('migrator'))
  defer(t, () => to.close())
  // Without `AlterConfigs`, the topic `clicks` can't get its LogAppendTime.
  const plan = () => migrate({ from: shop.cluster, to, dryRun: true, allowLoss: true })
  await kafka.grant('migrator', ...REQUIRED)
  const { canRun, conflicts, missingPermissions } = await plan()
  assert.deepEqual({ canRun, conflicts, missingPermissions }, { canRun: true, conflicts: [], missingPermissions: [] })
  // A group's `AlterConfigs` implies its `DescribeConfigs`.
  const samples = REQUIRED.filter(({ topic, group, allow }) =>
    group
      ? !/^(ledger|thumbnails)$/.test(group) && allow[0] !== 'DescribeConfigs'
      : /^(orders|__queues|)$/.test(topic ?? ''),
  )
  for (const permission of samples) {
    await kafka.revoke('migrator', permission)
    const { missingPermissions: named } = await plan()
    // Kafka tells nothing about a resource that the user may not describe, so the plan may name more of the same one.
    const found = named.find((missing) => isNamed(permission, missing))
    const isAlone = found && named.every((missing) => isNamed({ ...permission, allow: [missing.operation] }, missing))
    assert.ok(isAlone, `without ${JSON.stringify(permission)}, the plan names ${JSON.stringify(named)}`)
    await kafka.grant('migrator', permission)
  }
  assert.deepEqual(await migration.targetState(), {})
}
