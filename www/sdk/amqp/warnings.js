// Prints the warnings of the queues. A server repeats its warnings after each restart or reset; the console does not.

/** The most warnings that are remembered for one cluster. */
const REMEMBERED_MAX = 1000

/** @type {WeakMap<import('./messages.js').Link, Set<string>>} */
const printed = new WeakMap()

/**
 * @param {import('./messages.js').Link} link
 * @param {string} text
 */
export function warnOnce(link, text) {
  const texts = printed.get(link) ?? new Set()
  if (link.isQuiet || texts.has(text)) return
  if (texts.size < REMEMBERED_MAX) printed.set(link, texts.add(text))
  console.warn(`tabmq: warning: ${text}`)
}
