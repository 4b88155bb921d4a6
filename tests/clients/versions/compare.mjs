// `make compare`: the real brokers give the results that versions.test.mjs expects of tabmq.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { startKafka } from '../../support/kafka/apache.mjs'
import { defer } from '../../support/node.mjs'
import { startRabbitMq } from '../../support/queues/rabbitmq.mjs'
import { checkKafka, checkRabbitmq } from './program.mjs'

for (const version of ['3.13.7', '4.2.5'])
  test(`RabbitMQ ${version} gives the results of its major version`, async (t) => {
    const rabbitmq = await startRabbitMq(undefined, { version })
    defer(t, rabbitmq.close)
    await checkRabbitmq(t, version[0], rabbitmq)
  })

for (const version of ['3.9.2', '4.4.0'])
  test(`Apache Kafka ${version} gives the results of its major version`, async (t) => {
    const address = await startKafka(t, { version })
    assert.ok(address, 'Kafka is not to be had here')
    await checkKafka(t, version[0], address)
  })
