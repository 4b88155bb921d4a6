import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Pace } from '../../../www/sdk/kafka/share/fetch-size.js'

/**
 * What each fetch reserves from an endless backlog.
 * @param {number[]} times of a record in each round, in ms
 */
function reserved(times, concurrency = 1, pace = new Pace()) {
  return times.map((ms) => {
    const records = Math.max(concurrency, pace.records(concurrency))
    pace.fetched(records)
    for (let record = 0; record < records; record++) pace.handled(ms)
    return records
  })
}

test('a fast program reserves more with each fetch, however long the fetches take', () => {
  for (const ms of [0, 0.001]) assert.deepEqual(reserved(Array(5).fill(ms)), [1, 3, 27, 2000, 2000])
})

test('a slower program reserves what it handles in 50 ms', () => {
  assert.deepEqual(reserved([4, 4, 4, 4, 4]), [1, 3, 12, 12, 12])
  assert.deepEqual(reserved([30, 30, 30]), [1, 1, 1])
  assert.deepEqual(reserved([1000, 1000, 1000], 4), [4, 4, 4])
})

test('records that were timed together count like single ones', () => {
  const pace = new Pace()
  pace.fetched(100)
  for (let times = 0; times < 4; times++) pace.handled(8, 32)
  assert.equal(pace.records(1), 200)
})

test('one slow record, or an empty fetch, ends the large reserves', () => {
  for (const end of [(/** @type {Pace} */ pace) => pace.handled(60), (/** @type {Pace} */ pace) => pace.fetched(0)]) {
    const pace = new Pace()
    reserved(Array(7).fill(0), 1, pace)
    end(pace)
    assert.equal(pace.records(1), 0)
  }
})
