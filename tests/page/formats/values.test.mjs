// The page shows and compares numbers in records with all their digits.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { readTime } from '../../../www/js/formats/time.js'
import { forms, shown } from '../../../www/js/views/messages/bytes.js'
import { compile } from '../../../www/js/views/messages/filter.js'

const utf8 = new TextEncoder()
/**
 * @param {string} value
 * @param {any} [more]
 */
const row = (value, more) => ({
  partition: 0,
  offset: 0,
  timestamp: 0,
  key: null,
  value: utf8.encode(value),
  headers: {},
  ...more,
})

test('a record as JSON has its own numbers, in its own order', () => {
  const json = '{"id":73314510714175489,"u":23958446825181076828,"e":1e400,"b":1.0,"2":[],"1":{"s":"\\ud55c \\"x"}}'
  assert.equal(
    shown(utf8.encode(json), 'json'),
    [
      '{',
      '  "id": 73314510714175489,',
      '  "u": 23958446825181076828,',
      '  "e": 1e400,',
      '  "b": 1.0,',
      '  "2": [],',
      '  "1": {',
      '    "s": "한 \\"x"',
      '  }',
      '}',
    ].join('\n'),
  )
  for (const value of [
    '[]',
    '{}',
    '[[],{}]',
    '[1,[2,{"a":[null,true]}],"x,y:[{"]',
    ' { "a" : "\\\\" , "b" : [ 1 , 2 ] } ',
  ])
    assert.equal(shown(utf8.encode(value), 'json'), JSON.stringify(JSON.parse(value), null, 2))
})

test('of a large value the beginning is shown, whatever its form, and copied is all of it', () => {
  const json = JSON.stringify(Array.from({ length: 20000 }, (_, i) => ({ i, s: '한글"' })))
  const bytes = utf8.encode(json)
  assert.deepEqual(forms(bytes), ['json', 'text', 'hex'])
  for (let bytesMax = 1000; bytesMax < 1060; bytesMax++) {
    const text = shown(bytes, 'text', bytesMax)
    assert.ok(json.startsWith(text) && utf8.encode(text).length > bytesMax - 4)
    const laid = shown(bytes, 'json', bytesMax)
    assert.equal(laid.replace(/\s/g, ''), text)
  }
  assert.ok(shown(bytes, 'json').length < 200_000)
  assert.equal(shown(bytes, 'json', Infinity), JSON.stringify(JSON.parse(json), null, 2))
  // Even a deeply nested value gives a text that a page can show.
  assert.ok(shown(utf8.encode('['.repeat(60000) + ']'.repeat(60000)), 'json').length < 10_000_000)
})

test('a filter tells numbers apart by their last digit', () => {
  const record = row(
    '{"id":73314510714175489,"neg":-9223372036854775808,"pi":3.14159265358979323846,"huge":1e400,"text":"73314510714175489","list":[{"id":18446744073709551615}],"one":1.0,"small":7}',
  )
  for (const [source, wanted] of /** @type {[string, boolean][]} */ ([
    ['value.id = 73314510714175489', true],
    ['value.id = 73314510714175488', false],
    ['value.id != 73314510714175490', true],
    ['value.id > 73314510714175488', true],
    ['value.id >= 73314510714175490', false],
    ['value.id < 73314510714175490', true],
    ["value.id = '73314510714175489'", true],
    ["value.id contains '489'", true],
    ['value.text = 73314510714175489', true],
    ['value.text = 73314510714175488', false],
    ['value.neg = -9223372036854775808', true],
    ['value.neg < -9223372036854775807', true],
    ['value.pi > 3.14159265358979323845', true],
    ['value.pi = 3.14159265358979323847', false],
    ['value.huge > 1e399', true],
    ['value.huge = 1e401', false],
    ['value.huge exists', true],
    ['value.list[0].id = 18446744073709551615', true],
    ['value.list[0].id = 18446744073709551616', false],
    ["value.list contains '18446744073709551615'", true],
    ['value.one = 1', true],
    ['value.small < 73314510714175489', true],
    ['value.small = 7.000', true],
  ]))
    assert.equal(compile(source)(record), wanted, source)
  assert.equal(compile('key = 73314510714175488')(row('{}', { key: utf8.encode('73314510714175489') })), false)
})

test('numbers with few digits are compared as before, and what is no number is none', () => {
  const record = row('{"a":0.1,"b":"0x10","c":"","d":"1e3","e":-0}')
  for (const [source, wanted] of /** @type {[string, boolean][]} */ ([
    ['value.a = 0.10', true],
    ['value.a < 0.11', true],
    ['value.a > -5', true],
    ['value.b = 16', false],
    ['value.c = 0', false],
    ['value.d = 1000', true],
    ['value.e = 0', true],
  ]))
    assert.equal(compile(source)(record), wanted, source)
})

test('a moment is read in each unit that logs have, and nonsense is none', () => {
  const at = Date.parse('2024-10-29T04:34:22Z')
  for (const text of ['1730176462', '1730176462000', '1730176462000000', '1730176462000000000', '2024-10-29 04:34:22Z'])
    assert.equal(readTime(text, 0), at, text)
  assert.equal(readTime(' -5m ', at), at - 300_000)
  for (const text of ['', 'yesterday', '17301764620000000000000', '-999999999999999d', '2024-13-45'])
    assert.equal(readTime(text, at), null, text)
})
