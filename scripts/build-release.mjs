// Builds a release from the history, once, and prints its folder: `node scripts/build-release.mjs COMMIT`.
import { execFileSync } from 'node:child_process'
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { CACHE, ROOT } from './lib/env.mjs'
import { locked } from './lib/files.mjs'

const commit = process.argv[2] ?? ''
if (!/^[0-9a-f]{7,40}$/.test(commit)) {
  console.error('usage: node scripts/build-release.mjs COMMIT')
  process.exit(2)
}
const releases = join(CACHE, 'releases')
const folder = join(releases, commit)
/** Releases up to 0.9.0 replace each other's tools, so they get a cache that only one of them uses at a time. */
const tools = join(releases, 'tools')
const isBuilt = () => existsSync(join(folder, 'ready'))

function build() {
  console.error(`building ${commit} (about 5 min on 2 cores)`)
  mkdirSync(folder, { recursive: true })
  const sources = execFileSync('git', ['archive', commit], { cwd: ROOT, maxBuffer: Infinity })
  execFileSync('tar', ['-xf', '-'], { cwd: folder, input: sources })
  // 0.3.0 saves a few bytes with two options that the LLVM of today's Rust refuses.
  const wasmScript = join(folder, 'scripts/build-wasm.sh')
  if (existsSync(wasmScript))
    writeFileSync(wasmScript, readFileSync(wasmScript, 'utf8').replace(',enable-pre=false,enable-load-pre=false', ''))
  // Whatever Cargo's config says, because a release's scripts look for its outputs there.
  const target = join(folder, 'target')
  const cargoFolders = { CARGO_TARGET_DIR: target, CARGO_BUILD_BUILD_DIR: target, TABMQ_TARGET_DIR: target }
  const env = { ...process.env, ...cargoFolders, XDG_CACHE_HOME: tools }
  // Standard output is for the folder alone.
  execFileSync('make', ['build'], { cwd: folder, env, stdio: ['ignore', 2, 2] })
  rmSync(target, { recursive: true })
  writeFileSync(join(folder, 'ready'), '')
}

if (!isBuilt()) await locked(tools, async () => isBuilt() || build())
console.log(join(folder, 'dist'))
