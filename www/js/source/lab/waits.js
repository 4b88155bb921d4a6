// Waiting for something that needs the run's time.

/** The most that one wait moves a paused clock, in ms: longer than any timeout of the Lab's brokers. */
export const PUSH_MAX_MS = 5000
/** The first step of a paused clock, in ms. Each further step is longer by as much. */
const STEP_MS = 10

/** @typedef {import('../../lab/session.js').Session} Session */

/**
 * Resolves when `isDone` holds after an action of the session.
 * @param {Session} session
 * @param {() => boolean} isDone
 * @returns {Promise<void>}
 */
export function waitFor(session, isDone) {
  return new Promise((resolve) => {
    if (isDone()) return resolve()
    const unwatch = session.watch(() => {
      if (!isDone()) return
      unwatch()
      resolve()
    })
  })
}

/**
 * Waits until `isDone` holds, for at most `ms` of the run's time. Moves the clock while it is paused.
 * @param {Session} session
 * @param {() => boolean} isDone must hold once the clock has gone back
 */
export async function pushClock(session, isDone, ms = PUSH_MAX_MS) {
  const end = session.now + ms
  const isOver = () => isDone() || session.now >= end || !!(session.run?.snapshot.clock.limit || session.engine.failure)
  for (let step = STEP_MS; !isOver(); step += STEP_MS) {
    await waitFor(session, () => isOver() || !session.isPlaying)
    const to = Math.min(session.now + step, end)
    if (!(await session.quietly(async () => isOver() || to <= session.now || session.ask({ seek: { to } })))) return
  }
}
