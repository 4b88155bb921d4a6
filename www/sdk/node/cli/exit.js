// How `npx tabmq` and its commands end: by a signal, at the end of their input, or with a last sentence.
import { Socket } from 'node:net'
import { constants } from 'node:os'
import { watchNpx } from './npx.js'

/** The longest time for which a slow start keeps its warnings back, in ms. */
const HOLD_MS = 10000
let release = () => {}

/** Keeps the warnings back until `printWarnings`, so that the lines about the ports don't bury them. */
export function holdWarnings() {
  const { warn } = console
  /** @type {unknown[][]} */
  const held = []
  console.warn = (...parts) => void held.push(parts)
  release = () => {
    console.warn = warn
    for (const parts of held.splice(0)) warn(...parts)
  }
  setTimeout(release, HOLD_MS).unref()
  process.on('exit', release)
}

export const printWarnings = () => release()

/**
 * Ends the process now. It is for callbacks, from which a `CommandError` would not reach command.js.
 * @param {string} sentence
 * @param {number} exitCode
 * @returns {never}
 */
export function exitWith(sentence, exitCode) {
  printWarnings()
  console.error(`tabmq: ${sentence}`)
  process.exit(exitCode)
}

/**
 * Calls `handle` for the first of these signals. The end of npx counts as SIGTERM.
 * @param {(exitCode: number) => unknown} handle gets the code that a shell reports for the signal
 * @param {NodeJS.Signals[]} [signals]
 */
export function onInterrupt(handle, signals = ['SIGINT', 'SIGTERM', 'SIGHUP']) {
  let isInterrupted = false
  /** @param {NodeJS.Signals} signal */
  function interrupt(signal) {
    // npx passes on the Ctrl-C that this process has got from the terminal, too.
    if (isInterrupted) return
    isInterrupted = true
    handle(128 + constants.signals[signal])
  }
  for (const signal of signals) process.on(signal, interrupt)
  watchNpx(() => interrupt('SIGTERM'))
}

/**
 * Interrupts the command when its standard input closes. Every system closes the pipe of a killed parent, and Windows
 * has no signal that a parent could send instead.
 */
export function interruptWithStdin() {
  const { stdin } = process
  if (!(stdin instanceof Socket))
    console.warn('tabmq: --exit-with-stdin ends the command at once, because its input is not a pipe or a terminal')

  const interrupt = () => process.emit('SIGTERM', 'SIGTERM')
  stdin.on('end', interrupt).on('error', interrupt).resume()
}

/** The time that a server gets to close its connections, in ms. */
const CLOSE_WAIT_MS = 5000

/**
 * Closes and exits on a signal, without the signal's exit code, because an interruption is a server's usual end.
 * @param {() => Promise<unknown> | undefined} [close] runs first
 */
export function endWhenAsked(close) {
  onInterrupt(async () => {
    setTimeout(() => process.exit(), CLOSE_WAIT_MS)
    await close?.()?.catch(() => {})
    process.exit()
  })
}
