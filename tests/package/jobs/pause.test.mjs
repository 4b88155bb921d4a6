// What a server's answers and a stuck handler do to jobs, in Node.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { RejectError } from '../../../dist/sdk/node.js'
import { NONE } from '../../support/apps/jobs.mjs'
import { open, until } from '../../support/node.mjs'

const refusal = (status, seconds) => new Response('', { status, headers: seconds ? { 'retry-after': seconds } : {} })
const pausedFor = (jobs, reason) => until(`${reason}`, () => jobs.getSnapshot().paused?.reason === reason)
const isEmpty = (jobs) => until('no job is left', async () => (await jobs.list()).length === 0)

function eventsOf(jobs, name) {
  const events = []
  jobs.on(name, (event) => events.push(event))
  return events
}

test('answers of a server', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1 })
  const queues = await openQueues(cluster)
  const warn = t.mock.method(console, 'warn', () => {})
  const restart = () => queues.kill().then(() => queues.start())
  let count = 0
  /** `other` stands for another tab. */
  const part = (title, run) =>
    t.test(title, async () => {
      const name = `answers-${++count}`
      const both = await Promise.all([openJobs(cluster, name), openJobs(cluster, name)])
      await run(...both)
      await Promise.all(both.map((jobs) => jobs.close()))
    })

  await part('a handler can turn a refusal into a pause that waits for a login', async (jobs) => {
    let isLoggedIn = false
    const upload = async () => (isLoggedIn ? 'sent' : jobs.pause().then(() => refusal(401)))
    jobs.work(upload, { pauseOnStatus: [401] })
    await jobs.add(1, { attempts: 1 })
    await until('it waits again', async () => (await jobs.list())[0].error?.status === 401)
    assert.deepEqual(await jobs.counts(), { ...NONE, waiting: 1, paused: { reason: 'manual' } })
    isLoggedIn = true
    await jobs.resume()
    await isEmpty(jobs)
  })

  await part('a listed status pauses all workers for its Retry-After, and costs no attempt', async (jobs, other) => {
    const runs = []
    let answer = () => refusal(429, '600')
    const handler = ({ id, attempt }) => (runs.push(`${id}${attempt}`), answer())
    for (const id of ['a', 'b']) await jobs.add(1, { id, attempts: 1 })
    const worker = jobs.work(handler, { strictResponses: true, pauseOnStatus: [429] })
    await pausedFor(other, 'status')
    await worker.close()
    other.work(handler)
    await restart()
    await other.add(1, { id: 'c' })
    const { paused, ...counts } = await other.counts()
    assert.deepEqual([runs, counts, paused.status], [['a1'], { ...NONE, waiting: 3 }, 429])
    assert.ok(Math.abs(paused.until - Date.now() - 600_000) < 60_000)
    const [{ attempts, error }] = await other.list()
    assert.deepEqual([attempts, error.status], [0, 429])

    answer = () => new Response('')
    await jobs.resume()
    assert.equal('paused' in jobs.getSnapshot(), false)
    await isEmpty(jobs)
    assert.deepEqual(runs, ['a1', 'b1', 'c1', 'a1'])
  })

  await part('without Retry-After the pauses grow, and one bad job holds up no other', async (jobs) => {
    const answers = [
      () => refusal(401, '0'),
      () => Promise.reject(Object.assign(new Error('axios'), { response: { status: 401, headers: {} } })),
      () => ({ status: 401, statusText: '', getResponseHeader: () => null }),
    ]
    const times = []
    const done = eventsOf(jobs, 'done')
    const handler = ({ data }) => data === 'good' || answers[times.push(performance.now()) % 3]()
    jobs.work(handler, { concurrency: 3, pauseOnStatus: [401] })
    const bad = await jobs.add('bad', { attempts: 1, backoff: 0 })
    await until('it was refused four times', () => times.length >= 4)
    for (const at of [1, 2, 3]) assert.ok(times[at] - times[at - 1] > 95 * 2 ** (at - 1), String(times))
    const good = await jobs.add('good')
    await until('the other one is done', () => done.length > 0)
    assert.deepEqual([done.map(({ id }) => id), await jobs.cancel(bad)], [[good], true])
  })

  await part('pause lets running jobs end, and lasts until resume or a reset', async (jobs, other) => {
    const ends = []
    other.work(() => new Promise((end) => ends.push(end)), { pauseOnStatus: [503] })
    await jobs.add(1, { backoff: 0 })
    await until('it runs', () => ends[0])
    await jobs.pause()
    ends[0](refusal(503))
    await until('it waits', async () => (await jobs.counts()).waiting === 1)
    await restart().then(() => jobs.counts())
    const late = await openJobs(cluster, jobs.name)
    assert.deepEqual(late.getSnapshot(), { ...NONE, waiting: 1, paused: { reason: 'manual' } })
    await late.resume()
    await until('it runs again', () => ends[1])
    ends[1]()
    await isEmpty(jobs)
    await late.pause()
    await cluster.reset()
    for (const one of [jobs, other, late]) assert.deepEqual(await one.counts(), NONE)
    await late.close()
  })

  await part('done has the response with its JSON, however late that is', async (jobs, other) => {
    const done = eventsOf(other, 'done')
    let send
    const slow = new ReadableStream({ start: (controller) => (send = controller) })
    const answers = {
      slow: () => new Response(slow),
      json: () => Response.json({ url: '/7' }, { status: 201 }),
      empty: () => new Response(null, { status: 204 }),
      text: () => new Response('OK'),
      large: () => Response.json('a'.repeat(1 << 20)),
      xhr: () => ({ status: 200, statusText: '', response: '[1]', getResponseHeader: () => null }),
      axios: () => ({ status: 200, headers: {}, request: {}, data: { a: 1 } }),
    }
    for (const id of Object.keys(answers)) await jobs.add(1, { id })
    jobs.work(({ id }) => answers[id](), { strictResponses: true })
    await until('the body is awaited', () => slow.locked)
    send.enqueue(Buffer.from('"late"'))
    send.close()
    await until('all are announced', () => done.length === 7)
    assert.deepEqual(Object.fromEntries(done.map(({ id, response }) => [id, [response.status, response.body]])), {
      slow: [200, 'late'],
      json: [201, { url: '/7' }],
      empty: [204, undefined],
      text: [200, undefined],
      large: [200, undefined],
      xhr: [200, [1]],
      axios: [200, { a: 1 }],
    })
  })

  await part('a status in a body, or of an HTML page, pauses the jobs', async (jobs) => {
    const page = new Response('<html>', { status: 401, headers: { 'content-type': 'text/html' } })
    for (const answer of [Response.json({ status: 401 }), page]) {
      const worker = jobs.work(() => answer, { strictResponses: true, pauseOnStatus: [401] })
      await jobs.add(1, { attempts: 1, backoff: 1e7 })
      await until('it is paused', async () => (await jobs.counts()).paused?.status === 401)
      await worker.close()
      assert.equal((await jobs.counts()).waiting, 1)
      await jobs.clear()
      await jobs.resume()
    }
  })

  await part('failed tells of the last attempt, and adding its id again warns', async (jobs, other) => {
    class TooBlurry extends RejectError {}
    const failed = eventsOf(other, 'failed')
    const answers = { a: () => refusal(413), b: () => Promise.reject(new TooBlurry('no')), c: () => refusal(500) }
    for (const id of Object.keys(answers)) await jobs.add(1, { id, attempts: 2, backoff: 0 })
    jobs.work(({ id }) => answers[id](), { strictResponses: true })
    await until('all have failed', () => failed.length === 3)
    assert.deepEqual(
      failed.map(({ id, error, attempts }) => `${id} ${error.name} ${error.status} ${attempts}`),
      ['a RejectError 413 1', 'b TooBlurry undefined 1', 'c Error 500 2'],
    )
    await other.add(2, { id: 'a' })
    assert.match(warn.mock.calls.at(-1).arguments[0], /job 'a' .* has failed.* cancel it/)
  })

  await part('stallTimeout counts from the last report of progress', async (jobs) => {
    const failed = eventsOf(jobs, 'failed')
    let reports = 0
    const handler = async ({ progress, signal }) => {
      for (; reports < 30; reports++) await new Promise((resolve) => setTimeout(resolve, 20, progress(reports / 30)))
      await once(signal, 'abort')
    }
    jobs.work(handler, { stallTimeout: 300 })
    await jobs.add(1, { attempts: 1 })
    await until('it has failed', () => failed[0])
    assert.deepEqual(
      [reports, String(failed[0].error)],
      [30, 'TimeoutError: The job has reported no progress for 300 ms'],
    )
  })

  await part('a listener of closed jobs gets a warning', async (jobs) => {
    const list = jobs.watch()
    await jobs.close()
    warn.mock.resetCalls()
    for (const subscribe of [jobs.subscribe, list.subscribe, (it) => jobs.on('done', it)]) subscribe(() => {})
    assert.equal(warn.mock.calls.filter((call) => /are closed/.test(call.arguments[0])).length, 3)
  })
})

