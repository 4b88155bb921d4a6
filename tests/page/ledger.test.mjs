// What follows from services and their reports without a cluster: repeats, order, and handlers that would do nothing.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setLanguage } from '../../www/js/i18n/index.js'
import { Ledger } from '../../www/js/services/balance.js'
import { checkService } from '../../www/js/services/check.js'
import { read } from '../../www/js/setups/scenario.js'
import { translate } from '../../www/js/setups/translate.js'

await setLanguage('en')

/** `split` makes so many results of a source's message. */
function split(ledger, id, key, count, readers) {
  ledger.sent(id)
  ledger.stored({ id, route: 'src', index: 0 }, undefined, ['a'])
  for (let index = 0; index < count; index++)
    ledger.stored({ id, route: 'src/split', index, parent: { route: 'src', input: 0, key } }, 'a', readers)
  ledger.settled({ id, route: 'src', key }, 'a', 'completed')
}

test('a reader that comes later repeats nothing by reading each result', () => {
  const ledger = new Ledger()
  split(ledger, 's.1', '', 3, [])
  const repeats = [1, 2, 3, 4].map(() => {
    ledger.settled({ id: 's.1', route: 'src/split', key: '' }, 'b', 'completed')
    ledger.look(null)
    return ledger.balance.repeated
  })
  assert.deepEqual(repeats, [0, 0, 0, 1])
  assert.equal(ledger.balance.completed, 1)
})

test('order counts only among messages that shared a key at every step', () => {
  const reordered = (keys) => {
    const ledger = new Ledger()
    for (const [at, key] of keys.entries()) split(ledger, `s.${at + 1}`, key, 1, ['b'])
    for (const id of ['s.2', 's.1']) ledger.settled({ id, route: 'src/split', key: 'word' }, 'b', 'completed')
    ledger.look(null)
    return ledger.balance.reordered
  }
  assert.deepEqual([reordered(['', '']), reordered(['x', 'y']), reordered(['x', 'x'])], [0, 0, 1])
})

test('a handler inside a function that nothing calls is refused', () => {
  const check = (handler) => checkService('kafka', { name: 'h', inputs: [{ name: 'in' }], handler })
  for (const text of [
    'function handle(message, input, state, send) { state.a = 1 }',
    'const max = 1\nfunction handle(message) {}',
    '// Counts.\nconst run = async (message) => {}',
    '(message, input) => {}',
  ])
    assert.throws(() => check(text), /Nothing calls/)
  for (const text of ['function handle() {}\nhandle()', 'const twice = (n) => n * 2\nstate.a = [1].map(twice)'])
    assert.equal(check(text).handler, text)
})

test('a routing key with blanks is translated into a plain name', () => {
  const outputs = [{ kind: 'exchange', name: 'topic_logs', routingKey: '{kern|auth}.{info|critical}' }]
  const rabbitmq = [{ services: [{ name: 'logger', outputs }] }]
  const { scenario, notes } = translate(
    read({ version: 5, brokers: 1, broker: 'rabbitmq', rabbitmq }).scenario,
    'activemq',
  )
  assert.equal(scenario.activemq[0].services[0].outputs[0].name, 'topic_logs')
  assert.ok(notes.some(({ kind }) => kind === 'renamed'))
})
