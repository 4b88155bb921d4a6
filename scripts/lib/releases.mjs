// The tools that are downloaded from GitHub, and their archives there.
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { ROOT } from './env.mjs'

/**
 * @typedef {object} System
 * @property {string} platform as in `process.platform`
 * @property {string} arch as in `process.arch`
 *
 * @typedef {object} Release
 * @property {string} name
 * @property {string} version
 * @property {(system: System) => string} archive its URL
 */

/** @param {System} system */
const cpuOf = ({ arch }) => arch.replace('x64', 'x86_64').replace('arm64', 'aarch64')

/** @param {System} system */
const extensionOf = ({ platform }) => (platform === 'win32' ? 'zip' : 'tar.gz')

/**
 * Rust's name for a system. Windows on Arm runs programs for x86-64.
 * @param {System} system
 */
function tripleOf(system) {
  if (system.platform === 'win32') return 'x86_64-pc-windows-msvc'
  if (system.platform === 'darwin') return `${cpuOf(system)}-apple-darwin`
  return `${cpuOf(system)}-unknown-${system.platform}-musl`
}

/**
 * @param {string} repository
 * @param {string} version
 * @param {(version: string, system: System) => string} pathOf the release's tag and the file's name
 * @returns {Release}
 */
const release = (repository, version, pathOf) => ({
  name: repository.split('/')[1],
  version,
  archive: (system) => `https://github.com/${repository}/releases/download/${pathOf(version, system)}`,
})

/** The programs of wasm-bindgen must have exactly the version of its crate. */
function bindgenVersion() {
  const lockFile = readFileSync(join(ROOT, 'Cargo.lock'), 'utf8')
  return /name = "wasm-bindgen"\s+version = "(.+)"/.exec(lockFile)?.[1] ?? ''
}

export const RELEASES = {
  bindgen: release(
    'wasm-bindgen/wasm-bindgen',
    bindgenVersion(),
    (version, system) => `${version}/wasm-bindgen-${version}-${tripleOf(system)}.tar.gz`,
  ),
  geckodriver: release('mozilla/geckodriver', '0.37.1', (version, system) => {
    const name = { win32: 'win', darwin: 'macos' }[system.platform] ?? 'linux'
    const cpu = system.arch === 'arm64' ? '-aarch64' : name === 'macos' ? '' : '64'
    return `v${version}/geckodriver-v${version}-${name}${cpu}.${extensionOf(system)}`
  }),
}
