// Each kind of file of a data folder is deleted, truncated, and gets a flipped bit.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import * as tabmq from '../../../../dist/sdk/node.js'
import { assertOnlyDamageIsLost, casesOf, optionsOf } from '../../../support/storage/damage-table.mjs'
import { open } from '../../../support/node.mjs'
import { fill, nameOf, salvaged, served } from '../../../support/pages/cluster/damage.js'
import { contentsOf, scratch, valuesOf } from '../../../support/storage/folders.mjs'

/** The end of each kind's name, and a text in it. */
const KINDS = {
  'a closed segment': ['.log', nameOf('rolled', 5)],
  'the index': ['index', ''],
  'an active segment': ['.log', nameOf('small', 0)],
  'the metadata log': ['.log', 'segment.bytes'],
  "the groups' offsets": ['.log', 'the-readers'],
  'the catalog': ['tabmq.json', ''],
  'the reserve': ['reserve', ''],
}

/**
 * @param {import('node:test').TestContext} t
 * @param {number} brokers
 */
async function filled(t, brokers) {
  const dataDir = scratch(t)
  const cluster = await open(t, { ...optionsOf(brokers), dataDir })
  await fill(cluster)
  await cluster.close()
  return dataDir
}

for (const brokers of [1, 3])
  test(
    `damage to a file costs ${brokers === 1 ? 'one broker only its damaged batches' : 'three brokers nothing'}`,
    { tags: brokers === 1 ? [] : ['more'] },
    async (t) => {
      const whole = await filled(t, brokers)
      for (const { kind, how, broker, damage } of casesOf(Object.keys(KINDS), brokers))
        await t.test(`${kind}, ${how}`, { timeout: 120_000 }, async (t) => {
          const dataDir = scratch(t)
          const [ending, text] = KINDS[kind]
          const warnings = []
          t.mock.method(console, 'warn', (warning) => warnings.push(warning))
          fs.cpSync(whole, dataDir, { recursive: true })
          const isOurs = (name) => name === 'tabmq.json' || name.startsWith(`broker-${broker}`)
          const [name, before] = contentsOf(dataDir).find(
            ([name, bytes]) => isOurs(name) && name.endsWith(ending) && bytes.includes(text),
          )
          const after = damage(before)
          if (after) fs.writeFileSync(join(dataDir, name), after)
          else fs.rmSync(join(dataDir, name))
          const damaged = contentsOf(dataDir)
          const found = await served(tabmq, { dataDir })
          if (found.refusal) {
            assert.ok(brokers === 1 || kind === 'the catalog', found.refusal)
            assert.deepEqual(contentsOf(dataDir), damaged)
          }
          await assertOnlyDamageIsLost({
            brokers,
            before,
            after,
            found,
            warnings,
            salvaged: () => salvaged(tabmq, { dataDir }),
          })
        })
    },
  )

test("a folder without its only broker's files is refused, and a file that is not the broker's is set aside", async (t) => {
  const dataDir = await filled(t, 1)
  const warn = t.mock.method(console, 'warn', () => {})
  const broker = join(dataDir, 'broker-1')
  const away = join(scratch(t), 'away')
  fs.renameSync(broker, away)
  await assert.rejects(tabmq.createCluster({ dataDir }), {
    name: 'TabmqStartError',
    message: /lost the files of broker-1/,
  })
  assert.deepEqual(fs.readdirSync(dataDir), ['tabmq.json'])

  fs.renameSync(away, broker)
  fs.writeFileSync(join(broker, '0000000900.log'), 'the file of another program')
  assert.equal((await valuesOf(await open(t, { ...optionsOf(1), dataDir }), 'small')).length, 16)
  assert.equal(fs.readFileSync(join(broker, '0000000900.log.1.aside'), 'utf8'), 'the file of another program')
  assert.match(String(warn.mock.calls[0].arguments), /file number 900, which is set aside/)
})
