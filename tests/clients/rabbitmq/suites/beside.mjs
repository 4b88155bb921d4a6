// Runs a command beside a broker on RabbitMQ's usual ports: `node beside.mjs rabbitmq|tabmq COMMAND`.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createCluster } from '../../../../dist/sdk/node.js'
import { startRabbitMq } from '../../../support/queues/rabbitmq.mjs'

const [broker, command] = process.argv.slice(2)
// A warning in the middle of pytest's line would hide that test's outcome.
const warnings = []
console.warn = (text) => warnings.push(text)
const server = broker === 'tabmq' ? await createCluster({ brokers: 3 }) : await startRabbitMq([5672, 15672])
if ('listen' in server) await server.listen({ amqpPort: 5672, managementPort: 15672 })
await once(spawn('bash', ['-c', command], { stdio: 'inherit' }), 'exit')
await server.close()
for (const text of warnings) console.error(text)
