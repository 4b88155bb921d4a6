import assert from 'node:assert/strict'
import { test } from 'node:test'
import { compare } from './names.mjs'

test('the public names only grow, and tests/releases/names.txt has all of them', async () => {
  const { gone, unlisted } = await compare()
  assert.deepEqual(gone, [], `Programs use these names. Bring them back:\n${gone.join('\n')}`)
  assert.deepEqual(
    unlisted,
    [],
    `To keep these names for good, run node tests/releases/names.mjs:\n${unlisted.join('\n')}`,
  )
})
