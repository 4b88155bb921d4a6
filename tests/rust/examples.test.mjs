// The Rust examples outside the checkout, from a git URL and with the newest versions of all crates.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { appendFile, cp, mkdir, mkdtemp, readFile, readdir, rename, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { delimiter, join } from 'node:path'
import { test } from 'node:test'
import { promisify } from 'node:util'
import { gzipSync } from 'node:zlib'
import { chromium } from '../../scripts/lib/browsers.mjs'
import { toolFolder } from '../../scripts/lib/env.mjs'
import { trunk, wasmPack } from '../../scripts/lib/tools.mjs'
import { defer, fromRoot } from '../support/browser.mjs'
import { repositoryIn } from '../support/project/repository.mjs'
import { useTodos } from './todos-app.mjs'

const env = { ...process.env }
const run = (cwd, program, ...args) => promisify(execFile)(program, args, { cwd, env })
const replaceIn = async (file, old, text) => writeFile(file, (await readFile(file, 'utf8')).replace(old, text))

async function copyOf(t, example) {
  const folder = await mkdtemp(join(tmpdir(), 'tabmq-rust-'))
  defer(t, () => rm(folder, { recursive: true }))
  const app = join(folder, example)
  await cp(fromRoot(`examples/${example}`), app, {
    recursive: true,
    filter: (path) => !/\/(target|dist|Cargo\.lock)$/.test(path),
  })
  await replaceIn(join(app, 'Cargo.toml'), /path = "[^"]+"/, `git = "${await repositoryIn(folder)}"`)
  return app
}

test('the web example', async (t) => {
  const app = await copyOf(t, 'rust-trunk')
  const { stdout: tree } = await run(app, 'cargo', 'tree', '--target', 'wasm32-unknown-unknown')
  assert.doesNotMatch(tree, /tabmq-(sim|queue-sim|queue-server) /)
  const [, version] = /wasm-bindgen v(\S+)/.exec(tree)
  const bindgen = toolFolder('wasm-bindgen-cli', version)
  await run(app, 'cargo', 'install', 'wasm-bindgen-cli', '--debug', '--version', version, '--root', bindgen)
  env.PATH = join(bindgen, 'bin') + delimiter + env.PATH

  await t.test('runs under Trunk', async (t) => {
    await run(app, await trunk(), 'build', '--release')
    for (const name of await readdir(join(app, 'dist'), { recursive: true }))
      if (/\.(js|wasm)$/.test(name))
        t.diagnostic(`${name}: ${gzipSync(await readFile(join(app, 'dist', name)), { level: 9 }).length} bytes gzipped`)
    await useTodos(t, join(app, 'dist'))
  })

  await t.test('passes its own wasm-bindgen-test', async () => {
    const { browser, driver } = await chromium()
    await cp(fromRoot('webdriver.json'), join(app, 'webdriver.json'))
    await replaceIn(join(app, 'webdriver.json'), '"goog:chromeOptions": {', `$& "binary": "${browser}",`)
    Object.assign(env, {
      WASM_BINDGEN_TEST_TIMEOUT: '600',
      WASM_BINDGEN_TEST_DRIVER_TIMEOUT: '60',
      GECKODRIVER: undefined,
    })
    const flags = ['--headless', '--chrome', '--chromedriver', driver, '--release', '--mode', 'no-install']
    assert.match((await run(app, await wasmPack(), 'test', ...flags)).stdout, /1 passed.*1 passed/s)
  })

  await t.test('runs as a library under wasm-pack, with a CSP that refuses blobs', async (t) => {
    await rename(join(app, 'src/main.rs'), join(app, 'src/lib.rs'))
    await replaceIn(join(app, 'src/lib.rs'), 'fn main()', '#[wasm_bindgen(start)]\nfn start()')
    await appendFile(join(app, 'Cargo.toml'), '\n[lib]\ncrate-type = ["cdylib"]\n')
    const site = join(app, 'site')
    await mkdir(site)
    await run(
      app,
      await wasmPack(),
      'build',
      '--target',
      'web',
      '--no-opt',
      '--mode',
      'no-install',
      '--out-dir',
      'site/pkg',
    )
    await cp(join(app, 'index.html'), join(site, 'index.html'))
    await replaceIn(join(site, 'index.html'), /<link data-trunk.*>/, '<script type="module" src="main.js"></script>')
    await writeFile(join(site, 'main.js'), "import init from './pkg/todos.js'\nawait init()\n")
    const policy = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; connect-src 'self' http://127.0.0.1:*"
    await useTodos(t, site, { 'content-security-policy': policy })
  })
})

test('the native example passes with an unmodified rskafka', async (t) => {
  assert.match((await run(await copyOf(t, 'rust-rskafka'), 'cargo', 'test')).stdout, /1 passed/)
})
