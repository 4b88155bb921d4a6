// How clients in the same process reach the brokers.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { defer, open, sendTo, until } from '../../../support/node.mjs'

test('a port takes a buffer or a view, and is closed aloud after anything else', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  async function answerTo(message) {
    const port = cluster.connect('broker-1', 9092)
    const answers = []
    defer(t, () => port.close())
    port.onmessage = ({ data }) => answers.push(data && new DataView(data).getInt32(4))
    port.postMessage(message)
    await until('an answer', () => answers.length)
    return answers[0]
  }
  // ApiVersions 0 with the correlation id 7.
  const request = [0, 0, 0, 10, 0, 18, 0, 0, 0, 0, 0, 7, 0, 0]
  assert.equal(await answerTo(new Uint8Array(request).buffer), 7)
  assert.equal(await answerTo(new Uint8Array([9, 9, ...request, 9]).subarray(2, -1)), 7)
  for (const other of ['text', {}, request, true]) assert.equal(await answerTo(other), null)
})

test('a new client of an old Kafka object connects after the first broker has left', async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka()
  await cluster.addBroker()
  await cluster.addVoter(2)
  await cluster.decommission(1)
  const producer = kafka.producer()
  defer(t, () => producer.disconnect())
  const [{ baseOffset }] = await sendTo(producer, 'orders', 'first')
  assert.equal(baseOffset, '0')
})
