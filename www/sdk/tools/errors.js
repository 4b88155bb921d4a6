// The errors that end `npx tabmq`, or one of its commands.
import { shortened } from '../base/index.js'

/** An error that ends the command with its message, and without a stack. */
export class CommandError extends Error {
  /**
   * @param {string} sentence
   * @param {number} exitCode
   */
  constructor(sentence, exitCode) {
    super(shortened(sentence))
    this.exitCode = exitCode
  }
}

/** A refusal that is followed by a reference to the command's help. */
export class UsageError extends CommandError {}

/**
 * @param {string} sentence
 * @param {number} exitCode
 * @returns {never}
 */
export function refuse(sentence, exitCode) {
  throw new CommandError(sentence, exitCode)
}

/**
 * @param {string} sentence
 * @returns {never}
 */
export function wrong(sentence) {
  throw new UsageError(sentence, 2)
}
