// The parts of the outbox that need no cluster. tests/package/outbox/answers.test.mjs has the answers of a real server.
import assert from 'node:assert/strict'
import { Readable } from 'node:stream'
import { test } from 'node:test'
import { runInNewContext } from 'node:vm'
import { RejectError } from '../../../www/sdk/base/errors.js'
import { judge } from '../../../www/sdk/delivery/answer.js'
import { Network } from '../../../www/sdk/delivery/network.js'
import { WAIT_MAX_MS, waitOf } from '../../../www/sdk/delivery/retry-after.js'
import { Backlog } from '../../../www/sdk/outbox/backlog.js'
import { Hold } from '../../../www/sdk/outbox/hold.js'
import { commitOf, progressOf } from '../../../www/sdk/outbox/progress.js'
import { seeded } from '../../support/seeded.mjs'

const HTML = { 'content-type': 'text/html' }
const PAGE = '\n<!DOCTYPE html><title>Log in</title>'
const LATER = { 'Retry-After': '7' }
const POLICY = { name: 'send', isFinal: (status) => [400, 422].includes(status) }

/** @param {() => unknown} send */
async function outcome(send) {
  const verdict = await judge(send, POLICY)
  if (typeof verdict === 'string') return verdict === 'accepted' ? 'delivered' : verdict
  return verdict.error instanceof RejectError ? 'dead' : verdict.waitMs ? `after ${verdict.waitMs}` : 'again'
}

test('only a 2xx is an acceptance, and only a returned final status is a refusal', async () => {
  for (let status = 0; status < 1000; status++) {
    const isAccepted = status >= 200 && status < 300 && status !== 207
    const isRefused = POLICY.isFinal(status)
    const response = { status, ok: status >= 200 && status < 300, headers: new Headers() }
    assert.equal(await outcome(() => response), isAccepted ? 'delivered' : isRefused ? 'dead' : 'again', `${status}`)
    assert.equal(await outcome(() => ({ ...response, redirected: true })), 'again', `${status}, redirected`)
    assert.equal(await outcome(() => Promise.reject(response)), 'again', `${status}, thrown`)
    if (status > 0)
      assert.equal(await outcome(() => ({ status, headers: LATER })), isAccepted ? 'delivered' : 'after 7000')
  }
})

