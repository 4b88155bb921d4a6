// The set-up's downloads for each system and processor, from a mock server.
import assert from 'node:assert/strict'
import { join } from 'node:path'
import { test } from 'node:test'
import {
  BINDGEN,
  GOOGLE,
  VERSION,
  chromedriverAt,
  computer,
  printing,
  skip,
  withChrome,
  zipOf,
} from './mock-computer.mjs'

/** What a program for Windows has in its resources. */
const withVersionResource = (major) =>
  Buffer.concat([
    Buffer.from('VS_VERSION_INFO\0\0', 'utf16le'),
    Buffer.from(new Uint32Array([0xfeef04bd, 0x10000, major << 16, 7000 << 16]).buffer),
  ])

const SYSTEMS = {
  // wasm-bindgen, geckodriver, chromedriver, msedgedriver and its list of versions
  'linux x64': 'x86_64-unknown-linux-musl linux64.tar.gz linux64 linux64 LINUX',
  'linux arm64': 'aarch64-unknown-linux-musl linux-aarch64.tar.gz',
  'darwin x64': 'x86_64-apple-darwin macos.tar.gz mac-x64 mac64 MACOS',
  'darwin arm64': 'aarch64-apple-darwin macos-aarch64.tar.gz mac-arm64 mac64_m1 MACOS',
  'win32 x64': 'x86_64-pc-windows-msvc win64.zip win64 win64 WINDOWS',
  'win32 arm64': 'x86_64-pc-windows-msvc win-aarch64.zip win64 arm64 WINDOWS',
}
const BROWSERS = {
  linux: ['path/google-chrome', 'path/microsoft-edge'],
  darwin: ['Google Chrome', 'Microsoft Edge'].map((app) => `Applications/${app}.app/Contents/MacOS/${app}`),
  win32: ['Google/Chrome/Application/chrome.exe', 'Microsoft/Edge/Application/msedge.exe'],
}

for (const [system, row] of Object.entries(SYSTEMS)) {
  const [bindgen, gecko, chrome, edge, edgeList] = row.split(' ')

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
      [`/github.com/mozilla/geckodriver/releases/download/v0.37.1/geckodriver-v0.37.1-${gecko}`]: (response) =>
        response.writeHead(302, { location: '/asset' }).end(),
      '/asset': await archiveOf(gecko, `geckodriver${exe}`, '0.37.1'),
    })
    const { code, stderr } = await setUp('bindgen geckodriver')
    assert.equal(code, 0, stderr)
    assert.deepEqual(
      tools(),
      [
        `geckodriver-0.37.1/bin/geckodriver${exe}`,
        ...programs.map((name) => `wasm-bindgen-${BINDGEN}/bin/${name}`),
      ].sort(),
    )
    assert.deepEqual(await setUp('bindgen geckodriver'), { code: 0, stderr: '' })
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
    assert.deepEqual(tools(), [`chromedriver-150/bin/chromedriver${exe}`, `msedgedriver-150/bin/msedgedriver${exe}`])
  })
}

test('an interrupted or damaged download leaves no program, and a later one succeeds', { skip }, async (t) => {
  const { files, setUp, tools } = await withChrome(t)
  const zip = zipOf('chromedriver-linux64/chromedriver', VERSION)
  let interruptions = Infinity
  const interrupted = (response) => {
    const from = Number(/\d+/.exec(response.req.headers.range ?? '0')[0])
    const range = from > 0 && { 'content-range': `bytes ${from}-${zip.length - 1}/${zip.length}` }
    response.writeHead(range ? 206 : 200, { 'content-length': zip.length - from, ...range })
    if (interruptions-- > 0) response.write(zip.subarray(from, from + 20), () => response.destroy())
    else response.end(zip.subarray(from))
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
  assert.deepEqual(tools(), ['chromedriver-150/bin/chromedriver'])
})

test('a download is tried again after a 503 or an early close, but not after a 404', { skip }, async (t) => {
  const { files, asked, setUp, tools } = await withChrome(t)
  const driver = chromedriverAt('linux64')
  const tries = () => asked.splice(0).filter((path) => path === driver).length

  assert.match((await setUp('chromium')).stderr, /status 404/)
  assert.equal(tries(), 1)

  const answers = [
    (response) => response.writeHead(503).end(),
    (response) => response.destroy(),
    (response) => response.end(zipOf('chromedriver', VERSION)),
  ]
  files[driver] = (response) => answers.shift()(response)
  assert.equal((await setUp('chromium')).code, 0)
  assert.equal(tries(), 3)
  assert.deepEqual(tools(), ['chromedriver-150/bin/chromedriver'])
})

test('a mirror without a scheme is named by its variable', { skip }, async (t) => {
  const { port, setUp } = await withChrome(t)

  const { stderr } = await setUp('chromium', { TABMQ_MIRROR: `localhost:${port}` })

  assert.match(stderr, /TABMQ_MIRROR must be a URL/)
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
