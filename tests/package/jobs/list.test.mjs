// What an upload screen uses of tabmq/jobs, in Node: ids, the list, events, cancelling, and the rules for responses.
import assert from 'node:assert/strict'
import { getEventListeners, once } from 'node:events'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { RejectError, TabmqOptionError } from '../../../dist/sdk/node.js'
import { NONE } from '../../support/apps/jobs.mjs'
import { open, until } from '../../support/node.mjs'

const brief = (list) => list.map(({ id, state, attempts }) => `${id} ${state} ${attempts}`).join(', ')
const shows = (jobs, expected) => until(expected, async () => brief(await jobs.list()) === expected)
const redirected = () => Object.defineProperty(new Response('ok'), 'redirected', { value: true })
const page = () => new Response('<!doctype html><title>Log in</title>', { headers: { 'content-type': 'text/html' } })

test('an upload screen', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1 })
  const queues = await openQueues(cluster)
  t.mock.method(console, 'warn', () => {})
  const restart = () => queues.kill().then(() => queues.start())
  let count = 0
  /** `other` stands for another tab. */
  const part = (title, run) =>
    t.test(title, async () => {
      const name = `list-${++count}`
      const both = await Promise.all([openJobs(cluster, name), openJobs(cluster, name)])
      await run(...both)
      await Promise.all(both.map((jobs) => jobs.close()))
    })

  await part('a job keeps its id and its place in every state, also after a restart', async (jobs, other) => {
    const plans = { a: { attempts: 1 }, b: { backoff: 1e7 }, c: { delay: 20 }, d: { delay: 1e7 } }
    for (const [id, options] of Object.entries(plans)) assert.equal(await jobs.add({ id }, { id, ...options }), id)
    const worker = jobs.work(({ id, signal }) => (id === 'c' ? once(signal, 'abort') : Promise.reject(new Error(id))))
    await shows(other, 'a failed 1, b delayed 1, c active 0, d delayed 0')
    await Promise.all([jobs.add({ id: 'message-1' }, { id: 'message-1' }), other.add('twice', { id: 'message-1' })])
    for (const id of Object.keys(plans)) assert.equal(await other.add('twice', { id }), id)
    await Promise.all([worker.close(), restart()])
    await jobs.retry('a')
    const list = await other.list()
    assert.equal(brief(list), 'a waiting 0, b delayed 1, c waiting 0, d delayed 0, message-1 waiting 0')
    assert.deepEqual(
      list.slice(0, 4).map(({ data, error }) => [data.id, error?.message]),
      Object.keys(plans).map((id) => [id, id === 'b' ? 'b' : undefined]),
    )
    assert.equal(brief(await jobs.list({ state: 'waiting', limit: 2 })), 'a waiting 0, c waiting 0')
    assert.deepEqual(await jobs.list({ limit: 0 }), [])
  })

  await part('progress and results reach the others, and a watched list follows', async (jobs, other) => {
    const events = []
    const list = other.watch({ limit: 1 })
    for (const name of ['progress', 'done']) other.on(name, (event) => events.push(event))
    const unsubscribe = list.subscribe(() => {})
    await jobs.add({ n: 1 }, { id: 'a' })
    const { data } = await until('it is listed', () => list.getSnapshot()[0])
    let finish
    jobs.work(({ progress }) => {
      for (const wrong of [50, -1, '1']) assert.throws(() => progress(wrong), TabmqOptionError)
      for (const value of [0.1, 0.2, 0.1 + 0.2, NaN]) progress(value)
      return new Promise((resolve) => (finish = resolve))
    })
    await until('the progress is listed', () => list.getSnapshot()[0].progress === 0.1 + 0.2)
    assert.equal(list.getSnapshot()[0].data, data)
    assert.deepEqual(await jobs.list(), [{ id: 'a', state: 'active', data, attempts: 0, progress: 0.1 + 0.2 }])
    finish({ url: '/a' })
    await until('it is done', () => list.getSnapshot().length === 0)
    assert.deepEqual(events.slice(-2), [
      { id: 'a', progress: 0.1 + 0.2 },
      { id: 'a', result: { url: '/a' } },
    ])
    unsubscribe()
  })

  await part('a result that is too large or no JSON is reported, and its job is done', async (jobs) => {
    const cycle = {}
    cycle.self = cycle
    const results = ['x'.repeat(1 << 20), cycle, new Blob([]), new Response('a'), null]
    const events = []
    jobs.on('done', ({ result, error }) => events.push(error?.message ?? result))
    jobs.work(({ data }) => results[data])
    for (const at of results.keys()) await jobs.add(at)
    await until('all are done', () => events.length === results.length)
    assert.match(events.join('\n'), /at most .*1 MiB.*\n.*contains itself.*\n.*must be JSON/)
    assert.deepEqual([events.slice(3), await jobs.counts()], [[undefined, null], NONE])
  })

  await part('cancel and clear end jobs in every state, and an id can be used again', async (jobs, other) => {
    const started = []
    const done = []
    other.on('done', ({ id }) => done.push(id))
    let endFirst
    const handlers = {
      fails: () => Promise.reject(new RejectError('no')),
      ignores: () => new Promise((resolve) => (endFirst = resolve)),
      throws: ({ signal }) => once(signal, 'abort').then(() => signal.throwIfAborted()),
    }
    jobs.work((job) => started.push(job) && handlers[job.data](job))
    await jobs.add('fails', { id: 'a' })
    await jobs.add('ignores', { id: 'b' })
    await until('it runs', () => endFirst)
    assert.deepEqual([await other.cancel('b'), await other.cancel('b')], [true, false])
    await until('it is aborted', () => started[1].signal.aborted)
    assert.match(started[1].signal.reason.message, /cancelled/)
    await other.add('throws', { id: 'b' })
    await shows(jobs, 'a failed 1, b waiting 0')
    endFirst()
    await Promise.all([0, 1e7].map((delay) => jobs.add('fails', { delay, id: `${delay}` })))
    await shows(jobs, 'a failed 1, b active 0, 0 waiting 0, 10000000 delayed 0')
    await other.clear()
    await jobs.add('fails', { id: 'c' })
    await shows(jobs, 'c failed 1')
    await restart()
    assert.deepEqual([await other.cancel('c'), await jobs.counts(), done], [true, NONE, []])
  })

  await part('a worker that has lost its job does not finish a later one with that id', async (jobs) => {
    const runs = []
    jobs.work(({ data }) => new Promise((end) => runs.push({ data, end })))
    await jobs.add('first', { id: 'a' })
    await until('it runs', () => runs[0])
    await restart()
    await jobs.cancel('a')
    await jobs.add('second', { id: 'a' })
    runs[0].end()
    await until('the second one runs', () => runs[1]?.data === 'second')
    runs[1].end()
  })

  await part('with strictResponses, only an acceptance counts', async (jobs) => {
    const status = (status) => () => new Response('', { status })
    const stale = () => new Response('<!doctype html>', { status: 422, headers: { 'content-type': 'text/html' } })
    const answers = {
      redirected,
      page,
      stale,
      401: status(401),
      404: status(404),
      false: () => false,
      201: status(201),
    }
    for (const id of Object.keys(answers).sort()) await jobs.add(id, { id, backoff: 1e7 })
    jobs.work(({ id }) => answers[id](), { strictResponses: true })
    await shows(
      jobs,
      '401 delayed 1, 404 failed 1, false delayed 1, page delayed 1, redirected delayed 1, stale delayed 1',
    )
    const errors = (await jobs.list()).map(({ error }) => String(error)).join('\n')
    assert.match(errors, /^Error: .*401\nRejectError: .*404\nError: The result is false\n.*HTML.*\n.*redirected/)
  })

  await part('without an option, a job is deleted only if its result shows no failure', async (jobs) => {
    const status = (status) => new Response(null, { status })
    const refused = [
      ...[redirected(), page(), Response.error(), ...[304, 400, 403, 404, 500].map(status)],
      ...[new Error('no'), { ok: false }, { data: null, error: new Error('no') }, { error: { message: 'no' } }],
      ...[Promise.all([status(200), status(500)]), Promise.allSettled([status(500)]), [false, status(500)]],
      { photo: status(201), thumbnail: status(500) },
      ...[false, [true, false], { errors: [{ message: 'no' }] }, Response.json({ errors: [{ message: 'no' }] })],
      { status: 403, statusText: '', getResponseHeader: () => null },
      { status: 200, headers: {}, config: { url: '/photos' }, request: { responseURL: 'https://album.example/login' } },
    ]
    const done = [
      undefined,
      { imported: 9, errors: ['line 3'] },
      { url: '/7', error: null },
      { check: { status: 404 } },
      status(201),
    ]
    const results = [...refused, ...done]
    for (const at of results.keys()) await jobs.add(at, { id: `${at}`, backoff: 1e7 })
    jobs.work(({ data }) => results[data])
    await shows(jobs, refused.map((_, at) => `${at} delayed 1`).join(', '))
  })

  await part('Retry-After counts, and a thrown response or a cause can be read', async (jobs) => {
    const busy = () => new Response('', { status: 429, headers: { 'retry-after': '600' } })
    for (const strictResponses of [false, true]) {
      const worker = jobs.work(({ data }) => (data ? busy() : Promise.reject(busy())), { strictResponses })
      for (const [id, data] of Object.entries({ a: true, b: false })) await jobs.add(data, { id, backoff: 0 })
      await shows(jobs, 'a delayed 1, b delayed 1')
      for (const { error } of await jobs.list()) assert.match(error.message, /server.* 429/)
      await Promise.all([worker.close(), jobs.clear()])
    }
    jobs.work(() => Promise.reject(new Error('outer', { cause: new RangeError('inner') })))
    await jobs.add(1, { id: 'c', attempts: 1 })
    await shows(jobs, 'c failed 1')
    assert.equal(String((await jobs.failed())[0].error.cause), 'RangeError: inner')
  })

  await part('a handler that outlasts its timeout keeps its place, and close waits for it', async (jobs) => {
    const ends = []
    const worker = jobs.work(() => new Promise((end) => ends.push(end)), { timeout: 10 })
    for (const id of ['a', 'b']) await jobs.add(1, { id, attempts: 1 })
    await shows(jobs, 'a failed 1, b waiting 0')
    ends[0]()
    await shows(jobs, 'a failed 1, b failed 1')
    let isClosed = false
    const closing = worker.close().then(() => (isClosed = true))
    await jobs.add(1)
    assert.equal(isClosed, false)
    ends[1]()
    await closing
  })

  await part('a request that is aborted together with its worker costs no attempt', async (jobs) => {
    await jobs.add(1, { id: 'a', attempts: 1 })
    for (const reason of [undefined, new Error('The view was left'), 'left']) {
      const view = new AbortController()
      const { signal } = view
      const worker = jobs.work(() => once(signal, 'abort').then(() => signal.throwIfAborted()), { signal })
      await until('it runs', () => getEventListeners(signal, 'abort').length === 2)
      view.abort(reason)
      await worker.close()
      await shows(jobs, 'a waiting 0')
    }
  })

  await part('so does one whose body is aborted', async (jobs) => {
    await jobs.add(1, { id: 'a', attempts: 1 })
    let stream
    const body = new ReadableStream({ start: (controller) => (stream = controller) })
    const worker = jobs.work(() => ({ status: 200, headers: {}, body }))
    await until('the body is awaited', () => body.locked)
    const closing = worker.close()
    stream.error(AbortSignal.abort().reason)
    await closing
    await shows(jobs, 'a waiting 0')
  })

  await part(
    'a handler may await the close of its worker or its jobs, and other callers wait for it',
    async (other) => {
      for (const target of ['worker', 'jobs'])
        for (const order of ['at once', 'later', 'after another caller']) {
          const jobs = await openJobs(cluster, other.name)
          const [began, mayClose, closed, mayEnd] = Array.from(
            { length: 4 },
            () => /** @type {PromiseWithResolvers<void>} */ (Promise.withResolvers()),
          )
          const close = () => ({ worker, jobs })[target].close()
          const worker = jobs.work(async () => {
            began.resolve()
            if (order !== 'at once') await mayClose.promise
            await close()
            closed.resolve()
            await mayEnd.promise
            await jobs.counts()
          })
          await other.add(1, { id: 'a' })
          await began.promise
          const closings = order === 'after another caller' ? [close()] : []
          mayClose.resolve()
          await closed.promise

          let hasEnded = false
          const outside = Promise.race([...closings, close()]).then(() => (hasEnded = true))
          await shows(other, 'a active 0')
          assert.equal(hasEnded, false, `${target}, ${order}`)
          mayEnd.resolve()
          await outside
          assert.deepEqual(await other.list(), [])
          if (target === 'jobs') await assert.rejects(jobs.counts(), /closed/)
          await jobs.close()
        }
    },
  )

  await part('closing more workers than maxInterruptions does not fail a job', async (jobs) => {
    await jobs.add(1, { id: 'a', attempts: 1, maxInterruptions: 1 })
    for (let round = 0; round < 4; round++) {
      let closing
      const worker = jobs.work(() => {
        closing = worker.close()
        throw new DOMException('The view was left', 'AbortError')
      })
      await until('it has run', () => closing !== undefined)
      await closing
    }
    await shows(jobs, 'a waiting 0')
  })

  await part('a signal closes a worker, or the jobs', async ({ name }) => {
    const all = new AbortController()
    const one = new AbortController()
    const jobs = await openJobs(cluster, name, { signal: all.signal })
    jobs.work(() => assert.fail('it is closed'), { signal: one.signal })
    one.abort()
    await jobs.add(1, { id: 'a' })
    await shows(jobs, 'a waiting 0')
    all.abort()
    assert.throws(() => jobs.work(() => {}), /closed/)
    await assert.rejects(openJobs(cluster, name, { signal: all.signal }), { name: 'AbortError' })
  })

  await part('on a full disk, a failed job can be retried, and adding it again changes nothing', async (jobs) => {
    const worker = jobs.work(() => Promise.reject(new RejectError('no')))
    await jobs.add(1, { id: 'a' })
    await shows(jobs, 'a failed 1')
    await worker.close()
    cluster.injectFault({ api: 'Produce', topic: '__queues', error: 'KAFKA_STORAGE_ERROR', count: 'always' })
    await assert.rejects(jobs.add(2), /the storage fails/)
    assert.deepEqual([await jobs.retry('a'), await jobs.add(3, { id: 'a' })], [true, 'a'])
    assert.equal(await new Promise((resolve) => jobs.work(({ data }) => resolve(data))), 1)
    cluster.clearFaults()
    await until('there is room', () => queues.state === 'running')
    await shows(jobs, '')
  })

  await part('after destroy, no job is shown', async (jobs) => {
    const list = jobs.watch()
    list.subscribe(() => {})
    await jobs.add(1)
    await until('it is shown', () => list.getSnapshot().length + jobs.getSnapshot().waiting === 2)
    await cluster.destroy()
    assert.deepEqual([list.getSnapshot(), jobs.getSnapshot()], [[], NONE])
  })
})

test('a backlog of 100,000 jobs is listed in order, and cleared', { timeout: 300_000, tags: ['ci'] }, async (t) => {
  const jobs = await openJobs(await open(t, { brokers: 1 }), 'backlog')
  const ids = Array.from({ length: 100_000 }, (_, at) => `job-${at}`)
  await Promise.all(ids.map((id, at) => jobs.add(at, { id, delay: at % 3 === 0 ? 1 : 0 })))
  await until('all are due', async () => (await jobs.counts()).waiting === ids.length)
  const idsOf = async (options) => (await jobs.list(options)).map(({ id }) => id)
  assert.deepEqual(await idsOf({}), ids)
  assert.equal(await jobs.cancel('job-1'), true)
  assert.deepEqual(await idsOf({ limit: 3 }), ['job-0', 'job-2', 'job-3'])
  await jobs.clear()
  assert.deepEqual(await jobs.counts(), NONE)
})
