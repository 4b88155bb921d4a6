// The set-up's downloads for each system and processor, from a mock server. The programs are scripts that print a version.
import assert from 'node:assert/strict'
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, readFileSync, readdirSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { test } from 'node:test'
import { zipSync } from 'fflate'
import { create } from 'tar'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'

const skip = process.platform === 'win32' && 'the mock programs run on Unix only'
const BINDGEN = /name = "wasm-bindgen"\s+version = "(.+)"/.exec(readFileSync(fromRoot('Cargo.lock'), 'utf8'))[1]
const VERSION = '150.0.7000.12'
const GOOGLE = '/googlechromelabs.github.io/chrome-for-testing/LATEST_RELEASE_150'
const chromedriverAt = (system) =>
  `/storage.googleapis.com/chrome-for-testing-public/${VERSION}/${system}/chromedriver-${system}.zip`

const printing = (version) => Buffer.from(`#!/bin/sh\necho "program ${version}"\n`)
/** What a program for Windows has in its resources. */
const withVersionResource = (major) =>
  Buffer.concat([
    Buffer.from('VS_VERSION_INFO\0\0', 'utf16le'),
    Buffer.from(new Uint32Array([0xfeef04bd, 0x10000, major << 16, 7000 << 16]).buffer),
  ])
const zipOf = (path, version) => zipSync({ [path]: printing(version) })

