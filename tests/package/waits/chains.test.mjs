// Random chains of kafkajs and amqplib services, with failing handlers and a broker's crash. The services count their
// own work, and nothing may be unfinished when `drained` resolves. `TABMQ_CHAIN_SEEDS=FIRST,COUNT` runs other seeds and
// more of them.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setTimeout as pause } from 'node:timers/promises'
import amqplib from 'amqplib'
import { Partitioners } from 'kafkajs'
import { PATIENT, defer, kafkajs, open } from '../../support/node.mjs'
import { seeded } from '../../support/seeded.mjs'
import { seedsFrom } from '../../support/variables.mjs'

const [FIRST, COUNT] = seedsFrom('TABMQ_CHAIN_SEEDS', [1, 2])
const ROUNDS = 6
const timeout = 90_000

/**
 * @typedef {object} Stage
 * @property {string} name
 * @property {(id: string) => Promise<unknown>} send
 * @property {(work: (id: string) => Promise<void>) => Promise<unknown>} serve
 */

/**
 * @param {import('node:test').TestContext} t
 * @param {string[]} brokers
 * @param {string} name
 * @param {string} clientId
 * @returns {Promise<Stage>}
 */
async function topicStage(t, brokers, name, clientId) {
  const kafka = kafkajs(brokers, { clientId })
  const producer = kafka.producer({ createPartitioner: Partitioners.DefaultPartitioner })
  await producer.connect()
  defer(t, () => producer.disconnect())
  async function serve(work) {
    let isStopped = false
    const retry = { ...PATIENT, restartOnFailure: async () => !isStopped }
    const times = { maxWaitTimeInMs: 100, heartbeatInterval: 100, sessionTimeout: 6000, rebalanceTimeout: 3000 }
    const consumer = kafka.consumer({ groupId: name, retry, ...times })
    defer(t, () => ((isStopped = true), consumer.disconnect()))
    await consumer.subscribe({ topic: name, fromBeginning: true })
    await consumer.run({ eachMessage: ({ message }) => work(String(message.value)) })
  }
  return { name, serve, send: (id) => producer.send({ topic: name, messages: [{ key: id, value: id }] }) }
}

/**
 * @param {import('node:test').TestContext} t
 * @param {string} url
 * @param {string} name
 * @param {string} type
 * @returns {Promise<Stage>}
 */
async function queueStage(t, url, name, type) {
  const connection = await amqplib.connect(url, { noDelay: true })
  defer(t, () => connection.close())
  const sender = await connection.createConfirmChannel()
  await sender.assertQueue(name, { arguments: { 'x-queue-type': type } })
  async function serve(work) {
    const channel = await connection.createChannel()
    await channel.prefetch(2)
    await channel.consume(name, (message) =>
      work(String(message.content)).then(
        () => channel.ack(message),
        () => channel.nack(message),
      ),
    )
  }
  function send(id) {
    sender.sendToQueue(name, Buffer.from(id), { persistent: true })
    return sender.waitForConfirms()
  }
  return { name, serve, send }
}

/** The broker may be back before or after it has been replaced. kafkajs keeps asking for it. */
async function crashFor(cluster, id, afterMs, forMs) {
  await pause(afterMs)
  await cluster.kill(id)
  await pause(forMs)
  await cluster.start(id)
}

for (let seed = FIRST; seed < FIRST + COUNT; seed++)
  test(`nothing is unfinished when drained resolves, with seed ${seed}`, { timeout: 2 * timeout }, async (t) => {
    const random = seeded(seed)
    const kinds = Array.from({ length: 3 + random(3) }, () => ['topic', 'topic', 'classic', 'quorum'][random(4)])
    const topics = kinds.flatMap((kind, at) => (kind === 'topic' ? [`stage-${at}:${1 + random(3)}`] : []))
    const cluster = await open(t, { topics })
    const brokers = await cluster.listen({ amqpPort: 0 })
    const stages = await Promise.all(
      kinds.map((kind, at) =>
        kind === 'topic'
          ? topicStage(t, brokers, `stage-${at}`, random(2) ? 'kafkajs' : `service-${at}`)
          : queueStage(t, brokers.amqpUrl, `stage-${at}`, kind),
      ),
    )
    const finished = stages.map(() => new Set())
    const starts = stages.map(async ({ name, serve }, at) => {
      const consumers = 1 + random(2)
      const fate = seeded(seed * 10 + at)
      async function work(id) {
        if (fate(2)) await pause(fate(40))
        if (fate(10) === 0) throw new Error('before the send')
        await stages[at + 1]?.send(id)
        if (fate(10) === 0) throw new Error('after the send')
        finished[at].add(id)
      }
      await Promise.all(Array.from({ length: consumers }, () => serve(work)))
      await cluster.waitFor({ [kinds[at] === 'topic' ? 'group' : 'queue']: name, consumers, timeout })
    })
    await Promise.all(starts)

    const crashRound = random(ROUNDS)
    const victim = 1 + random(3)
    /** @type {string[]} */
    const sent = []
    for (let round = 0; round < ROUNDS; round++) {
      const crash = round === crashRound && crashFor(cluster, victim, random(60), random(2500))
      // A single message is the easiest to miss.
      const ids = Array.from({ length: random(2) ? 1 : 2 + random(6) }, (_, at) => `${round}.${at}`)
      await Promise.all(ids.map(stages[0].send))
      sent.push(...ids)
      await cluster.drained({ timeout })
      const unfinished = stages.flatMap(({ name }, at) =>
        sent.filter((id) => !finished[at].has(id)).map((id) => `${id} in ${name}`),
      )
      assert.deepEqual(unfinished, [], `round ${round} of ${kinds}, with a crash in round ${crashRound}`)
      await crash
    }
  })
