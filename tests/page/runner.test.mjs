// A handler's runner on a broker that confirms when the test says so: what is acknowledged when, and the ids of sends.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { setImmediate as idle } from 'node:timers/promises'
import { checkService } from '../../www/js/services/check.js'
import { delayOf, delayPlaceOf } from '../../www/js/services/delays.js'
import { handledIn, noteHandled } from '../../www/js/services/handled.js'
import { idOf, parseId, sendIdsOf, sentAtOf } from '../../www/js/services/messages.js'
import { Outbox } from '../../www/js/services/outbox.js'
import { Runner } from '../../www/js/services/runner.js'

/** Gives a runner the messages a, b and c. */
function start(decide = ({ text }) => [{ output: 'out', value: text }], { broker = 'kafka', ...settings } = {}) {
  const kind = broker === 'kafka' ? 'topic' : 'queue'
  const places = { inputs: [{ kind, name: 'in' }], outputs: [{ kind, name: 'out' }] }
  const service = checkService(broker, { name: 'worker', ...places, handler: '//', workMs: 0, ...settings })
  const seen = { calls: [], sends: [], settled: [], interrupted: 0 }
  const runner = new Runner(service, {
    broker,
    seed: () => null,
    onSendError() {},
    report: ({ type, count }) => (seen.interrupted += type === 'interrupted' ? count : 0),
    async decide(calls) {
      const decisions = []
      for (const call of calls) {
        if (decisions.includes('failed')) break
        seen.calls.push(`${call.text}${call.attempt}`)
        decisions.push(decide(call))
      }
      return decisions
    },
    send: (_, messages) => new Promise((confirm, refuse) => seen.sends.push({ messages, confirm, refuse })),
  })
  const messages = [...'abc'].map((value) => ({
    input: 0,
    key: null,
    value,
    origin: value,
    ack: () => seen.settled.push(value),
    giveUp: async () => seen.settled.push(`dead ${value}`) > 0,
  }))
  return { runner, seen, done: runner.handle(messages) }
}

test('results are stored side by side, and no message is acknowledged before its own and all earlier ones', async () => {
  const { seen, done } = start()
  await idle()
  assert.deepEqual([seen.sends.length, seen.settled], [3, []])
  seen.sends[2].confirm()
  seen.sends[0].confirm()
  await idle()
  assert.deepEqual(seen.settled, ['a'])
  seen.sends[1].refuse(new Error('The broker is down.'))
  await idle()
  assert.deepEqual([seen.sends.length, seen.sends[3].messages[0].value, seen.settled], [4, 'b', ['a']])
  seen.sends[3].confirm()
  await done
  assert.deepEqual([seen.calls, seen.settled], [['a1', 'b1', 'c1'], [...'abc']])
})

test('a handler waits for each result, unless a crash repeats many messages anyway', async () => {
  for (const settings of [
    { options: { commit: 'manual' } },
    { options: { kind: 'share' } },
    { workMs: 1 },
    { broker: 'rabbitmq' },
    { broker: 'activemq' },
  ]) {
    const { runner, seen, done } = start(undefined, settings)
    await idle()
    assert.deepEqual(seen.calls, ['a1'])
    runner.end()
    seen.sends[0].confirm()
    await done
    assert.deepEqual([seen.calls, seen.settled, seen.interrupted], [['a1'], [], 1])
  }
})

test('at its end, a runner acknowledges nothing behind a message whose result is missing', async () => {
  const { runner, seen, done } = start()
  await idle()
  runner.end()
  seen.sends[0].confirm()
  seen.sends[1].refuse(new Error('The connection has closed.'))
  seen.sends[2].confirm()
  await done
  assert.deepEqual([seen.settled, seen.interrupted], [['a'], 2])
})

test('what a handler has decided during a stop is stored and acknowledged', async () => {
  const { runner, seen, done } = start()
  runner.end()
  await idle()
  for (const { confirm } of seen.sends) confirm()
  await done
  assert.deepEqual([seen.settled, seen.interrupted], [[...'abc'], 0])
})

