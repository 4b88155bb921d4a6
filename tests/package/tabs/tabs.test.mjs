// One cluster in several tabs of a browser.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { until } from '../../support/browser.mjs'
import { rendererOf } from '../../support/system/processes.mjs'
import {
  checkRecords,
  createOrders,
  endLoad,
  moreAcked,
  openIn,
  openTabs,
  ownersSeen,
  readAll,
  role,
  startLoad,
} from './tools.mjs'

test(
  'a second tab joins: what one produces the other consumes, and both see and command the same brokers',
  { timeout: 120_000, tags: ['quick'] },
  async (t) => {
    const {
      tabs: [first, second],
    } = await openTabs(t, 2)
    await createOrders(second)
    const produce = (page, from) =>
      page.evaluate(async (from) => {
        const { here } = await import('/pages/tabs/tabs.js')
        const messages = Array.from({ length: 100 }, (_, at) => ({ key: `k${at % 5}`, value: `${from}:${at}` }))
        await here().cluster.kafka().producer().send({ topic: 'orders', messages })
      }, from)
    await produce(first, 'first')
    await produce(second, 'second')
    const expected = ['first', 'second']
      .flatMap((from) => Array.from({ length: 100 }, (_, at) => `${from}:${at}`))
      .sort()
    for (const page of [first, second]) {
      assert.deepEqual((await readAll(page)).map(({ value }) => value).sort(), expected)
    }
    const killed = await second.evaluate(async () => {
      const { here } = await import('/pages/tabs/tabs.js')
      const { cluster } = here()
      const events = []
      cluster.on('event', (event) => {
        if (event.type === 'workerState') events.push(`${event.broker} ${event.facts.state}`)
      })
      await cluster.kill(2)
      const down = cluster.brokers().map(({ id, state }) => `${id} ${state}`)
      let refused
      try {
        cluster.connect('broker-2', 9092)
      } catch (error) {
        refused = error.code
      }
      const error = await cluster.start(9).catch((error) => error)
      await cluster.start(2)
      const up = cluster.brokers().map(({ id, state }) => `${id} ${state}`)
      const { quota } = await cluster.storage()
      return {
        events,
        down,
        refused,
        up,
        error: `${error.name} ${error.option} ${error.message}`,
        quota: quota > 0,
        servers: cluster.bootstrapServers(),
      }
    })
    assert.deepEqual(killed.down, ['1 running', '2 crashed', '3 running'])
    assert.equal(killed.refused, 'ECONNREFUSED')
    assert.deepEqual(killed.events.slice(0, 2), ['2 crashed', '2 starting'])
    assert.deepEqual(killed.up, ['1 running', '2 running', '3 running'])
    assert.match(killed.error, /TabmqOptionError id .*no broker 9/)
    assert.deepEqual(killed.servers, ['broker-1:9092', 'broker-2:9092', 'broker-3:9092'])
    assert.ok(killed.quota)
    const topicsAfterReset = await second.evaluate(async () => {
      const { cluster } = (await import('/pages/tabs/tabs.js')).here()
      await cluster.reset()
      return cluster.kafka().admin().listTopics()
    })
    assert.ok(!topicsAfterReset.includes('orders'))
  },
)

test('a group spreads over tabs, and goes on without a tab that is closed', { timeout: 120_000 }, async (t) => {
  const {
    tabs: [first, second, third],
  } = await openTabs(t, 3)
  await createOrders(first)
  for (const page of [first, second, third])
    await page.evaluate(async () => (await import('/pages/tabs/tabs.js')).startReading('team'))
  const assigned = (page) => page.evaluate(() => [.../** @type {any} */ (globalThis).assigned])
  await until('each tab has a partition', async () => {
    const all = await Promise.all([first, second, third].map(assigned))
    return all.every((own) => own.length === 1) && new Set(all.flat()).size === 3
  })
  await third.close()
  await until(
    'two tabs share the three partitions',
    async () => (await Promise.all([first, second].map(assigned))).flat().length === 3,
    { timeoutMs: 60_000 },
  )
  // The brokers have closed the connections of the closed tab, without waiting for a timeout.
  await startLoad(second, 'b')
  await moreAcked(second, 20)
  const { acked, failed } = await endLoad(second)
  assert.deepEqual(failed, [])
  const reads = () =>
    Promise.all([first, second].map((page) => page.evaluate(() => /** @type {any} */ (globalThis).read)))
  await until('all is read', async () => (await reads()).flat().length >= acked.length)
  checkRecords((await reads()).flat(), acked)
})

