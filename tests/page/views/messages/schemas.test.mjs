// Messages with schemas: by the registry in the playground, and by files in the page of `tabmq --ui`.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, startSite } from '../../../support/browser.mjs'
import { becomes, openPage, picture, says, violations } from '../../../support/page.mjs'
import { withOneBroker } from '../../one-broker.mjs'
import { MARKUP, lists, pick, search, startApp, submit, toasts, visit } from './message-tools.mjs'

/** 2^53 + 1, which a double rounds. */
const LONG = '9007199254740993'
/** The pattern takes exponential time. */
const PRICES = { type: 'object', required: ['price'], properties: { code: { pattern: '^(a+)+$' } } }
const hex = (/** @type {string} */ digits, text = '') => [...Buffer.from(digits, 'hex'), ...Buffer.from(text)]

/**
 * @param {import('playwright-core').Page} page
 * @param {{ name: string, text: string }} file
 */
async function drop(page, file) {
  const dataTransfer = await page.evaluateHandle(({ name, text }) => {
    const transfer = new DataTransfer()
    transfer.items.add(new File([text], name))
    return transfer
  }, file)
  await page.dispatchEvent('main', 'drop', { dataTransfer })
}

test('a learner registers and changes a schema, and sends, finds and resends its records', async (t) => {
  const browser = withOneBroker(await openChromium(t))
  const page = await openPage(browser, await startSite(t), { view: 'schemas' })
  await page.waitForSelector('.empty [data-do=new-subject]')
  const loaded = await page.evaluate(() => performance.getEntriesByType('resource').map(({ name }) => name))
  assert.doesNotMatch(loaded.join(), /schemas_bg|sdk\/registry/)
  // The first key is a number that would also fit schema 1.
  const records = [
    [hex('0000000001020261'), hex('0000000001' + '8280808080808020' + '0a', 'latte')],
    [hex('000000000000002a'), hex('0000000001' + '027e', 'cut')],
    [hex('0000018f00000000'), hex('0000000003', '{"id":3,"drink":"cocoa"}')],
  ]
  await page.evaluate(async (records) => {
    const { admin, kafka } = Reflect.get(globalThis, 'tabmq')
    await admin.createTopics({ topics: [{ topic: 'orders', numPartitions: 1 }] })
    const messages = records.map(([key, value]) => ({ key: Uint8Array.from(key), value: Uint8Array.from(value) }))
    await kafka.producer().send({ topic: 'orders', messages })
  }, records)
  await visit(page, '#/records')
  await says(page, '.record-list', /schema 1\? .*latte/)

  await visit(page, '#/schemas')
  await page.click('[data-do=new-subject]')
  await page.click('[data-do=register]')
  await toasts(page, /version 1 of orders-value/)
  await page.click('[data-do=new-version]')
  await page.click('[data-try=breaking]')
  await says(page, '[data-verdict]', /Order\.size A consumer with the new schema could not read records of version 1/)
  await picture(page, 'schema-problem.png')
  assert.deepEqual(await violations(page), [])
  await page.selectOption('[name=level]', 'FORWARD')
  await says(page, '.schema-panel', /Upgrade producers first/)
  await page.click('[data-do=register]')
  await toasts(page, /version 2 of orders-value/)
  await says(page, '[data-id]', /ID 2/)
  await picture(page, 'schema.png')

  await page.click('[data-do=send]')
  await says(page, '[data-encoder=value]', /schema 2 \(Avro\)/)
  const [value, send] = ['[name=value]', '.primary'].map((one) => page.locator(`[data-form=produce] ${one}`))
  assert.deepEqual(Object.keys(JSON.parse(await value.inputValue())), ['id', 'drink', 'size'])
  await picture(page, 'schema-send.png')
  await value.fill('{"id": 7, "drink": "tea"}')
  await send.click()
  await says(page, '[data-form=produce] .error', /size/)
  await value.fill(`{"id": 7, "drink": "${MARKUP}", "size": "big"}`)
  await send.click()
  await page.click('.sent a')
  await says(page, '[data-part=value]', /"drink": "<img src=x>".*decoded with schema 2/)
  await says(page, '.record-list', /1713691951104 .*schema 3\? .*cocoa.* 42 .*doesn’t fit.* 16908897 .*"latte"/)
  await picture(page, 'schema-record.png')
  await page.click('.virtual-row >> text=doesn’t fit')
  await says(page, '[data-part=value]', /02 7e 63.*don’t fit schema 1\. \w+/)

  // After a reload, the search begins before any schema is there.
  await search(page, 'filter', `value.id = ${LONG}`)
  await page.reload()
  await says(page, '.records-list h2', /^1 record found/)
  await page.click('.virtual-row .record-row')
  await page.click('[data-do=resend]')
  const json = await page.inputValue('dialog [name=value]')
  await picture(page, 'schema-resend.png')
  await submit(page, { value: json.replace('latte', 'mocha') })
  await says(page, '.virtual-row', new RegExp(`{"id":${LONG},"drink":"mocha"}`))
  await visit(page, '#/traffic')
  await search(page, 'filter', "value.drink = 'mocha'")
  await says(page, '[data-list=recent] .virtual-row', /"drink":"mocha"/)
  await visit(page, '#/play/orders')
  await says(page, 'tabmq-play', /drink.*mocha/)
  await picture(page, 'schema-play.png')

  // The missing schema arrives.
  await visit(page, '#/schemas')
  await page.click('[data-do=new-subject]')
  await page.fill('[name=subject]', 'cocoa-value')
  await page.selectOption('[name=schemaType]', 'JSON')
  await page.click('[data-do=register]')
  await says(page, '[data-id]', /ID 3/)
  await visit(page, '#/records')
  await page.waitForSelector('.record-list')
  await search(page, 'filter', 'value.id = 3')
  await says(page, '.virtual-row', /cocoa/)
  await page.click('.virtual-row >> text=cocoa')
  await says(page, '[data-part=value]', /"drink": "cocoa".*JSON Schema, decoded with schema 3/)
})

