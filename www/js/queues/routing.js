// Which bindings take a routing key. It needs no browser.

/**
 * True if a binding's key takes a routing key. Headers are not looked at.
 * @param {string} type the type of the exchange
 * @param {string} pattern
 * @param {string} key
 */
export function takes(type, pattern, key) {
  if (type !== 'topic') return type !== 'direct' || pattern === key
  const words = key ? key.split('.') : []
  // For each number of words: whether the pattern so far matches that many.
  let reached = [true, ...words.map(() => false)]
  for (const part of pattern ? pattern.split('.') : []) {
    const before = reached
    const first = reached.indexOf(true)
    reached = before.map((_, count) =>
      part === '#'
        ? first >= 0 && count >= first
        : count > 0 && before[count - 1] && ['*', words[count - 1]].includes(part),
    )
  }
  return reached[words.length]
}
