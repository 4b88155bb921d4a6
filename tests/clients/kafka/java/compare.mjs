// Checks that Apache Kafka still gives the recorded answers with which tests/native compares tabmq.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { startKafka } from '../../../support/kafka/apache.mjs'
import { fromRoot } from '../../../support/root.mjs'

const run = promisify(execFile)
const THREE = {
  brokers: 3,
  configs: [
    ...['offsets.topic', 'transaction.state.log', 'share.coordinator.state.topic'].flatMap((topic) => [
      `${topic}.num.partitions=4`,
      `${topic}.replication.factor=3`,
    ]),
    'group.consumer.min.heartbeat.interval.ms=100',
    'group.consumer.heartbeat.interval.ms=200',
    'group.share.min.heartbeat.interval.ms=100',
    'group.share.heartbeat.interval.ms=200',
    'group.share.min.record.lock.duration.ms=1000',
    // tabmq aborts a transaction as soon as its time is over.
    'transaction.abort.timed.out.transaction.cleanup.interval.ms=200',
  ],
}

for (const [name, cluster] of Object.entries({
  kafka_gives_the_error_codes_of_the_table: {},
  kafkas_own_brokers_lead_to_the_session: THREE,
  kafkas_own_brokers_write_the_files: THREE,
}))
  test(name, { timeout: 1_800_000 }, async (t) => {
    const KAFKA = await startKafka(t, cluster)
    if (!KAFKA) return t.skip('Apache Kafka needs a JDK, Maven and its registry')
    const how = { cwd: fromRoot(''), env: { ...process.env, KAFKA }, signal: t.signal }
    const { stdout } = await run('cargo', ['test', '--quiet', '--test', 'native', '--', '--ignored', name], how)
    assert.match(stdout, / 1 passed/)
    assert.equal((await run('git', ['diff', 'tests/clients/kafka/java/*.txt'], how)).stdout, '')
  })
