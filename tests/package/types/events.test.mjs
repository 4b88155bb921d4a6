// The types of the brokers' events, and the list of the frequent ones, are generated from src/base/event.rs.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { SOURCE, generate } from '../../../scripts/event-types.mjs'

const source = await readFile(SOURCE, 'utf8')
/**
 * All that is generated if the enum has one more variant.
 * @param {...string} lines
 */
const withVariant = async (...lines) => {
  const head = 'pub enum ClusterEvent {\n'
  return Object.values(await generate(source.replace(head, `${head}    ${lines.join('\n    ')}\n`))).join('')
}

test('each event of a broker has its type in the package, and the Lab knows the frequent ones', async () => {
  for (const [path, text] of Object.entries(await generate(source)))
    assert.equal(await readFile(path, 'utf8'), text, `${path} is outdated: run node scripts/event-types.mjs`)
})

test('a new event gets its type, with its doc comments', async () => {
  const generated = await withVariant(
    '/// Follows `LogCompacted`.',
    'LogMoved {',
    '/// `None`: as `bytes_cut`.',
    'old_ends: Option<Vec<(Offset, bool)>>,',
    '/// `here` or `there`.',
    "place: &'static str,",
    '},',
  )
  const expected = [
    '/** Follows `logCompacted`. */',
    'logMoved: {',
    '  /** Absent: as `bytesCut`. */',
    '  oldEnds?: [number, boolean][]',
    '  /** `here` or `there`. */',
    "  place: 'here' | 'there'",
    '}',
  ]
  assert.ok(generated.includes(expected.join('\n  ')))
})

test('no event has a field that the host adds', async () => {
  for (const name of ['type', 'at', 'broker', 'frequent'])
    await assert.rejects(withVariant('Odd {', `${name}: u32,`, '},'), new RegExp(`Rename the field \`${name}\` of Odd`))
})

test('an event that the generator would get wrong is refused', async () => {
  await assert.rejects(withVariant('Odd {', 'id: Uuid,', '},'), /no `struct Uuid`/)
  await assert.rejects(withVariant('Odd {', "role: &'static str,", '},'), /List the values of `role`/)
  await assert.rejects(withVariant('#[serde(skip)]', 'Odd,'), /this line: #\[serde\(skip\)\]/)
  await assert.rejects(withVariant('/// Frequent.', 'Odd,'), /doc comment of Odd/)
})