test('the results of libraries, other realms and plain functions are understood', async () => {
  const failed = (/** @type {object} */ response) => Object.assign(new Error('failed'), { response })
  const axios = (/** @type {string} */ responseURL, url = '/ingest?v=2', baseURL = '') => ({
    status: 200,
    headers: {},
    config: { url, baseURL },
    request: { responseURL },
  })
  const read = async (/** @type {Response} */ response) => (await response.text(), response)
  const stream = (/** @type {string} */ text) => Readable.from([Buffer.from(text)])
  const xhr = { status: 429, statusText: '', getResponseHeader: (name) => (name === 'retry-after' ? '7' : null) }
  const [ok, busy, bad] = [200, 503, 400].map((status) => new Response(null, { status }))
  const cycle = []
  cycle.push(cycle, { cycle })
  const endless = () => Object.defineProperty({}, 'next', { get: endless, enumerable: true })
  const deep = Array.from({ length: 20_000 }).reduce((inner) => ({ inner }), busy)
  /** @type {Record<string, unknown[]>} */
  const results = {
    unknown: [
      ...[undefined, null, 0, 200, '', 'OK', {}, [], { status: 0 }, { status: 200 }, { status: 'rejected' }, cycle],
      ...[{ message: 'Internal Server Error' }, { data: { saved: 3 } }, [{ id: 7 }], [ok, undefined]],
      Promise.allSettled([undefined]),
      ...[{ photo: ok, thumbnail: undefined }, { result: { request: { url: '/' }, status: 404 } }, endless()],
      ...[{ error: 0 }, { imported: 9, errors: ['line 3'] }, { data: {}, errors: [] }],
    ],
    delivered: [
      ...[true, { ok: true }, { status: 1, ok: true }, { data: null, error: null }, { response: ok, saved: 3 }],
      { data: [], error: null, status: 201, statusText: 'Created' },
      axios('https://shop.example/api/ingest?v=2'),
      axios('https://shop.example/api/', ''),
      axios('https://shop.example/api/ingest', '/ingest', 'https://shop.example/api/'),
      { status: 200, headers: HTML, data: 'OK' },
      { status: 200, headers: HTML, data: { saved: 3 } },
      { statusCode: 200, headers: HTML, body: stream('OK') },
      read(new Response('OK', { headers: { ...HTML, 'content-length': '2' } })),
      [ok, Promise.resolve(ok)],
      Promise.allSettled([ok]),
    ],
    again: [
      ...[false, { ok: false }, new TypeError('Failed to fetch'), runInNewContext('new Error("of another realm")')],
      ...[new DOMException('aborted', 'AbortError'), { error: new Error('offline') }, Response.error()],
      ...[{ data: null, error: { message: 'JWT expired' } }, { error: 'Unauthorized' }, [{ data: null, error: {} }]],
      ...[{ photo: ok, thumbnail: busy }, { parts: [ok, busy] }, { failure: new Error('no') }, [busy, undefined]],
      ...[{ response: ok, thumbnail: busy }, { upload: { error: new Error('no') } }, { parts: new Set([busy]) }, deep],
      { parts: await Promise.allSettled([ok, busy]) },
      { photo: axios('https://shop.example/login') },
      { data: null, errors: [{ message: 'Unauthorized' }] },
      { errors: [{ message: 'Unauthorized' }] },
      { type: 'opaque', status: 0, ok: false },
      { title: 'Service Unavailable', status: 503 },
      { data: undefined, response: busy },
      axios('https://shop.example/login?next=/ingest'),
      axios('https://shop.example/ingest/'),
      axios('https://www.shop.example/ingest', 'https://shop.example/ingest'),
      axios('https://shop.example/login/ingest', 'ingest', 'https://shop.example'),
      { status: 200, headers: HTML, data: ' '.repeat(1100) + PAGE },
      Promise.allSettled([Promise.all([ok, busy])]),
      ...[new Set([ok, busy]), new Map([['ann', busy]])],
      { status: 200, headers: HTML, data: PAGE },
      { statusCode: 200, headers: HTML, body: stream(PAGE) },
      { statusCode: 200, headers: {}, redirectUrls: ['https://shop.example/login'] },
      read(new Response(PAGE, { headers: HTML })),
      new Response(PAGE, { status: 400, headers: HTML }),
      { upload: Promise.resolve(busy) },
      failed(bad),
      [ok, bad, busy],
      Promise.allSettled([ok, Promise.reject(new Error('offline'))]),
    ],
    'after 7000': [xhr, failed({ status: 503, headers: LATER }), { statusCode: 429, headers: LATER }, [busy, xhr]],
    dead: [
      new RejectError('no'),
      { status: 400, headers: HTML, data: 'No such product' },
      { statusCode: 422, headers: {} },
      [ok, bad],
      Promise.allSettled([bad]),
    ],
  }
  for (const [expected, all] of Object.entries(results))
    for (const [at, result] of all.entries()) assert.equal(await outcome(() => result), expected, `${expected} ${at}`)
})

test("Retry-After is seconds or one of HTTP's three dates, by the server's clock", (t) => {
  t.mock.timers.enable({ apis: ['Date'], now: Date.UTC(2030, 10, 6, 8, 49, 0) })
  const sent = 'Sun, 06 Nov 1994 08:49:07 GMT'
  for (const [retryAfter, date, ms] of /** @type {const} */ ([
    ['0', '', 0],
    [' 120 ', sent, 120_000],
    ['1.5', '', 1500],
    ['5, 60', '', 60_000],
    ['2678400', '', WAIT_MAX_MS],
    ['2678399', '', WAIT_MAX_MS - 1000],
    ['9'.repeat(400), '', WAIT_MAX_MS],
    ['Sun, 06 Nov 1994 08:49:37 GMT', sent, 30_000],
    ['Sunday, 06-Nov-94 08:49:37 GMT', sent, 30_000],
    ['Sun Nov  6 08:49:37 1994', sent, 30_000],
    ['Wednesday, 06-Nov-30 08:49:37 GMT', 'today', 37_000],
    ['Sun, 06 Nov 1994 08:49:37 GMT', '', 0],
    ['Fri, 31 Dec 9999 23:59:59 GMT', '', WAIT_MAX_MS],
  ]))
    assert.equal(waitOf(retryAfter, date), ms, retryAfter)
  for (const garbage of ['', '-5', '1e3', '0x10', 'soon 1', 'NaN', '5,', 'Sun, 06 Foo 1994 08:49:37 GMT'])
    assert.equal(waitOf(garbage, sent), undefined, garbage)
})

