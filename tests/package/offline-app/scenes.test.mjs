// What happens to an app that works offline, played on the store and the server of examples/todos. Each scene ends with
// two tabs and the server in agreement. They share the tabs, because opening a cluster costs more than most scenes.
//
//   TABMQ_SCENES=PATTERN   plays only the scenes whose names match
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openChromium, shareRenderer, until } from '../../support/browser.mjs'
import { becomes } from '../../support/page.mjs'
import { startServer } from './server.mjs'
import { MOUNTS, openTab } from './tab.mjs'

/** @typedef {Awaited<ReturnType<typeof openTab>>} Tab */

const WANTED = new RegExp(process.env.TABMQ_SCENES ?? '')
const IDLE = { waiting: 0, failed: 0, error: null }
const TOO_LONG = 'x'.repeat(81)
const CHANGED = '412 Someone has changed it.'

/** @param {string} title */
const todo = (title, list = 'home') => ({ title, list, isDone: false })

shareRenderer('kafka')

test('the to-do example', { timeout: 900_000 }, async (t) => {
  const server = await startServer(t, MOUNTS)
  const { colleague } = server
  const browser = await openChromium(t)
  await colleague.change('lists', 'home', { title: 'Home' })
  /** It owns the cluster. */
  let first = await openTab(browser, server.url, 'first', 'ann')
  /** It sends. */
  let second = await openTab(browser, server.url, 'second')

  /**
   * @param {(tab: Tab) => unknown} probe
   * @param {unknown} wanted
   */
  async function inBoth(probe, wanted) {
    for (const tab of [first, second]) await becomes(() => probe(tab), wanted)
  }
  /**
   * @param {string} key
   * @param {string} shown
   */
  const bothShow = (key, shown) => inBoth((tab) => tab.shown('todos', key), shown)
  /** @param {string} key */
  const onServer = async (key) => (await colleague.rows()).todos[key]

  /**
   * Ends the outbox's pauses until the condition holds.
   * @param {string} what
   * @param {() => unknown} condition
   */
  const tryUntil = (what, condition) =>
    until(
      () => `${what}; the server has got ${server.changes().slice(-20).join(', ')}`,
      async () => (await condition()) || void (await first.tryNow()),
    )

  async function agree() {
    await first.tryNow()
    await tryUntil('nothing waits', async () => (await second.state()).waiting === 0)
    await first.flush()
    await first.tryNow()
    await inBoth((tab) => tab.rows(), { ...(await colleague.rows()), unsynced: [] })
    await inBoth((tab) => tab.state(), IDLE)
  }

  /**
   * Gives the server and both tabs an item whose title is its key.
   * @param {string[]} keys
   */
  async function given(...keys) {
    for (const key of keys) await colleague.change('todos', key, todo(key))
    await first.tryNow()
    for (const key of keys) await bothShow(key, `${key} synced`)
  }

  /** @param {() => Promise<void>} work */
  async function offline(work) {
    await browser.context.setOffline(true)
    await work()
    await browser.context.setOffline(false)
  }

  let isBroken = false
  /**
   * @param {string} name
   * @param {() => Promise<void>} play
   */
  async function scene(name, play) {
    if (!WANTED.test(name)) return
    await t.test(name, { skip: isBroken && 'an earlier scene has failed' }, async () => {
      isBroken = true
      server.requests.length = 0
      server.intercept = () => {}
      await play()
      await agree()
      isBroken = false
    })
  }

  await agree()

  await scene("a list and its item arrive in order, although the list's first request gets 503", async () => {
    server.intercept = ({ isPull }) => (!isPull && server.changes().length === 0 ? 503 : undefined)
    await offline(async () => {
      await first.put('lists', 'shop', { title: 'Shop' })
      await first.put('todos', 'tea', todo('Tea', 'shop'))
      await bothShow('tea', 'Tea waiting')
    })
    await agree()
    assert.deepEqual(server.changes(), ['PUT lists/shop 503', 'PUT lists/shop 200', 'PUT todos/tea 200'])
  })

  await scene('the second of two offline edits rests on the answer to the first', async () => {
    await given('twice')
    await offline(async () => {
      await first.update('todos', 'twice', { title: 'One' })
      await first.update('todos', 'twice', { title: 'Two' })
    })
    await agree()
    assert.deepEqual(server.changes(), ['PUT todos/twice 200', 'PUT todos/twice 200'])
    assert.equal((await onServer('twice')).title, 'Two')
  })

  await scene('the server ends without a row that is made and deleted offline', async () => {
    await offline(async () => {
      await first.put('todos', 'brief', todo('Brief'))
      await first.delete('todos', 'brief')
    })
    await agree()
    assert.deepEqual(server.changes(), ['PUT todos/brief 200', 'DELETE todos/brief 204'])
  })

  await scene('two fields that change in two events are both kept, with update also from two tabs', async () => {
    await given('events', 'tabs')
    await first.page.evaluate(async () => {
      const { todos } = globalThis.app
      const set = (fields) => todos.put('events', { ...todos.get('events'), ...fields })
      await Promise.all([
        set({ title: 'Both' }),
        new Promise((resolve) => setTimeout(resolve)).then(() => set({ isDone: true })),
      ])
    })
    await Promise.all([
      first.update('todos', 'tabs', { title: 'Both' }),
      second.update('todos', 'tabs', { isDone: true }),
    ])
    await agree()
    for (const key of ['events', 'tabs'])
      assert.partialDeepStrictEqual(await onServer(key), { title: 'Both', isDone: true })
  })

  await scene("an unsent edit stays when the server's older row arrives", async () => {
    // The next page of the feed has this row, and the colleague's.
    await first.put('todos', 'older', todo('Older'))
    await first.flush()
    server.intercept = ({ isPull }) => (isPull ? undefined : 503)
    await first.update('todos', 'older', { title: 'Newer' })
    await given('later')
    for (const tab of [first, second]) assert.equal(await tab.shown('todos', 'older'), 'Newer waiting')
    server.intercept = () => {}
    await agree()
    assert.equal((await onServer('older')).title, 'Newer')
  })

  await scene(
    "a colleague's change fails mine with both versions: retry keeps mine, and cancel takes theirs",
    async () => {
      await given('keep', 'take')
      await offline(async () => {
        for (const key of ['keep', 'take']) {
          await first.update('todos', key, { title: 'Mine' })
          await colleague.change('todos', key, { title: 'Theirs' })
        }
      })
      await first.tryNow()
      const conflicts = ['keep', 'take'].map((key) => ({ key, mine: 'Mine', theirs: 'Theirs', error: CHANGED }))
      await inBoth((tab) => tab.failed(), conflicts)
      await bothShow('keep', 'Mine failed')

      assert.equal(await first.decide('retry'), true)
      await bothShow('keep', 'Mine synced')
      assert.equal(await second.decide('cancel'), true)
      await bothShow('take', 'Theirs synced')
      assert.deepEqual(server.changes(), ['PUT todos/keep 412', 'PUT todos/take 412', 'PUT todos/keep 200'])
    },
  )

  await scene(
    'an edit of a deleted row fails once a pull shows that, or the server accepts another change',
    async () => {
      await given('pulled', 'overtaken')
      /** @param {string} key */
      async function editDeleted(key) {
        await offline(async () => {
          await first.update('todos', key, { title: 'Mine' })
          await colleague.change('todos', key, null)
        })
      }
      /** @param {string} key */
      async function fails(key) {
        await tryUntil('the edit has failed', async () => (await second.state()).failed === 1)
        await inBoth(async (tab) => (await tab.failed()).map(({ key, mine }) => [key, mine]), [[key, 'Mine']])
        await bothShow(key, 'Mine failed')
      }

      await editDeleted('pulled')
      await fails('pulled')
      assert.equal((await first.failed())[0].theirs, null)
      await first.decide('retry')
      await bothShow('pulled', 'Mine synced')

      server.intercept = ({ isPull }) => (isPull ? 503 : undefined)
      await editDeleted('overtaken')
      await first.put('todos', 'other', todo('Other'))
      await fails('overtaken')
      assert.equal((await first.failed())[0].error, '404 Someone has deleted it.')
      await bothShow('other', 'Other synced')
      server.intercept = () => {}
      await first.decide('cancel')
    },
  )

  await scene('the correction of a refused list goes first, and then its 200 items arrive', async () => {
    const keys = Array.from({ length: 200 }, (_, at) => `item-${at}`)
    const holding = server.hold(({ line }) => line === 'PUT todos/item-10')
    await first.put('lists', 'long', { title: TOO_LONG })
    await first.page.evaluate(
      (keys) => Promise.all(keys.map((key) => globalThis.app.todos.put(key, { title: key, list: 'long' }))),
      keys,
    )
    const pass = await holding
    await inBoth(async (tab) => (await tab.state()).failed, 11)
    await second.update('lists', 'long', { title: 'Short' })
    pass()
    for (const key of keys) await until(`${key} has arrived`, () => server.changes().includes(`PUT todos/${key} 200`))
    assert.deepEqual(server.changes(), [
      'PUT lists/long 422',
      ...keys.slice(0, 11).map((key) => `PUT todos/${key} 422`),
      'PUT lists/long 200',
      ...keys.map((key) => `PUT todos/${key} 200`),
    ])
  })

  await scene("the server's row is back when a refused change is cancelled", async () => {
    await given('refused')
    await first.update('todos', 'refused', { title: TOO_LONG })
    await bothShow('refused', `${TOO_LONG} failed`)
    assert.equal((await first.failed())[0].error, '422 A title has 1 to 80 characters.')
    // No pull brings the row.
    await offline(async () => {
      await first.decide('cancel')
      await bothShow('refused', 'refused synced')
    })
  })

  await scene('nothing fails and the order is kept while everything gets 404 or 503', async () => {
    for (const status of [404, 503]) {
      const [list, item, old] = ['list', 'item', 'old'].map((name) => `${name}-${status}`)
      await given(old)
      server.requests.length = 0
      server.intercept = () => status
      await first.put('lists', list, { title: 'List' })
      await first.put('todos', item, todo('Item', list))
      await first.delete('todos', old)
      // An hour has about 20 tries.
      await tryUntil('the outage has lasted', () => server.changes().length >= 20)
      await inBoth((tab) => tab.state(), { waiting: 3, failed: 0, error: status })
      // It ends between two rounds of tries, as it does when they are minutes apart.
      server.intercept = ({ line }) => (line === `PUT lists/${list}` ? void (server.intercept = () => {}) : status)
      await agree()
      assert.deepEqual(
        server.changes().filter((line) => !line.endsWith(` ${status}`)),
        [`PUT lists/${list} 200`, `PUT todos/${item} 200`, `DELETE todos/${old} 204`],
      )
    }
  })

  await scene('every tab knows when the login expires, and nothing fails', async () => {
    await browser.context.clearCookies()
    await first.put('todos', 'expired', todo('Expired'))
    await tryUntil('the change is stuck', () => server.changes().length >= 7)
    await inBoth((tab) => tab.state(), { waiting: 1, failed: 0, error: 401 })
    await first.page.evaluate(() => globalThis.example.session.logIn('ann'))
    await first.tryNow()
    await bothShow('expired', 'Expired synced')
  })

  await scene('the tab that was loaded after a deployment sends', async () => {
    const old = second
    second = await openTab(browser, server.url, 'deployed')
    await second.put('todos', 'new', todo('New'))
    await old.put('todos', 'old', todo('Old'))
    await agree()
    const senders = server.requests.filter((it) => !it.isPull).map((it) => new URL(it.headers.referer).search)
    assert.deepEqual(senders, ['?deployed', '?deployed'])
    await old.page.close()
  })

  await scene(
    'rows arrive while the user edits during a download, edits without a pause, or has a refused row',
    async () => {
      await given('busy')
      await first.put('todos', 'bad', todo(TOO_LONG))
      await bothShow('bad', `${TOO_LONG} failed`)
      let edits = 0
      const edit = () => first.update('todos', 'busy', { title: `Edit ${++edits}` })

      const holding = server.hold(({ isPull }) => isPull)
      await first.tryNow()
      const pass = await holding
      await colleague.change('todos', 'slow', todo('Slow'))
      for (let count = 0; count < 3; count++) await edit()
      // From now on, each request finds another edit waiting behind it.
      server.intercept = ({ isPull }) => (isPull ? undefined : edit())
      pass()
      await bothShow('slow', 'Slow synced')
      await given('meanwhile')

      server.intercept = () => {}
      await first.decide('cancel')
      await agree()
      assert.equal((await onServer('busy')).title, `Edit ${edits}`)
    },
  )

  await scene('a row that is deleted just as a pull is stored stays deleted', async () => {
    for (const [round, delay] of [0, 2, 5, 10, 20, 40].entries()) {
      const key = `raced-${round}`
      const tab = round % 2 ? first : second
      // The next page of the feed has this row.
      await tab.put('todos', key, todo('Raced'))
      await tab.flush()
      const holding = server.hold(({ isPull }) => isPull)
      await tab.tryNow()
      const pass = await holding
      const deleting = tab.page.evaluate(async ([key, delay]) => {
        const { todos } = globalThis.app
        await new Promise((resolve) => setTimeout(resolve, delay))
        const stored = todos.delete(key)
        globalThis.returned ??= []
        todos.onChange(() => todos.get(key) && globalThis.returned.push(key))
        await stored
      }, /** @type {const} */ ([key, delay]))
      pass()
      await deleting
      await bothShow(key, 'nothing synced')
      assert.equal(await onServer(key), undefined)
    }
    await agree()
    for (const { page } of [first, second]) assert.deepEqual(await page.evaluate(() => globalThis.returned), [])
  })

  await scene("a repeated answer doesn't hide a colleague's later change", async () => {
    server.intercept = ({ isPull }) => (isPull ? undefined : 'lost')
    await first.put('todos', 'lost', todo('Mine'))
    await until('the answer is lost', () => server.changes().length > 0)
    await colleague.change('todos', 'lost', { title: 'Theirs' })
    await given('with-it')
    server.intercept = () => {}
    await agree()
    await bothShow('lost', 'Theirs synced')
  })

  await scene("nothing that was deleted is sent, and nothing under another user's login", async () => {
    /** @param {string} key */
    async function leaveUnsent(key) {
      server.intercept = () => 503
      await first.put('todos', key, todo('Unsent'))
      await until('it was tried', () => server.changes().includes(`PUT todos/${key} 503`))
    }
    const deletions = {
      reset: () => globalThis.app.cluster.reset(),
      topics: () =>
        globalThis.app.cluster
          .kafka()
          .admin()
          .deleteTopics({ topics: ['lists', 'todos'] }),
    }
    for (const [key, deletion] of Object.entries(deletions)) {
      await leaveUnsent(key)
      await first.page.evaluate(deletion)
      await assert.rejects(first.flush(), /were deleted, which the server may lack/)
      server.intercept = () => {}
      await agree()
    }

    await leaveUnsent('of-ann')
    const ofBen = await openTab(browser, server.url, 'ben', 'ben')
    server.intercept = () => {}
    await tryUntil("Ann's change is turned away", () => server.changes().includes('PUT todos/of-ann 401'))
    await inBoth((tab) => tab.state(), { waiting: 1, failed: 0, error: 401 })
    assert.equal(await ofBen.shown('todos', 'of-ann'), 'nothing synced')

    await first.page.evaluate(() => globalThis.app.cluster.destroy())
    await inBoth((tab) => tab.page.evaluate(() => globalThis.app.cluster.closed.aborted), true)
    first = ofBen
    second = await openTab(browser, server.url, 'second')
    await first.put('todos', 'of-ben', todo('Of Ben'))
    await agree()
    assert.deepEqual(
      server.changes().filter((line) => line.endsWith(' 200')),
      ['PUT todos/of-ben 200'],
    )
    assert.equal((await onServer('of-ben')).changedBy, 'ben')
  })
})
