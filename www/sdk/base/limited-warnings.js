// Warnings about what clients do. A client chooses their text, and how many there are.

const WARNINGS_MAX = 1000
const LENGTH_MAX = 1000

/**
 * Replaces the characters that could send escape sequences to the terminal, begin a new line, or reorder this one.
 * @param {string} text
 */
export const printable = (text) => text.replace(/[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu, '\ufffd')

/**
 * Returns a function that prints each sentence once, or one sentence for each `key`.
 * @param {string} subject what the warnings are about, in the plural
 */
export function limitedWarnings(subject) {
  /** @type {Set<string>} */
  const printed = new Set()

  return (/** @type {string} */ sentence, key = sentence) => {
    if (printed.has(key) || printed.size > WARNINGS_MAX) return
    printed.add(key)
    if (printed.size > WARNINGS_MAX)
      return console.warn(`tabmq: after ${WARNINGS_MAX} warnings about ${subject}, further ones are not printed.`)

    const short = sentence.length > LENGTH_MAX ? `${sentence.slice(0, LENGTH_MAX)}…` : sentence
    console.warn(`tabmq: ${printable(short)}.`)
  }
}
