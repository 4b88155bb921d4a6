// `npx tabmq attach --amqp-port`: RabbitMQ's clients outside the browser use the queues in a tab.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../../support/browser.mjs'
import { gateway } from '../../../support/node.mjs'
import { api, client, take } from '../../../support/queues/queue-ports.mjs'

test('a page that has not imported tabmq/amqp serves amqplib, and keeps its queue over a reload', async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const { url } = await gateway(t, 'attach', '--port', '0', '--amqp-port', '0', '--management-port', '0')
  const page = await browser.open(`${site.url}/pages/blank.html`)
  const attach = () =>
    page.evaluate(async (url) => {
      const cluster = await (await import('/sdk/index.js')).createCluster({ name: 'shop', brokers: 1 })
      const { amqpUrl = '', managementUrl = '' } = await cluster.attach(String(url))
      return { amqpUrl, managementUrl }
    }, url())
  const { amqpUrl, managementUrl } = await attach()
  const { channel, closed } = await client(t, amqpUrl)
  await channel.assertQueue('orders')
  channel.sendToQueue('orders', Buffer.from('two apples'), { persistent: true })
  await channel.waitForConfirms()

  await page.reload()
  await closed
  await attach()
  assert.equal((await api(managementUrl, 'queues/%2F/orders')).body.messages, 1)
  assert.equal(String(await take((await client(t, amqpUrl)).channel)), 'two apples')
})
