import assert from 'node:assert/strict'
import { test } from 'node:test'
import { Pace } from '../../www/sdk/pace.js'

test('a share consumer reserves many records only while its program is fast', () => {
  const pace = new Pace()
  for (let record = 0; record < 3; record++) pace.took(0)
  assert.equal(pace.records(1), 3)
  for (let record = 0; record < 1000; record++) pace.took(2)
  assert.equal(pace.records(3), 500)
  assert.equal(pace.records(100), 0)
})
