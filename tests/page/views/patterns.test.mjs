// A user builds each pattern of RabbitMQ's tutorials by clicking, and it behaves as that pattern does.
import { test } from '../../support/tiers.mjs'
import { PATTERNS } from './patterns.mjs'
import { open } from './queue-tools.mjs'

test('the six patterns can be built by clicking', async (t) => {
  const page = await open(t, { query: 'demo=off' })
  for (const { id, build, check } of PATTERNS)
    await t.test(id, async () => {
      await build(page)
      await check(page)
    })
})
