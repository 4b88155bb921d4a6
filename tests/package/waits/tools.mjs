// Consumers and checks that the tests of the waits share.
import assert from 'node:assert/strict'
import amqplib from 'amqplib'
import { PATIENT, defer, kafkajs, until } from '../../support/node.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/** Fails if the wait resolves. On a busy machine, its first polls may not have the expected reason yet. */
export function outlasts(
  /** @type {(limit: { timeout: number }) => Promise<unknown>} */ wait,
  /** @type {RegExp} */ reason,
) {
  let timeout = 100
  return until(`the wait fails with ${reason}`, () =>
    wait({ timeout }).then(
      () => assert.fail(`the wait has ended, in spite of ${reason}`),
      ({ name, message }) => {
        assert.equal(name, 'KafkaJSTimeout', message)
        if ((timeout *= 2) > 10_000) assert.match(message, reason)
        return reason.test(message)
      },
    ),
  )
}

/** A handler that notes its values, and does not return between `close` and `open`. */
export function gated() {
  /** @type {string[]} */
  const got = []
  let gate
  let open = () => {}
  async function eachMessage({ message }) {
    await gate
    got.push(String(message.value))
  }
  return { got, eachMessage, open: () => open(), close: () => (gate = new Promise((end) => (open = () => end(0)))) }
}

/**
 * A kafkajs consumer of `orders`.
 * @param {TestContext} t
 * @param {string[]} brokers
 * @param {string} groupId
 */
export async function join(
  t,
  brokers,
  groupId,
  { fromBeginning = false, clientId = 'kafkajs', handler = gated() } = {},
) {
  const options = { groupId, maxWaitTimeInMs: 100, heartbeatInterval: 100, retry: PATIENT }
  const consumer = kafkajs(brokers, { clientId }).consumer(options)
  defer(t, () => (handler.open(), consumer.disconnect()))
  await consumer.subscribe({ topic: 'orders', fromBeginning })
  await consumer.run({ eachMessage: handler.eachMessage })
  return Object.assign(handler, { consumer })
}

/**
 * @param {TestContext} t
 * @param {string} url
 */
export async function channelTo(t, url, clientProperties = {}) {
  const connection = await amqplib.connect(url, { noDelay: true, clientProperties })
  connection.on('error', () => {})
  defer(t, () => connection.close().catch(() => {}))
  return connection.createConfirmChannel()
}

/** The blind spots of a wait's result, without their messages. */
export const spotsOf = ({ blindSpots }) => blindSpots.map(({ message: _message, ...spot }) => spot)

/** Resolves with the error of a wait that rejects for a blind spot. */
export async function refusalOf(/** @type {Promise<unknown>} */ wait) {
  const error = await wait.then(
    () => assert.fail('the wait has resolved'),
    (error) => error,
  )
  assert.equal(error.name, 'KafkaJSNonRetriableError', error.message)
  return error
}
