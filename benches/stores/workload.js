// Writes to a store for a fixed time, reads all back and checks it. Runs in the page or in the worker.
import { noise } from '../harness/cluster.js'

/**
 * An empty log. A write resolves when it is committed.
 * @typedef {object} Store
 * @property {(values: Uint8Array[]) => unknown} write in one transaction
 * @property {() => Promise<Uint8Array[]>} readAll in the order of writing
 * @property {() => unknown} destroy
 *
 * @typedef {{ bytes: number, batch: number, outstanding: number, ms: number }} Load `batch` records in each write, of
 *   which `outstanding` wait for their commit at once
 * @typedef {{ write: number, read: number }} Rates records per second
 */

/** Different values, so that no store gains by compressing. A multiple of every batch's size. */
const VALUES = 16_000

/**
 * @param {Store} store which is destroyed afterwards
 * @param {Load} load
 * @returns {Promise<Rates>}
 */
export async function writeAndRead(store, { bytes, batch, outstanding, ms }) {
  const values = Array.from({ length: VALUES }, () => noise(bytes))
  const pending = []
  // A client connects with its first write.
  await store.write(values.slice(0, batch))
  let count = batch
  const begun = performance.now()
  do {
    pending.push(store.write(values.slice(count % VALUES, (count % VALUES) + batch)))
    count += batch
    if (pending.length >= outstanding) await pending.shift()
  } while (performance.now() - begun < ms)
  await Promise.all(pending)
  const written = performance.now()
  const found = await store.readAll()
  const read = performance.now()

  if (found.length !== count) throw new Error(`${count} records were written, but ${found.length} were read.`)
  const wrong = found.findIndex((value, at) => !areEqual(value, values[at % VALUES]))
  if (wrong >= 0) throw new Error(`Record ${wrong} was read with other bytes.`)
  await store.destroy()
  return { write: (1000 * (count - batch)) / (written - begun), read: (1000 * count) / (read - written) }
}

/**
 * @param {Uint8Array} one
 * @param {Uint8Array} other
 */
function areEqual(one, other) {
  for (let at = 0; at < one.length; at++) if (one[at] !== other[at]) return false
  return one.length === other.length
}
