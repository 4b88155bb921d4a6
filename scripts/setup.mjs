// Installs tools ahead of their use: `node scripts/setup.mjs NAME...`. It is silent if none is missing.
import { PACKAGES, chromium, firefox } from './lib/browsers.mjs'
import { Failure, find, say } from './lib/env.mjs'
import { npmPackages } from './lib/npm.mjs'
import { main } from './lib/processes.mjs'
import { rust, rustLinters } from './lib/rust.mjs'
import { systemPackages } from './lib/system.mjs'
import { SHELLCHECK, bindgen, geckodriver, kcat, ruff, shellcheck, testRunner, trunk, wasmPack } from './lib/tools.mjs'

const WINE = {
  name: 'Wine with MinGW',
  isInstalled: () =>
    process.platform !== 'linux' || process.arch !== 'x64' || (find('wine') && find('x86_64-w64-mingw32-gcc')),
  apt: 'wine wine64 gcc-mingw-w64-x86-64-win32',
}

/** Writes nothing to the home folder or the repository, so that it can run with sudo. */
const system = () => systemPackages(SHELLCHECK, WINE, ...Object.values(PACKAGES))

/** Everything for `make test-more`. What may need the user comes before what takes minutes. */
async function more() {
  await rust()
  await system()
  for (const install of [rustLinters, npmPackages, chromium, bindgen, testRunner, firefox, trunk]) await install()
  // The tests list its lints as skipped.
  await ruff().catch((error) => say(error.message))
}

/** @type {Record<string, () => Promise<unknown>>} */
const INSTALLS = {
  more,
  system,
  bindgen,
  chromium,
  geckodriver,
  kcat,
  ruff,
  shellcheck,
  trunk,
  'wasm-pack': wasmPack,
}

await main(async () => {
  const names = process.argv.slice(2)
  if (names.length === 0 || !names.every((name) => Object.hasOwn(INSTALLS, name)))
    throw new Failure(`usage: node scripts/setup.mjs ${Object.keys(INSTALLS).join('|')}...`)
  for (const name of names) await INSTALLS[name]()
})
