// Unmodified stompit, stomp.py and Spring Boot use tabmq.
import { testMore } from '../../support/tiers.mjs'
import { APPLICATIONS } from './applications.mjs'
import { startTabmq } from './tabmq.mjs'

for (const { name, skip, check } of APPLICATIONS)
  testMore(`${name} works with tabmq`, { skip, timeout: 300_000 }, async (t) => check(t, await startTabmq(t)))
