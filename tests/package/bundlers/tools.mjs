// Installs the bundlers once into ~/.cache/tabmq, and runs them there on apps with the packed package in node_modules.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { createHash } from 'node:crypto'
import { cp, mkdir, mkdtemp, readFile, rename, rm, stat, writeFile } from 'node:fs/promises'
import { homedir } from 'node:os'
import { join } from 'node:path'
import { defer, fromRoot, until } from '../../support/browser.mjs'
import { freePorts } from '../../support/network/ports.mjs'
import { run as runProgram } from '../../support/system/run.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

const CACHE = join(process.env.XDG_CACHE_HOME ?? join(homedir(), '.cache'), 'tabmq')
const UNREACHABLE = /ENOTFOUND|ECONNREFUSED|ECONNRESET|ETIMEDOUT|EAI_AGAIN|ENETUNREACH|network/
const ENV = { ...process.env, NEXT_TELEMETRY_DISABLED: '1', NG_CLI_ANALYTICS: 'false', PARCEL_WORKERS: '0' }

/** For next.config.js. Without it, Next asks the network for security advisories. */
export const NEXT_OFFLINE = 'experimental: { agentUpgrade: false },'

/** The headers of a site that forbids workers from blobs. */
export const STRICT_POLICY = { 'content-security-policy': "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'" }

/**
 * Runs a program with the bundlers' settings in its environment.
 * @type {typeof runProgram}
 */
export const run = (program, args, { cwd, env }) => runProgram(program, args, { cwd, env: { ...ENV, ...env } })

/**
 * The folder of the bundlers, or the reason why they can't be installed.
 * @returns {Promise<{ folder?: string, missing?: string }>}
 */
export async function bundlers() {
  const wanted = await readFile(fromRoot('tests/package/bundlers/package.json'), 'utf8')
  const folder = join(CACHE, `bundlers-${createHash('sha256').update(wanted).digest('hex').slice(0, 12)}`)
  if (await stat(folder).catch(() => undefined)) return { folder }
  await mkdir(CACHE, { recursive: true })
  // Another run may install them at the same time, so the folder is renamed when it is complete.
  const begun = await mkdtemp(`${folder}-`)
  try {
    await writeFile(join(begun, 'package.json'), wanted)
    const args = ['install', '--no-audit', '--no-fund', '--no-package-lock', '--ignore-scripts', '--fetch-retries=1']
    const { code, output } = await run('npm', args, { cwd: begun })
    if (code !== 0 && UNREACHABLE.test(output)) return { missing: `npm can't be reached: ${output.slice(0, 300)}` }
    assert.equal(code, 0, output)
    await rename(begun, folder).catch((error) => {
      if (error.code !== 'ENOTEMPTY' && error.code !== 'EEXIST') throw error
    })
    return { folder }
  } finally {
    await rm(begun, { recursive: true, force: true })
  }
}

/**
 * Creates an app with the package installed. The bundlers are in the parent folder, as in a workspace.
 * @param {TestContext} t
 * @param {string} folder of the bundlers
 * @param {Record<string, string>} [files] over those of app/
 */
export async function makeApp(t, folder, files = {}) {
  const app = await mkdtemp(join(folder, 'app-'))
  defer(t, () => rm(app, { recursive: true, force: true, maxRetries: 10, retryDelay: 100 }))
  await cp(fromRoot('tests/package/bundlers/app'), app, { recursive: true })
  const own = { 'package.json': '{ "name": "app", "private": true, "type": "module" }', ...files }
  for (const [name, text] of Object.entries(own)) {
    await mkdir(join(app, name, '..'), { recursive: true })
    await writeFile(join(app, name), text)
  }
  const installed = join(app, 'node_modules/tabmq')
  await mkdir(installed, { recursive: true })
  const archive = fromRoot('dist/tabmq.tgz')
  const { code, output } = await run('tar', ['-xzf', archive, '--strip-components=1', '-C', installed], { cwd: app })
  assert.equal(code, 0, output)
  return app
}

/**
 * Starts a bundler's server, which is stopped at the end of the test. Resolves with its URL.
 * @param {TestContext} t
 * @param {string[]} command a script in node_modules, and its arguments
 * @param {{ cwd: string, folder?: string }} options folder: where the bundler is installed
 */
export async function startServer(t, [script, ...flags], { cwd, folder = cwd }) {
  const port = await freePorts(1)
  const url = `http://127.0.0.1:${port}/`
  const args = [join(folder, 'node_modules', script), ...flags, `--port=${port}`]
  const child = spawn(process.execPath, args, {
    cwd,
    env: ENV,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })
  let output = ''
  child.stdout.on('data', (text) => (output += text))
  child.stderr.on('data', (text) => (output += text))
  const ended = new Promise((resolve) => child.on('close', resolve))
  defer(t, async () => {
    // Including its child processes.
    if (child.exitCode === null) process.kill(-child.pid, 'SIGKILL')
    await ended
  })
  await until(
    () => `${args[0]} answers: ${output}`,
    () => {
      assert.equal(child.exitCode, null, output)
      return fetch(url).then(
        (response) => response.ok,
        () => false,
      )
    },
    { timeoutMs: 240_000 },
  )
  return url
}
