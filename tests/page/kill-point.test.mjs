// A comparison kills a service at the same point on each broker: after its work on a message, and before the ack.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { checkService } from '../../www/js/services/check.js'
import { Runner } from '../../www/js/services/runner.js'

const KINDS = {
  'without a handler': { workMs: 100 },
  'with a handler': { workMs: 1, handler: '//' },
  'with a handler that has no work time': { handler: '//' },
}

for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq']))
  for (const [kind, settings] of Object.entries(KINDS))
    test(`on ${broker}, a service ${kind} stands still between its result and its ack`, async () => {
      const place = (name) => [{ kind: broker === 'kafka' ? 'topic' : 'queue', name }]
      const service = checkService(broker, { name: 'worker', inputs: place('in'), outputs: place('out'), ...settings })
      const events = []
      const runner = new Runner(
        service,
        Object({
          broker,
          seed: () => 1,
          onSendError() {},
          decide: async (calls) => calls.map(({ text }) => [{ output: 'out', value: text }]),
          send: async (_, [{ value }]) => events.push(`sent ${value}`),
          report: ({ type }) => type === 'interrupted' && events.push(type),
          killAt: () => 2,
          awaitsKill() {
            events.push('stands still')
            setImmediate(() => runner.end())
          },
        }),
      )

      for (const value of ['1', '2']) {
        const headers = { tabmq_id: `shop.${value}`, tabmq_route: 'shop' }
        const ack = () => events.push(`acked ${value}`)
        await runner.handle([Object({ input: 0, key: null, value, origin: value, headers, ack })])
      }

      assert.deepEqual(events, ['sent 1', 'acked 1', 'sent 2', 'stands still', 'interrupted'])
    })
