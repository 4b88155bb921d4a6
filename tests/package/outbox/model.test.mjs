// Synced tables against a model of their guide, on two devices whose tabs, brokers and networks fail. The seed decides
// the steps; the timing is the machine's. SYNC_SEEDS=FIRST,COUNT runs other seeds.
import { test } from 'node:test'
import { Story } from '../../support/apps/sync-model/story.mjs'
import { open } from '../../support/node.mjs'
import { seedsFrom } from '../../support/variables.mjs'

const [FIRST, COUNT] = seedsFrom('SYNC_SEEDS', [1, 4])
/** A seed mostly waits, so several run at once. */
const LANES = Math.min(4, Math.ceil(COUNT / 2))

test('no acknowledged edit is lost, and all sides end with the same rows', { concurrency: LANES }, async (t) => {
  const openMachine = async () => {
    const cluster = await open(t, { brokers: 1, profile: 'kafka', config: { 'group.initial.rebalance.delay.ms': 0 } })
    return { cluster, url: await cluster.ui() }
  }
  const free = await Promise.all(Array.from({ length: LANES }, () => Promise.all([openMachine(), openMachine()])))

  const play = (seed) =>
    t.test(`SYNC_SEEDS=${seed},1`, { timeout: 300_000 }, async (t) => {
      const machines = free.pop()
      t.after(() => free.push(machines))
      await Promise.all(machines.map(({ cluster }) => cluster.reset()))
      await new Story(seed, machines).play()
    })
  await Promise.all(Array.from({ length: COUNT }, (_, n) => play(FIRST + n)))
})
