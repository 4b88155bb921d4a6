// Installs the tools that are no npm packages: a prebuilt one if it can be fetched, and otherwise from its source.
import { readFileSync } from 'node:fs'
import { mkdir, symlink } from 'node:fs/promises'
import { join } from 'node:path'
import { downloadPrograms } from './download.mjs'
import { BIN, CACHE, EXE, Failure, IS_WINDOWS, ROOT, find, findAll, say, versionOf } from './env.mjs'
import { locked, move, remove } from './files.mjs'
import { exitCodeOf, run } from './processes.mjs'
import { systemPackages } from './system.mjs'

/** @typedef {() => Promise<unknown>} Source puts a tool into BIN if it can */

const IS_MAC = process.platform === 'darwin'
const IS_ARM = process.arch === 'arm64'
const CPU = process.arch.replace('x64', 'x86_64').replace('arm64', 'aarch64')
const ARCHIVE = IS_WINDOWS ? 'zip' : 'tar.gz'

/** Rust's name for this system. Windows on Arm runs programs for x86-64. */
function triple(libc = 'musl') {
  if (IS_WINDOWS) return 'x86_64-pc-windows-msvc'
  return IS_MAC ? `${CPU}-apple-darwin` : `${CPU}-unknown-${process.platform}-${libc}`
}

/**
 * The path of a program that has one of these names and this version.
 * @param {string[]} names
 * @param {string} version
 */
const findVersion = (names, version) => findAll(names).find((path) => versionOf(path) === version)

/**
 * Tries the sources in turn until the tool is there, and returns its path.
 * @param {string[]} names that the tool can have
 * @param {string} version
 * @param {Source[]} sources
 */
async function install(names, version, sources, lock = join(BIN, names[0])) {
  const found = () => findVersion(names, version)
  const attempt = async () => {
    await mkdir(BIN, { recursive: true })
    for (const source of sources) {
      if (found()) break
      await source().catch((error) => say(error.message))
    }
    return found()
  }
  const path = found() ?? (await locked(lock, attempt))
  if (!path) throw new Failure(`${names[0]} ${version} could not be installed, for the reasons above`)
  return path
}

/**
 * @param {string} repository
 * @param {string} file with the release's tag before it
 * @param {string[]} names of the programs in the file
 * @returns {Source}
 */
const fromGitHub = (repository, file, names) => () => {
  say(`fetching ${names[0]}`)
  return downloadPrograms(`https://github.com/${repository}/releases/download/${file}`, names)
}

/**
 * @param {string} name
 * @param {string} version
 * @returns {Source}
 */
const fromConda = (name, version) => async () => {
  if (IS_WINDOWS || !find('micromamba')) return
  const prefix = join(CACHE, 'conda', name)
  const create = ['create', '-qy', '-p', prefix, '-c', 'conda-forge', '--override-channels', `${name}=${version}`]
  if ((await exitCodeOf(['micromamba', ...create], { stdio: 'ignore' })) !== 0) return
  await remove(join(BIN, name))
  await symlink(join(prefix, 'bin', name), join(BIN, name))
}

/**
 * For a tool whose wheel holds a native program.
 * @param {string} name
 * @param {string} version
 * @returns {Source}
 */
const fromPyPI = (name, version) => async () => {
  if (!find('python3')) return
  const folder = join(CACHE, 'pip')
  const pip = ['python3', '-m', 'pip', 'install', '--retries=1', '--only-binary=:all:', '--target', folder]
  if ((await exitCodeOf([...pip, `${name}==${version}`], { stdio: 'ignore' })) === 0)
    await move(join(folder, 'bin', name + EXE), join(BIN, name + EXE))
  await remove(folder)
}

/**
 * @param {string} name
 * @param {string} version
 * @param {string[]} flags
 * @returns {Source}
 */
const fromCrates = (name, version, flags) => () => {
  say(`compiling ${name} ${version} instead (several minutes)`)
  return run(['cargo', 'install', '--quiet', '--locked', '--force', '--root', CACHE, `${name}@${version}`, ...flags], {
    what: `compiling ${name}`,
    env: {
      CARGO_TARGET_DIR: undefined,
      RUSTUP_TOOLCHAIN: undefined,
      // The tools run only for seconds. Building them with few optimizations takes a third less time.
      CARGO_PROFILE_RELEASE_OPT_LEVEL: '1',
      CARGO_PROFILE_RELEASE_LTO: 'off',
      CARGO_PROFILE_RELEASE_CODEGEN_UNITS: '16',
    },
  })
}

