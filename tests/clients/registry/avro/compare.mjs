// Compares the registry's Avro with Apache Avro's Java library, on seeded random schemas and data.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { BRIEFLY, jarsOf, lacksJava } from '../../../support/queues/activemq.mjs'
import { fromRoot } from '../../../support/root.mjs'
import { schemaFormat, unlessRefused } from '../../../support/registry/schema-format.mjs'
import { randomPair } from '../../../support/registry/avro-pairs.mjs'

const { parse, problems, ids } = schemaFormat('AVRO')
const here = (file) => fromRoot(`tests/clients/registry/avro/${file}`)

test('Avro agrees with Java', { skip: lacksJava(), timeout: 600_000 }, async (t) => {
  const pairs = Array.from({ length: 5000 }, (_, seed) => randomPair(seed))
  const lines = pairs.map((pair) => pair.map((schema) => JSON.stringify(schema)).join('\t'))
  const args = [...BRIEFLY, '-Dfile.encoding=UTF-8', '-cp', await jarsOf('avro', here('pom.xml')), here('Judge.java')]
  const output = execFileSync('java', args, { input: lines.join('\n'), maxBuffer: 2 ** 28, timeout: 300_000 })
  const answers = output.toString().split('\n')
  const all = pairs.map((pair, seed) => ({ pair, line: lines[seed], ...JSON.parse(answers[seed]) }))
  const valid = all.filter(({ invalid }) => !invalid)

  await t.test('on which schemas are valid', () => {
    for (const { pair, line, invalid } of all) {
      // Inside a namespace, Java finds a type that has none, unless it is an enclosing record. tabmq finds that too.
      if (/Undefined schema: (org|com\.shop)\./.test(invalid)) continue
      assert.equal(
        pair.every((schema) => unlessRefused(() => parse(schema))),
        !invalid,
        `${invalid}: ${line}`,
      )
    }
  })

  await t.test('on compatibility', () => {
    for (const {
      pair: [first, second],
      line,
      verdicts,
    } of valid)
      assert.deepEqual([!problems(first, second), !problems(second, first)], verdicts, line)
    const changed = valid.filter(({ line }) => new Set(line.split('\t')).size > 1).flatMap(({ verdicts }) => verdicts)
    const compatible = changed.filter(Boolean).length
    t.diagnostic(`${valid.length} valid pairs; ${compatible} of ${changed.length} changes are compatible`)
    assert.ok(compatible > 1000 && changed.length - compatible > 1000)
  })

  await t.test('on data, in binary and in JSON', () => {
    for (const { pair, line, binary, blocks, json } of valid) {
      const schema = parse(pair[0])
      const decoded = [binary, blocks].map((bytes) => schema.decodeBare(Buffer.from(bytes, 'base64')))
      // Java prints the bytes of some decimals as text, which could be meant as another number.
      const isRefused = !unlessRefused(() => schema.encode(json))
      if (isRefused) assert.throws(() => schema.encode(json), /without quotes/)
      for (const text of isRefused ? decoded : [json, ...decoded])
        assert.equal(Buffer.from(schema.encode(text)).toString('base64'), binary, `${text} of ${line}`)
    }
  })

  await t.test('that a schema is the same after Java has printed it', () => {
    for (const { pair, line, printed } of valid)
      assert.deepEqual(ids(JSON.stringify(pair[0]), printed), [1, 1], `${printed}\n${line}`)
  })
})
