// Migrates from tabmq to RabbitMQ. `make compare` runs this.
import { after, test } from 'node:test'
import { startRabbitMq } from '../../../support/rabbitmq.mjs'
import { MAIN, MORE, survivesKills } from './cases.mjs'

const rabbitmq = await startRabbitMq()
after(() => rabbitmq.close())
const target = { ...rabbitmq, isReal: true, block: rabbitmq.alarm }

for (const [name, run] of Object.entries({ ...MAIN, ...MORE })) test(name, (t) => run(t, target))

test('a migration that is killed at ten points loses nothing, and keeps the order', (t) => survivesKills(t, target, 10))
