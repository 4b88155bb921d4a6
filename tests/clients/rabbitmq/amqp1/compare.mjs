// `make compare`: runs a program over AMQP 1.0 with RabbitMQ and with tabmq. With UPDATE=1 it records RabbitMQ's answers anew.
import { test } from 'node:test'
import { defer } from '../../../support/node.mjs'
import { startRabbitMq } from '../../../support/rabbitmq.mjs'
import { record, replay } from '../../amqp1/program.mjs'
import { startTabmq } from '../stomp/tabmq.mjs'
import { PROGRAM } from './program.mjs'

test("the recording has RabbitMQ's answers", async (t) => {
  const rabbitmq = await startRabbitMq(undefined, { stomp: true })
  defer(t, rabbitmq.close)
  await record(PROGRAM, rabbitmq)
})

test('tabmq gives the recorded answers, or differences.mjs says why not', async (t) =>
  replay(t, PROGRAM, await startTabmq(t)))
