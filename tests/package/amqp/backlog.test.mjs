// A backlog with slow handlers leaves the thread time for other tasks, with each client that runs in the program.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import * as cloudamqp from '@cloudamqp/amqp-client'
import * as stompjs from '@stomp/stompjs'
import rhea from 'rhea'
import { openQueues, webSocketFactory } from '../../../dist/sdk/amqp.node.js'
import { openJobs } from '../../../dist/sdk/jobs.node.js'
import { openChromium, startSite } from '../../support/browser.mjs'
import { openInPage } from '../../support/apps/jobs.mjs'
import { open } from '../../support/node.mjs'
import { BACKLOGS, IN_ROW_MAX, workOff } from '../../support/pages/queues/backlogs.js'

const LIMIT = { timeout: 180_000 }
const COUNT = 20
/** These need shims only in a page. */
const SHIMMED = ['amqplib', 'kafkajs']

/**
 * @param {string} what
 * @param {Awaited<ReturnType<typeof workOff>>} outcome
 */
function check(what, { isInOrder, mostInRow }) {
  assert.ok(isInOrder, `${what}: the order`)
  assert.ok(mostInRow <= IN_ROW_MAX, `${what}: ${mostInRow} handlers in one task`)
}

test('in Node, slow handlers take breaks', LIMIT, async (t) => {
  const queues = await openQueues(await open(t, { brokers: 1 }))
  const parts = { cloudamqp, stompjs, rhea, webSocketFactory, openJobs, queues }
  for (const [at, [client, store]] of Object.entries(BACKLOGS).entries())
    if (!SHIMMED.includes(client)) check(client, await workOff(await store(parts, `work-${at}`, COUNT), COUNT, true))
})

test('a handler that turns slow gets breaks too', LIMIT, async (t) => {
  const queues = await openQueues(await open(t, { brokers: 1 }))
  const fast = 300
  const consume = await BACKLOGS.cloudamqp({ cloudamqp, queues }, 'work', fast + COUNT)
  check('cloudamqp', await workOff((handle) => consume((n) => n >= fast && handle(n - fast)), COUNT, false))
})

test('a worker that is closed gives back the jobs that wait for their turn', LIMIT, async (t) => {
  const jobs = await openJobs(await open(t, { brokers: 1 }), 'work')
  await Promise.all(Array.from({ length: COUNT }, (_, n) => jobs.add(n)))
  await new Promise((resolve) => {
    const worker = jobs.work(() => void worker.close().then(resolve), { concurrency: COUNT })
  })
  assert.deepEqual(await jobs.counts(), { waiting: COUNT - 1, delayed: 0, active: 0, failed: 0 })
})

test('in a page, slow handlers take breaks, and a second tab leaves the cluster to its owner', LIMIT, async (t) => {
  await import('../../support/kafkajs/build.mjs')
  const site = await startSite(t)
  const browser = await openChromium(t)
  const owner = await browser.open(`${site.url}/pages/blank.html`)
  await owner.evaluate(openInPage)
  const joined = await browser.open(`${site.url}/pages/blank.html`)
  await joined.evaluate(openInPage)

  let runs = 0
  const run = (/** @type {string} */ client, /** @type {number} */ count, /** @type {boolean} */ isAsync) =>
    owner.evaluate(
      async ({ client, name, count, isAsync }) => {
        const urls = ['/vendor/amqp-clients.js', '/sdk/amqp.js', '/sdk/jobs.js', '/pages/queues/backlogs.js']
        const parts = Object.assign({}, ...(await Promise.all(urls.map((url) => import(url)))))
        const { cluster, queues } = Object(globalThis)
        Object.assign(parts, { cluster, queues, kafkajs: await import(String('/dist-test/kafkajs.js')) })
        return parts.workOff(await parts.BACKLOGS[client](parts, name, count), count, isAsync)
      },
      { client, name: `work-${++runs}`, count, isAsync },
    )

  for (const client of Object.keys(BACKLOGS))
    for (const isAsync of [false, true]) check(`${client}, async: ${isAsync}`, await run(client, 30, isAsync))
  // This lasts longer than a tab waits for an owner that does not answer.
  check('a long backlog', await run('stompjs', 1500, false))
  const roles = await Promise.all([owner, joined].map((page) => page.evaluate('cluster.role')))
  assert.deepEqual(roles, ['owner', 'joined'])
})
