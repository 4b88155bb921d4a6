// The frameworks guide shows the code of the examples, which tests/package/bundlers runs.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { read } from '../support/project/markdown.mjs'

const GUIDE = read('docs/browser/frameworks.md')
const unindented = (/** @type {string} */ code) => code.replace(/^ +/gm, '')

test('each sample of the frameworks guide is part of the example file that is linked before it', () => {
  // The bundler tests also run the JSX sample and the plugins.
  const [recipes] = GUIDE.split('\n## Tables\n')
  const blocks = [...recipes.matchAll(/^```[jt]s\n(.*?)^```/gms)]
  const cells = [...GUIDE.matchAll(/(?<=examples\/\S+\) \| )`(.+)` \|$/gm)]
  assert.ok(blocks.length > 0 && cells.length > 0)
  for (const { 1: code, index } of [...blocks, ...cells]) {
    const [, file] = [...GUIDE.slice(0, index).matchAll(/\]\(\.\.\/\.\.\/(examples\/.+?)\)/g)].at(-1)
    assert.ok(unindented(read(file)).includes(unindented(code)), `${file} lacks:\n${code}`)
  }
})
