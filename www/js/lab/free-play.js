// The session of `#/lab`. With `?source=lab` all views show it.
import { numberIn, unpacked } from './address.js'
import { Session } from './session.js'

export const FIRST_RUN = JSON.stringify({
  version: 1,
  seed: 1,
  commands: [
    { do: 'topic', topic: 'tickets', partitions: 2, config: { 'min.insync.replicas': 2 } },
    { at: 100, do: 'producer', client: 'shop', topic: 'tickets', partitioner: 'roundRobin' },
    { at: 100, do: 'consumer', client: 'ann', topic: 'tickets', group: 'billing', workMs: 300 },
    { at: 100, do: 'consumer', client: 'bob', topic: 'tickets', group: 'billing', workMs: 300 },
  ],
})

/** For a reader who wants less motion, a run does not play by itself, but stands at this time, in ms. */
const STILL_MS = 4000

export const session = new Session()

/**
 * Shows what the address says.
 * @param {URLSearchParams} query
 * @param {() => boolean} isShown
 */
export async function follow(query, isShown) {
  const time = numberIn(query, 't')
  const link = query.get('script')
  const script = link === null ? null : unpacked(link)
  if (script) session.isMap = query.has('map')
  const known = [session.run, ...session.runs].find(
    (run) => run && (!script || JSON.stringify(run.snapshot.script) === script),
  )
  if (known && !session.engine.failure) {
    session.isPlaying = false
    await session.choose(known)
    await session.scrub(time ?? session.now)
    session.remember(false)
    return
  }
  const stop = time ?? (matchMedia('(prefers-reduced-motion: reduce)').matches ? STILL_MS : undefined)
  if ((await session.open(script ?? FIRST_RUN, stop)) && stop === undefined && isShown()) session.play()
}