test('a hold lasts as long as was asked, past the range of setTimeout, and when the clock is set back', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  let now = 1e12
  t.mock.method(Date, 'now', () => now)
  const newHold = () => new Hold(() => {}, new AbortController().signal)
  const lasts = (/** @type {Hold} */ hold, /** @type {number} */ ms) => {
    // The mock starts the next timer at the end of a tick.
    const first = Math.min(ms - 1, 2 ** 31 - 1)
    for (const step of [first, ms - 1 - first]) t.mock.timers.tick(step)
    assert.ok(hold.current)
    t.mock.timers.tick(1)
    assert.equal(hold.current, null)
  }
  const hold = newHold()
  hold.extend(WAIT_MAX_MS)
  hold.extend(1000)
  now /= 2
  lasts(hold, WAIT_MAX_MS)
  // After a reload: 20 s have passed, or the clock was set back by a year.
  for (const [until, ms] of [
    [now + 40_000, 40_000],
    [now + 3e10, 60_000],
  ]) {
    const next = newHold()
    next.restore([null, { until, ms: 60_000 }])
    lasts(next, ms)
  }
  hold.lift()
  hold.restore([{ until: now + 40_000, ms: 60_000 }])
  assert.equal(hold.current, null)
})

test('a hold counts the time that the computer sleeps', (t) => {
  t.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] })
  let now = 1e12
  t.mock.method(Date, 'now', () => now)
  const hold = new Hold(() => {}, new AbortController().signal)
  hold.extend(3_600_000)
  t.mock.timers.tick(5000)
  assert.ok(hold.current)
  now += 3_600_000
  t.mock.timers.tick(5000)
  assert.equal(hold.current, null)
})

test('the stored form of the progress changes only with its version', () => {
  const tries = new Map([
    [100, 3],
    [107, 1],
  ])
  const progress = { upTo: 140, tries, hold: { until: 1798150839087, ms: 60000 } }
  const metadata =
    '{"version":2,"topicId":"T","upTo":40,"tries":{"0":3,"7":1},"hold":{"until":1798150839087,"ms":60000}}'
  assert.deepEqual(commitOf(progress, 'T'), { offset: '100', metadata })
  const read = (/** @type {string} */ metadata) => progressOf({ offset: '100', metadata }, { topic: 't', topicId: 'T' })
  assert.deepEqual(read(metadata), progress)
  for (const damaged of ['a note', 'null', '{"upTo":40}', '{"upTo":40,"tries":{"x":1}}', '{"upTo":-4,"tries":{}}'])
    assert.deepEqual(read(damaged), { upTo: 100, tries: new Map(), hold: null }, damaged)
})

test('the backlog counts what a consumer will get, in logs with transactions and gaps', () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = seeded(seed)
    const backlog = new Backlog()
    /** @type {number[]} */
    const committed = []
    /**
     * By producer; producer 0 has no transactions.
     * @type {number[][]}
     */
    const open = [committed, [], []]
    for (let next = 0; next < 150;) {
      const producerId = random(3)
      const batch = { producerId, transactional: producerId > 0, control: producerId > 0 && random(3) === 0 }
      const offsets = Array.from({ length: batch.control ? 1 : 1 + random(5) }, () => next++)
      const left = offsets.filter(() => batch.control || random(5) > 0)
      const key = Uint8Array.of(0, 0, 0, random(2))
      if (batch.control) committed.push(...open[producerId].splice(0).filter(() => key[3] === 1))
      else open[producerId].push(...left)
      backlog.add({
        ...batch,
        lastOffset: next - 1,
        messages: left.map((offset) => Object({ offset: `${offset}`, key })),
      })
      if (random(6) === 0) backlog.forget(backlog.start + random(next - backlog.start + 1))
      const from = backlog.start + random(10)
      assert.equal(backlog.countFrom(from), committed.filter((offset) => offset >= from).length, `seed ${seed}`)
    }
  }
})

test('an error whose message is no text is reported with one', async () => {
  const error = Object.assign(new Error(), { message: Symbol('offline') })
  const verdict = await judge(() => Promise.reject(error), POLICY)
  assert.equal(Object(verdict).error.message, 'Symbol(offline)')
})

test('HTML that never arrives is no acceptance', async (t) => {
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const judged = outcome(() => new Response(new ReadableStream(), { headers: HTML }))
  await new Promise(setImmediate)
  t.mock.timers.tick(30_000)
  assert.equal(await judged, 'again')
})

test('a worker hears of an outage that it has seen, even if that was over before the next poll', (t) => {
  t.mock.timers.enable({ apis: ['setInterval'] })
  const navigator = { onLine: true }
  for (const [name, value] of Object.entries({ navigator, WorkerGlobalScope: class {} })) {
    const original = Object.getOwnPropertyDescriptor(globalThis, name)
    Object.defineProperty(globalThis, name, { value, configurable: true })
    t.after(() => (original ? Object.defineProperty(globalThis, name, original) : delete globalThis[name]))
  }
  const changed = t.mock.fn()
  const network = new Network(changed)

  navigator.onLine = false
  assert.equal(network.isOffline, true)
  navigator.onLine = true
  t.mock.timers.tick(1000)
  assert.equal(changed.mock.callCount(), 1)
  network.close()
})
