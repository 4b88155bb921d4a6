// What tells real messages apart, and what connects them.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { deflateRawSync, deflateSync, gzipSync } from 'node:zlib'
import { jsonFields } from '../../../../www/js/formats/json-fields.js'
import { Trace } from '../../../../www/js/views/messages/trace.js'
import { INFLATED_MAX, inflated } from '../../../../www/js/views/messages/compressed.js'
import { captionAmong } from '../../../../www/js/views/picture/captions.js'

test('fields keep their digits, and a cut or damaged text gives no wrong value', () => {
  const text = '{"id": 9007199254740993, "data": {"items": [{"n": "\\uc11c,"}, 2], "none": {}}, "ok": true}'
  const whole = { id: '9007199254740993', 'data.items.0.n': '서,', 'data.items.1': '2', ok: 'true' }
  assert.deepEqual(Object.fromEntries(jsonFields(text)), whole)
  for (let end = 0; end < text.length; end++)
    for (const [name, value] of jsonFields(text.slice(0, end))) assert.ok(value === whole[name] || value.endsWith('…'))
  assert.equal(jsonFields('{"a":1,\u00a0]]}').get('a'), '1')
})

test('a cell shows the field that differs, or else the key, and no control characters', () => {
  const cells = (texts, key) => texts.map((text) => captionAmong(texts)(text, key).text)
  const event = (n) =>
    JSON.stringify({ specversion: '1.0', time: `12:00:0${n}`, data: { orderId: `order-2026-0000${n}` } })
  assert.deepEqual(cells([event(1), event(2)], 'ann'), ['…00001', '…00002'])
  assert.deepEqual(cells([event(1), event(1), '\0\x01', 'tea'], 'ann'), ['ann', 'ann', 'ann', 'tea'])
  assert.deepEqual(cells(['\x08pear\x10\ufffd']), ['·pear·'])
})

test('a cell gives up the words that its text shares with another, and not those that differ', () => {
  const ends = (...texts) => texts.map((text) => text.slice(captionAmong(texts)(text).start))
  assert.deepEqual(ends('message 1', 'message 16', 'message 19', 'mine'), ['1', '16', '19', 'mine'])
  assert.deepEqual(ends('payment.completed', 'payment.cancelled', 'pay'), ['completed', 'cancelled', 'pay'])
  assert.deepEqual(ends('user20260001', 'user20260002', '새 주문 😀', '새 주문 😁'), ['60001', '60002', '😀', '😁'])
})

test('a compressed body is read up to a limit, also if only its beginning is there', () => {
  const text = Array.from({ length: 50_000 }, (_, n) => n * 7919).join()
  for (const compress of [gzipSync, deflateSync, deflateRawSync]) {
    const data = compress(text)
    assert.equal(String(Buffer.from(inflated(data).bytes)), text)
    const start = inflated(data.subarray(0, 5000), true)
    assert.ok(start.size > 5000 && start.size > start.bytes.length && text.startsWith(String(Buffer.from(start.bytes))))
    assert.equal(inflated(data.subarray(0, 5000)), undefined)
    const { bytes, size } = inflated(compress(Buffer.alloc(3 * INFLATED_MAX)))
    assert.deepEqual([bytes.length, size], [INFLATED_MAX, INFLATED_MAX + 1])
  }
})

test('a trace id connects messages, and a correlation id does where it is missing', () => {
  const carrier = (headers) => ({
    headers: Object.fromEntries(Object.entries(headers).map(([name, text]) => [name, Buffer.from(text)])),
  })
  const parent = (trace, span) => `00-${trace.repeat(32)}-${span.repeat(16)}-01`
  const trace = new Trace(carrier({ traceparent: parent('a', '1'), correlationId: '7' }))
  const others = {
    child: { Traceparent: parent('a', '2') },
    reply: { 'X-Correlation-ID': '7' },
    reused: { traceparent: parent('b', '1'), correlationId: '7' },
    plain: {},
  }
  for (const [name, headers] of Object.entries(others)) trace.offer(name, headers, () => carrier(headers))
  assert.deepEqual([...trace.found.keys()], ['child', 'reply'])
  assert.equal(new Trace(carrier({ traceparent: parent('0', '1') })).id, undefined)
})
