// `make dev`: serves the page from www/ and reloads it after each change. A change to Rust builds the wasm again, with
// the dev profile and with function names.
import { spawn } from 'node:child_process'
import { watch } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { refuse, serve } from './serve.mjs'

const root = fileURLToPath(new URL('../', import.meta.url))
const port = Number(process.env.PORT ?? 8080)
/** Editors write a file in several steps. This long after the first one, in ms, the file is complete. */
const SETTLED_MS = 100

/** Runs a script of this folder. @param {string} script @returns {Promise<boolean>} true if it succeeded */
const run = (script) =>
  new Promise((resolve) => {
    const child = spawn(`scripts/${script}`, {
      cwd: root,
      stdio: 'inherit',
      env: { ...process.env, TABMQ_DEV: '1', TRUNK_STAGING_DIR: 'dist-dev' },
    })
    child.on('exit', (code) => resolve(code === 0))
  })

/**
 * Calls `changed` after changes in `folders`, but never while an earlier call is running.
 * @param {string[]} folders @param {() => Promise<void>} changed
 */
function onChange(folders, changed) {
  let [due, busy] = [false, false]
  const next = async () => {
    if (busy || !due) return
    ;[due, busy] = [false, true]
    await changed()
    busy = false
    setTimeout(next, SETTLED_MS)
  }
  for (const folder of folders) {
    watch(`${root}${folder}`, { recursive: true }, () => {
      if (!due) setTimeout(next, SETTLED_MS)
      due = true
    })
  }
}

const buildWasm = async () => (await run('build-sdk.sh')) && run('build-lab.sh')
if (!((await run('copy-libraries.sh')) && (await buildWasm()))) process.exit(1)
// The package is served bundled, because its sources import libraries by name.
const site = { '/': [`${root}www`, `${root}dist-dev`], '/sdk/': `${root}dist-dev/sdk` }
const { url, reload } = await serve({ mounts: site, port, reloads: true }).catch((error) => refuse(error, port, 'dev'))
onChange(['src', 'lab/src', 'www/sdk', 'Cargo.toml'], async () => {
  if (await buildWasm()) reload()
})
onChange(['www'], async () => reload())
console.log(`tabmq is at ${url}; it reloads after each change (Ctrl-C stops it)`)
