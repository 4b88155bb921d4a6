// Stops this thread's timers. A test runner's fake timers can't do that, because the package uses Node's real ones in
// spite of them.
import { createHook } from 'node:async_hooks'
import { Worker } from 'node:worker_threads'

const NEVER_MS = 600_000

/** Also stops the timer by which a worker lets a wait poll although nothing has happened. */
function withoutIdlePolls() {
  const { postMessage } = Worker.prototype
  Worker.prototype.postMessage = function (message, ...rest) {
    const { data } = message
    if (data?.type === 'nextTurn') data.idleMs = NEVER_MS
    if (data?.path === 'nextTurn') data.body = JSON.stringify({ ...JSON.parse(data.body), idleMs: NEVER_MS })
    postMessage.call(this, message, ...rest)
  }
  return () => void (Worker.prototype.postMessage = postMessage)
}

/**
 * Runs `work` while no new timer fires. One that becomes due meanwhile begins again.
 * @param {import('node:test').TestContext} t
 * @param {() => Promise<void>} work
 */
export async function withoutTimers(t, work) {
  let isHolding = true
  const allowIdlePolls = withoutIdlePolls()

  const hook = createHook({
    init(_id, type, _trigger, /** @type {NodeJS.Timeout & { _onTimeout: (...args: unknown[]) => void }} */ timer) {
      if (type !== 'Timeout') return
      const fire = timer._onTimeout.bind(timer)
      timer._onTimeout = (...args) => (isHolding ? timer.refresh() : fire(...args))
    },
  })

  function release() {
    if (!isHolding) return
    hook.disable()
    allowIdlePolls()
    isHolding = false
  }

  hook.enable()
  t.signal.addEventListener('abort', release)
  await work().finally(release)
}
