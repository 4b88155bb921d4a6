const { createCluster } = require('tabmq')
const { startBilling } = require('./billing')

// The error that kafkajs would print is what this test is about.
process.env.KAFKAJS_LOG_LEVEL = 'NOTHING'

let cluster
let brokers

beforeAll(async () => {
  cluster = await createCluster({ profile: 'test' })
  brokers = await cluster.listen()
})
beforeEach(async () => {
  await cluster.reset()
  const topics = [{ topic: 'orders' }, { topic: 'invoices' }]
  await cluster.kafka().admin().createTopics({ topics })
})
afterAll(() => cluster.close())

test('an order whose billing fails half-way gets each invoice once', async () => {
  const priceOf = jest.fn(async () => 2)
  priceOf.mockResolvedValueOnce(2).mockRejectedValueOnce(new Error('the price list does not answer'))
  const billing = await startBilling(brokers, priceOf)
  await cluster.waitFor({ group: 'billing' })
  const producer = cluster.kafka().producer()
  await producer.send({ topic: 'orders', messages: [{ key: 'ann', value: '["apple","pear"]' }] })
  await producer.send({ topic: 'orders', messages: [{ key: 'bob', value: '["plum"]' }] })
  await cluster.drained()

  const invoices = []
  for await (const { message } of cluster.kafka().consumer({ topic: 'invoices', from: 'earliest' })) {
    invoices.push(`${message.key.text()}: ${message.value.json().thing}`)
    if (invoices.length === 3) break
  }
  // The apple was invoiced twice, but the first of these transactions was aborted.
  expect(invoices).toEqual(['ann: apple', 'ann: pear', 'bob: plum'])
  expect(priceOf.mock.calls.flat()).toEqual(['apple', 'pear', 'apple', 'pear', 'plum'])
  await billing.stop()
}, 30_000)
