// tabmq gives the results of the version that it follows. compare.mjs checks them with the real brokers.
import { test } from 'node:test'
import { started } from '../../support/kafka/versions.mjs'
import { checkKafka, checkRabbitmq } from './program.mjs'

const FILES = [
  { major: '3', rabbitmq: 'rabbitmq:3-management', kafka: 'confluentinc/cp-kafka:7.5.0' },
  { major: '4', rabbitmq: 'rabbitmq:management', kafka: 'confluentinc/cp-kafka:latest' },
]

for (const { major, rabbitmq, kafka } of FILES)
  test(`${rabbitmq} and ${kafka} give the results of version ${major}`, async (t) => {
    const command = await started(t, {
      mq: { image: rabbitmq, ports: ['5672', '15672'] },
      kafka: { image: kafka, ports: ['9092'] },
    })
    await checkRabbitmq(t, major, command)
    await checkKafka(t, major, command.broker)
  })
