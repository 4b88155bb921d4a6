// Numbers in options are checked before they reach wasm. Errors name the option.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { inspect } from 'node:util'
import { offsetOf, partitionOf, timeOf, wholeOf } from '../../../www/sdk/base/options.js'

/**
 * @param {(value: any) => unknown} gate
 * @param {any[]} values
 * @param {string} option
 */
function refused(gate, values, option) {
  for (const value of values)
    assert.throws(
      () => gate(value),
      (/** @type {any} */ error) => error.name === 'TabmqOptionError' && error.option === option,
      `${option}: ${typeof value} ${inspect(value)}`,
    )
}
const FRACTIONS = [1.5, '1.5']
const NONE = ['abc', '0x10', NaN, Infinity, true, {}, [], [5], Object.create(null), () => 1, 2 ** 53, 2n ** 64n]

test('an offset is its digits, however it comes, and nothing else is one', () => {
  for (const value of ['17', 17, 17n, { low: 17, high: 0, toString: () => '17' }]) assert.equal(offsetOf(value), 17)
  assert.equal(offsetOf('-2', 'offset', { special: true }), -2)
  refused((value) => offsetOf(value), [...NONE, ...FRACTIONS, undefined, null, '', -1, '9007199254740993'], 'offset')
  refused((value) => offsetOf(value, 'to', { special: true }), [-3], 'to')
})

test('a timestamp that is left out is now, and nonsense is refused', () => {
  for (const value of [undefined, null, '']) assert.ok(Number.isNaN(timeOf(value)))
  for (const value of ['1700000000000', 1700000000000, 1700000000000n, new Date(1700000000000)])
    assert.equal(timeOf(value), 1700000000000)
  for (const value of FRACTIONS) assert.equal(timeOf(value), 1)
  refused(timeOf, [...NONE, -1, -0.5, '-0.5', 'last tuesday', '2024-01-01', new Date('x')], 'timestamp')
})

test('partitions and counts are whole numbers within their bounds', () => {
  assert.equal(partitionOf(0), 0)
  refused((value) => partitionOf(value), [...NONE, ...FRACTIONS, undefined, null, '', '3', -1, 2 ** 31], 'partition')
  refused((value) => wholeOf(value, 'port', 1, 65535), [0, 65536, '9092'], 'port')
})
