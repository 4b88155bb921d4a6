// `make compare`: runs raw frames, Qpid JMS and Spring Boot's AMQP starter with ActiveMQ and with tabmq. With UPDATE=1
// it records ActiveMQ's answers anew.
import { test } from 'node:test'
import { startActiveMq } from '../../../support/queues/activemq.mjs'
import { defer } from '../../../support/node.mjs'
import { record, replay } from '../../amqp1/program.mjs'
import { checkStarter } from '../../amqp1/spring/starters.mjs'
import { startTabmq } from '../tabmq.mjs'
import { FRAMES, QPID } from './program.mjs'

const BROKERS = {
  async ActiveMQ(t) {
    const activemq = await startActiveMq()
    defer(t, activemq.close)
    return activemq
  },
  tabmq: (t) => startTabmq(t, { activemqAmqpPort: 0 }),
}

for (const [product, start] of Object.entries(BROKERS))
  test(`${product} gives the recorded answers, and serves Spring Boot`, async (t) => {
    /** @type {Record<string, any>} */
    const broker = await start(t)
    for (const [name, program] of Object.entries({ frames: FRAMES, 'Qpid JMS': QPID }))
      await t.test(`${name} with ${product}`, (t) =>
        product === 'tabmq' ? replay(t, program, broker) : record(program, broker),
      )
    await t.test(`the AMQP starter with ${product}`, () => checkStarter(broker.activemqAmqpUrl, 'queue://'))
  })