test('the page registers imports, names a Protobuf message, and warns of records that miss their schema', async (t) => {
  const page = await openPage(withOneBroker(await openChromium(t)), await startSite(t), { view: 'schemas' })
  /**
   * @param {string} subject
   * @param {string} type
   * @param {string} schema
   */
  async function register(subject, type, schema) {
    await page.click('[data-do=new-subject]')
    await page.fill('[name=subject]', subject)
    await page.selectOption('[name=schemaType]', type)
    await page.fill('[name=schema]', schema)
    await page.click('[data-do=register]')
  }
  await register('id', 'PROTOBUF', 'syntax = "proto3"; message Id { string text = 1; }')
  await says(page, '[data-id]', /ID 1/)
  const events = 'syntax = "proto3"; import "id.proto"; message Created { Id id = 1; } message Deleted { Id id = 1; }'
  await register('events-value', 'PROTOBUF', events)
  await says(page, 'tabmq-schema-editor', /imports id\.proto, but no reference/)
  const choose = (buffer) =>
    page.setInputFiles('tabmq-schema-editor [type=file]', { name: 'e.proto', mimeType: 'text/plain', buffer })
  await choose(Buffer.from('// é', 'latin1'))
  await says(page, 'tabmq-schema-editor', /Save it as UTF-8/)
  await choose(Buffer.from(events))
  await page.getByText('Save it as UTF-8').waitFor({ state: 'detached' })
  await page.fill('[name=references]', '[{"name": "id.proto", "subject": "id", "version": 1}]')
  await picture(page, 'schema-references.png')
  await page.click('[data-do=register]')
  await says(page, '.schema-panel', /ID 2.*It refers to: id\.proto/)
  await register('prices-value', 'JSON', JSON.stringify(PRICES))
  await says(page, '[data-id]', /ID 3/)

  await page.evaluate(
    async (value) => {
      const { admin, kafka } = Reflect.get(globalThis, 'tabmq')
      await admin.createTopics({ topics: ['events', 'prices'].map((topic) => ({ topic, numPartitions: 1 })) })
      await kafka.producer().send({ topic: 'events', messages: [{ value: Uint8Array.from(value) }] })
    },
    hex('0000000002' + '0202' + '0a030a01', '7'),
  )
  await visit(page, '#/records?topic=events')
  await page.click('.virtual-row >> text=/"7"/')
  await says(page, '[data-part=value]', /Protobuf \(Deleted\), decoded with schema 2/)
  await picture(page, 'schema-message.png')
  await page.click('[data-do=resend]')
  await submit(page, { value: '{"id": {"text": "8"}}' })
  await page.click('.virtual-row >> text=/"8"/')
  await says(page, '[data-part=value]', /"8".*Protobuf \(Deleted\)/)

  await visit(page, '#/produce?topic=prices')
  await says(page, '[data-encoder=value]', /schema 3/)
  await page.fill('[data-form=produce] [name=value]', `{"price": 1, "code": "${'a'.repeat(60)}!"}`)
  await says(page, '[data-encoder=value]', /not checked against its JSON Schema.*too long/)
  await page.fill('[data-form=produce] [name=value]', '{"cost": 1}')
  await says(page, '[data-encoder=value]', /breaks its JSON Schema.*required property "price"/)
  const file = { name: 'prices.jsonl', mimeType: 'application/json', buffer: Buffer.from('{"price":1}\n{"price":2}\n') }
  await page.setInputFiles('tabmq-from-file [type=file]', file)
  await says(page, 'tabmq-from-file [data-plain]', /plain text.*prices-value/)
  await picture(page, 'schema-warnings.png')
  assert.deepEqual(await violations(page), [])
  await page.selectOption('[name=valueSchema]', '')
  await says(page, 'tabmq-by-hand [data-plain]', /prices-value/)
  await page.fill('[data-form=file] [name=topic]', 'other')
  await page.waitForSelector('tabmq-from-file [data-plain]', { state: 'detached' })

  await visit(page, '#/play/prices')
  await says(page, '.play-form [data-plain]', /prices-value/)
  await page.click('[data-do=add-producer]')
  await says(page, 'dialog [data-plain]', /prices-value/)
})

