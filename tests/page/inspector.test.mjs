// A browser at the management port. tests/package/node/ports/management-port.test.mjs has the refusals.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { DEFINITIONS, api, client, serving } from '../support/queues/queue-ports.mjs'
import { openChromium, until } from '../support/browser.mjs'
import { certificate } from '../support/network/certificates.mjs'
import { open } from '../support/node.mjs'
import { picture, ready, says } from '../support/page.mjs'

test("an administrator's browser gets the queues over TLS, and again after a reload", { tags: ['ci'] }, async (t) => {
  const cluster = await open(t, { brokers: 1, config: {} })
  const { cert, key } = await certificate(t)
  const options = { managementPort: 0, definitions: DEFINITIONS, users: { ann: 'secret' }, tls: { cert, key } }
  const { managementUrl } = await cluster.listen(options)
  const httpCredentials = { username: 'ann', password: 'secret' }
  const browser = await openChromium(t, { options: { httpCredentials, ignoreHTTPSErrors: true } })
  const page = await browser.open(String(managementUrl))
  await ready(page)
  await says(page, 'tabmq-queues', /orders/)
  await page.reload()
  await ready(page)
  await says(page, 'tabmq-queues', /orders/)
})

test("the command's inspector opens a link to a queue, with the password in it, and purges", async (t) => {
  const { amqpUrl, managementUrl } = await serving(t, '--port', '0')
  const { channel } = await client(t, amqpUrl)
  await channel.assertQueue('orders')
  channel.sendToQueue('orders', Buffer.from('two apples'))
  await channel.waitForConfirms()
  const browser = await openChromium(t)
  const page = await browser.context.newPage()
  // The page replaces itself with one whose address has no password.
  await page.goto(`${managementUrl.replace('//', '//guest:guest@')}/#/queues/orders`, { waitUntil: 'commit' })
  await page.waitForURL((url) => url.searchParams.has('join') && !url.username)
  await ready(page)
  await says(page, 'tabmq-queues', /two apples/)
  await picture(page, 'inspector.png')
  await page.click('[data-do=purge]')
  await page.click('dialog[open] .danger')
  await until('the queue is empty', async () => (await api(managementUrl, 'queues/%2F/orders')).body.messages === 0)
  assert.equal(await channel.get('orders'), false)
})
