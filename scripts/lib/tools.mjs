// Installs the tools that are no npm packages. wasm-bindgen and geckodriver are downloaded if that is possible, and
// otherwise compiled.
import { mkdir, readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { downloadPrograms } from './download.mjs'
import { EXE, Failure, ROOT, find, findAll, outputOf, programIn, say, toolFolder, versionOf } from './env.mjs'
import { locked, move, remove } from './files.mjs'
import { run, runQuietly } from './processes.mjs'
import { RELEASES } from './releases.mjs'
import { systemPackages } from './system.mjs'

/**
 * @import { Release } from './releases.mjs'
 * @typedef {(folder: string) => Promise<unknown>} Source puts a tool into its folder if it can
 */

/**
 * @typedef {object} Tool
 * @property {string} name
 * @property {string} version
 */

/**
 * The path of a tool's program in the right version, from the tool's folder or else from the PATH.
 * @param {Tool} tool
 * @param {string[]} names that the program can have
 */
function findVersion({ name, version }, names) {
  const installed = names.map((program) => programIn(toolFolder(name, version), program))
  return findAll([...installed, ...names]).find((path) => versionOf(path) === version)
}

/**
 * Tries the sources in turn until a tool's program is there, and returns its path.
 * @param {Tool} tool
 * @param {Source[]} sources
 * @param {string[]} names that the program can have
 */
async function install(tool, sources, names = [tool.name]) {
  const folder = toolFolder(tool.name, tool.version)
  const found = () => findVersion(tool, names)
  const attempt = async () => {
    await mkdir(join(folder, 'bin'), { recursive: true })
    for (const source of sources) {
      if (found()) break
      await source(folder).catch((error) => say(error.message))
    }
    return found()
  }
  const path = found() ?? (await locked(folder, attempt))
  if (!path) throw new Failure(`${names[0]} ${tool.version} could not be installed, for the reasons above`)
  return path
}

/**
 * @param {Release} release
 * @param {string[]} [names] of the programs in its archive
 * @returns {Source}
 */
function fromGitHub(release, names = [release.name]) {
  return async (folder) => {
    say(`fetching ${names[0]}`)
    await downloadPrograms(release.archive(process), names, folder)
  }
}

/**
 * @param {string} name
 * @param {string} version
 * @param {string[]} flags
 * @returns {Source}
 */
const fromCrates = (name, version, flags) => (folder) => {
  say(`compiling ${name} ${version} (several minutes)`)
  return run(['cargo', 'install', '--quiet', '--locked', '--force', '--root', folder, `${name}@${version}`, ...flags], {
    what: `compiling ${name}`,
    env: {
      CARGO_TARGET_DIR: undefined,
      CARGO_BUILD_BUILD_DIR: undefined,
      // The tools run only for seconds. Building them with few optimizations takes a third less time.
      CARGO_PROFILE_RELEASE_OPT_LEVEL: '1',
      CARGO_PROFILE_RELEASE_LTO: 'off',
      CARGO_PROFILE_RELEASE_CODEGEN_UNITS: '16',
    },
  })
}

/**
 * @param {string} name of a program and its crate
 * @param {string} version
 * @param {string[]} [flags] for `cargo install`
 */
const crate = (name, version, flags = []) => install({ name, version }, [fromCrates(name, version, flags)])

const BINDGEN = ['wasm-bindgen', 'tabmq-bindgen']
const TEST_RUNNER = ['wasm-bindgen-test-runner']

/**
 * A program of wasm-bindgen, which must have exactly the version of its crate.
 * @param {string[]} names the last is that in scripts/bindgen/
 * @param {string[]} flags for compiling it
 */
function bindgenTool(names, flags) {
  const tool = RELEASES.bindgen
  const name = names[names.length - 1]
  /** @param {string} folder */
  async function compile(folder) {
    const target = join(folder, 'target')
    say(`compiling ${name} instead (about 1 min on 2 cores)`)
    const project = ['--manifest-path=scripts/bindgen/Cargo.toml', '--target-dir', target]
    await run(['cargo', 'build', '--quiet', '--locked', ...project, '--bin', name, ...flags], {
      what: `compiling ${name}`,
      env: { CARGO_BUILD_BUILD_DIR: target },
    })
    const compiled = join(target, 'debug', name + EXE)
    if (versionOf(compiled) !== tool.version)
      throw new Failure(`scripts/bindgen/Cargo.toml must name wasm-bindgen ${tool.version}`)
    await move(compiled, programIn(folder, name))
    // The two programs share most of what was compiled, which is 400 MB.
    if (findVersion(tool, BINDGEN) && findVersion(tool, TEST_RUNNER)) await remove(target)
  }
  const prebuilt = fromGitHub(tool, [BINDGEN[0], ...TEST_RUNNER])
  return install(tool, [prebuilt, compile], names)
}

export const bindgen = () => bindgenTool(BINDGEN, [])
export const testRunner = () => bindgenTool(TEST_RUNNER, ['--features=test-runner'])

export const trunk = () => crate('trunk', '0.22.1', ['--no-default-features', '--features=rustls'])
/** The lock file of 0.15.2 needs webpki-roots 1.0.11, which not every registry has. */
export const wasmPack = () => crate('wasm-pack', '0.15.1')

const GECKO = RELEASES.geckodriver
export const INSTALLED_GECKODRIVER = programIn(toolFolder(GECKO.name, GECKO.version), GECKO.name)
export const geckodriver = () => install(GECKO, [fromGitHub(GECKO), fromCrates(GECKO.name, GECKO.version, [])])

const PIP = ['python3', '-m', 'pip']

export async function ruff() {
  const [, version] = /^required-version = "==(.+)"/m.exec(await readFile(join(ROOT, 'ruff.toml'), 'utf8')) ?? []
  /** @param {string} folder */
  async function fromPyPI(folder) {
    const wheel = join(folder, 'pip')
    await systemPackages({ name: 'pip', isInstalled: () => outputOf([...PIP, '--version']), apt: 'python3-pip' })
    await runQuietly([...PIP, 'install', '--only-binary=:all:', '--upgrade', '--target', wheel, `ruff==${version}`], {
      what: 'installing ruff',
    })
    await move(programIn(wheel, 'ruff'), programIn(folder, 'ruff'))
    await remove(wheel)
  }
  return install({ name: 'ruff', version }, [fromPyPI])
}

/** @type {import('./system.mjs').Package} */
export const SHELLCHECK = {
  name: 'shellcheck',
  isInstalled: () => find('shellcheck'),
  apt: 'shellcheck',
  brew: 'shellcheck',
}

export const shellcheck = () => systemPackages(SHELLCHECK)

export const kcat = () => systemPackages({ name: 'kcat', isInstalled: () => find('kcat'), apt: 'kcat', brew: 'kcat' })
