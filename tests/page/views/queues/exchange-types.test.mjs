// Play and Inspect with the exchange types of RabbitMQ's plugins, and with a shovel.
import { test } from 'node:test'
import { goTo, says } from '../../../support/page.mjs'
import { visit } from '../messages/message-tools.mjs'
import { SENTENCE, api, open, send, waitsIn } from './queue-tools.mjs'

const TYPES = ['x-consistent-hash', 'x-modulus-hash', 'x-random', 'x-local-random', 'x-recent-history', 'x-jms-topic']
const SHOVEL = { 'src-uri': 'amqp://', 'src-queue': 'in', 'dest-uri': 'amqp://', 'dest-queue': 'out' }
const DEFINITIONS = {
  exchanges: TYPES.map((type) => ({ name: type, type })),
  queues: [{ name: 'in' }, { name: 'late' }],
  bindings: TYPES.map((source) => ({
    ...{ source, destination: 'in', destination_type: 'queue' },
    routing_key: source === 'x-consistent-hash' ? '1' : '',
    arguments: source === 'x-jms-topic' ? { rjms_erlang_selector: `{'is_null',{'ident',<<"skip">>}}.` } : {},
  })),
  parameters: [{ component: 'shovel', name: 'mover', value: SHOVEL }],
}

test("the page sends through each of the plugins' exchange types, and shows a shovel", async (t) => {
  const page = await open(t, { query: 'demo=off' })
  await page.waitForSelector('[data-do=add-queue]')
  await api(page, 'POST', 'definitions', DEFINITIONS)
  await page.waitForSelector('[data-node="exchange:x-random"]')
  for (const [at, exchange] of TYPES.entries()) {
    await send(page, { exchange }, `m${at}`)
    await says(page, SENTENCE, new RegExp(`${exchange} routed .*m${at}.* to the queue in`))
  }
  await send(page, { headers: 'skip=1' }, 'skipped')
  await says(page, SENTENCE, /headers/)
  await api(page, 'POST', 'bindings/%2F/e/x-recent-history/q/late', { routing_key: '' })
  await waitsIn(page, 'late', ['m4'])
  await goTo(page, 'exchanges')
  for (const type of TYPES) await says(page, 'main', new RegExp(type))
  await visit(page, '#/exchanges/x-consistent-hash')
  await says(page, '.inspect-layout', /in/)
  await visit(page, '#/queues/in')
  await says(page, '[data-panel=consumers] tbody', /Shovel mover/)
})
