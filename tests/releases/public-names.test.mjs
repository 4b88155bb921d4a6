import assert from 'node:assert/strict'
import { test } from 'node:test'
import { fileURLToPath } from 'node:url'
import { compare } from './names.mjs'
import { additions } from './rust/additions.mjs'

test('the public names only grow, and tests/releases/names.txt has all of them', async () => {
  const { gone, unlisted } = await compare()
  assert.deepEqual(gone, [], `Programs use these names. Bring them back:\n${gone.join('\n')}`)
  assert.deepEqual(
    unlisted,
    [],
    `To keep these names for good, run node tests/releases/names.mjs:\n${unlisted.join('\n')}`,
  )
})

test('no new internals are reachable through tabmq::', () => {
  const found = additions(fileURLToPath(new URL('../../src', import.meta.url)))
  const advice = 'Make these pub(crate), or move them to a trait or module that src/internals.rs does not export'
  assert.deepEqual(found, [], `${advice}:\n${found.join('\n')}`)
})
