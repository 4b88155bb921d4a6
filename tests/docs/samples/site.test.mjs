// The API page's sample and the app that checks the package's types run as they are written.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { transform } from 'esbuild'
import { until } from '../../support/browser.mjs'
import { read, samplesOf } from '../../support/project/markdown.mjs'
import { runInPage } from './in-page.mjs'

test("the API page's sample prints an event and the codes of an error", { timeout: 120_000 }, async (t) => {
  const { printed } = await runInPage(t, samplesOf('docs/reference/api.md').join(''))
  for (const line of ['created orders', 'invalidConfig retention.ms notWhole'])
    await until(`"${line}" is printed`, () => printed.includes(line))
})

test('the app in TypeScript does what its types say', { timeout: 120_000 }, async (t) => {
  const source = read('tests/package/types/app.ts')
  const code = source
    .replace(/^ *\/\/ @ts-expect-error.*\n.*\n/gm, '')
    // These two run in workers only.
    .replace(/^import 'tabmq\/(worker|hub)\.js'\n/gm, '')
  const { printed } = await runInPage(t, (await transform(code, { loader: 'ts', target: 'esnext' })).code)
  assert.ok(printed.includes('{"apples":2}'), printed.join('\n'))
  // At its end the app closes the cluster while a consumer runs.
  assert.deepEqual(
    printed.filter((line) => line.includes('ERROR')),
    [],
  )
})
