// `make compare`: runs raw frames and Spring Boot's starters for AMQP 1.0 with RabbitMQ and with tabmq. With UPDATE=1
// it records RabbitMQ's answers anew.
import { test } from 'node:test'
import amqp from 'amqplib'
import { defer } from '../../../support/node.mjs'
import { startRabbitMq } from '../../../support/queues/rabbitmq.mjs'
import { record, replay } from '../../amqp1/program.mjs'
import { checkRabbitStarter, checkStarter, STARTER_QUEUES } from '../../amqp1/spring/starters.mjs'
import { startTabmq } from '../stomp/tabmq.mjs'
import { PROGRAM } from './program.mjs'

const BROKERS = {
  async RabbitMQ(t) {
    const rabbitmq = await startRabbitMq(undefined, { stomp: true })
    defer(t, rabbitmq.close)
    return rabbitmq
  },
  tabmq: startTabmq,
}

for (const [product, start] of Object.entries(BROKERS))
  test(`${product} gives the recorded answers, and serves Spring Boot`, async (t) => {
    const broker = await start(t)
    await t.test(`frames with ${product}`, (t) =>
      product === 'tabmq' ? replay(t, PROGRAM, broker) : record(PROGRAM, broker),
    )
    await t.test(`the AMQP starter with ${product}`, async () => {
      const connection = await amqp.connect(broker.amqpUrl)
      const channel = await connection.createChannel()
      for (const queue of STARTER_QUEUES) await channel.assertQueue(queue)
      await connection.close()
      await checkStarter(broker.amqpUrl, '/queues/')
    })
    await t.test(`the RabbitMQ starter with ${product}`, () => checkRabbitStarter(broker.amqpUrl))
  })
