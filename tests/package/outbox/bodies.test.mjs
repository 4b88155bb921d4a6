// What the bodies of a real server mean to jobs and the outbox, through each kind of HTTP client.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { request as post } from 'node:http'
import { text } from 'node:stream/consumers'
import { test } from 'node:test'
import { request as undici } from 'undici'
import { RejectError } from '../../../www/sdk/base/errors.js'
import { judge } from '../../../www/sdk/delivery/answer.js'
import { plainError } from '../../../www/sdk/outbox/errors.js'
import { POLICY } from '../../../www/sdk/outbox/request.js'
import { until } from '../../support/node.mjs'
import { PAGE, serve } from '../../support/apps/outbox.mjs'

const JSON_TYPE = 'application/json'
const ERRORS = [{ message: 'Not authenticated' }]
const REFUSAL = JSON.stringify({ errors: ERRORS })

async function outcome(send) {
  const verdict = await judge(send, POLICY)
  if (typeof verdict === 'string') return verdict
  return verdict.error instanceof RejectError ? 'dead' : 'again'
}

const reasonOf = async (send) => (await judge(send, POLICY)).error.message

const parse = (body) => {
  try {
    return JSON.parse(body)
  } catch {
    return body
  }
}

/** Imitates a library that has read the whole body. */
const buffered = (shape) => async (url) => {
  const response = await fetch(url)
  const { status, headers } = response
  return shape({ status, headers }, await response.text())
}
const xhr = (convert) =>
  buffered(({ status, headers }, body) => ({
    status,
    statusText: '',
    response: convert(body),
    getResponseHeader: (name) => headers.get(name),
  }))

const STREAMING = {
  fetch,
  undici,
  'axios with a stream': (url) => fetch(url).then(({ status, headers, body }) => ({ status, headers, data: body })),
  'node:http': async (url) => (await once(post(url).end(), 'response'))[0],
}
const CLIENTS = {
  ...STREAMING,
  list: (url) => Promise.all([new Response(), fetch(url)]),
  nested: async (url) => ({ ok: true, upload: await fetch(url) }),
  axios: buffered((response, body) => ({ ...response, data: parse(body) })),
  got: buffered(({ status, headers }, body) => ({ statusCode: status, headers, body: Buffer.from(body) })),
  xhr: xhr((body) => body),
  'xhr with json': xhr(parse),
  'xhr with a blob': xhr((body) => new Blob([body])),
}

/** Starts a server, and returns its address. */
async function addressOf(t, answer) {
  const send = await serve(t, (_, response, path) => (path === '/' ? response.end() : answer(response, path.slice(1))))
  return (await send('/')([], {})).url
}

/** Each case is an outcome, a body, its type and a status. */
async function check(t, cases, clients = CLIENTS) {
  const address = await addressOf(t, (response, at) => {
    const [, body, type = JSON_TYPE, status = 200] = cases[at]
    response.writeHead(status, type ? { 'content-type': type } : {})
    response.end(typeof body === 'string' ? body : JSON.stringify(body))
  })
  for (const [name, client] of Object.entries(clients))
    for (const [at, [expected]] of cases.entries())
      assert.equal(await outcome(() => client(address + at)), expected, `${name}, case ${at}`)
}

test('a refusal in the JSON of a 2xx is no acceptance, whatever its type and client', (t) => {
  const bodies = [
    { errors: ERRORS },
    { errors: ERRORS, extensions: {} },
    { errors: ['Not authenticated'] },
    { data: { save: null }, errors: ERRORS },
    [{ data: {} }, { errors: ERRORS }],
    [{ status: 422 }, { errors: ERRORS }, { status: 422 }],
    { ok: false },
    { error: 'token_expired' },
    { jsonrpc: '2.0', id: 1, error: { code: -32000, message: 'No session' } },
    { status: 'fulfilled', error: 'token_expired' },
    { status: 401, title: 'Unauthorized' },
    { status: 200, ok: true, errors: ERRORS },
    false,
  ]
  const types = ['', 'text/plain', 'text/html', 'application/octet-stream', `${JSON_TYPE}; charset=utf-8`]
  types.push('application/problem+json', 'application/graphql-response+json')
  return check(t, [
    ...bodies.map((body) => ['again', body]),
    ...types.map((type) => ['again', REFUSAL, type, 201]),
    ['again', `\ufeff${REFUSAL}`],
    ['again', `${' '.repeat(5000)}${REFUSAL}\n`],
    ['again', REFUSAL.padStart(2 << 20)],
    ['again', { data: { rows: 'x'.repeat(2 << 20) }, errors: ERRORS }],
    ['again', REFUSAL.slice(0, 20)],
    ['again', '<br />\n<b>Fatal error</b>: Uncaught PDOException'],
    ['again', `<!-- login -->\n${PAGE}`, ''],
    ['again', `<?xml version="1.0"?>${PAGE}`, 'text/plain'],
    ['dead', { status: 422, title: 'No such product' }],
  ])
})