/**
 * A tool that has releases on GitHub and a crate of its name.
 * @param {string} repository
 * @param {string} version
 * @param {string} file
 * @param {string[]} [flags] for `cargo install`
 */
function rustTool(repository, version, file, flags = []) {
  const name = repository.split('/')[1]
  const prebuilt = fromGitHub(repository, `v${version}/${file}`, [name])
  return install([name], version, [prebuilt, fromConda(name, version), fromCrates(name, version, flags)])
}

const BINDGEN = ['wasm-bindgen', 'tabmq-bindgen']
const TEST_RUNNER = ['wasm-bindgen-test-runner']

/**
 * A program of wasm-bindgen, which must have exactly the version of its crate.
 * @param {string[]} names the last is that in scripts/bindgen/
 * @param {string[]} flags for compiling it
 */
function bindgenTool(names, flags) {
  const lockFile = readFileSync(join(ROOT, 'Cargo.lock'), 'utf8')
  const version = /name = "wasm-bindgen"\s+version = "(.+)"/.exec(lockFile)?.[1] ?? ''
  const folder = join(CACHE, 'bindgen')
  const file = `${version}/wasm-bindgen-${version}-${triple()}.tar.gz`
  const name = names[names.length - 1]
  async function compile() {
    say(`compiling ${name} instead (about 1 min on 2 cores)`)
    const project = ['--manifest-path=scripts/bindgen/Cargo.toml', '--target-dir', folder]
    await run(['cargo', 'build', '--quiet', '--locked', ...project, '--bin', name, ...flags], {
      what: `compiling ${name}`,
    })
    await move(join(folder, 'debug', name + EXE), join(BIN, name + EXE))
    if (!findVersion(names, version)) throw new Failure(`scripts/bindgen/Cargo.toml must name wasm-bindgen ${version}`)
    // The two programs share most of what was compiled, which is 400 MB.
    if (findVersion(BINDGEN, version) && findVersion(TEST_RUNNER, version)) await remove(folder)
  }
  const prebuilt = fromGitHub('wasm-bindgen/wasm-bindgen', file, [BINDGEN[0], ...TEST_RUNNER])
  return install(names, version, [prebuilt, compile], folder)
}

export const bindgen = () => bindgenTool(BINDGEN, [])
export const testRunner = () => bindgenTool(TEST_RUNNER, ['--features=test-runner'])

export function trunk(version = '0.21.14') {
  const flags = ['--no-default-features', '--features=rustls']
  return rustTool('trunk-rs/trunk', version, `trunk-${triple('gnu')}.${ARCHIVE}`, flags)
}

export function wasmPack(version = '0.14.0') {
  return rustTool('wasm-bindgen/wasm-pack', version, `wasm-pack-v${version}-${triple()}.tar.gz`)
}

export function geckodriver(version = '0.37.1') {
  const system = IS_WINDOWS ? 'win' : IS_MAC ? 'macos' : 'linux'
  const cpu = IS_ARM ? '-aarch64' : IS_MAC ? '' : '64'
  return rustTool('mozilla/geckodriver', version, `geckodriver-v${version}-${system}${cpu}.${ARCHIVE}`)
}

/** Another version would have other rules. */
export function ruff(version = '0.16.9') {
  const prebuilt = fromGitHub('astral-sh/ruff', `${version}/ruff-${triple()}.${ARCHIVE}`, ['ruff'])
  return install(['ruff'], version, [fromPyPI('ruff', version), fromConda('ruff', version), prebuilt])
}

/** @type {import('./system.mjs').Package} */
export const SHELLCHECK = {
  name: 'shellcheck',
  isInstalled: () => find('shellcheck'),
  apt: 'shellcheck',
  brew: 'shellcheck',
}

/** Any version will do. */
export async function shellcheck(version = '0.11.0') {
  if (SHELLCHECK.isInstalled()) return
  const file = `v${version}/shellcheck-v${version}${IS_WINDOWS ? '' : `.${process.platform}.${CPU}`}.${ARCHIVE}`
  const sources = [fromGitHub('koalaman/shellcheck', file, ['shellcheck']), fromConda('shellcheck', version)]
  await install(['shellcheck'], version, sources).catch(() => systemPackages(SHELLCHECK))
}

export const kcat = () => systemPackages({ name: 'kcat', isInstalled: () => find('kcat'), apt: 'kcat', brew: 'kcat' })
