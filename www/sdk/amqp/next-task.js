// A task without a timer: a hidden tab runs timers once a second, and a test's fake timers never run them.

/** @type {(() => void)[]} */ let waiting = []

/** Calls `run` in a later task, in the order of the calls. @param {() => void} run */
export function inNextTask(run) {
  if (waiting.push(run) > 1) return
  const { port1, port2 } = new MessageChannel()
  port1.onmessage = () => {
    port1.close()
    const due = waiting
    waiting = []
    // As microtasks, so that one that throws is reported and the others run.
    for (const each of due) queueMicrotask(each)
  }
  port2.postMessage(0)
}
