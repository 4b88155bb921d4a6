// A worker's receipts on their way to the page's ledger. They are collected, so that many records make few messages.

const EVERY_MS = 50
/** @type {import('../source/receipts.js').Receipt[]} */
const waiting = []

/** @param {import('../source/receipts.js').Receipt} receipt */
export function note(receipt) {
  if (waiting.push(receipt) === 1) setTimeout(flush, EVERY_MS)
}

export function flush() {
  if (waiting.length) self.postMessage({ type: 'receipts', receipts: waiting.splice(0) })
}
