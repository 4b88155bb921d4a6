// A Kafka record in the viewer: its history, "Edit and resend", and a saved file that is loaded again.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite, until } from '../../../support/browser.mjs'
import { becomes, goTo, openPage, picture, says, violations } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { services } from '../../../support/playground/services.mjs'
import { pick, saved, search, submit, toasts, visit } from './message-tools.mjs'
import { api } from '../queues/queue-tools.mjs'

test('a record tells its history, is resent as it was, and loads again from a saved file', async (t) => {
  const query = 'demo=off&lang=en&storage=memory'
  const page = await openPage(await openChromium(t), await startSite(t), { view: 'records', query })
  await page.evaluate(async () => {
    const { admin, kafka } = Reflect.get(globalThis, 'tabmq')
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 2 }] })
    const binary = new Uint8Array([0, 1, 254, 255])
    const messages = [
      { key: 'ann', value: '{"city": "\\uc11c\\uc6b8"}', partition: 0 },
      { key: binary, value: 'a\r\nb', headers: { twice: [binary, ''], none: null }, partition: 1 },
      { key: '', value: null, partition: 1 },
    ]
    const timed = messages.map((message, n) => ({ ...message, timestamp: Date.now() - 5000 + n }))
    await kafka.producer().send({ topic: 'orders', messages: timed })
    for (const [groupId, offset] of [
      ['billing', '1'],
      ['audit', '0'],
    ])
      await admin.setOffsets({ groupId, topic: 'orders', partitions: [{ partition: 1, offset }] })
  })
  await says(page, '.records-list h2', /^3 records/)
  const files = [await saved(page, '.records-list', 'jsonl'), await saved(page, '.records-list', 'csv')]
  await search(page, 'text', '서울')
  await says(page, '.records-list h2', /^1 record found/)
  await says(page, '.virtual-row', /"city": "서울"/)

  await visit(page, '#/records?topic=orders&partition=1&offset=0')
  await says(
    page,
    '[data-history]',
    /Producer page sent the record\..*partition 1.*appended it.*got the acknowledgement/,
  )
  await says(page, '[data-history]', /Group billing (has )?committed offset 1, which is past it/)
  await says(page, '[data-history]', /Group audit has not committed it: its committed offset is 0/)
  await picture(page, 'record.png')
  await page.click('[data-do=resend]')
  await page.waitForSelector('dialog [name=key]')
  await picture(page, 'record-resend.png')
  assert.deepEqual(await violations(page), [])
  await submit(page)
  await toasts(page, /sent to orders, partition 1, offset 2/)
  await page.click('[data-do=resend]')
  await page.selectOption('[name=valueType]', 'hex')
  await becomes(() => page.inputValue('dialog [name=value]'), '61 0d 0a 62')
  await page.click('[data-do=remove-header] >> nth=0')
  await submit(page, { value: '61 ff', partition: '1', header1Name: 'once' })
  await says(page, '.records-list h2', /^4 records/)
  const lines = String((await saved(page, '.records-list', 'jsonl')).buffer)
    .trimEnd()
    .split('\n')
  const [edited, resent, , original] = lines
    .toReversed()
    .map((line) => ({ ...JSON.parse(line), offset: 0, timestamp: 0 }))
  assert.deepEqual(resent, original)
  const { value: _, ...unedited } = original
  assert.deepEqual(edited, {
    ...{ ...unedited, valueBase64: 'Yf8=' },
    headers: [
      { key: 'once', value: '' },
      { key: 'none', value: null },
    ],
  })

  for (const [at, file] of files.entries()) {
    await goTo(page, 'produce')
    await page.setInputFiles('tabmq-from-file input[type=file]', file)
    await says(page, '[data-note=file].good', new RegExp(`^${file.name}: 3 records`))
    await becomes(
      async () => (await page.locator('.file-preview td').allTextContents()).join('|'),
      'ann|{"city": "서울"}|0x 00 01 fe ff|a b||null',
    )
    await picture(page, 'saved-file.png')
    await page.fill('[data-form=file] [name=topic]', `copy-${at}`)
    await page.click('[data-form=file] button.primary')
    await page.click('text=Show the records')
    await says(page, '.records-list h2', /^3 records/)
    const copy = String((await saved(page, '.records-list', 'jsonl')).buffer)
    assert.equal(copy.replaceAll(`"copy-${at}"`, '"orders"'), String(files[0].buffer))
  }

  const transaction = await page.evaluateHandle(async () => {
    const transaction = await Reflect.get(globalThis, 'tabmq').kafka.producer({ transactionalId: 'till' }).transaction()
    await transaction.send({ topic: 'orders', messages: [{ value: 'undecided', partition: 0 }] })
    return transaction
  })
  await visit(page, '#/records?topic=orders&partition=0&offset=1')
  await says(page, '[data-step=transaction]', /still open/)
  await transaction.evaluate((one) => one.abort())
  await says(page, '[data-step=transaction]', /was aborted/)
})

test("a service's dead letters return to its input on each broker", async (t) => {
  const query = 'demo=off&lang=en&storage=memory'
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'records', query })
  const retryAll = () => page.click('[data-do=retry]')
  async function resendFirst() {
    await page.click('[data-do=resend]')
    await submit(page)
  }
  for (const [broker, retries, address, retry] of /** @type {const} */ ([
    ['kafka', 1, '#/records?topic=kafka-1.dlq', () => page.click('.virtual-row .record-row').then(resendFirst)],
    ['rabbitmq', 1, '#/queues/rabbitmq-1.dlq?vhost=play', retryAll],
    ['rabbitmq', 0, '#/queues/rabbitmq-0.dlq?vhost=play', retryAll],
    ['rabbitmq', 2, '#/queues/rabbitmq-2.dlq?vhost=play', () => pick(page, 'queue', 'message').then(resendFirst)],
    ['activemq', 1, '#/destinations/ActiveMQ.DLQ', retryAll],
  ])) {
    const system = services(page, broker)
    const name = `${broker}-${retries}`
    const inputs = [{ kind: broker === 'kafka' ? 'topic' : 'queue', name: `${name}-orders` }]
    const counts = async () => (await system.status(name)).counts
    await system.put({ name, inputs, failureRate: 1, retry: { retries, delayMs: 10 } })
    await system.put({ name: `${name}-shop`, outputs: inputs, rate: 10, count: 1 })
    await becomes(async () => (await counts()).deadLettered, 1)
    await system.put({ name, inputs, failureRate: 0 })
    await visit(page, address)
    if (broker !== 'kafka') await says(page, 'main h1', new RegExp(broker === 'activemq' ? 'DLQ' : name))
    await retry()
    await until(`${name} has finished it`, async () => (await counts()).completed === 1)
  }

  const wait = { queue: 'rabbitmq-1-orders.retry', reason: 'expired', 'original-expiration': '10' }
  for (const death of [{ queue: 'rabbitmq-1-orders', reason: 'rejected' }, wait])
    await api(page, 'POST', 'exchanges/play/amq.default/publish', {
      ...{ routing_key: 'rabbitmq-1.dlq', payload: 'old', payload_encoding: 'string' },
      properties: { headers: { 'x-death': [death] } },
    })
  await visit(page, '#/queues/rabbitmq-1.dlq?vhost=play')
  await says(page, 'main h1', /rabbitmq-1/)
  await retryAll()
  await toasts(page, /Nothing was moved/)
  assert.equal((await api(page, 'GET', 'tabmq/queues/play/rabbitmq-1.dlq/ids')).ready_count, 2)
})
