// The speed of the simulator, on all cores.
import { whole } from '../harness/figures.js'
import { job, report, sized } from '../harness/job.mjs'
import { shell } from '../harness/tools.mjs'

const PROGRAM = '--profile sim --bin sim'

export const prepare = () => shell(`cargo build ${PROGRAM}`)

export async function measure() {
  const seeds = sized(100 * job.scale, 2)
  const printed = shell(`cargo run --quiet ${PROGRAM} -- --first 1 --seeds ${seeds}`)
  const [, rate, hours, seconds] = /^(\d+) events\/s, ([\d.]+) cluster-hours .*, ([\d.]+) s,/m.exec(printed) ?? []
  if (!rate) throw new Error(`The simulator has printed no speed.\n${printed}`)
  const header = ['seeds', 'time, s', 'events/s', 'simulated hours per minute']
  await report('simulator', header, [[`1 to ${seeds}`, seconds, whole(Number(rate)), hours]])
}