/** A computer without tools, and the server that it downloads from. */
async function computer(t, system = 'linux x64') {
  const [platform, arch] = system.split(' ')
  const home = await mkdtemp(join(tmpdir(), 'tabmq 홍길동-'))
  defer(t, () => rm(home, { recursive: true }))
  /** Bodies by path. A function answers by itself. */
  const files = {}
  const asked = []
  const server = createServer(({ url }, response) => {
    asked.push(url)
    if (typeof files[url] === 'function') files[url](response)
    else response.writeHead(files[url] ? 200 : 404).end(files[url])
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close().closeAllConnections())
  const { port } = /** @type {import('node:net').AddressInfo} */ (server.address())

  const pretend = `Object.defineProperties(process, { platform: { value: '${platform}' }, arch: { value: '${arch}' } })`
  const env = {
    PATH: join(home, 'path'),
    HOME: home,
    LOCALAPPDATA: home,
    TEMP: home,
    TABMQ_MIRROR: `http://127.0.0.1:${port}`,
    TABMQ_NPM_READY: '1',
  }
  async function install(path, bytes) {
    await mkdir(dirname(join(home, path)), { recursive: true })
    await writeFile(join(home, path), bytes, { mode: 0o755 })
  }
  const bin = join(home, '.cache/tabmq/bin')
  return {
    home,
    files,
    asked,
    install,
    exe: platform === 'win32' ? '.exe' : '',
    tools: () => (existsSync(bin) ? readdirSync(bin).sort() : []),
    async tarOf(paths, version) {
      for (const path of paths) await install(`tar/${path}`, printing(version))
      return create({ gzip: true, cwd: join(home, 'tar') }, paths).concat()
    },
    /** @returns {Promise<{ code: unknown, stderr: string }>} */
    setUp(names, more = {}) {
      const args = ['--import', `data:text/javascript,${pretend}`, fromRoot('scripts/setup.mjs'), ...names.split(' ')]
      return new Promise((resolve) =>
        execFile(process.execPath, args, { env: { ...env, ...more } }, (error, _, stderr) =>
          resolve({ code: error?.code ?? 0, stderr }),
        ),
      )
    },
  }
}

/** A computer with Chrome 150, whose driver the server names. */
async function withChrome(t, system) {
  const mock = await computer(t, system)
  await mock.install('path/google-chrome', printing('150.0.7000.3'))
  mock.files[GOOGLE] = VERSION
  return mock
}

const SYSTEMS = {
  // wasm-bindgen, Trunk, geckodriver, chromedriver, msedgedriver and its list of versions
  'linux x64': 'x86_64-unknown-linux-musl x86_64-unknown-linux-gnu.tar.gz linux64.tar.gz linux64 linux64 LINUX',
  'linux arm64': 'aarch64-unknown-linux-musl aarch64-unknown-linux-gnu.tar.gz linux-aarch64.tar.gz',
  'darwin x64': 'x86_64-apple-darwin x86_64-apple-darwin.tar.gz macos.tar.gz mac-x64 mac64 MACOS',
  'darwin arm64': 'aarch64-apple-darwin aarch64-apple-darwin.tar.gz macos-aarch64.tar.gz mac-arm64 mac64_m1 MACOS',
  'win32 x64': 'x86_64-pc-windows-msvc x86_64-pc-windows-msvc.zip win64.zip win64 win64 WINDOWS',
  'win32 arm64': 'x86_64-pc-windows-msvc x86_64-pc-windows-msvc.zip win-aarch64.zip win64 arm64 WINDOWS',
}
const BROWSERS = {
  linux: ['path/google-chrome', 'path/microsoft-edge'],
  darwin: ['Google Chrome', 'Microsoft Edge'].map((app) => `Applications/${app}.app/Contents/MacOS/${app}`),
  win32: ['Google/Chrome/Application/chrome.exe', 'Microsoft/Edge/Application/msedge.exe'],
}

for (const [system, row] of Object.entries(SYSTEMS)) {
  const [bindgen, trunk, gecko, chrome, edge, edgeList] = row.split(' ')

  test(`${system}: the tools are downloaded, once`, { skip }, async (t) => {
    const { files, asked, exe, setUp, tarOf, tools } = await computer(t, system)
    const archiveOf = (file, path, version) => (file.endsWith('.zip') ? zipOf(path, version) : tarOf([path], version))
    const folder = `wasm-bindgen-${BINDGEN}-${bindgen}`
    const programs = [`wasm-bindgen${exe}`, `wasm-bindgen-test-runner${exe}`]
    Object.assign(files, {
      [`/github.com/wasm-bindgen/wasm-bindgen/releases/download/${BINDGEN}/${folder}.tar.gz`]: await tarOf(
        programs.map((name) => `${folder}/${name}`),
        BINDGEN,
      ),
      // As GitHub does.
      [`/github.com/trunk-rs/trunk/releases/download/v0.21.14/trunk-${trunk}`]: (response) =>
        response.writeHead(302, { location: '/asset' }).end(),
      '/asset': await archiveOf(trunk, `trunk${exe}`, '0.21.14'),
      [`/github.com/mozilla/geckodriver/releases/download/v0.37.1/geckodriver-v0.37.1-${gecko}`]: await archiveOf(
        gecko,
        `geckodriver${exe}`,
        '0.37.1',
      ),
    })
    const { code, stderr } = await setUp('bindgen trunk geckodriver')
    assert.equal(code, 0, stderr)
    assert.deepEqual(tools(), [`geckodriver${exe}`, `trunk${exe}`, ...programs].sort())
    assert.deepEqual(await setUp('bindgen trunk geckodriver'), { code: 0, stderr: '' })
    assert.deepEqual(asked, Object.keys(files))
  })

  if (!edge) continue
  test(`${system}: Edge and Chrome each get the driver of their version`, { skip }, async (t) => {
    const { home, files, exe, install, setUp, tools } = await computer(t, system)
    const [chromePath, edgePath] = BROWSERS[system.split(' ')[0]]
    const browser = exe ? withVersionResource(150) : printing('150.0.7000.3')
    Object.assign(files, {
      [`/msedgedriver.microsoft.com/LATEST_RELEASE_150_${edgeList}`]: Buffer.from(`\ufeff${VERSION}\r\n`, 'utf16le'),
      [`/msedgedriver.microsoft.com/${VERSION}/edgedriver_${edge}.zip`]: zipOf(`msedgedriver${exe}`, VERSION),
      [GOOGLE]: VERSION,
      [chromedriverAt(chrome)]: zipOf(`chromedriver-${chrome}/chromedriver${exe}`, VERSION),
    })
    await install(`path/chromedriver${exe}`, printing('149.0.6900.1'))
    await install(edgePath, browser)
    // A Mac's own /Applications comes first.
    const named = (path) => (process.platform === 'darwin' ? { CHROMIUM: join(home, path) } : {})
    assert.deepEqual(await setUp('chromium', named(edgePath)), {
      code: 0,
      stderr: 'tabmq: fetching msedgedriver 150\n',
    })
    await install(chromePath, browser)
    assert.deepEqual(await setUp('chromium', named(chromePath)), {
      code: 0,
      stderr: 'tabmq: fetching chromedriver 150\n',
    })
    assert.deepEqual(await setUp('chromium', named(chromePath)), { code: 0, stderr: '' })
    assert.deepEqual(tools(), [`chromedriver${exe}`, `msedgedriver${exe}`])
  })
}

test('an interrupted or damaged download leaves no program, and a later one succeeds', { skip }, async (t) => {
  const { files, setUp, tools } = await withChrome(t)
  const zip = zipOf('chromedriver-linux64/chromedriver', VERSION)
  let interruptions = Infinity
  const interrupted = (response) => {
    response.writeHead(200, { 'content-length': zip.length })
    if (interruptions-- > 0) response.write(zip.subarray(0, 50), () => response.destroy())
    else response.end(zip)
  }
  for (const [answer, reason] of /** @type {const} */ ([
    [interrupted, /linux64\.zip can't be downloaded/],
    [undefined, /can't be downloaded \(status 404\)/],
    [zip.subarray(0, 50), /is damaged/],
    ['<html>Log in to this network</html>', /is damaged/],
    [zipOf('README', VERSION), /has no chromedriver/],
  ])) {
    files[chromedriverAt('linux64')] = answer
    const { code, stderr } = await setUp('chromium')
    assert.equal(code, 2)
    assert.match(stderr, reason)
    assert.match(stderr, /install chromedriver 150 for .*google-chrome, from https:.* and put it on the PATH\n$/)
    assert.deepEqual(tools(), [])
  }
  files[chromedriverAt('linux64')] = interrupted
  interruptions = 2
  assert.equal((await setUp('chromium')).code, 0)
  assert.deepEqual(tools(), ['chromedriver'])
})

test('two commands at once download a driver once', { skip }, async (t) => {
  const { files, asked, setUp } = await withChrome(t)
  files[chromedriverAt('linux64')] = zipOf('chromedriver', VERSION)
  for (const { code, stderr } of await Promise.all([setUp('chromium'), setUp('chromium')]))
    assert.equal(code, 0, stderr)
  assert.deepEqual(asked, Object.keys(files))
})

test('without a browser or a download of its driver, the set-up says what to install', { skip }, async (t) => {
  const bare = await computer(t, 'win32 x64')
  assert.match((await bare.setUp('chromium')).stderr, /^tabmq: install Google Chrome, Chromium or Microsoft Edge/)
  assert.match(
    (await bare.setUp('chromium', { CHROMIUM: 'chrom' })).stderr,
    /CHROMIUM names chrom, which is no program/,
  )

  const arm = await withChrome(t, 'linux arm64')
  arm.files[chromedriverAt('linux-arm64')] = zipOf('chromedriver', VERSION)
  assert.equal((await arm.setUp('chromium')).code, 0)
  await arm.install('path/microsoft-edge', printing(VERSION))
  const edge = { CHROMIUM: 'microsoft-edge' }
  assert.match((await arm.setUp('chromium', edge)).stderr, /known for linux on arm64\ntabmq: install msedgedriver 150/)
  await arm.install('path/msedgedriver', printing(VERSION))
  assert.deepEqual(await arm.setUp('chromium', edge), { code: 0, stderr: '' })
})
