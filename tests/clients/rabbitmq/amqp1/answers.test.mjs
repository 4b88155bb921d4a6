// tabmq answers the program as RabbitMQ has. compare.mjs checks the recording against RabbitMQ itself.
import { test } from 'node:test'
import { replay } from '../../amqp1/program.mjs'
import { startTabmq } from '../stomp/tabmq.mjs'
import { PROGRAM } from './program.mjs'

test("tabmq gives RabbitMQ's answers over AMQP 1.0", async (t) => replay(t, PROGRAM, await startTabmq(t)))
