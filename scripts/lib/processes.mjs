// Runs commands without a shell, so that none outlives the script. It needs no npm package, because it runs `npm ci`.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { constants } from 'node:os'
import { basename } from 'node:path'
import { setTimeout as pause } from 'node:timers/promises'
import { watchNpm } from '../../www/sdk/node/cli/npx.js'
import { isRunning } from '../../www/sdk/node/folder/lock.js'
import { Failure, IS_WINDOWS, ROOT, say } from './env.mjs'

/**
 * @typedef {object} Options
 * @property {string} [cwd] the default is the repository
 * @property {NodeJS.ProcessEnv} [env] added to this process's
 * @property {import('node:child_process').StdioOptions} [stdio]
 * @property {(text: string) => void} [onOutput] gets what the command prints, in place of the terminal
 * @property {string} [what] such as "compiling the engine", for a line every 20 s
 * @property {AbortSignal} [signal] ends the command
 * @property {number} [graceMs] how long its processes may take to end before they are killed
 */

/** The exit code of a script that has said why it fails. */
const EXPLAINED = 2

/**
 * Each ends a running command.
 * @type {Set<() => Promise<void>>}
 */
const running = new Set()
let isExiting = false
/** Only `main` passes Ctrl+C on to other process groups. */
let isMain = false

/**
 * Ends a command with all that it has started. SIGINT comes first, on which Playwright closes its browsers.
 * @param {import('node:child_process').ChildProcess} child
 * @param {number} graceMs
 */
async function endTree(child, graceMs) {
  if (IS_WINDOWS) {
    // The id of an ended process may be another's by now.
    if (child.exitCode === null && child.signalCode === null)
      spawnSync('taskkill', ['/pid', String(child.pid), '/t', '/f'])
    child.kill()
    return
  }
  /** @param {NodeJS.Signals | 0} signal */
  const send = (signal) => {
    try {
      return process.kill(-Number(child.pid), signal)
    } catch {
      return false
    }
  }
  if (!send('SIGINT')) return
  const deadline = performance.now() + graceMs
  while (send(0) && performance.now() < deadline) await pause(20)
  send('SIGKILL')
}

/**
 * @param {string[]} command `node` is this Node
 * @returns {string[]}
 */
function resolved([program, ...args]) {
  if (program === 'node') return [process.execPath, ...args]
  // These are batch files on Windows. Their arguments must need no quotes.
  if (IS_WINDOWS && ['npm', 'npx'].includes(program)) return ['cmd.exe', '/d', '/c', program, ...args]
  return [program, ...args]
}

/**
 * Runs a command.
 * @param {string[]} command
 * @param {Options} [options]
 * @returns {Promise<number | null>} its exit code, or null if it was killed
 */
export async function exitCodeOf(command, { cwd = ROOT, env, stdio, onOutput, what, signal, graceMs } = {}) {
  // A script that is exiting must not go on to its next command.
  if (isExiting) return new Promise(() => {})
  const [program, ...args] = resolved(command)
  // A script must have time to kill its own commands.
  graceMs ??= ['node', 'cargo'].includes(command[0]) ? 5000 : 2000
  const output = onOutput ? 'pipe' : 'inherit'
  const child = spawn(program, args, {
    cwd,
    env: { ...process.env, ...env },
    stdio: stdio ?? ['ignore', output, output],
    // A process group of its own, so that one signal reaches cargo and its compilers.
    detached: isMain && !IS_WINDOWS,
  })
  await once(child, 'spawn').catch((error) => {
    throw new Failure(`${program} ${error.code === 'ENOENT' ? 'is not installed' : `can't be run (${error.code})`}`)
  })
  const end = () => endTree(child, graceMs)
  running.add(end)
  signal?.addEventListener('abort', end)
  if (onOutput) for (const stream of [child.stdout, child.stderr]) stream?.setEncoding('utf8').on('data', onOutput)
  let seconds = 0
  const progress = setInterval(() => what && say(`${what}: ${(seconds += 20)} s so far`), 20_000)
  const closed = once(child, 'close')

  const [code] = await once(child, 'exit')
  clearInterval(progress)
  signal?.removeEventListener('abort', end)
  await end()
  running.delete(end)
  // A process that has left the group could hold the pipes open.
  await Promise.race([closed, pause(graceMs, null, { ref: false })])
  return isExiting ? new Promise(() => {}) : code
}

/**
 * Runs a command, which must succeed.
 * @param {string[]} command
 * @param {Options} [options]
 */
export async function run(command, options = {}) {
  const code = await exitCodeOf(command, options)
  if (code === 0) return
  const isScript = command[0] === 'node'
  if (isScript && code === EXPLAINED && command[1].startsWith('scripts/')) throw new Failure()
  throw new Failure(`${options.what ?? basename(command[isScript ? 1 : 0])} has failed`)
}

/**
 * Runs a command, and prints its output only if it fails.
 * @param {string[]} command
 * @param {Options} [options]
 */
export async function runQuietly(command, options) {
  let printed = ''
  await run(command, { ...options, onOutput: (text) => (printed += text) }).catch((error) => {
    process.stderr.write(printed)
    throw error
  })
}

/**
 * Ends the running commands, and then this process.
 * @param {number} code
 */
async function exit(code) {
  isExiting = true
  await Promise.all([...running].map((end) => end()))
  // On macOS, output to a pipe may not have been written yet.
  const written = [process.stdout, process.stderr].map((stream) => new Promise((done) => stream.write('', done)))
  await Promise.race([Promise.all(written), pause(1000)])
  process.exit(code)
}

/**
 * Does a script's work. A failure, Ctrl+C or the end of npm ends the script with its commands.
 * @param {() => unknown} work
 * @param {number} [owner] the process that the script must not outlive
 */
export async function main(work, owner) {
  isMain = true
  for (const name of /** @type {const} */ (['SIGINT', 'SIGTERM', 'SIGHUP']))
    process.on(name, () => exit(128 + constants.signals[name]))
  if (owner) setInterval(() => isRunning(owner) || exit(1), 200).unref()
  else if (process.env.npm_lifecycle_event) watchNpm(() => exit(1))
  /** @param {Error} error */
  const fail = (error) => {
    if (isExiting) return
    if (!(error instanceof Failure)) console.error(error)
    else if (error.message) say(error.message)
    exit(EXPLAINED)
  }
  process.on('uncaughtException', fail)
  await Promise.resolve().then(work).catch(fail)
}
