// The variables that give a test other seeds or more rounds.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { numberFrom, seedsFrom } from '../support/variables.mjs'

/** @param {string} text */
function given(text) {
  process.env.TABMQ_TRIED = text
  return 'TABMQ_TRIED'
}

test('seeds are the first one and a count', () => {
  assert.deepEqual(seedsFrom(given('200,50'), [1, 2]), [200, 50])
  assert.deepEqual(seedsFrom(given('0,1'), [1, 2]), [0, 1])
  assert.deepEqual(seedsFrom(given(''), [1, 2]), [1, 2])
  for (const text of ['5', 'abc', '5,0', '5,', ',5', '-1,5', '1,2,3', '1.5,2'])
    assert.throws(() => seedsFrom(given(text), [1, 2]), /TABMQ_TRIED must be FIRST,COUNT/, text)
})

test('rounds are a whole number', () => {
  assert.equal(numberFrom(given('20'), 3), 20)
  assert.equal(numberFrom(given(''), 3), 3)
  for (const text of ['abc', '0', '-1', '1.5', '1,2', ' '])
    assert.throws(() => numberFrom(given(text), 3), /TABMQ_TRIED must be a whole number/, text)
})
