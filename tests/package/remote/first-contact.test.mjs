// connectKafka with a broker that is far away, and with servers that can't be used.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { connectKafka } from '../../../dist/sdk/node.js'
import { open } from '../../support/node.mjs'
import { pass, serving } from '../../support/network/proxy.mjs'

/** @typedef {import('../../support/network/proxy.mjs').Socket} Socket */

const API_VERSIONS = 18

test('a slow broker is reached, and any other server is named for what it does', { concurrency: true }, async (t) => {
  const [broker] = await (await open(t, { brokers: 1, config: {} })).listen()
  const slow = [1100, 5000].map((delay) =>
    t.test(`each answer takes ${delay} ms`, async (t) => {
      const kafka = await connectKafka({ brokers: [await serving(t, (socket) => pass(socket, broker, { delay }))] })
      await kafka.close()
    }),
  )
  const answer = (/** @type {Buffer | string} */ bytes) => (/** @type {Socket} */ socket) =>
    socket.once('data', () => socket.end(bytes))
  /** @type {[RegExp, (socket: Socket) => void][]} */
  const servers = [
    [/answers in time at [\d.:]+\. For a slow link, raise requestTimeout$/, () => {}],
    [/wants TLS: set ssl: true/, answer(Buffer.from([21, 3, 3, 0, 2, 2, 80]))],
    [/is no Kafka broker$/, answer('HTTP/1.1 400 Bad Request\r\n\r\n')],
    [/hangs up without an answer\. If it wants TLS/, answer('')],
    [/hangs up without an answer/, (socket) => socket.once('data', () => socket.resetAndDestroy())],
    [
      /may want a password/,
      (socket) => pass(socket, broker, { passes: (api) => api === API_VERSIONS || !socket.end() }),
    ],
    [
      /hangs up after its first answer/,
      (socket) => pass(socket, broker, { passes: (api) => api === API_VERSIONS || !socket.resetAndDestroy() }),
    ],
  ]
  const useless = servers.map(([message, serve]) =>
    t.test(message.source, async (t) => {
      let connections = 0
      const address = await serving(t, (socket) => {
        connections++
        serve(socket)
      })
      await assert.rejects(connectKafka({ brokers: [address] }), { name: 'KafkaJSConnectionError', message })
      assert.ok(connections < (message.source.startsWith('wants TLS') ? 3 : 30), `${connections} connections`)
    }),
  )
  await Promise.all([...slow, ...useless])
})
