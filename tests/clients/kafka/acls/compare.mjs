// Checks that the files in answers/ have what Apache Kafka 4.4 answers restricted users: `make compare`. acls.test.mjs
// holds tabmq to the same files. With UPDATE=1 the files are written. Whole requests and responses, with their error
// messages, are kept in test-results/.
import assert from 'node:assert/strict'
import { writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { startKafkaWithLogins } from '../../../support/kafka/apache.mjs'
import { resultFile } from '../../../support/browser.mjs'
import { mismatches, record, recorded } from './recorded.mjs'
import { SETUPS, play } from './setups.mjs'
import { USERS } from './stage.mjs'

for (const [title, setup] of Object.entries(SETUPS))
  test(`Apache Kafka answers restricted users as recorded, in the setup "${title}"`, async (t) => {
    const configs = Object.entries(setup.config).map((entry) => entry.join('='))
    const listeners = await startKafkaWithLogins(t, { users: USERS, brokerUser: 'admin', configs })
    assert.ok(listeners, 'Apache Kafka could not be installed')
    await play(t, setup, listeners, async (name, answers) => {
      await writeFile(await resultFile(`acls-${name}.jsonl`), answers.map((one) => JSON.stringify(one)).join('\n'))
      if (process.env.UPDATE) await record(name, answers)
      assert.equal(mismatches(await recorded(name), answers).join('\n'), '')
    })
  })
