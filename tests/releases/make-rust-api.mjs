// Appends to rust/api.rs the checks of a commit's Rust API that it does not have yet:
//
//   node tests/releases/make-rust-api.mjs COMMIT
//
// cargo-semver-checks can't do this, because it does not see what a crate re-exports from other crates.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { appendChecks } from './rust/api-file.mjs'
import { checksOf } from './rust/checks.mjs'
import { readApi } from './rust/rustdoc.mjs'

const commit = process.argv[2] ?? ''
if (!/^[0-9a-f]{7,40}$/.test(commit)) {
  console.error('usage: node tests/releases/make-rust-api.mjs COMMIT')
  process.exit(2)
}
const root = fileURLToPath(new URL('../../', import.meta.url))
const work = join(root, 'target/rust-api')

/**
 * Returns a folder with rustdoc's JSON of `tabmq` and the crates under it.
 * @param {string} [target]
 */
function document(target) {
  const folder = join(work, `${commit}-${target ?? 'native'}`)
  if (existsSync(folder)) return folder
  const cwd = join(work, 'checkout')
  const output = join(work, target ?? '', 'doc')
  for (const stale of [cwd, output]) rmSync(stale, { recursive: true, force: true })
  mkdirSync(cwd, { recursive: true })
  const input = execFileSync('git', ['archive', commit], { cwd: root, maxBuffer: Infinity })
  // With the commit's file times, Cargo would reuse what it has compiled for a later commit.
  execFileSync('tar', ['-xmf', '-'], { cwd, input })
  const env = {
    ...process.env,
    CARGO_TARGET_DIR: work,
    CARGO_BUILD_BUILD_DIR: work,
    CARGO_INCREMENTAL: '0',
    RUSTC_BOOTSTRAP: '1',
    RUSTDOCFLAGS: '-Zunstable-options --output-format=json --document-hidden-items --cap-lints=allow',
  }
  /** @param {string[]} args */
  const cargo = (...args) =>
    execFileSync('cargo', target ? [...args, '--target', target] : args, { cwd, env, encoding: 'utf8' })
  const crates = new Set(cargo('tree', '-ptabmq', '--edges=normal', '--prefix=none').match(/^tabmq\S*/gm))
  cargo('doc', '--quiet', '--lib', '--no-deps', ...[...crates].map((name) => `-p${name}`))
  renameSync(output, folder)
  return folder
}

const [native, wasm] = [document(), document('wasm32-unknown-unknown')].map((folder) => checksOf(readApi(folder)))
const added = appendChecks(commit, native, wasm)
for (const line of added) if (line.includes('// unchecked')) console.warn(line)
console.log(`${added.length} checks are new`)