test('a failed message is postponed with those behind it, and its next attempt is counted', async () => {
  const settings = { handler: null, failureRate: 1, retry: { retries: 1, delayMs: 60_000, deadLetters: true } }
  const service = checkService('kafka', { name: 'worker', inputs: [{ kind: 'topic', name: 'in' }], ...settings })
  const runner = new Runner(
    { ...service, workMs: 0 },
    { broker: 'kafka', seed: () => null, report() {}, attempted() {} },
  )
  const settled = []
  const incoming = (value, attempt) => ({
    input: 0,
    key: null,
    value,
    origin: value,
    attempt,
    ack: () => settled.push(value),
    postpone: (next) => settled.push(`${value} again as ${next}`),
    giveUp: async (attempts) => settled.push(`${value} dead after ${attempts}`) > 0,
  })

  await runner.handle([incoming('a'), incoming('b')], () => settled.length === 1)
  await runner.handle([incoming('a', 2)])
  assert.deepEqual(settled, ['a again as 2', 'a dead after 2'])
})

test('a second run keeps its own sends, and gets the unstored ones that it leaves out', () => {
  const outbox = new Outbox()
  const call = { origin: 'a', sendId: 's', outputs: ['out', 'log'] }
  const [item, total] = ['item', 'total'].map((value) => ({ output: 'out', value }))
  const [first, again] = ['first', 'again'].map((value) => ({ output: 'log', value }))
  outbox.complete(call, [item, total, first])
  const ids = sendIdsOf(call, [item, total, first])
  const sends = outbox.complete(call, [item, again])
  assert.deepEqual(
    sends.map(({ value, tried }) => [value, tried?.sendId]),
    [
      ['total', ids[1]],
      ['first', ids[2]],
      ['item', undefined],
      ['again', undefined],
    ],
  )
  outbox.remove(['a'])
  assert.deepEqual(outbox.complete(call, []), [])
  outbox.restore({ origin: 'a', sends: [sends[0]] })
  for (const damage of [{ key: {} }, { tried: undefined }, { delay: -1 }])
    assert.throws(() => outbox.restore({ origin: 'a', sends: [{ ...sends[0], ...damage }] }), TypeError)
})

test('a time of sending that is no date is ignored', () => {
  const times = ['1700000000000', '1e20', 'Infinity', 'soon', undefined]
  assert.deepEqual(
    times.map((tabmq_sent_at) => sentAtOf({ tabmq_sent_at })),
    [1_700_000_000_000, 0, 0, 0, 0],
  )
})

test('a stop finishes the message whose handler has run, and a crash does not', async () => {
  for (const isStop of [true, false]) {
    const { runner, seen } = start(undefined, { broker: 'rabbitmq', workMs: 60_000 })
    await idle()
    const ended = runner.end({ isStop })
    seen.sends[0].confirm()
    await ended
    assert.deepEqual([seen.calls, seen.settled], [['a1'], isStop ? ['a'] : []])
  }
})

test('a stop in the work time of a service without a handler repeats nothing, and a crash does', async () => {
  for (const isStop of [true, false]) {
    const { runner, seen } = start(undefined, { handler: null, workMs: 60_000 })
    await idle()
    await runner.end({ isStop })
    assert.deepEqual([seen.sends, seen.settled, seen.interrupted], [[], [], isStop ? 0 : 3])
  }
})

