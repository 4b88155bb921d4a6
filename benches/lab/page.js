// Runs inside tabmq's own page, at the Lab.
import { pack } from '/js/formats/packed-text.js'
import { sleep, timed, until } from '../harness/figures.js'

const SEEK_STEP_MS = 1300
/** A run ends here at the latest. */
const RUN_MS_MAX = 300_000

/** Three brokers with a producer and a consumer. One broker crashes and returns. @param {number} ms */
const scriptOf = (ms) =>
  JSON.stringify({
    version: 1,
    until: ms,
    commands: [
      { do: 'topic', topic: 'orders', partitions: 3 },
      { at: 100, do: 'producer', client: 'shop', topic: 'orders', everyMs: 200 },
      { at: 100, do: 'consumer', client: 'ann', topic: 'orders', group: 'billing' },
      { at: ms / 3, do: 'crash', broker: 1 },
      { at: ms / 2, do: 'start', broker: 1 },
    ],
  })

/** @param {{ runMs: number, replays: number, playMs: number }} plan `runMs`: the virtual time, a multiple of 6 */
export async function exercise({ runMs, replays, playMs }) {
  const script = scriptOf(runMs)
  location.hash = `#/lab?t=${runMs}&script=${pack(script)}`
  await until(() => document.querySelector(`[data-now="${runMs}"]`))
  const { session } = /** @type {Element & { session: import('/js/lab/session.js').Session }} */ (
    document.querySelector('tabmq-bench')
  )
  const events = session.run?.sight.clock.events ?? NaN
  const memoryBytes = await session.engine.memoryBytes()

  const rates = []
  while (rates.length < replays) rates.push((1000 * events) / (await timed(() => session.open(script))))
  const seeksMs = []
  for (let to = runMs - 100; to > 0; to -= SEEK_STEP_MS) seeksMs.push(await timed(() => session.scrub(to)))

  await session.scrub(runMs / 4)
  let frames = 0
  session.watch(() => frames++)
  void session.play()
  await sleep(playMs)
  const framesPerSecond = (1000 * frames) / playMs
  await session.scrub(RUN_MS_MAX)
  return {
    events,
    rates,
    seeksMs,
    framesPerSecond,
    memoryBytes,
    memoryBytesAtLimit: await session.engine.memoryBytes(),
  }
}
