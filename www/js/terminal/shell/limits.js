// What keeps a script from filling the memory, or from freezing the page.
import { t } from '../../i18n/index.js'
import { refuse } from '../refusal.js'

/** The most characters in all files, in all variables, and in a text that a command such as `sort` must hold. */
export const TEXT_MAX = 10_000_000
/** The most characters in the arguments of a command, or in the output of `$(…)`. */
export const EXPANSION_MAX = 1_000_000
/** The most arguments of a command, or words of a `for`. */
export const WORDS_MAX = 100_000
/** The most files and folders, and the most variables. */
export const NAMES_MAX = 1000
/** The most characters in a path. */
export const PATH_MAX = 1000
/** How deep commands, quotes and scripts may be nested. */
export const DEPTH_MAX = 50
/** The most commands in all running pipelines. */
export const STAGES_MAX = 100

/** How long scripts may keep the thread, and how long they then leave it to the page, in ms. */
const WORK_MS = 12
const REST_MS = 4

/**
 * @param {number} length
 * @param {number} max
 * @param {string} name of the command or syntax that holds the text
 */
export function checkLength(length, max, name) {
  if (length > max) refuse(t('commands.textTooLong', { name, length: max }))
}

/** @param {number} count */
export function checkWords(count) {
  if (count > WORDS_MAX) refuse(t('commands.tooManyWords', { max: WORDS_MAX }))
}

/**
 * When a script first ran in this task of the event loop.
 * @type {number | undefined}
 */
let began
/** How many scripts and stages of pipelines wait for their turn. The more there are, the shorter a turn is. */
let resting = 0

/**
 * Returns a promise if scripts have kept the page busy, so that it can draw and take Ctrl-C. Throws once the signal is
 * aborted.
 * @param {AbortSignal} signal
 * @returns {Promise<void> | undefined}
 */
export function giveWay(signal) {
  signal.throwIfAborted()
  if (began !== undefined) return performance.now() - began > WORK_MS / (resting || 1) ? rest(signal) : undefined
  began = performance.now()
  // A timer would be late in a hidden tab, and a script that mostly waits would then count as busy.
  const { port1, port2 } = new MessageChannel()
  port1.onmessage = () => {
    began = undefined
    port1.close()
  }
  port2.postMessage(null)
  return undefined
}

/** @param {AbortSignal} signal */
async function rest(signal) {
  resting++
  await new Promise((resolve) => setTimeout(resolve, REST_MS))
  resting--
  // The message can be dropped, or come only after the next script's timer.
  began = undefined
  signal.throwIfAborted()
}