test('a source that gains or loses its count gives no two messages the same id', async () => {
  const withCount = (count) =>
    checkService('rabbitmq', { name: 'shop', outputs: [{ kind: 'queue', name: 'out' }], rate: 500, count })
  const ids = []
  const lastNumbers = { 0: 0, 2: 0, 1000: 0 }
  const runner = new Runner(withCount(1000), {
    broker: 'rabbitmq',
    seed: () => null,
    report() {},
    finished() {},
    takeNumbers: async (_, count, total) => (lastNumbers[total] += count) - count + 1,
    send: async (_, messages) => ids.push(...messages.map(idOf)),
  })
  const done = runner.produce()
  while (ids.length < 3) await idle()
  runner.change(withCount(0))
  while (lastNumbers[0] < 3) await idle()
  runner.change(withCount(2))
  await done

  assert.equal(new Set(ids).size, ids.length)
  assert.deepEqual(
    ids.slice(-2).map((id) => parseId(id).number),
    [1, 2],
  )
})

test('a source sends only what an earlier run has left of its count', async () => {
  const service = checkService('kafka', { name: 'shop', outputs: [{ name: 'out' }], rate: 5000, count: 60 })
  for (const before of [0, 33, 59, 60]) {
    const numbers = []
    let lastNumber = before
    const runner = new Runner(service, {
      broker: 'kafka',
      seed: () => null,
      report() {},
      finished() {},
      takeNumbers: async (_, count) => (lastNumber += count) - count + 1,
      send: async (_, messages) => numbers.push(...messages.map((one) => parseId(idOf(one)).number)),
    })
    await runner.produce()
    assert.deepEqual(
      numbers,
      Array.from({ length: 60 - before }, (_, at) => before + at + 1),
    )
    assert.equal(runner.figures.sent, numbers.length)
  }
})

test('later messages wait for the retries of a failed one', async () => {
  const { seen, done } = start(({ text }) => (text === 'b' ? 'failed' : []), { retry: { retries: 1, delayMs: 1 } })
  await done
  assert.deepEqual(seen.calls, ['a1', 'b1', 'b2', 'c1'])
  assert.deepEqual(seen.settled, ['a', 'dead b', 'c'])
})

test('without a handler, a retry is recorded once its result is stored, and a first attempt is not', async () => {
  const places = { inputs: [{ name: 'in' }], outputs: [{ name: 'out' }] }
  const service = checkService('kafka', { name: 'plain', ...places, retry: { retries: 2, delayMs: 1 } })
  let sends = 0
  const runner = new Runner(service, {
    broker: 'kafka',
    seed: () => null,
    report() {},
    attempted: noteHandled,
    async send() {
      if (++sends <= 2) throw Object.assign(new Error('It is refused.'), { type: 'INVALID_RECORD' })
    },
  })
  const trace = 'a'.repeat(32)
  const headers = { traceparent: `00-${trace}-${'b'.repeat(16)}-01` }
  for (const value of ['retried', 'at once']) await runner.handle([{ input: 0, key: null, value, headers, ack() {} }])
  assert.deepEqual(
    handledIn(trace).map(({ text, attempt, isPlain, isUnlucky }) => ({ text, attempt, isPlain, isUnlucky })),
    [{ text: 'retried', attempt: 3, isPlain: true, isUnlucky: false }],
  )
})

test('each send has an id of its own, which a repeat keeps', async () => {
  async function ids(name) {
    const { seen } = start(() => Array(2).fill({ output: 'out', value: 'same' }), { name })
    await idle()
    return seen.sends.flatMap(({ messages }) => messages.map(({ headers }) => headers.tabmq_send_id))
  }
  const first = await ids('one')
  assert.deepEqual(await ids('one'), first)
  assert.equal(new Set([...first, ...(await ids('other'))]).size, 12)
})

test('the name of a waiting place tells its delay and its output', () => {
  for (const kind of ['queue', 'exchange'])
    for (const ms of [1, 1500, 30_000, 86_400_000]) {
      const output = { kind, name: 'delay.1s.to.a.via.b' }
      assert.deepEqual(delayOf('rabbitmq', delayPlaceOf('rabbitmq', output, ms).name), { output, ms })
    }
  for (const name of ['delay.1000ms.to.a', 'delay.0s.to.a', 'delay.1s.via.a', 'delay'])
    assert.equal(delayOf('kafka', name), null)
})
