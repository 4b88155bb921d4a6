// Installs the examples as their readers do: with the packed package, which is in dist/ beside them.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { copyFile, cp, mkdir, mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after } from 'node:test'
import { CHROMIUM } from '../browser.mjs'
import { fromRoot } from '../root.mjs'

/** How long one command may take, in ms. */
const COMMAND_MS = 300_000
/** What npm and pip print when they can't reach their registry. */
const UNREACHABLE =
  /ENOTFOUND|ECONNREFUSED|ECONNRESET|ETIMEDOUT|EAI_AGAIN|ENETUNREACH|NewConnectionError|ConnectTimeout/

/**
 * Starts a command in a process group of its own.
 * @param {string} cwd
 * @param {string} command
 */
export function start(cwd, command) {
  const child = spawn(command, {
    cwd,
    env: {
      ...process.env,
      PATH: `${join(cwd, '.python/bin')}:${process.env.PATH}`,
      PYTHONPATH: join(cwd, '.python'),
      NO_COLOR: '1',
      CHROMIUM,
    },
    shell: true,
    detached: true,
    stdio: ['ignore', 'pipe', 'pipe'],
  })

  let output = `$ ${command}\n`
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (output += text))
  return { child, output: () => output }
}

/**
 * Runs a command to its end.
 * @param {string} cwd
 * @param {string} command
 */
export async function run(cwd, command) {
  const { child, output } = start(cwd, command)
  let note = ''
  // Including its child processes.
  const late = setTimeout(() => {
    note = `not done after ${COMMAND_MS / 1000} s\n`
    process.kill(-child.pid, 'SIGKILL')
  }, COMMAND_MS)

  const [code] = await once(child, 'close').finally(() => clearTimeout(late))
  return { code, output: output() + note }
}

const NPM = 'npm install --no-audit --no-fund --prefer-offline --fetch-retries=1 --fetch-retry-mintimeout=1000'
/** The examples share pip, but each has its own Python packages. */
const VENV = 'test -x ../venv/bin/pip || python3 -m venv ../venv'
const PIP =
  '../venv/bin/pip install --target .python --quiet --disable-pip-version-check --no-compile --retries 1 -r requirements.txt'
export const PYTHON_INSTALLS = [VENV, PIP]

const folder = await mkdtemp(join(tmpdir(), 'tabmq-examples-'))
after(() => rm(folder, { recursive: true, maxRetries: 10, retryDelay: 100 }))
await mkdir(join(folder, 'dist'))
await copyFile(fromRoot('dist/tabmq.tgz'), join(folder, 'dist/tabmq.tgz'))
let lastModules = ''

/**
 * Copies an example, and installs what it needs. It takes over the npm packages of the last one.
 * @param {import('node:test').TestContext} t
 * @param {string} name
 * @param {string[]} [installs] the commands after npm's
 * @returns {Promise<string | void>} its folder, unless the test is skipped
 */
export async function installExample(t, name, installs = []) {
  const example = join(folder, 'examples', name)
  await cp(fromRoot(`examples/${name}`), example, {
    recursive: true,
    filter: (path) => !/node_modules|venv|target/.test(path.slice(fromRoot('').length)),
  })

  // npm then removes what this example does not list, and adds only what is missing.
  const modules = join(example, 'node_modules')
  if (existsSync(lastModules)) await rename(lastModules, modules)
  lastModules = modules

  for (const command of [NPM, ...installs]) {
    const { code, output } = await run(example, command)
    if (code === 0) continue
    if (command === VENV) return t.skip(`not installed: Python with venv (${output.trim().split('\n').at(-1)})`)
    const [reason] = UNREACHABLE.exec(output) ?? []
    if (reason) return t.skip(`${command.split(' ')[0]} can't reach its registry: ${reason}`)
    assert.fail(output)
  }
  return example
}
