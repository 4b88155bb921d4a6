// Which configs count when the command starts again on its data folder.
import assert from 'node:assert/strict'
import { writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { connectKafka, createCluster } from '../../../../dist/sdk/node.js'
import { tabmq, until } from '../../../support/node.mjs'
import { configsOf } from '../../../support/options.mjs'
import { scratch } from '../../../support/storage/folders.mjs'

test('a line that is removed from a config file stops applying, and kept configs are named', async (t) => {
  const dataDir = scratch(t)
  const path = join(scratch(t), 'configs')
  const file = (text) => (writeFileSync(path, text), ['--config-file', path])
  /** Resolves with the values of three configs, and with those that the warning names. */
  async function start(...flags) {
    const { child, printed, closed } = tabmq(t, '--port', '0', '--profile', 'lab', '--data-dir', dataDir, ...flags)
    const ready = () => /^broker 1 is at (\S+)$[^]*^ready$/m.exec(printed.out)?.[1]
    const kafka = await connectKafka({ brokers: [await until('the cluster is ready', ready, { timeoutMs: 60_000 })] })
    const configs = await configsOf(kafka.admin(), '1', 4)
    await kafka.close()
    child.kill()
    await closed
    const kept = /earlier start: (.*)\. To remove/.exec(printed.err)?.[1]
    return [configs['log.retention.ms'], configs['num.partitions'], configs['broker.rack'], kept]
  }
  // As in a folder of an earlier release, nothing says that this config came from a file.
  await (await createCluster({ dataDir, config: { 'broker.rack': 'north' } })).close()

  const both = file('KAFKA_LOG_RETENTION_MS=1000\nKAFKA_NUM_PARTITIONS=2\n')
  assert.deepEqual(await start(...both, '--config', 'num.partitions=3'), ['1000', '3', 'north', 'broker.rack=north'])
  assert.deepEqual(await start(), ['1000', '3', 'north', 'broker.rack=north, log.retention.ms=1000, num.partitions=3'])
  const none = file('# log.retention.ms=1000\n')
  assert.deepEqual(await start(...none, '--unset-config', 'broker.rack'), [null, '3', null, 'num.partitions=3'])
})

test('a wrong name for --unset-config and a missing variable are reported', async (t) => {
  const refused = tabmq(t, '--unset-config', 'log.retention.ms=-1')
  await until('it is refused', () => /needs one NAME/.test(refused.printed.err))
  assert.deepEqual(await refused.closed, [2, null])

  const path = join(scratch(t), 'compose.yml')
  writeFileSync(
    path,
    'services:\n  kafka:\n    environment:\n      KAFKA_NUM_PARTITIONS: 2\n      KAFKA_LOG_RETENTION_HOURS: ${TABMQ_NOT_SET}\n',
  )
  const { printed, closed } = tabmq(t, '--port', '0', '--config-file', path, '--unset-config', 'log.retension.ms')
  await until('both are reported', () =>
    /TABMQ_NOT_SET is not set[^]*Unknown config name: log.retension.ms/.test(printed.err),
  )
  assert.deepEqual(await closed, [2, null])
})
