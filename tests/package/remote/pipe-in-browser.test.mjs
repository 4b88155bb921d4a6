// `npx tabmq pipe`: a page uses a Kafka cluster outside the browser.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ALICE, MECHANISMS, USERS } from '../../support/kafka/logins.mjs'
import { gateway, kafkajs, open, tabmq } from '../../support/node.mjs'
import { defer, openChromium, startSite, until } from '../../support/browser.mjs'

/**
 * Starts a cluster outside the browser, and a pipe to it.
 * @param {import('node:test').TestContext} t
 */
async function outside(t) {
  const { printed } = tabmq(t, '--brokers', '3', '--port', '0')
  await until('the cluster is ready', () => /^ready$/m.test(printed.out))
  const [, address] = /broker 1 is at (\S+)/.exec(printed.out)
  const { url } = await gateway(t, 'pipe', '--to', address)
  const admin = kafkajs([address]).admin()
  defer(t, () => admin.disconnect())
  await admin.connect()
  return { url: url(), admin }
}

test('a page writes and reads in a group, and when it is reloaded, the next member reads on at once', async (t) => {
  const site = await startSite(t)
  const { url, admin } = await outside(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  /**
   * Reads the first record that is new to the group, after writing it.
   * @param {string} value
   */
  const exchange = (value) =>
    page.evaluate(
      async ({ url, value }) => {
        const { connectKafka } = await import('/sdk/index.js')
        const kafka = await connectKafka({ url })
        await kafka.producer().send({ topic: 'orders', messages: [{ key: 'ann', value }] })
        // A session that outlives the test.
        const consumer = kafka.consumer({ groupId: 'billing', sessionTimeout: 1_500_000, rebalanceTimeout: 1_500_000 })
        await consumer.subscribe({ topics: ['orders'], fromBeginning: true })
        /** @type {string} */
        const read = await new Promise((resolve, reject) => {
          consumer.run({ eachMessage: async ({ message }) => resolve(`${message.key} ${message.value}`) }).catch(reject)
        })
        await consumer.commitOffsets([{ topic: 'orders', partition: 0, offset: value.slice(-1) }])
        return read
      },
      { url, value },
    )
  for (const value of ['order 1', 'order 2', 'order 3']) {
    assert.equal(await exchange(value), `ann ${value}`)
    await page.reload()
  }
  const [{ high }] = await admin.fetchTopicOffsets('orders')
  assert.equal(high, '3')
})

test('a page logs in with each mechanism, and is refused with a wrong password', { tags: ['ci'] }, async (t) => {
  const site = await startSite(t)
  const [address] = await (await open(t, { brokers: 1, config: {} })).listen({ users: USERS })
  const { url } = await gateway(t, 'pipe', '--to', address)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  const results = await page.evaluate(
    async ({ url, mechanisms, login }) => {
      const { connectKafka } = await import('/sdk/index.js')
      const results = []
      for (const mechanism of mechanisms) {
        const kafka = await connectKafka({ url, sasl: { mechanism, ...login } })
        const [{ baseOffset }] = await kafka.producer().send({ topic: 'orders', messages: [{ value: mechanism }] })
        await kafka.close()
        const wrong = connectKafka({ url, sasl: { mechanism, ...login, password: 'wrong' } })
        results.push(`${baseOffset} ${await wrong.catch((error) => error.name)}`)
      }
      return results
    },
    { url: url(), mechanisms: MECHANISMS, login: ALICE },
  )
  assert.deepEqual(
    results,
    [0, 1, 2].map((offset) => `${offset} KafkaJSSASLAuthenticationError`),
  )
})

test('connectKafka in a page names the option that is missing, and the command that does not run', async (t) => {
  const site = await startSite(t)
  const page = await (await openChromium(t)).open(`${site.url}/pages/blank.html`)
  const messages = await page.evaluate(async () => {
    const { connectKafka } = await import('/sdk/index.js')
    const failures = [{ brokers: ['localhost:9092'] }, { url: 'ws://127.0.0.1:1/pipe/1' }].map((options) =>
      connectKafka(options).catch((error) => `${error.name}: ${error.message}`),
    )
    return Promise.all(failures)
  })
  assert.deepEqual(messages, [
    'TabmqOptionError: url: is required in a page, which has no TCP: run npx tabmq pipe --to HOST:PORT, and pass the address that it prints',
    'KafkaJSConnectionError: nothing answers at 127.0.0.1:1; does the command still run? (npx tabmq pipe)',
  ])
})