test('an ordinary body stays an acceptance', (t) => {
  const rows = ['pending', 'rejected', 'fulfilled', 0, 1, 200].map((status) => ({ id: 7, status }))
  const bodies = [
    ...rows,
    rows,
    { id: 7, status: 2, statusText: 'Shipped' },
    ...[{ data: {}, errors: [] }, { errors: null }, { error: null }, { error: false }, { error: 0 }, { error: '' }],
    { ok: true, error: [] },
    ...[{ data: { error: 'a column' } }, { note: '<html> is a tag' }, {}, [], true, 0, '', 'null', 'OK', 'fine'],
  ]
  return check(t, [
    ...bodies.map((body) => ['accepted', body]),
    ['accepted', '{"id":1}\n{"id":2}\n', 'application/x-ndjson'],
    ['accepted', '<?xml version="1.0"?><saved/>', 'application/xml'],
    ['accepted', '<?xml version="1.0"?><message><html>Hi</html></message>', 'application/xml'],
    ['accepted', 'Created', 'text/html', 201],
    ['accepted', '', 'text/html', 204],
    ['accepted', { rows: 'x'.repeat(2 << 20) }],
  ])
})

test('an HTML page is neither an acceptance nor a refusal, whatever its status and type', (t) =>
  check(t, [
    ...[200, 201, 206, 400, 409, 422, 500].flatMap((status) =>
      ['text/html', 'application/xhtml+xml', 'text/plain', ''].map((type) => ['again', PAGE, type, status]),
    ),
    ['dead', 'No such product', 'text/html', 422],
  ]))

test('the program can still read a body that was judged', async (t) => {
  const bodies = [REFUSAL, '{"id":7}', 'OK', JSON.stringify('é'.repeat(1 << 20)), `["${'é'.repeat(1 << 20)}"]`]
  const address = await addressOf(t, (response, at) => response.end(bodies[at]))
  for (const [name, client] of Object.entries(STREAMING))
    for (const [at, body] of bodies.entries()) {
      const response = await client(address + at)
      assert.equal(await outcome(() => response), at === 0 ? 'again' : 'accepted')
      assert.ok((await text(response.data ?? response.body ?? response)) === body, `${name}, body ${at}`)
    }
})

test('a body that has arrived already is closed too, if nobody reads it', async (t) => {
  const address = await addressOf(t, (response) => response.write('more follows'))
  const response = await STREAMING['node:http'](`${address}endless`)
  await until('it has arrived', () => response.readableLength > 0)
  assert.equal(await outcome(() => response), 'accepted')
  await until('the connection is closed', () => response.destroyed)
})

test('JSON that is too long to read is no acceptance, but another body is', async (t) => {
  const long = Buffer.alloc((16 << 20) + 1, '[1,')
  let open = 0
  const address = await addressOf(t, (response, type) => {
    open++
    response
      .on('close', () => open--)
      .writeHead(200, { 'content-type': type })
      .write(long)
  })
  for (const name of ['fetch', 'node:http']) {
    const client = STREAMING[name]
    for (const type of [JSON_TYPE, 'text/plain'])
      assert.match(await reasonOf(() => client(address + type)), /may be JSON, and has over 16 MiB/, name)
    assert.equal(await outcome(() => client(`${address}application/x-ndjson`)), 'accepted', name)
  }
  await until('the connections are closed', () => open === 0)
})

test('the last of millions of rows is judged', { timeout: 300_000, tags: ['more'] }, async () => {
  const body = `[${'{},'.repeat(2_200_000)}${REFUSAL}]`
  assert.match(await reasonOf(() => new Response(body)), /Not authenticated/)
})

test('many blanks before a text take no time', { timeout: 10_000 }, async () =>
  assert.equal(await outcome(() => new Response('OK'.padStart(1 << 20))), 'accepted'),
)

test('a body that the program reads is left to it', async (t) => {
  const address = await addressOf(t, (response) => response.end('{"id":7}'))
  for (const client of Object.values(STREAMING)) {
    const response = await client(`${address}row`)
    const reading = text(response.data ?? response.body ?? response)
    assert.deepEqual([await outcome(() => response), await reading], ['accepted', '{"id":7}'])
  }
})

test('a body is awaited while it may be JSON, and is no acceptance if it is cut off or late', async (t) => {
  let answer
  const address = await addressOf(t, (response, type) => {
    answer = response.writeHead(200, { 'content-type': type })
    answer.flushHeaders()
  })
  for (const [name, client] of Object.entries(STREAMING)) {
    const judged = async (first, then, type = 'text/plain') => {
      const response = await client(address + type)
      const judging = outcome(() => response)
      await new Promise((resolve) => answer.write(first, resolve))
      then?.()
      return judging
    }
    assert.equal(await judged(REFUSAL.slice(0, 5), () => answer.end(REFUSAL.slice(5))), 'again', name)
    assert.equal(await judged('{"id"', () => answer.end(':7}')), 'accepted', name)
    assert.equal(await judged('{"id"', () => answer.destroy()), 'again', name)
    assert.equal(await judged('more follows'), 'accepted', name)
    assert.equal(await judged('[' + '1,'.repeat(1 << 19), () => answer.end('1]')), 'accepted', name)
    assert.equal(await judged('[' + '1,'.repeat(1 << 19), () => answer.destroy()), 'again', name)
    assert.equal(await judged('', undefined, 'text/event-stream'), 'accepted', name)
  }

  const response = await STREAMING['node:http'](address + JSON_TYPE)
  t.mock.timers.enable({ apis: ['setTimeout'] })
  const late = reasonOf(() => response)
  await new Promise(setImmediate)
  t.mock.timers.tick(30_000)
  t.mock.timers.reset()
  assert.match(await late, /200 OK.* not arrived within 30000 ms/)
  await until('the connection is closed', () => answer.destroyed)
})

