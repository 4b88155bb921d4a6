// tabmq answers the programs as ActiveMQ has. compare.mjs checks the recordings against ActiveMQ itself.
import { test } from 'node:test'
import { lacksJava } from '../../../support/queues/activemq.mjs'
import { replay } from '../../amqp1/program.mjs'
import { startTabmq } from '../tabmq.mjs'
import { FRAMES, QPID } from './program.mjs'

const check = async (t, program) => replay(t, program, await startTabmq(t, { activemqAmqpPort: 0 }))

test("tabmq gives ActiveMQ's answers over AMQP 1.0", (t) => check(t, FRAMES))
test("tabmq gives ActiveMQ's answers to Qpid JMS", { skip: lacksJava(), tags: ['tools'] }, (t) => check(t, QPID))