for (const how of ['closed', 'crashed']) {
  test(
    `the owner's tab is ${how} under load: another goes on with the brokers, and every acked record is there once, in order`,
    { timeout: 240_000, tags: how === 'crashed' ? ['ci'] : [] },
    async (t) => {
      const { browser, tabs } = await openTabs(t, 3)
      const [first, second, third] = tabs
      await createOrders(first)
      for (const [at, page] of tabs.entries()) await startLoad(page, 'abc'[at])
      await third.evaluate(async () => (await import('/pages/tabs/tabs.js')).startReading('watchers'))
      await moreAcked(second, 50)
      const fromFirst = await first.evaluate(() => /** @type {any} */ (globalThis).load.acked)
      if (how === 'closed') await first.close()
      else {
        const devtools = await browser.context.newCDPSession(first)
        devtools.send('Page.crash').catch(() => {})
        await new Promise((resolve) => first.once('crash', resolve))
      }
      const begun = performance.now()
      await moreAcked(second, 50)
      t.diagnostic(`acks again after ${Math.round(performance.now() - begun)} ms`)
      await moreAcked(third, 50)
      const roles = [await role(second), await role(third)].sort()
      assert.deepEqual(roles, ['joined', 'owner'])
      for (const page of [second, third]) {
        const seen = await ownersSeen(page)
        assert.deepEqual(seen, [{ type: 'ownerChanged', here: (await role(page)) === 'owner', reason: 'gone' }])
      }
      const loads = [await endLoad(second), await endLoad(third)]
      assert.deepEqual(
        loads.flatMap(({ failed }) => failed),
        [],
      )
      const all = [...fromFirst, ...loads.flatMap(({ acked }) => acked)]
      checkRecords(await readAll(second), all)
      await until('the consumer that was there all the time has them, too', async () => {
        const read = await third.evaluate(
          () => new Set(/** @type {any} */ (globalThis).read.map(({ value }) => value)).size,
        )
        return read >= all.length
      })
    },
  )
}

test('no tab takes a peer for an older one if the lock of its version is gone first', async (t) => {
  const {
    tabs: [first, ...others],
  } = await openTabs(t, 3)
  // A browser releases the locks of a page one by one.
  for (const page of others)
    await page.evaluate(() => {
      const query = navigator.locks.query.bind(navigator.locks)
      navigator.locks.query = async () => ({
        held: (await query()).held.filter(({ name }) => !name.includes('/version/')),
      })
    })
  await first.close()
  const roles = async () => (await Promise.all(others.map(role))).sort().join()
  const hasChanged = async () => (await Promise.all(others.map(ownersSeen))).every((seen) => seen.length > 0)
  await until('one has joined the other', async () => (await hasChanged()) && (await roles()) === 'joined,owner')
  for (const page of others)
    assert.deepEqual(
      (await ownersSeen(page)).map(({ reason }) => reason),
      ['gone'],
    )
})

test(
  'a tab takes over from an owner at work, which joins; nothing acked is lost or doubled',
  { timeout: 240_000 },
  async (t) => {
    const {
      tabs: [first, second],
    } = await openTabs(t, 2)
    await createOrders(first)
    await startLoad(first, 'a')
    await startLoad(second, 'b')
    await moreAcked(first, 30)
    await second.evaluate(() => /** @type {any} */ (globalThis).cluster.takeOver())
    assert.equal(await role(second), 'owner')
    await until('the former owner has joined', async () => (await role(first)) === 'joined')
    await moreAcked(first, 30)
    await moreAcked(second, 30)
    assert.deepEqual(await ownersSeen(second), [{ type: 'ownerChanged', here: true, reason: 'handed over' }])
    assert.deepEqual(await ownersSeen(first), [{ type: 'ownerChanged', here: false, reason: 'handed over' }])
    const loads = [await endLoad(first), await endLoad(second)]
    assert.deepEqual(
      loads.flatMap(({ failed }) => failed),
      [],
    )
    checkRecords(
      await readAll(first),
      loads.flatMap(({ acked }) => acked),
    )
  },
)

