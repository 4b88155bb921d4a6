// Cargo compiles the Rust samples of the docs, because each is also in one of these files.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { read } from '../support/project/markdown.mjs'

const SOURCES = [
  'src/lib.rs',
  'src/api/tcp/mod.rs',
  'tests/web/guide.rs',
  'examples/rust-trunk/tests/orders.rs',
  'examples/rust-trunk/tests/sync.rs',
]

const normal = (code) => code.replace(/^ *(\/\/[!/])? */gm, '')

test('each Rust sample of the docs is in a test', () => {
  const code = normal(SOURCES.map(read).join(''))
  for (const page of ['README.md', 'docs/browser/rust.md']) {
    const samples = [...read(page).matchAll(/^```rust\n(.*?)^```/gms)].map(([, sample]) => sample)
    assert.notEqual(samples.length, 0)
    for (const sample of samples) assert.ok(code.includes(normal(sample)), `No test has this sample:\n${sample}`)
  }
})
