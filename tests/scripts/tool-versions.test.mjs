// Clones that need different versions of a tool share one cache. Each has the real scripts, and stand-ins for Cargo
// and pip that deliver the version which they are asked for.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { cp, readFile, symlink } from 'node:fs/promises'
import { delimiter, join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { fromRoot } from '../support/root.mjs'
import { GOOGLE, VERSION, chromedriverAt, computer, printing, skip, withChrome, zipOf } from './mock-computer.mjs'

const run = promisify(execFile)

const WRITE_PROGRAM = `
program() { mkdir -p "$(dirname "$1")" && printf '#!/bin/sh\\necho %s\\n' "$2" >"$1" && chmod +x "$1"; }
for arg; do
  case $last in --target-dir | --root | --target) folder=$arg ;; --bin) name=$arg ;; esac
  case $arg in *@* | *==*) name=\${arg%%[@=]*} version=\${arg##*[@=]} ;; esac
  last=$arg
done`
/** With PEERS, a compilation ends only when so many have begun. */
const CARGO = `#!/bin/sh${WRITE_PROGRAM}
[ "$1" = build ] || { program "$folder/bin/$name" "$version"; exit; }
program "$folder/debug/$name" "$(cat compiled-version)"
touch "$HOME/compiling-$$"
until [ "$(ls "$HOME" | grep -c compiling-)" -ge "\${PEERS:-1}" ]; do sleep 0.05; done
`
const PYTHON = `#!/bin/sh${WRITE_PROGRAM}
[ "$3" = install ] || exec echo pip
program "$folder/bin/$name" "$version"
`

/** A computer whose server has no downloads, so that every tool is compiled. */
async function withCompilers(t) {
  const mock = await computer(t)
  await mock.install('path/cargo', CARGO)
  await mock.install('path/python3', PYTHON)
  return mock
}

/** Returns a function that asks the clone's scripts for a tool, and resolves with its path. */
async function cloneOn({ home, port, install }, name, version, compiled = version) {
  const cwd = join(home, name)
  await cp(fromRoot('scripts'), join(cwd, 'scripts'), { recursive: true })
  for (const path of ['www', 'node_modules']) await symlink(fromRoot(path), join(cwd, path))
  await install(`${name}/Cargo.lock`, `name = "wasm-bindgen"\nversion = "${version}"\n`)
  await install(`${name}/compiled-version`, compiled)
  await install(`${name}/ruff.toml`, `required-version = "==${version}"\n`)
  const tools = await readFile(join(cwd, 'scripts/lib/tools.mjs'), 'utf8')
  await install(`${name}/scripts/lib/tools.mjs`, tools.replace(/(crate\('[\w-]+', ')[\d.]+/g, `$1${version}`))

  const PATH = [join(home, '.cache/tabmq/bin'), join(home, 'path'), '/usr/bin', '/bin'].join(delimiter)
  const env = { PATH, HOME: home, TABMQ_MIRROR: `http://127.0.0.1:${port}`, TABMQ_NPM_READY: '1' }
  return async (tool, more = {}) => {
    const script = `console.log(await (await import('./scripts/lib/tools.mjs')).${tool}())`
    const options = { cwd, env: { ...env, ...more }, timeout: 60_000 }
    return (await run(process.execPath, ['--input-type=module', '-e', script], options)).stdout.trim()
  }
}

const versionsOf = (...paths) => Promise.all(paths.map(async (path) => /[\d.]+/.exec((await run(path)).stdout)[0]))

for (const tool of ['bindgen', 'testRunner', 'trunk', 'wasmPack', 'ruff'])
  test(`a clone keeps its ${tool} when another clone installs another version`, { skip }, async (t) => {
    const mock = await withCompilers(t)
    const one = await cloneOn(mock, 'one', '0.0.1')
    const two = await cloneOn(mock, 'two', '0.0.2')

    assert.deepEqual(await versionsOf(await one(tool), await two(tool)), ['0.0.1', '0.0.2'])
  })

test('two clones compile their versions of wasm-bindgen at the same time', { skip }, async (t) => {
  const mock = await withCompilers(t)
  const clones = [await cloneOn(mock, 'one', '0.0.1'), await cloneOn(mock, 'two', '0.0.2')]

  const paths = await Promise.all(clones.map((toolOf) => toolOf('bindgen', { PEERS: '2' })))

  assert.deepEqual(await versionsOf(...paths), ['0.0.1', '0.0.2'])
})

test(
  "a clone neither uses nor replaces the tools of an older clone, even if they're on the PATH",
  { skip },
  async (t) => {
    const mock = await withCompilers(t)
    const toolOf = await cloneOn(mock, 'one', '0.0.2')
    const olderInstalls = (version) => mock.install('.cache/tabmq/bin/tabmq-bindgen', printing(version))
    const older = join(mock.home, '.cache/tabmq/bin/tabmq-bindgen')

    await olderInstalls('0.0.2')
    const path = await toolOf('bindgen')
    await olderInstalls('0.0.1')
    await toolOf('bindgen')

    assert.deepEqual(await versionsOf(older, path), ['0.0.1', '0.0.2'])
  },
)

test("a program of the wrong version is not installed under the right one's name", { skip }, async (t) => {
  const mock = await withCompilers(t)
  const toolOf = await cloneOn(mock, 'one', '0.0.2', '0.0.1')

  await assert.rejects(toolOf('bindgen'), /Cargo\.toml must name wasm-bindgen 0\.0\.2/)
  assert.deepEqual(mock.tools(), [])
})

test('browsers of two versions each keep their driver', { skip }, async (t) => {
  const { home, files, install, setUp } = await withChrome(t)
  const beta = { CHROMIUM: join(home, 'path/chrome-beta') }
  const next = VERSION.replace('150', '151')
  await install('path/chrome-beta', printing(next))
  files[GOOGLE.replace('150', '151')] = next
  for (const version of [VERSION, next])
    files[chromedriverAt('linux64').replace(VERSION, version)] = zipOf('chromedriver', version)

  for (const env of [{}, beta]) assert.equal((await setUp('chromium', env)).code, 0)

  for (const env of [{}, beta]) assert.deepEqual(await setUp('chromium', env), { code: 0, stderr: '' })
})

/** A release's build, which fails if another one has used its tools meanwhile. */
const MAKE = `#!/bin/sh
mkdir -p "$XDG_CACHE_HOME" target dist
mkdir "$XDG_CACHE_HOME/in-use" || exit
echo built >>dist/builds
until [ -e "$HOME/said" ]; do sleep 0.05; done
rmdir "$XDG_CACHE_HOME/in-use"
`

test('builds of releases take turns with their tools, and each is built once', { skip }, async (t) => {
  const { home, install } = await computer(t)
  await install('path/make', MAKE)
  for (const name of ['git', 'tar']) await install(`path/${name}`, '#!/bin/sh\n')
  const env = { HOME: home, PATH: [join(home, 'path'), '/usr/bin', '/bin'].join(delimiter) }
  async function build(commit) {
    const building = run(process.execPath, [fromRoot('scripts/build-release.mjs'), commit], { env, timeout: 60_000 })
    building.child.stderr.on('data', (text) => /waiting/.test(text) && install('said', text))
    return readFile(join((await building).stdout.trim(), 'builds'), 'utf8')
  }

  assert.deepEqual(await Promise.all(['aaaaaaa', 'aaaaaaa', 'bbbbbbb'].map(build)), Array(3).fill('built\n'))
})
