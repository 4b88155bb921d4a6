import assert from 'node:assert/strict'
import { test } from 'node:test'
import { jittered, retryDelay } from '../../www/sdk/base/retry-delay.js'

test('the delay of a retry grows to its limit, and one of 0 stays 0', () => {
  const delays = (firstMs, multiplier) =>
    [0, 1, 2, 5000].map((retries) => retryDelay(retries, firstMs, 500, multiplier))
  assert.deepEqual(delays(100), [100, 200, 400, 500])
  assert.deepEqual(delays(100, 3), [100, 300, 500, 500])
  assert.deepEqual(delays(0), [0, 0, 0, 0])
})

test('jitter goes both ways', (t) => {
  const draws = [0, 0.5, 0.75]
  t.mock.method(Math, 'random', () => draws.shift())
  assert.deepEqual([jittered(100, 0.5), jittered(100, 0.5), jittered(100, 0.5)], [50, 100, 125])
})
