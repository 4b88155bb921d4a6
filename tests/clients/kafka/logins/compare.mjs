// Checks that the files NAME.txt have what the programs print with Apache Kafka 4.4: `make compare`. logins.test.mjs
// holds tabmq to the same files. With UPDATE=1 the files are written.
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { startKafkaWithLogins } from '../../../support/kafka/apache.mjs'
import { CONFIG, PROGRAMS, USERS, here } from './programs.mjs'

test('logins at Apache Kafka end as recorded', async (t) => {
  const configs = Object.entries(CONFIG).map((entry) => entry.join('='))
  const listeners = await startKafkaWithLogins(t, { users: USERS, configs })
  assert.ok(listeners, 'Apache Kafka could not be installed')
  for (const [name, print] of Object.entries(PROGRAMS))
    await t.test(name, async () => {
      const printed = await print(listeners)
      if (process.env.UPDATE) await writeFile(here(`${name}.txt`), printed)
      assert.equal(printed, await readFile(here(`${name}.txt`), 'utf8'))
    })
})
