// JSON files become records whose values have the original text.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { RowReader } from '../../../www/js/formats/rows.js'
import { read, refusal } from './files.mjs'

test('numbers and the order of keys stay as the file has them', async () => {
  const lines = [
    '{"id":9223372036854775807,"amount":0.1000000000000000055511151231257827,"n":1e400,"z":-0,"f":1.0}',
    '{"b":1,"10":2,"2":3,"a":4}',
    '{"a": 1, "a": 2}',
  ]
  assert.deepEqual((await read('a.ndjson', lines.join('\n'))).values, lines)
  assert.deepEqual((await read('a.json', `[${lines.join(', ')}]`)).values, lines)
})

test('an object over several lines becomes one line', async () => {
  const { values } = await read('a.json', '[\n  {\n    "id": 23958446825181076828,\n    "s": "a b\\n, c"\n  }\n]\n')
  assert.deepEqual(values, ['{"id":23958446825181076828,"s":"a b\\n, c"}'])
})

test('a key is that of the top level, also if its name appears elsewhere in the row', async () => {
  const lines = [
    '{"a":"x", "id" : 1.50 }',
    '{"o":{"id":2},"id":1.50}',
    '{"a":"id","id":1.50}',
    '{"id":2,"id":1.50}',
    '{"o":{"id":2},"\\u0069d":1.50}',
  ]
  for (const row of (await read('a.ndjson', lines.join('\n'))).rows) assert.equal(row.textOf('id'), '1.50', row.value)
})

test('a key column gives keys with each digit of the file', async () => {
  const { rows } = await read(
    'a.ndjson',
    '{"id":73314510714175489,"s":"x\\u00eb","o":{"n":1e400},"t":true,"n":null,"__proto__":5}',
  )
  const [row] = rows
  assert.deepEqual(row.columns, ['id', 's', 'o', 't', 'n', '__proto__'])
  assert.deepEqual(
    [...row.columns, 'toString', 'none'].map((column) => row.textOf(column)),
    ['73314510714175489', 'xë', '{"n":1e400}', 'true', null, '5', null, null],
  )
})

test('an object a line is read under each name that JSON has, and a list too', async () => {
  const wanted = ['{"id":"1"}', '{"id":"2"}']
  for (const name of ['a.json', 'a.ndjson', 'a.jsonl']) {
    assert.deepEqual((await read(name, '{"id":"1"}\r\n\n{"id":"2"}')).values, wanted, name)
    assert.deepEqual((await read(name, ' [{"id":"1"}, {"id":"2"}]\n')).values, wanted, name)
  }
})

test('a file cut anywhere gives the rows that the whole file gives', async () => {
  const list = '\ufeff[\n {"a": "]}\\"한", "b": [1, {"c": 2}]}\n,\n{"d": 9223372036854775807}\n]\n'
  const lines = '\ufeff\n{"a": "]}\\"한", "b": [1, {"c": 2}]}\r\n{"d": 9223372036854775807}'
  const wanted = ['{"a": "]}\\"한", "b": [1, {"c": 2}]}', '{"d": 9223372036854775807}']
  for (const text of [list, lines]) {
    for (let sliceBytes = 1; sliceBytes < 100; sliceBytes++)
      assert.deepEqual((await read('a.json', text, { sliceBytes })).values, wanted, `slices of ${sliceBytes} bytes`)
  }
})

test('what is no row is refused with its line', async () => {
  assert.deepEqual(await refusal('a.ndjson', '{"a":1}\n\n{"a":}\n'), ['json', 3])
  assert.deepEqual(await refusal('a.json', '[{"a":1},\n\n{"a":}]'), ['json', 3])
  assert.deepEqual(await refusal('a.json', '[{"a":1}\n,,]'), ['unexpected', 2])
  assert.deepEqual(await refusal('a.json', '{"a":[{}]\n"b":1}'), ['unexpected', 2])
  assert.deepEqual(await refusal('a.json', '{"a":[{}],\n"b":1'), ['openList', 2])
  assert.deepEqual(await refusal('a.json', '[{"a":1}]\n[]'), ['afterList', 2])
  assert.deepEqual(await refusal('a.json', '[{"a":1},\n{"a":2}'), ['openList', 2])
  assert.deepEqual(await refusal('a.json', '[]'), ['noRow', 0])
  assert.deepEqual(await refusal('a.json', ''), ['noRow', 0])
})

test('a file of 86 MB is read to its end, a few rows at a time', { tags: ['more'] }, async () => {
  const line = `${JSON.stringify({ id: 1, text: 'x'.repeat(1000) })}\n`
  const thousand = new Blob([line.repeat(1000)])
  const file = new File(Array(86).fill(thousand), 'large.ndjson')
  assert.ok(file.size > 86_000_000)
  let count = 0
  let most = 0
  for await (const { rows } of new RowReader(file).parts()) {
    count += rows.length
    most = Math.max(most, rows.length)
  }
  assert.equal(count, 86_000)
  assert.ok(most < 5_000, `${most} rows at once`)
})
