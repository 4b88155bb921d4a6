// A cluster's signals don't collect listeners, and Node sees no reason to warn of a leak.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, open, until } from '../../support/node.mjs'

/** Returns a function that counts the listeners that all signals have gained since this call. */
function countAbortListeners(t) {
  /** @type {Map<AbortSignal, Set<unknown>>} */
  const listeners = new Map()
  const { addEventListener, removeEventListener } = EventTarget.prototype
  t.mock.method(
    AbortSignal.prototype,
    'addEventListener',
    /** @this {AbortSignal} */ function (type, listener, options) {
      listeners.set(this, (listeners.get(this) ?? new Set()).add(listener))
      addEventListener.call(this, type, listener, options)
    },
  )
  t.mock.method(
    AbortSignal.prototype,
    'removeEventListener',
    /** @this {AbortSignal} */ function (type, listener, options) {
      listeners.get(this)?.delete(listener)
      removeEventListener.call(this, type, listener, options)
    },
  )
  return () => [...listeners].reduce((sum, [signal, { size }]) => sum + (signal.aborted ? 0 : size), 0)
}

test('restarts and resets of a cluster with ports leave no listeners, and cause no warning', async (t) => {
  const warnings = []
  const note = (warning) => warnings.push(warning.name)
  process.on('warning', note)
  defer(t, () => process.off('warning', note))
  const count = countAbortListeners(t)
  const cluster = await open(t, { brokers: 1, config: {} })
  await cluster.listen({ port: 0, amqpPort: 0, stompPort: 0, registryPort: 0 })

  async function round() {
    await cluster.reset({ keepDefinitions: true })
    await cluster.kill(1)
    await cluster.start(1)
  }
  await round()
  const first = count()
  await round()
  await round()
  await until('there are no more listeners than after the first round', () => count() <= first)
  assert.deepEqual(warnings, [])
})
