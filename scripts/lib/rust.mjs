// Checks Rust, and adds what the project needs to it.
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { join } from 'node:path'
import { Failure, ROOT, WASM, find, outputOf, say, versionOf } from './env.mjs'
import { locked } from './files.mjs'
import { exitCodeOf, run } from './processes.mjs'
import { IS_ROOT } from './system.mjs'
import { useCargoFolders } from './target.mjs'

/** Fails if Node or Rust is missing or too old. Cargo itself explains a missing linker. */
export function checkNodeAndRust() {
  if (parseInt(process.versions.node) < 20)
    throw new Failure(`Node.js 20 or newer is needed, this is ${process.version}: https://nodejs.org`)
  const have = versionOf('cargo') && versionOf('rustc')
  if (!have)
    throw new Failure(
      'Rust is needed to build tabmq: install it from https://rustup.rs, then run the same command in a new terminal',
    )
  const want = /^rust-version = "(.+)"/m.exec(readFileSync(join(ROOT, 'Cargo.toml'), 'utf8'))?.[1] ?? ''
  if (have.localeCompare(want, 'en', { numeric: true }) < 0)
    throw new Failure(`Rust ${want} or newer is needed, this is ${have}: rustup update stable`)
}

function hasWasm(rustc = 'rustc', env = {}) {
  const folder = outputOf([rustc, '--print', 'target-libdir', '--target', WASM], env)
  return existsSync(folder) && readdirSync(folder).some((name) => /^libtest-.*\.rlib$/.test(name))
}

/**
 * Debian's Rust then compiles native code too, because two compilers in one folder would rebuild each other's output.
 */
function chooseToolchain() {
  if (hasWasm()) return true
  const debian = { RUSTUP_TOOLCHAIN: 'debian' }
  if (process.env.RUSTUP_TOOLCHAIN || !hasWasm('rustc', debian)) return false
  Object.assign(process.env, debian)
  return true
}

/** Where rustup can't download the target, Debian's own Rust can build it. */
async function useDebianRust() {
  if (!hasWasm('/usr/bin/rustc')) {
    const script = join(ROOT, 'scripts/unix/debian-rust.sh')
    say(`rustup can't download the ${WASM} target here, so Debian's own Rust has to do`)
    if (!IS_ROOT) throw new Failure(`run this, then the same command again: sudo "${script}"`)
    await run([script])
  }
  if (find('rustup')) await run(['rustup', 'toolchain', 'link', 'debian', '/usr'])
}

/** Gives this process and its commands a Rust that has the wasm32 target, and this clone's folder for its outputs. */
export async function rust() {
  checkNodeAndRust()
  useCargoFolders()
  if (chooseToolchain()) return
  await locked('rustup', async () => {
    if (!chooseToolchain() && find('rustup')) {
      const what = `adding the ${WASM} target to Rust`
      say(what)
      await exitCodeOf(['rustup', 'target', 'add', WASM], { what })
    }
    if (!chooseToolchain() && find('apt-get')) await useDebianRust()
    if (!chooseToolchain()) throw new Failure(`Rust's ${WASM} target is missing: rustup target add ${WASM}`)
  })
}

export async function rustLinters() {
  if (outputOf(['cargo', 'clippy', '--version']) && outputOf(['cargo', 'fmt', '--version'])) return
  await locked('rustup', () =>
    run(['rustup', 'component', 'add', 'clippy', 'rustfmt'], { what: 'adding clippy and rustfmt to Rust' }),
  )
}
