// The options of `npx tabmq` and its commands.
import { parseArgs } from 'node:util'
import { PORT_MAX } from '../base/index.js'

/** The options of the commands that wait for pages. */
export const FOR_PAGES = /** @type {const} */ ({
  host: { type: 'string' },
  'page-port': { type: 'string' },
  origin: { type: 'string', multiple: true },
  help: { type: 'boolean', short: 'h' },
})

/** Ends with a sentence about what is wrong. @param {string} sentence @param {number} code @returns {never} */
export function refuse(sentence, code) {
  console.error(`tabmq: ${sentence}`)
  process.exit(code)
}

/**
 * npx starts a command in a shell, and passes signals to that shell only. So the command looks this often for the
 * shell, in ms.
 */
const LOOK_MS = 500

/** Ends the process with Ctrl-C, and when npx has been asked to end. */
export function endWhenAsked() {
  for (const signal of ['SIGINT', 'SIGTERM']) process.on(signal, () => process.exit())
  if (process.env.npm_command !== 'exec') return
  const shell = process.ppid
  setInterval(() => process.ppid === shell || process.exit(), LOOK_MS).unref()
}

/** An option that must be a number; functions of the package check the rest. @param {string} text */
export const number = (text) => (/^\d+$/.test(text) ? Number(text) : NaN)

/** @param {string} text @param {string} option @param {string} help the command that prints the options */
export function portOf(text, option, help) {
  const port = number(text)
  if (port <= PORT_MAX) return port
  return refuse(`--${option}: must be a whole number from 0 to ${PORT_MAX}. See ${help} --help`, 2)
}

/**
 * Reads the options. An unknown one ends the process.
 * @template {NonNullable<import('node:util').ParseArgsConfig['options']>} Options
 * @param {Options} options @param {string} help the command that prints them
 * @param {string[]} [args]
 */
export function read(options, help, args) {
  try {
    return parseArgs({ options, ...(args && { args }) }).values
  } catch (error) {
    refuse(`${error.message.split('. ')[0]}. See ${help} --help`, 2)
  }
}