test('a handler that never ends gives up its place after any abort', { timeout: 60_000, tags: ['ci'] }, async (t) => {
  const warn = t.mock.method(console, 'warn', () => {})
  const ends = {
    timeout: [{ timeout: 10 }, () => {}],
    stall: [{ stallTimeout: 10 }, () => {}],
    cancel: [{}, (jobs) => jobs.cancel('a')],
    restart: [{}, (jobs, queues) => queues.kill().then(() => queues.start())],
  }
  const check = async (name) => {
    const [options, end] = ends[name]
    const queues = await openQueues(await open(t, { brokers: 1 }))
    const jobs = await openJobs(queues, name)
    const runs = []
    const worker = jobs.work(({ id }) => runs.push(id) > 1 || new Promise(() => {}), options)
    for (const id of ['a', 'b']) await jobs.add(1, { id, attempts: 1 })
    await until('it runs', () => runs[0])
    await end(jobs, queues)
    await until(`the next one runs after a ${name}`, () => runs.includes('b'))
    await worker.close()
  }
  await Promise.all(Object.keys(ends).map(check))
  assert.equal(warn.mock.calls.filter((call) => /no longer waits for a handler/.test(call.arguments[0])).length, 4)
})

test("a handler from before a reset does not finish the next test's job of the same id", async (t) => {
  const cluster = await open(t, { brokers: 1 })
  const jobs = await openJobs(cluster, 'late')
  for (const keepDefinitions of [false, true]) {
    const finishes = []
    const worker = jobs.work(() => new Promise((resolve) => finishes.push(resolve)))
    await jobs.add(1, { id: 'a' })
    await until('the job runs', () => finishes.length === 1)
    await cluster.reset({ keepDefinitions })
    await jobs.add(2, { id: 'a' })
    await until('the next job runs', () => finishes.length === 2)
    finishes[0]()
    await jobs.counts()
    finishes[1](new RejectError('no'))
    await worker.close()
    assert.deepEqual(await jobs.counts(), { ...NONE, failed: 1 })
    await jobs.clear()
  }
})

test(
  "a reset and the cluster's close don't wait for a handler that never ends",
  { timeout: 60_000, tags: ['ci'] },
  async (t) => {
    const warn = t.mock.method(console, 'warn', () => {})
    const cluster = await open(t, { brokers: 1 })
    const jobs = await openJobs(cluster, 'stuck')
    const signals = []
    const worker = jobs.work(({ signal }) => new Promise(() => signals.push(signal)))
    for (const [at, end] of [
      () => cluster.reset(),
      () => cluster.reset({ keepDefinitions: true }),
      () => cluster.close(),
    ].entries()) {
      await jobs.add(at)
      await until(`job ${at} runs`, () => signals[at])
      await end()
    }
    await Promise.all([worker.close(), jobs.close()])
    assert.ok(signals.every(({ aborted }) => aborted))
    // A worker warns when it has waited for a handler in vain.
    assert.deepEqual(
      warn.mock.calls.map((call) => call.arguments[0]),
      [],
    )
  },
)