test(
  'an owner whose page hangs is replaced, and its brokers, which are still at work, can write and ack nothing more',
  { timeout: 240_000 },
  async (t) => {
    const {
      browser,
      tabs: [first, second, third],
    } = await openTabs(t, 3)
    await createOrders(first)
    const send = (value) =>
      third.evaluate(async (value) => {
        const messages = [0, 1, 2].map((partition) => ({
          key: `${value}${partition}`,
          value: `${value}:${partition}`,
          partition,
        }))
        return /** @type {any} */ (globalThis).deaf.producer.send({ topic: 'orders', timeout: 5000, messages }).then(
          () => 'acked',
          ({ message }) => message,
        )
      }, value)
    await third.evaluate(async () => {
      const deaf = await (await import('/pages/tabs/tabs.js')).deafClient()
      await deaf.admin.fetchTopicOffsets('orders')
    })
    assert.equal(await send('before'), 'acked')
    // If this write came after the takeover, a broker would learn that it is fenced, and stop answering.
    await third.evaluate(async () => (await import('/pages/tabs/tabs.js')).checkpointed(1))
    await third.evaluate(() => /** @type {any} */ (globalThis).deaf.close())

    // Freezes only the page's own thread; its workers keep running.
    const devtools = await browser.context.newCDPSession(first)
    await devtools.send('Debugger.enable')
    await devtools.send('Debugger.pause')
    await second.evaluate(() => /** @type {any} */ (globalThis).cluster.takeOver())
    assert.equal(await role(second), 'owner')
    await until('the third tab has joined the new owner', async () => (await ownersSeen(third)).length > 0)
    assert.equal(await role(third), 'joined')
    const stillThere = await third.evaluate(() =>
      /** @type {any} */ (globalThis).deaf.admin.fetchTopicOffsets('orders'),
    )
    assert.deepEqual(
      stillThere.map(({ high }) => high),
      ['1', '1', '1'],
      'the old brokers answer what needs no storage',
    )
    assert.notEqual(await send('zombie'), 'acked')
    await third.evaluate(async () => {
      const messages = [0, 1, 2].map((partition) => ({
        key: `after${partition}`,
        value: `after:${partition}`,
        partition,
      }))
      await /** @type {any} */ (globalThis).cluster.kafka().producer().send({ topic: 'orders', messages })
    })

    await devtools.send('Debugger.resume')
    await devtools.send('Debugger.disable')
    await until('the page that hung has joined', async () => (await role(first)) === 'joined')
    assert.deepEqual(
      (await ownersSeen(first)).map(({ here }) => here),
      [false],
    )
    const values = (await readAll(first)).map(({ value }) => value).sort()
    assert.deepEqual(values, ['after:0', 'after:1', 'after:2', 'before:0', 'before:1', 'before:2'])
  },
)

test(
  'a frozen owner is replaced without anybody asking; when it wakes up under load nothing acked is lost or doubled',
  { timeout: 300_000, tags: ['ci'] },
  async (t) => {
    const {
      tabs: [first, second],
    } = await openTabs(t, 2)
    await createOrders(first)
    await startLoad(first, 'a')
    await startLoad(second, 'b')
    await moreAcked(first, 30)
    // Chromium never ends a transaction whose tab is frozen before its first request. So no broker writes at the moment
    // of freezing; obstacles.test.mjs has the case of a blocked broker.
    const before = [await endLoad(first), await endLoad(second)]
    const pid = await rendererOf(first)
    const begun = performance.now()
    process.kill(pid, 'SIGSTOP')
    try {
      await until('the second tab is the owner', async () => (await role(second)) === 'owner', { timeoutMs: 60_000 })
      await startLoad(second, 'c')
      await moreAcked(second, 50)
      t.diagnostic(`acks again ${Math.round(performance.now() - begun)} ms after the owner was frozen`)
    } finally {
      process.kill(pid, 'SIGCONT')
    }
    await until('the frozen tab has joined', async () => (await role(first)) === 'joined', { timeoutMs: 60_000 })
    await startLoad(first, 'd')
    await moreAcked(first, 30)
    await moreAcked(second, 30)
    const loads = [...before, await endLoad(first), await endLoad(second)]
    assert.deepEqual(
      loads.flatMap(({ failed }) => failed),
      [],
    )
    checkRecords(
      await readAll(second),
      loads.flatMap(({ acked }) => acked),
    )
  },
)

test('an owner whose page is busy keeps the cluster, because its brokers still answer', async (t) => {
  const { tabs } = await openTabs(t, 2)
  await tabs[0].evaluate(() => {
    const end = performance.now() + 3500
    while (performance.now() < end);
  })
  await createOrders(tabs[1])
  assert.deepEqual(await ownersSeen(tabs[1]), [])
})

test('a new tab takes over in opening, and leaving it gives the brokers back', { timeout: 180_000 }, async (t) => {
  const {
    site,
    browser,
    tabs: [first],
  } = await openTabs(t, 1)
  await createOrders(first)
  const second = await browser.open(`${site.url}/pages/blank.html`)
  assert.equal(await openIn(second, { takeOver: true }), 'owner')
  await until('the former owner has joined', async () => (await role(first)) === 'joined')
  await startLoad(first, 'a')
  await moreAcked(first, 20)
  await second.evaluate(() => /** @type {any} */ (globalThis).cluster.close())
  await until('the brokers are back', async () => (await role(first)) === 'owner')
  await moreAcked(first, 20)
  const { acked, failed } = await endLoad(first)
  assert.deepEqual(failed, [])
  checkRecords(await readAll(first), acked)
})

