// The six patterns of RabbitMQ's tutorials, built by clicking in Play. Each gets a virtual host named by its id.
// `check` sends messages and expects the pattern's behaviour, on a page that shows the pattern and has sent nothing
// yet.
import assert from 'node:assert/strict'
import { becomes, says } from '../../../support/page.mjs'
import { add, card, choose, drag, hasDone, holds, running, send, texts, waitsIn } from '../queues/queue-tools.mjs'
import { fill, submit } from '../../../support/playground/forms.mjs'

/** @typedef {import('playwright-core').Page} Page */

const INSTANT = { ack: 'auto', workMs: '0' }

/**
 * @param {Page} page
 * @param {string} name
 */
async function addVhost(page, name) {
  await choose(page, 'Virtual host', 'add-vhost')
  await submit(page, { name })
  await becomes(() => page.inputValue('[name=vhost]'), name)
}

/**
 * Drags from an exchange to the consumers, which adds one with a temporary queue.
 * @param {Page} page
 * @param {string} exchange
 * @param {Record<string, string>} values
 */
async function subscribe(page, exchange, values) {
  await drag(page, `exchange:${exchange}`, '.qp-of-consumer')
  await submit(page, { ...INSTANT, ...values })
  await page.waitForSelector(`.qp-row:has(${card(values.name)}) [data-node^="queue:amq.gen-"]`)
}

/** @type {{ id: string, build: (page: Page) => Promise<void>, check: (page: Page) => Promise<void> }[]} */
const ALL = [
  {
    id: 'hello-world',
    async build(page) {
      await add(page, 'queue', { name: 'greetings' })
      await drag(page, 'queue:greetings', '.queue-reader')
      await submit(page, { name: 'receiver', ...INSTANT })
      await fill(page, '.play-form', { persistent: false })
    },
    async check(page) {
      await running(page, 1)
      await says(page, '.queue-options summary', /transient/)
      await send(page, {}, 'hi')
      await hasDone(page, 'receiver', ['hi'])
    },
  },
  {
    id: 'work-queues',
    async build(page) {
      await add(page, 'queue', { name: 'tasks' })
      await add(page, 'consumer', { name: 'slow', workMs: '60000', prefetch: '1' })
      await add(page, 'consumer', { name: 'quick', workMs: '0', prefetch: '0' })
    },
    async check(page) {
      await running(page, 2)
      // A prefetch of 1 leaves all further tasks to the other worker, which also gets the one that was not finished.
      await send(page, {}, 't1', 't2', 't3', 't4')
      await becomes(async () => (await texts(page, `${card('quick')} li.done`)).length, 3)
      const held = await texts(page, `${card('slow')} li`)
      assert.equal(held.length, 1)
      await page.waitForSelector(`${card('slow')} [role=progressbar]`, { state: 'attached' })
      await choose(page, 'slow', 'kill')
      await hasDone(page, 'quick', [...['t1', 't2', 't3', 't4'].filter((text) => text !== held[0]), ...held])
      await waitsIn(page, 'tasks', [])
      await choose(page, 'slow', 'start')
      await running(page, 2)
    },
  },
  {
    id: 'publish-subscribe',
    async build(page) {
      await add(page, 'exchange', { name: 'news', type: 'fanout' })
      await subscribe(page, 'news', { name: 'screen' })
      await subscribe(page, 'news', { name: 'archive' })
    },
    async check(page) {
      await running(page, 2)
      await send(page, {}, 'one')
      await hasDone(page, 'screen', ['one'])
      await hasDone(page, 'archive', ['one'])
      // The temporary queue goes with its consumer, which misses what is sent meanwhile.
      await choose(page, 'screen', 'kill')
      await page.waitForSelector('.qp-ended')
      await send(page, {}, 'two')
      await hasDone(page, 'archive', ['one', 'two'])
      await choose(page, 'screen', 'start')
      await running(page, 2)
      await send(page, {}, 'three')
      await hasDone(page, 'screen', ['one', 'three'])
    },
  },
  {
    id: 'routing',
    async build(page) {
      await add(page, 'exchange', { name: 'events', type: 'direct' })
      await subscribe(page, 'events', { name: 'pager', inputKey: 'error' })
      await subscribe(page, 'events', { name: 'screen', inputKey: 'info' })
      await choose(page, 'screen', 'settings')
      await page.click('[data-do=add-input]')
      await submit(page, { input2: 'events', inputKey2: 'warning' })
      await drag(page, 'exchange:events', `.qp-row:has(${card('screen')}) .qp-queue`)
      await submit(page, { key: 'error' })
    },
    async check(page) {
      await running(page, 2)
      for (const key of ['info', 'debug', 'warning', 'error']) await send(page, { key }, key)
      await hasDone(page, 'screen', ['info', 'warning', 'error'])
      await hasDone(page, 'pager', ['error'])
    },
  },
  {
    id: 'topics',
    async build(page) {
      await add(page, 'exchange', { name: 'sensors', type: 'topic' })
      await subscribe(page, 'sensors', { name: 'heat', inputKey: '*.heat' })
      await subscribe(page, 'sensors', { name: 'attic', inputKey: 'attic.#' })
    },
    async check(page) {
      await running(page, 2)
      for (const key of ['cellar.heat', 'cellar.damp', 'attic.door.open', 'attic.heat']) await send(page, { key }, key)
      await hasDone(page, 'heat', ['cellar.heat', 'attic.heat'])
      await hasDone(page, 'attic', ['attic.door.open', 'attic.heat'])
    },
  },
  {
    id: 'rpc',
    async build(page) {
      await add(page, 'queue', { name: 'questions' })
      await add(page, 'consumer', { name: 'server', workMs: '0', reply: 'answer to {body}' })
      await fill(page, '.play-form', { awaitsReply: true })
    },
    async check(page) {
      await running(page, 1)
      await send(page, {}, 'a', 'b')
      await says(page, '.queue-calls', /^#1 a → answer to a #2 b → answer to b$/)
      await holds(page, 'server', [])
    },
  },
]

export const PATTERNS = ALL.map(({ id, build, check }) => ({
  id,
  check,
  async build(/** @type {Page} */ page) {
    await addVhost(page, id)
    await build(page)
  },
}))
