// A computer on which the set-up runs, with a mock server for its downloads. The programs are scripts that print a
// version.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { globSync, readFileSync } from 'node:fs'
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { zipSync } from 'fflate'
import { create } from 'tar'
import { defer } from '../support/defer.mjs'
import { fromRoot } from '../support/root.mjs'

export const skip = process.platform === 'win32' && 'the mock programs run on Unix only'
export const BINDGEN = /name = "wasm-bindgen"\s+version = "(.+)"/.exec(readFileSync(fromRoot('Cargo.lock'), 'utf8'))[1]
export const VERSION = '150.0.7000.12'
export const GOOGLE = '/googlechromelabs.github.io/chrome-for-testing/LATEST_RELEASE_150'
export const chromedriverAt = (system) =>
  `/storage.googleapis.com/chrome-for-testing-public/${VERSION}/${system}/chromedriver-${system}.zip`

export const printing = (version) => Buffer.from(`#!/bin/sh\necho "program ${version}"\n`)
export const zipOf = (path, version) => zipSync({ [path]: printing(version) })

/** A computer without tools, and the server that it downloads from. */
export async function computer(t, system = 'linux x64') {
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

  // Every host name leads to this machine.
  const pretend = `import dns from 'node:dns';
    const { lookup } = dns;
    dns.lookup = (_, ...rest) => lookup('127.0.0.1', ...rest);
    Object.defineProperties(process, { platform: { value: '${platform}' }, arch: { value: '${arch}' } })`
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
  /** @returns {Promise<{ code: unknown, stderr: string }>} */
  function runScript(script, words, more = {}) {
    const args = ['--import', `data:text/javascript,${pretend}`, fromRoot(`scripts/${script}`), ...words.split(' ')]
    return new Promise((resolve) =>
      execFile(process.execPath, args, { env: { ...env, ...more } }, (error, _, stderr) =>
        resolve({ code: error?.code ?? 0, stderr }),
      ),
    )
  }
  return {
    home,
    port,
    files,
    asked,
    install,
    exe: platform === 'win32' ? '.exe' : '',
    /** The paths of the installed programs in the cache. */
    tools: () => globSync('*/bin/*', { cwd: join(home, '.cache/tabmq') }).sort(),
    async tarOf(paths, version) {
      for (const path of paths) await install(`tar/${path}`, printing(version))
      return buffer(create({ gzip: true, cwd: join(home, 'tar') }, paths))
    },
    setUp: (names, more = {}) => runScript('setup.mjs', names, more),
  }
}

/** A computer with Chrome 150, whose driver the server names. */
export async function withChrome(t, system) {
  const mock = await computer(t, system)
  await mock.install('path/google-chrome', printing('150.0.7000.3'))
  mock.files[GOOGLE] = VERSION
  return mock
}
