// Makes every call of the package with its receiver, arguments and result in reactive state.
import assert from 'node:assert/strict'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { test } from 'node:test'
import { pathToFileURL } from 'node:url'
import { bundlers } from '../bundlers/tools.mjs'
import { reactive } from '../../support/pages/embedding/reactive.js'
import { callEverything } from './every-call.mjs'

async function checkCalls(t, state) {
  const { wrapped, notCalled } = await callEverything(t, state)
  assert.deepEqual({ wrapped, notCalled }, { wrapped: [], notCalled: [] })
}

test('each object and each argument works behind a deep proxy', { timeout: 120_000 }, async (t) => {
  await checkCalls(t, reactive)
})

const FRAMEWORKS = {
  '@vue/reactivity': ({ ref }, value) => ref(value).value,
  // `$state(value)` compiles to this call.
  'svelte/internal/client': ({ proxy }, value) => proxy(value),
}

for (const [name, wrap] of Object.entries(FRAMEWORKS)) {
  test(
    `each object and each argument works in the state of ${name}`,
    { timeout: 900_000, tags: ['tools'] },
    async (t) => {
      const { folder, missing } = await bundlers()
      if (missing) return t.skip(missing)
      const framework = await import(pathToFileURL(createRequire(join(folder, 'app.js')).resolve(name)).href)
      const state = (value) => wrap(framework.default ?? framework, value)
      assert.throws(() => structuredClone(state({})), { name: 'DataCloneError' })
      await checkCalls(t, state)
    },
  )
}
