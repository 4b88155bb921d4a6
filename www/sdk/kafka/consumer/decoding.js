// The option `decode` of consumers: what a program gets as the value of a record.
import { RejectError, messageOf } from '../../base/index.js'

/** @typedef {import('../../index.js').Decode<unknown> | undefined} Decode */

/** @type {import('../../base/options.js').Rule<Decode>} */
export const decoder = {
  check: (v) => v === undefined || v === 'json' || typeof v === 'function',
  want: "'json' or a function",
}

/**
 * The message as the program gets it. A value of null has nothing to decode. Throws a RejectError if the value can't be
 * decoded: that would not change with a retry.
 * @param {Decode} decode
 * @param {{ topic: string, partition: number }} place
 * @param {any} message
 */
export function decoded(decode, { topic, partition }, message) {
  if (!decode || message.value === null) return message
  try {
    return { ...message, value: decode === 'json' ? message.value.json() : decode(message.value, message) }
  } catch (error) {
    const problem = `Can't decode the record at offset ${message.offset} of ${topic}-${partition}`
    throw new RejectError(`${problem}: ${messageOf(error)}`, { cause: error })
  }
}
