// Compares the hand-written types with the package's exports.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { fromRoot } from '../../support/root.mjs'

test('what the package exports is what its types declare', async () => {
  // `_wasm` is only for the package's own lazy.js.
  const { _wasm, ...sdk } = await import(fromRoot('dist/sdk/index.js'))
  const types = await readFile(fromRoot('dist/sdk/index.d.ts'), 'utf8')
  const declared = [...types.matchAll(/^export (?:const|function|class) (\w+)/gm)].map(([, name]) => name)
  assert.deepEqual(Object.keys(sdk).sort(), [...new Set(declared)].sort())
})