test('dropped .proto and .avsc files decode and encode the messages of a queue', async (t) => {
  const { page, client } = await startApp(t, 'queues')
  const channel = await client('shop')
  await channel.assertQueue('bills')
  channel.sendToQueue('bills', Buffer.from([...hex('0a05', 'latte'), ...hex('1209088180808080808010')]))
  // It is longer than what a list reads.
  channel.sendToQueue('bills', Buffer.from([...hex('0a8020', 'x'.repeat(4096)), ...hex('12020805')]))
  await channel.waitForConfirms()
  await visit(page, '#/queues/bills')
  await pick(page, 'queue', 'latte')
  await says(page, '[data-readable]', /"1": "latte"/)
  await picture(page, 'schema-none.png')

  const proto = `syntax = "proto3"; import "shared/money.proto";
    message Tip { bool given = 1; } message Bill { string drink = 1; Money price = 2; }`
  await drop(page, { name: 'bill.proto', text: proto })
  await says(page, 'dialog [role=alert]', /shared\/money\.proto/)
  const choose = (name, buffer) => page.setInputFiles('dialog [type=file]', { name, mimeType: 'text/plain', buffer })
  const money = 'syntax = "proto3"; message Money { int64 cents = 1; } // Größe'
  await choose('money.proto', Buffer.from(money, 'latin1'))
  await says(page, 'dialog', /money\.proto: .*Save it as UTF-8/)
  await choose('money.proto', Buffer.from(`\ufeff${money}`, 'utf16le'))
  await page.selectOption('dialog [name=message]', 'Bill')
  await picture(page, 'schema-file.png')
  await submit(page)
  await says(page, '[data-part=value]', new RegExp(`"cents": "${LONG}"`))
  await says(page, '[data-list=queue]', /"drink":"xxx/)
  await search(page, 'filter', 'body.price.cents > 5')
  await lists(page, 'queue', [`{"drink":"latte","price":{"cents":"${LONG}"}}`])
  await visit(page, '#/rabbitmq')
  await page.waitForSelector('li[title^="drink: latte"], li[title^="price.cents"]')

  await channel.purgeQueue('bills')
  await visit(page, '#/queues/bills')
  await page.click('[data-do=send-json]')
  await becomes(async () => /"cents"/.test(await page.inputValue('dialog [name=value]')), true)
  await submit(page, { value: '{"drink": "tea"}' })
  const sent = await channel.get('bills', { noAck: true })
  assert.deepEqual(sent && [...sent.content], hex('0a03', 'tea'))

  channel.sendToQueue('bills', Buffer.from(hex('8280808080808020')))
  const avro = '{"type": "record", "name": "Bill", "fields": [{"name": "cents", "type": "long"}]}'
  await drop(page, { name: 'bill.avsc', text: avro })
  await says(page, 'dialog [name=file]', /bill\.avsc/)
  await submit(page)
  await search(page, 'filter', 'body.cents > 5')
  await lists(page, 'queue', [`{"cents":${LONG}}`])

  // The package's build of the page starts the validator's worker in its own way.
  await drop(page, { name: 'bill.avsc', text: avro })
  await says(page, 'dialog [name=file]', /bill\.avsc/)
  await choose('prices.json', Buffer.from(JSON.stringify(PRICES)))
  await says(page, 'dialog [name=file]', /prices\.json/)
  await submit(page)
  await page.click('[data-do=send-json]')
  await page.fill('dialog [name=value]', '{"price": 1, "code": "b"}')
  await says(page, 'dialog [data-encoder]', /breaks its JSON Schema.*code.*pattern/)

  const topics = await page.evaluate(() => Reflect.get(globalThis, 'tabmq').admin.listTopics())
  assert.ok(!topics.includes('_schemas'))
})