test(
  'a cluster that one tab destroys is closed in all of them: all that waits is rejected, and its data is gone',
  { timeout: 120_000, tags: ['ci'] },
  async (t) => {
    const {
      tabs: [first, second],
    } = await openTabs(t, 2)
    await createOrders(first)
    for (const page of [first, second])
      await page.evaluate(async () => (await import('/pages/cluster/closing.js')).beginWaiting())
    const endings = (page) => page.evaluate(() => /** @type {any} */ (globalThis).endings)
    assert.deepEqual([await endings(first), await endings(second)], [{}, {}], 'they wait')
    await second.evaluate(() => /** @type {any} */ (globalThis).cluster.destroy())
    const calls = ['send', 'run', 'for await'].flatMap((call) => [call, `${call} in a worker`])
    const expected = Object.fromEntries(calls.map((call) => [call, 'KafkaJSNonRetriableError']))
    for (const page of [first, second]) {
      // By themselves the calls would take more than a minute.
      await until('every call has ended', async () => Object.keys(await endings(page)).length === calls.length)
      assert.deepEqual(await endings(page), expected)
    }
    await until('both are closed', async () => (await role(first)) === 'closed' && (await role(second)) === 'closed')
    const left = await first.evaluate(async () => (await indexedDB.databases()).map(({ name }) => name))
    assert.deepEqual(left, [])
    const error = await first.evaluate(() =>
      /** @type {any} */ (globalThis).cluster.kill(1).catch(({ name, message }) => `${name} ${message}`),
    )
    assert.match(error, /KafkaJSNonRetriableError .*closed in this tab/)
  },
)

test('a page whose browser has no SharedWorker says why it can not join, or waits', { timeout: 120_000 }, async (t) => {
  const { site, browser, tabs } = await openTabs(t, 1)
  const second = await browser.open(`${site.url}/pages/blank.html`)
  const error = await second.evaluate(async () => {
    delete (/** @type {any} */ (globalThis).SharedWorker)
    const { open, here } = await import('/pages/tabs/tabs.js')
    const waits = [{ signal: AbortSignal.timeout(500) }, {}].map((options) => open({ wait: true, ...options }))
    here().waits = Promise.all(
      waits.map((wait) =>
        wait.then(
          ({ role }) => role,
          ({ name }) => name,
        ),
      ),
    )
    return open().then(
      () => null,
      ({ name, message }) => `${name}: ${message}`,
    )
  })
  assert.match(error, /TabmqClusterInUseError: .*no SharedWorker/)
  await tabs[0].close()
  assert.deepEqual(await second.evaluate('waits'), ['TimeoutError', 'owner'])
})

for (const owners of [3, 10])
  test(
    `four tabs lose no acked record while ${owners} owners are closed, crash or freeze`,
    { timeout: 900_000, tags: owners > 3 ? ['release'] : [] },
    async (t) => {
      const { site, browser, tabs } = await openTabs(t, 4)
      await createOrders(tabs[0])
      /** @type {string[][]} */ const loads = []
      for (let round = 0; round < owners; round++) {
        const how = ['closed', 'crashed', 'frozen'][round % 3]
        const at = (await Promise.all(tabs.map(role))).indexOf('owner')
        const [owner, others] = [tabs[at], tabs.toSpliced(at, 1)]
        const pid = how === 'closed' ? 0 : await rendererOf(owner)
        for (const [place, page] of tabs.entries()) await startLoad(page, `${round}-${place}-`)
        await Promise.all(tabs.map((page) => moreAcked(page, owners > 3 ? 500 : 150)))
        loads.push(await owner.evaluate('load.acked'))
        const begun = performance.now()
        const took = () => `${Math.round(performance.now() - begun)} ms`
        if (how === 'closed') await owner.close()
        else process.kill(pid, how === 'frozen' ? 'SIGSTOP' : 'SIGKILL')
        const isReplaced = async () => (await Promise.all(others.map(role))).includes('owner')
        await until('another tab is the owner', isReplaced, { timeoutMs: 60_000 }).finally(() => {
          // Only now, because a frozen tab may block the storage of a broker that was writing.
          if (how === 'frozen') process.kill(pid, 'SIGCONT')
        })
        const replaced = took()
        await Promise.all(others.map((page) => moreAcked(page, 10)))
        t.diagnostic(`${how}: a new owner after ${replaced}, acks in all tabs after ${took()}`)
        for (const { acked, failed } of await Promise.all((how === 'frozen' ? tabs : others).map(endLoad))) {
          assert.deepEqual(failed, [])
          loads.push(acked)
        }
        if (how === 'frozen') continue
        tabs[at] = await browser.open(`${site.url}/pages/blank.html`)
        assert.equal(await openIn(tabs[at]), 'joined')
      }
      const records = await readAll(tabs[0])
      t.diagnostic(`${records.length} records`)
      checkRecords(records, loads.flat())
    },
  )
