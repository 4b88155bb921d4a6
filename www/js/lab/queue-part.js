// The Lab's part about queues. It is loaded when a run, a lesson or a draft first has them.
import { NEWEST_VERSION, QUEUES_VERSION } from './lesson-format.js'

/** @typedef {typeof import('../views/lab/queues/index.js')} QueuePart */

const OF_QUEUES = /^(exchange|queue|(un)?bind|publisher|worker|sender|receiver|\w+QueueServer)$/

/**
 * Null until it is loaded.
 * @type {QueuePart | null}
 */
export let queuePart = null
/** @type {(() => Promise<QueuePart>) | null} */
let load = null

/**
 * The part is made of views, so the views say how to load it.
 * @param {() => Promise<QueuePart>} loader
 */
export function provideQueuePart(loader) {
  load = loader
}

/** Resolves with null if no view draws a run. */
export async function loadQueuePart() {
  return (queuePart ??= load && (await load()))
}

/** @param {import('./types.js').Script} script */
export const hasQueues = ({ commands }) => commands.some((command) => OF_QUEUES.test(command.do))

/**
 * Loads the part if a lesson needs it.
 * @param {string} lesson its JSON, which may be wrong
 */
export async function loadQueuePartFor(lesson) {
  let version
  try {
    version = JSON.parse(lesson).version
  } catch {
    // The engine says what is wrong.
  }
  if (version >= QUEUES_VERSION && version <= NEWEST_VERSION) await loadQueuePart()
}
