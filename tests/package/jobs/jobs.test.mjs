// tabmq/jobs in Node.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { test } from 'node:test'
import { openQueues } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { RejectError, TabmqOptionError } from '../../../dist/sdk/node.js'
import { NONE } from '../../support/apps/jobs.mjs'
import { open, until } from '../../support/node.mjs'

const reaches = (jobs, counts) =>
  until(JSON.stringify(counts), () => JSON.stringify(jobs.getSnapshot()) === JSON.stringify({ ...NONE, ...counts }))

/** Runs one job. */
const next = (jobs) =>
  new Promise((resolve) => {
    const worker = jobs.work((job) => void worker.close().then(() => resolve(job)))
  })

test('jobs', { timeout: 180_000 }, async (t) => {
  const cluster = await open(t, { brokers: 1 })
  const queues = await openQueues(cluster)
  const warn = t.mock.method(console, 'warn', () => {})
  const restart = () => queues.kill().then(() => queues.start())
  let count = 0
  const part = (title, run) =>
    t.test(title, async () => {
      const jobs = await openJobs(cluster, `list-${++count}`)
      await run(jobs)
      await jobs.close()
    })

  await part('data arrives as it was added', async (jobs) => {
    const file = new File([Uint8Array.of(255, 216, 10)], '사진\n.jpg', { type: 'image/jpeg', lastModified: 5 })
    const rest = () => ({
      ...JSON.parse('{ "__proto__": { "text": "a\\n\\ud800" } }'),
      list: [null, Float32Array.of(0, 1.5).subarray(1), Buffer.from('abc'), new ArrayBuffer(2)],
    })
    const given = rest()
    const adding = jobs.add({ file, given, at: new Date(0) })
    given.list[2].fill(0)
    const { id, data, attempt } = await next(jobs)
    assert.deepEqual([id, attempt, data.given, data.at], [await adding, 1, rest(), new Date(0).toJSON()])
    assert.deepEqual([data.file.name, data.file.type, data.file.lastModified], [file.name, file.type, 5])
    assert.deepEqual(await data.file.arrayBuffer(), await file.arrayBuffer())
    assert.deepEqual(await jobs.counts(), NONE)
  })

  await part('wrong data and options are refused with their cause', async (jobs) => {
    const cycle = {}
    cycle.self = cycle
    /** @type {[() => Promise<unknown>, RegExp][]} */
    const wrong = [
      [() => jobs.add(), /data.*is missing/],
      [() => jobs.add({ a: [new Map()] }), /data\.a\.0.*not Map/],
      [() => jobs.add({ a: NaN }), /not NaN/],
      [() => jobs.add({ a() {} }), /not Function/],
      [() => jobs.add(cycle), /contains itself/],
      [() => jobs.add(new Uint8Array(16 << 20)), /16 MiB/],
      [() => jobs.add(1, { attempts: 0 }), /attempts/],
      [() => jobs.add(1, { priority: 1 }), /priority.*not an option/],
      [async () => jobs.work(() => {}, { concurrency: 0 }), /concurrency/],
      [() => jobs.remove({ id: 'a' }), /must be a job's id/],
      [() => jobs.retry('a', { delay: 1000 }), /delay/],
      [() => jobs.clear({ state: 'failed' }), /takes no argument/],
      [() => jobs.cancel(), /must be a job's id/],
      [() => jobs.add(1, { id: 7 }), /id.*a text/],
      [() => jobs.addIfAbsent(1), /id.*required/],
      [() => jobs.list({ state: 'done' }), /state.*'waiting'/],
      [async () => jobs.on('error', () => {}), /'done' or 'progress'/],
      [async () => jobs.work(() => {}, { pauseOnStatus: 401 }), /pauseOnStatus.*an array/],
      [async () => jobs.work(() => {}, { pauseOnStatus: [200] }), /400 to 599/],
      [() => jobs.pause(1000), /takes no argument/],
      [() => openJobs(cluster, 'a b'), /name/],
    ]
    for (const [call, message] of wrong)
      await assert.rejects(call, (error) => error instanceof TabmqOptionError && message.test(error.message))
    const moved = Object.assign(new Blob(['a']), { arrayBuffer: () => Promise.reject(new Error('it was moved')) })
    await assert.rejects(jobs.add(moved), /can't be read: it was moved/)
    assert.deepEqual(await jobs.counts(), NONE)
  })

  await part('a failing job backs off, is kept with its error, and can be retried', async (jobs) => {
    const times = []
    const worker = jobs.work(({ attempt }) => {
      times.push(performance.now())
      throw new RangeError(`attempt ${attempt}`)
    })
    const id = await jobs.add({ n: 1 }, { attempts: 3, backoff: 100 })
    await reaches(jobs, { failed: 1 })
    await worker.close()
    assert.ok(times.length === 3 && times[1] - times[0] > 95 && times[2] - times[1] > 195, String(times))
    assert.match(warn.mock.calls.at(-1).arguments[0], /has failed: attempt 3/)
    await restart()
    const [{ error, ...job }] = await jobs.failed()
    assert.deepEqual([job, String(error)], [{ id, data: { n: 1 }, attempts: 3 }, 'RangeError: attempt 3'])
    assert.deepEqual([await jobs.retry(id), await jobs.retry(id)], [true, false])
    assert.equal((await next(jobs)).attempt, 1)
  })

  await part('many failed jobs share a warning', async (jobs) => {
    await Promise.all(Array.from({ length: 50 }, (_, at) => jobs.add(at, { attempts: 1 })))
    warn.mock.resetCalls()
    const worker = jobs.work(() => Promise.reject(new Error('no')), { concurrency: 50 })
    await reaches(jobs, { failed: 50 })
    await worker.close()
    const [first, ...others] = warn.mock.calls.map((call) => call.arguments[0])
    assert.match(first, /a job of .* has failed: no$/)
    const counts = others.map((text) => Number(/(\d+) more jobs of .* The last error: no$/.exec(text)?.[1] ?? 1))
    assert.deepEqual([others.length < 5, counts.reduce((sum, count) => sum + count, 1)], [true, 50])
  })

  await part('a timeout, a RejectError, an error status and a foreign message fail', async (jobs) => {
    let aborted
    const handlers = [
      ({ signal }) => once((aborted = signal), 'abort'),
      () => Promise.reject(new RejectError('never')),
      () => new Response('', { status: 503 }),
    ]
    for (const at of handlers.keys()) await jobs.add(at, { attempts: at === 1 ? 5 : 1 })
    const foreign = { routing_key: `jobs.${jobs.name}`, properties: {}, payload: '<a>', payload_encoding: 'string' }
    await queues.api('POST', '/api/exchanges/%2F/amq.default/publish', foreign)
    jobs.work((job) => handlers[job.data](job), { timeout: 50 })
    await reaches(jobs, { failed: 4 })
    const failed = await jobs.failed()
    assert.match(failed.map(({ error }) => error).join(), /^TimeoutError.*RejectError: never.*503.*SyntaxError/)
    assert.deepEqual([aborted.aborted, failed[1].attempts, (await jobs.failed({ limit: 2 })).length], [true, 1, 2])
    for (const { id } of failed) assert.equal(await jobs.remove(id), true)
    assert.deepEqual(await jobs.counts(), NONE)
  })

  await part('a handler may throw anything', async (jobs) => {
    const { proxy, revoke } = Proxy.revocable({}, {})
    revoke()
    const thrown = [undefined, Symbol('a'), 1n, Object.create(null), proxy, '\ud800'.repeat(1e5)]
    await Promise.all(thrown.map((_, at) => jobs.add(at, { attempts: 1 })))
    jobs.work(({ data }) => Promise.reject(thrown[data]))
    await reaches(jobs, { failed: thrown.length })
  })

  await part('remove cancels what does not run, and close waits for what does', async (jobs) => {
    const ids = await Promise.all([0, 0, 0, 1e9].map((delay) => jobs.add(delay, { delay })))
    const ends = []
    const worker = jobs.work(() => new Promise((end) => ends.push(end)), { concurrency: 2 })
    await reaches(jobs, { waiting: 1, delayed: 1, active: 2 })
    await until('both run', () => ends.length === 2)
    const closing = worker.close()
    assert.deepEqual(await Promise.all([...ids, 'x'].map((id) => jobs.remove(id))), [false, false, true, true, false])
    for (const end of ends) end()
    await closing
    await restart()
    assert.deepEqual(await jobs.counts(), NONE)
  })

  await part('a job that keeps killing the server costs no attempt, and fails in the end', async (jobs) => {
    const attempts = []
    await jobs.add('poison', { maxInterruptions: 1 })
    jobs.work(({ attempt, signal }) => {
      attempts.push(attempt)
      return Promise.all([once(signal, 'abort'), restart()])
    })
    await reaches(jobs, { failed: 1 })
    assert.deepEqual(attempts, [1, 1, 1])
    assert.match((await jobs.failed())[0].error.message, /closed or has crashed/)
  })

  await part('a job that ends after a restart is done, and an add during one is stored once', async (jobs) => {
    const seen = []
    jobs.work(({ data }) => seen.push(data) > 1 || Promise.all([jobs.add('second'), restart()]))
    await jobs.add('first')
    await until('the second has run', () => seen.includes('second'))
    await until('none is left', async () => Object.values(await jobs.counts()).every((n) => n === 0))
    assert.deepEqual(seen, ['first', 'second'])
  })

  await part('addIfAbsent tells whether its data was taken, or that it does not know', async (jobs) => {
    const save = (text) => jobs.addIfAbsent(text, { id: 'document' })
    assert.deepEqual(await Promise.all([save('old'), save('while it waits')]), [true, false])
    const whileRunning = await new Promise((resolve) => {
      const worker = jobs.work(async ({ data }) => {
        const isAdded = await save('while it runs')
        void worker.close().then(() => resolve([data, isAdded]))
      })
    })
    assert.deepEqual([whileRunning, await save('new')], [['old', false], true])

    cluster.injectFault({ api: 'Produce', topic: '__queues', error: 'NOT_ENOUGH_REPLICAS', count: 'always' })
    const earlier = jobs.add('keeps later replies waiting')
    const unknown = assert.rejects(save('during a restart'), /may still have taken effect/)
    await jobs.counts()
    await queues.kill()
    cluster.clearFaults()
    await Promise.all([queues.start(), earlier, unknown])
  })

  await part('a full disk rejects add, and the job does not run later', async (jobs) => {
    cluster.injectFault({ api: 'Produce', topic: '__queues', error: 'KAFKA_STORAGE_ERROR', count: 'always' })
    for (const data of ['under way', 'later']) await assert.rejects(jobs.add(data), /the storage fails/)
    cluster.clearFaults()
    await until('there is room', () => queues.state === 'running')
    await jobs.add('stored')
    assert.equal((await next(jobs)).data, 'stored')
  })

  await part('a job that becomes due on a full disk runs', async (jobs) => {
    await jobs.add('due', { delay: 500 })
    cluster.injectFault({ api: 'Produce', topic: '__queues', error: 'KAFKA_STORAGE_ERROR', count: 'always' })
    await new Promise((resolve) => jobs.work(resolve))
    await until('the disk is full', () => queues.state !== 'running')
    cluster.clearFaults()
    await until('there is room', () => queues.state === 'running')
    await reaches(jobs, {})
  })

  await part('jobs follow a snapshot, a reset and a deleted queue', async (jobs) => {
    const id = await jobs.add('kept', { delay: 1e9 })
    const snapshot = await cluster.snapshot()
    await cluster.reset()
    assert.deepEqual(await jobs.counts(), NONE)
    await cluster.restore(snapshot)
    assert.equal(await jobs.remove(id), true)
    await queues.api('DELETE', `/api/queues/%2F/jobs.${jobs.name}`)
    await jobs.add('new', { delay: 1 })
    assert.equal((await next(jobs)).data, 'new')
  })

  await part('a newer format is refused', async ({ name }) => {
    await queues.api('POST', `/api/bindings/%2F/e/jobs.${name}/q/jobs.${name}`, { routing_key: 'jobs-4' })
    await assert.rejects(openJobs(queues, name), /a newer version of tabmq/)
  })

  await part('closing the cluster aborts the running job', async (jobs) => {
    let signal
    jobs.work((job) => once((signal = job.signal), 'abort'))
    await jobs.add(1)
    await until('it runs', () => signal)
    await cluster.close()
    assert.equal(signal.aborted, true)
    await assert.rejects(jobs.add(2), /closed/)
  })
})