test("the body inside a library's result counts, and the server's reason is kept", async () => {
  const error = { code: '23503', message: 'violates a foreign key' }
  const supabase = (status, error) => ({ data: null, error, status, statusText: '' })
  for (const result of [
    ...[0, 401, 409].map((status) => supabase(status, error)),
    { error, response: new Response(null, { status: 422 }) },
    { data: { errors: [error] }, response: new Response() },
    { data: { error }, error: null },
    ...[{ error }, error, { detail: error.message }].map((body) => Response.json(body, { status: 422 })),
    ...[{ ok: false }, { error: true }, { status: 401 }].map((body) => Response.json({ ...body, ...error })),
  ])
    assert.match(await reasonOf(() => result), /violates a foreign key/)

  assert.equal(await outcome(() => supabase(409, error)), 'dead')
  assert.equal(await outcome(() => supabase(422, { message: PAGE })), 'again')
  assert.ok((await reasonOf(() => supabase(409, { message: 'x'.repeat(1e6) }))).length < 1100)
  const xhr = { status: 500, statusText: '', response: { status: 200, ok: true }, getResponseHeader: () => null }
  assert.equal(await outcome(() => xhr), 'again')
  const busy = new Response(null, { status: 429, headers: { 'retry-after': '60' } })
  const requests = () => ({ data: [new Response(null, { status: 500 }), busy, Promise.reject(error)], error: null })
  assert.equal((await judge(requests, POLICY)).waitMs, 60_000)
  const cycle = { error: null }
  cycle.data = cycle
  assert.equal(await outcome(() => cycle), 'accepted')
})

test("an error has the server's status and body, whether the response is returned or thrown", async (t) => {
  const large = 'x'.repeat(70_000)
  const cases = [
    [412, REFUSAL, { errors: ERRORS }],
    [401, REFUSAL, { errors: ERRORS }],
    [422, 'No such folder', 'No such folder'],
    [500, 'Out of order', 'Out of order'],
    [404, '', undefined],
    [400, large, undefined],
    [503, JSON.stringify({ large }), undefined],
  ]
  const address = await addressOf(t, (response, at) => {
    const [status, body] = cases[at]
    response.writeHead(status).write(body.slice(0, 5))
    setTimeout(() => response.end(body.slice(5)), 5)
  })
  const thrown = async (url) => Promise.reject(await fetch(url))
  const ky = async (url) => Promise.reject(Object.assign(new Error('Failed'), { response: await fetch(url) }))
  for (const [name, client] of Object.entries({ ...CLIENTS, thrown, ky }))
    for (const [at, [status, , body]] of cases.entries()) {
      const { error } = await judge(() => client(address + at), POLICY)
      assert.deepEqual([error.status, error.body], [status, body], `${name} ${status}`)
    }
})

test('a failure does not wait long for its body', { timeout: 10_000 }, async (t) => {
  const address = await addressOf(t, (response, path) =>
    response.writeHead(Number(path)).write(path === '500' ? '{' : 'No'),
  )
  const check = async (client, status) => {
    const { error } = await judge(() => client(address + status), POLICY)
    assert.deepEqual([error.status, error.body, error instanceof RejectError], [status, undefined, status === 422])
  }
  await Promise.all(Object.values(STREAMING).flatMap((client) => [check(client, 500), check(client, 422)]))
})

test("a program's error keeps its fields, and any error can be stored", async () => {
  const errorOf = async (error, policy = POLICY) => (await judge(() => Promise.reject(error), policy)).error
  const failed = (fields) => Object.assign(new Error('No'), { response: new Response('Why', { status: 401 }) }, fields)

  const own = await errorOf(failed({ status: 'mine', body: null }))
  assert.deepEqual([own.status, own.body], ['mine', null])
  const frozen = Object.freeze(failed())
  assert.equal(await errorOf(frozen), frozen)
  assert.deepEqual(Object.keys(await errorOf(failed(), { ...POLICY, explains: false })), ['response'])

  const stored = (error) => JSON.parse(JSON.stringify(plainError(error)))
  assert.deepEqual(stored(await errorOf(failed())), { message: 'No', status: 401, body: 'Why' })
  const circle = {}
  circle.self = circle
  for (const body of [circle, 1n, () => {}, 'é'.repeat(40_000)])
    assert.deepEqual(stored(failed({ status: 1.5, body })), { message: 'No' })
  assert.deepEqual(stored(Object.defineProperty(failed(), 'body', { get: assert.fail })), { message: 'No' })
  assert.deepEqual(stored(null), { message: 'null' })
})
