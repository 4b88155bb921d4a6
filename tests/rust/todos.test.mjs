// The web example, built as a target of this checkout. examples.test.mjs builds it as a user would.
import { readFile, writeFile } from 'node:fs/promises'
import { test } from 'node:test'
import { buildExample } from '../../scripts/lib/wasm.mjs'
import { fromRoot } from '../support/browser.mjs'
import { useTodos } from './todos-app.mjs'

const APP = fromRoot('dist-test/rust-todos')

test('the to-do lists show their rows in all tabs, and sync them with a server that fails and refuses', async (t) => {
  await buildExample('todos', process.env.TABMQ_TEST_PROFILE || 'quick', APP)
  const page = await readFile(fromRoot('examples/rust-trunk/index.html'), 'utf8')
  const script = `<script type="module">import init from './todos.js'; await init()</script>`
  await writeFile(`${APP}/index.html`, page.replace(/<link data-trunk.*>/, script))
  await useTodos(t, APP)
})
