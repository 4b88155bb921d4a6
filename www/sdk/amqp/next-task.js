// A task without a timer: a hidden tab runs timers once a second, and a test's fake timers never run them.

/** @type {(() => void)[]} */
let waiting = []
/** @type {MessageChannel | undefined} */
let channel

/** A browser takes long to create a channel, so one is kept. Elsewhere an open channel would keep the process alive. */
const keepsChannel = 'indexedDB' in globalThis

/**
 * Calls `run` in a later task, in the order of the calls.
 * @param {() => void} run
 */
export function inNextTask(run) {
  if (waiting.push(run) > 1) return
  const { port1, port2 } = (channel ??= new MessageChannel())
  port1.onmessage ??= () => {
    // A test in Node may have a fake IndexedDB.
    if (!keepsChannel || 'unref' in port1) {
      port1.close()
      channel = undefined
    }
    const due = waiting
    waiting = []
    // Each runs as a microtask, so that one that throws is reported and the others run.
    for (const task of due) queueMicrotask(task)
  }
  port2.postMessage(0)
}
