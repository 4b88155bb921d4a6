// The wasm tests reuse what the package's build has compiled only while both enable the same features of each crate.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { test } from 'node:test'
import { WASM } from '../../scripts/lib/env.mjs'
import { MODULES } from '../../scripts/lib/wasm.mjs'
import { fromRoot } from '../support/root.mjs'

const EXCEPTIONS = [
  // wasm-bindgen-test adds `libm`. In the engine, only the two small crates for IndexedDB depend on it.
  'num-traits',
  // A Rust app needs their feature `app`, which the package must not have.
  'tabmq-sasl-web',
  'tabmq-web',
]

/**
 * Each crate that a build compiles, as a line with its name, version and features.
 * @param {string} crate
 * @param {string} edges the kinds of dependencies
 */
function cratesOf(crate, edges) {
  const format = ['--prefix=none', '--format={p} [{f}]']
  const args = ['tree', '--locked', `--package=${crate}`, `--target=${WASM}`, `--edges=${edges}`, ...format]
  const tree = execFileSync('cargo', args, { cwd: fromRoot(''), encoding: 'utf8', stdio: 'pipe' })
  return new Set(tree.match(/^.+\]/gm))
}

test("the wasm tests enable the same features as the engine's build", () => {
  const ofTests = cratesOf('tabmq', 'normal,build,dev')
  const differing = [...cratesOf(MODULES.engine.crate, 'normal,build')].filter((line) => !ofTests.has(line))

  assert.deepEqual(
    differing.map((line) => line.split(' ')[0]).sort(),
    EXCEPTIONS,
    `Enable the tests' features for the engine too, as src/kafka/protocol/Cargo.toml does:\n${differing.join('\n')}`,
  )
})
