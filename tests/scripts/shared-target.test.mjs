// Two clones whose Cargo settings name one folder. Each has the real scripts, and a crate of one line in place of the
// Lab.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { cp, mkdir, mkdtemp, readFile, readdir, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'
import { BINDGEN, skip } from './mock-computer.mjs'

const MANIFEST = `[package]
name = "tabmq-lab"
edition = "2021"

[profile.quick]
inherits = "dev"
debug = false
`
/** Passes on the file that Cargo has compiled. */
const BINDGEN_STAND_IN = `#!/bin/sh
[ "$1" != --version ] || exec echo ${BINDGEN}
out=\${2#--out-dir=}
mkdir -p "$out" && cp "$4" "$out/lab_bg.wasm" && touch "$out/lab.js"
`
const UNSET = {
  CARGO_TARGET_DIR: undefined,
  CARGO_BUILD_TARGET_DIR: undefined,
  CARGO_BUILD_BUILD_DIR: undefined,
  TABMQ_TARGET_DIR: undefined,
}

async function write(path, text) {
  await mkdir(dirname(path), { recursive: true })
  await writeFile(path, text, { mode: 0o755 })
}

async function cloneIn(home, name, variables) {
  const cwd = join(home, name)
  await cp(fromRoot('scripts'), join(cwd, 'scripts'), { recursive: true })
  for (const path of ['www', 'Makefile']) await symlink(fromRoot(path), join(cwd, path))
  await write(join(cwd, 'Cargo.toml'), MANIFEST)
  await write(join(cwd, 'src/lib.rs'), `#[no_mangle] pub extern "C" fn built_in_${name}() {}\n`)

  const env = { ...process.env, ...UNSET, ...variables, XDG_CACHE_HOME: home, TABMQ_NPM_READY: '1' }
  const run = (program, ...args) => promisify(execFile)(program, args, { cwd, env })
  return {
    cwd,
    cargo: (...args) => run(process.execPath, 'scripts/cargo.mjs', ...args),
    clean: () => run('make', 'clean'),
    /** Resolves with the name of the clone whose source is in the result. */
    async build() {
      // The scripts read the tool's version here, and Cargo drops the entry.
      await write(join(cwd, 'Cargo.lock'), `[[package]]\nname = "wasm-bindgen"\nversion = "${BINDGEN}"\n`)
      await run(process.execPath, 'scripts/build.mjs', 'quick', 'dist', 'lab')
      return /built_in_([a-z]{3})/.exec(await readFile(join(cwd, 'dist/lab/lab_bg.wasm'), 'latin1'))[1]
    },
  }
}

for (const { setting, config = '', variable, isInCi } of [
  { setting: 'target-dir in a config file', config: 'target-dir = "builds"', isInCi: true },
  { setting: 'build-dir', config: 'target-dir = "finished"\nbuild-dir = "builds"' },
  { setting: 'CARGO_TARGET_DIR', variable: 'CARGO_TARGET_DIR' },
  { setting: 'CARGO_BUILD_TARGET_DIR', variable: 'CARGO_BUILD_TARGET_DIR' },
])
  test(
    `with ${setting}, each clone builds and cleans only its own files`,
    { skip, tags: isInCi ? ['ci'] : [] },
    async (t) => {
      const home = await mkdtemp(join(tmpdir(), 'tabmq 홍길동-'))
      defer(t, () => rm(home, { recursive: true }))
      const shared = join(home, 'builds')
      await write(join(home, '.cargo/config.toml'), `[build]\n${config}\n`)
      await write(join(home, `tabmq/wasm-bindgen-${BINDGEN}/bin/wasm-bindgen`), BINDGEN_STAND_IN)
      await write(join(shared, 'other-project'), '')

      const variables = variable ? { [variable]: '../builds' } : {}
      // Both sources are older than the first output, so Cargo would take that output for current in both.
      const one = await cloneIn(home, 'one', variables)
      const two = await cloneIn(home, 'two', variables)

      assert.equal(await one.build(), 'one')
      assert.equal(await two.build(), 'two')
      assert.equal(await one.build(), 'one')
      await two.cargo('check')
      assert.equal((await readdir(shared)).length, 3)

      await one.clean()
      assert.equal(existsSync(join(one.cwd, 'dist')), false)
      assert.equal((await readdir(shared)).length, 2)
      await two.clean()
      assert.deepEqual(await readdir(shared), ['other-project'])
    },
  )
