// Runs admin calls for many topics or groups.

/** An admin keeps asking for the metadata of all topics that it has used, so each serves only this many items. */
const AT_ONCE = 32

/** @typedef {import('../kafka/admin/admin.js').Admin} Admin */

/**
 * @template T
 * @param {import('./step.js').Kafka} kafka
 * @param {AbortSignal | undefined} signal
 * @param {(admin: Admin) => Promise<T>} work
 */
export async function withAdmin(kafka, signal, work) {
  const admin = kafka.admin({ signal })
  try {
    return await work(admin)
  } finally {
    admin.disconnect().catch(() => {})
  }
}

/**
 * Maps the items in batches, each with new admin clients for the source and the target. It rejects only when the whole
 * batch has settled, so that nothing is still running after a failure.
 * @template Item, Result
 * @param {{ source: import('./step.js').Source, target: import('./step.js').Kafka, signal: AbortSignal }} context
 * @param {Item[]} items
 * @param {(item: Item, admins: { source: Admin, target: Admin }) => Promise<Result>} work
 */
export async function mapWithAdmins({ source: { kafka }, target: other, signal }, items, work) {
  /** @type {Result[]} */
  const results = []
  for (let first = 0; first < items.length; first += AT_ONCE)
    await withAdmin(kafka, signal, (source) =>
      withAdmin(other, signal, async (target) => {
        const batch = items.slice(first, first + AT_ONCE).map((item) => work(item, { source, target }))
        await Promise.allSettled(batch)
        results.push(...(await Promise.all(batch)))
      }),
    )
  return results
}
