// Jobs while the browser is offline, in Node with a stand-in for the browser's state. offline-in-browser.test.mjs has
// Chromium's.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { RejectError } from '../../../dist/sdk/node.js'
import { defer, open, until } from '../../support/node.mjs'

const brief = (list) => list.map(({ id, state, attempts }) => `${id} ${state} ${attempts}`).join(', ')
const shows = (jobs, expected) => until(expected, async () => brief(await jobs.list()) === expected)
const unreachable = () => Promise.reject(new TypeError('Failed to fetch'))

test('jobs offline', { timeout: 120_000 }, async (t) => {
  t.mock.method(console, 'warn', () => {})
  const cluster = await open(t, { brokers: 1 })
  const events = new EventTarget()
  const browser = {
    navigator: { onLine: true },
    addEventListener: events.addEventListener.bind(events),
    removeEventListener: events.removeEventListener.bind(events),
  }
  for (const [name, value] of Object.entries(browser)) {
    const real = Object.getOwnPropertyDescriptor(globalThis, name)
    Object.defineProperty(globalThis, name, { value, configurable: true })
    defer(t, () => (real ? Object.defineProperty(globalThis, name, real) : delete globalThis[name]))
  }
  function setOnline(isOnline) {
    browser.navigator.onLine = isOnline
    events.dispatchEvent(new Event(isOnline ? 'online' : 'offline'))
  }
  let count = 0
  const part = (title, run) =>
    t.test(title, async () => {
      setOnline(true)
      const jobs = await openJobs(cluster, `offline-${++count}`, { attempts: 1, backoff: 1e7 })
      await run(jobs)
      await jobs.close()
    })

  await part('a failure costs no attempt, its job waits for the network, and other jobs run', async (jobs) => {
    setOnline(false)
    const handlers = {
      upload: () => navigator.onLine || unreachable(),
      buggy: () => Promise.reject(new RangeError('a bug')),
      refused: () => Promise.reject(new RejectError('no picture')),
      resize: () => {},
    }
    const runs = []
    jobs.work(({ id, attempt }) => (runs.push(`${id} ${attempt}`), handlers[id]()))
    for (const id of Object.keys(handlers)) await jobs.add(1, { id })
    await shows(jobs, 'upload delayed 0, buggy delayed 0, refused failed 1')

    await cluster.advanceTime(10_000)
    await shows(jobs, 'upload delayed 0, buggy delayed 0, refused failed 1')
    assert.deepEqual(runs, ['upload 1', 'buggy 1', 'refused 1', 'resize 1'])

    setOnline(true)
    await cluster.advanceTime(10_000)
    await shows(jobs, 'buggy failed 1, refused failed 1')
    assert.deepEqual(runs.slice(4), ['upload 1', 'buggy 1'])
  })

  await part('nor does one during which the network goes and returns', async (jobs) => {
    let runs = 0
    jobs.work(() => ++runs > 1 || (setOnline(false), setOnline(true), unreachable()))
    await jobs.add(1)
    await shows(jobs, '')
    assert.equal(runs, 2)
  })

  await part('nor one that comes just before the browser notices', async (jobs) => {
    jobs.work(() => (setTimeout(setOnline, 20, false), unreachable()))
    await jobs.add(1, { id: 'a' })
    await shows(jobs, 'a delayed 0')
  })

  await part('with waitWhileOffline, no job runs until the network is back', async (jobs) => {
    setOnline(false)
    const runs = []
    jobs.work(() => void runs.push(navigator.onLine), { waitWhileOffline: true })
    await jobs.add(1, { id: 'a' })
    await shows(jobs, 'a waiting 0')
    setOnline(true)
    await shows(jobs, '')
    assert.deepEqual(runs, [true])
  })
})
