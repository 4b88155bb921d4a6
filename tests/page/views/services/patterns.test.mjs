// A user builds each pattern of RabbitMQ's tutorials by clicking. It behaves as that pattern does: on the page, from
// its link in another profile, and as a program.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import amqp from 'amqplib'
import { openChromium, temporaryProfile } from '../../../support/browser.mjs'
import { defer, until } from '../../../support/node.mjs'
import { becomes, closeDialogs } from '../../../support/page.mjs'
import {
  linkIsOpen,
  linkMadeIn,
  runProgram,
  savedBy,
  startBroker,
} from '../../../support/playground/exported-programs.mjs'
import { PATTERNS } from './patterns.mjs'
import { open } from '../queues/queue-tools.mjs'

/**
 * @typedef {object} Running a pattern's program, after it has sent its own message
 * @property {Awaited<ReturnType<typeof runProgram>>} program
 * @property {import('amqplib').Channel} channel another client in its virtual host
 * @property {(exchange: string, ...keys: string[]) => void} send a message for each key, whose text is the key in
 *   brackets
 * @property {(consumer: string, texts: string[]) => Promise<void>} receives exactly these of the texts in brackets
 */

/** @type {Record<string, (running: Running) => Promise<void>>} */
const PROGRAMS = {
  async 'hello-world'({ program, send, receives }) {
    await program.prints('receiver received ')
    send('', 'greetings')
    await receives('receiver', ['greetings'])
  },
  async 'work-queues'({ program, channel, send, receives }) {
    // The slow worker holds the program's own task, and has a prefetch of 1.
    await program.prints('slow received ')
    send('', 'tasks', 'tasks', 'tasks')
    await receives('quick', ['tasks', 'tasks', 'tasks'])
    await program.kill()
    const unfinished = await until('a task is back', () => channel.get('tasks'))
    assert.deepEqual([unfinished.fields.redelivered, String(unfinished.content)[0] === '['], [true, false])
  },
  async 'publish-subscribe'({ send, receives }) {
    send('news', 'a', 'b')
    for (const consumer of ['screen', 'archive']) await receives(consumer, ['a', 'b'])
  },
  async routing({ send, receives }) {
    send('events', 'info', 'debug', 'warning', 'error')
    await receives('screen', ['info', 'warning', 'error'])
    await receives('pager', ['error'])
  },
  async topics({ send, receives }) {
    send('sensors', 'cellar.heat', 'cellar.damp', 'attic.door.open', 'attic.heat')
    await receives('heat', ['cellar.heat', 'attic.heat'])
    await receives('attic', ['attic.door.open', 'attic.heat'])
  },
  async rpc({ program, channel }) {
    await program.prints('sender got the reply answer to ')
    const { queue } = await channel.assertQueue('', { exclusive: true })
    channel.sendToQueue('questions', Buffer.from('why'), { replyTo: queue, correlationId: 'q-1' })
    const { content, properties } = await until('it answers', () => channel.get(queue))
    assert.deepEqual([String(content), properties.correlationId], ['answer to why', 'q-1'])
  },
}

test(
  'the six patterns can be built by clicking, shared by link, and run as programs',
  { timeout: 600_000 },
  async (t) => {
    const page = await open(t, { query: 'demo=off', oneBroker: true })
    const visitor = await openChromium(t, { profile: await temporaryProfile(t) })
    const { env, addVhost } = await startBroker(t)
    for (const { id, build, check } of PATTERNS)
      await t.test(id, async (t) => {
        await build(page)
        const link = await linkMadeIn(page)
        const source = await savedBy(page, 'save-program')
        await closeDialogs(page)
        await check(page)

        const opened = await visitor.open(link)
        defer(t, () => opened.close())
        await linkIsOpen(opened)
        assert.equal(new URL(opened.url()).hash, `#/rabbitmq/${id}`)
        await check(opened)

        const AMQP_URL = await addVhost(id)
        const program = await runProgram(t, source, { ...env, AMQP_URL })
        await program.prints('sender sent ')
        const connection = await amqp.connect(AMQP_URL)
        defer(t, () => connection.close())
        const channel = await connection.createChannel()
        const receivedBy = (consumer) =>
          [...program.printed.out.matchAll(new RegExp(`^${consumer} received \\[(.*)]$`, 'gm'))].map(([, text]) => text)
        await PROGRAMS[id]({
          program,
          channel,
          send: (exchange, ...keys) => keys.forEach((key) => channel.publish(exchange, key, Buffer.from(`[${key}]`))),
          receives: (consumer, texts) => becomes(() => receivedBy(consumer), texts),
        })
      })
  },
)
