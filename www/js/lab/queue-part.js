// The Lab's part about queues. It is loaded when a run, a lesson or a draft first has them.

/** @typedef {typeof import('../views/lab/queues/index.js')} QueuePart */

const OF_QUEUES = /^(exchange|queue|(un)?bind|publisher|worker|sender|receiver|\w+QueueServer)$/
export const QUEUE_FIGURES =
  `published republished confirmed unconfirmed unrouted vanished queued ready unacked redelivered
  finished finishedAgain overtaken keyOvertaken rejected deadLettered discarded drainMs`.split(/\s+/)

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
 * The values that a part of a lesson has in its runs.
 * @template T
 * @param {T} part
 * @returns {T[]}
 */
const inEachRun = (part) => Object(part).byRun ?? [part]

/**
 * True if any run of a lesson has a command about queues, or the lesson shows or checks a figure of theirs.
 * @param {import('./lesson-types.js').Lesson} lesson
 */
export function isAboutQueues({ steps, answers, goals = [], figures = [] }) {
  const commands = steps.flatMap(({ commands = [] }) => commands).flatMap(inEachRun)
  if (commands.flatMap((command) => inEachRun(command.do)).some((name) => OF_QUEUES.test(name))) return true

  const checks = [...answers, ...goals].map(({ check }) => check)
  return [...figures, ...checks].some((text) => QUEUE_FIGURES.includes(text.split(/\W/)[0]))
}

/**
 * Loads the part if a lesson needs it.
 * @param {string} lesson its JSON, which may be wrong
 */
export async function loadQueuePartFor(lesson) {
  let isNeeded = false
  try {
    isNeeded = isAboutQueues(JSON.parse(lesson))
  } catch {
    // The engine says what is wrong.
  }
  if (isNeeded) await loadQueuePart()
}
