// Stops this thread's timers. A test runner's fake timers can't do that, because the package uses Node's real ones in spite of them.
import { createHook } from 'node:async_hooks'

/**
 * Runs `work` while no new timer fires. One that becomes due meanwhile begins again.
 * @param {import('node:test').TestContext} t
 * @param {() => Promise<void>} work
 */
export async function withoutTimers(t, work) {
  let isHolding = true

  const hook = createHook({
    init(_id, type, _trigger, /** @type {NodeJS.Timeout & { _onTimeout: (...args: unknown[]) => void }} */ timer) {
      if (type !== 'Timeout') return
      const fire = timer._onTimeout.bind(timer)
      timer._onTimeout = (...args) => (isHolding ? timer.refresh() : fire(...args))
    },
  })

  function release() {
    hook.disable()
    isHolding = false
  }

  hook.enable()
  t.signal.addEventListener('abort', release)
  await work().finally(release)
}
