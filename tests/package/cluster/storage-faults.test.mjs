// What a browser does to its storage: it loses files, does not answer, or clears the site's data.
import assert from 'node:assert/strict'
import fs from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { openChromium, openWholeChromium, startSite, temporaryProfile, until } from '../../support/browser.mjs'
import { openPage, says } from '../../support/page.mjs'

const LONG = { timeout: 240_000 }

/**
 * A tab with storage-faults.js as `tools`.
 * @param {Awaited<ReturnType<typeof openChromium>>} browser
 * @param {{ url: string }} site
 */
async function tab(browser, site) {
  const page = await browser.open(`${site.url}/pages/blank.html`)
  await page.evaluate(async (url) => void (globalThis.tools = await import(url)), '/pages/cluster/storage-faults.js')
  return page
}

/**
 * The files in which Chromium keeps the large value with this name.
 * @param {string} profile
 * @param {string} name
 */
function filesOf(profile, name) {
  const entries = fs.readdirSync(join(profile, 'Default/IndexedDB'), { recursive: true, withFileTypes: true })
  const files = entries.filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name))
  return files.filter((file) => file.includes('.blob') && fs.readFileSync(file).includes(`<${name}>`))
}

/**
 * Returns a function that puts the file back.
 * @param {string} file
 * @param {(file: string) => void} damage
 */
function damaged(file, damage) {
  const bytes = fs.readFileSync(file)
  const { atimeMs, mtimeMs } = fs.statSync(file)
  damage(file)
  return () => {
    fs.writeFileSync(file, bytes)
    fs.utimesSync(file, atimeMs / 1000, mtimeMs / 1000)
  }
}

/**
 * A closed cluster with 12 large records and 3 large jobs.
 * @param {import('node:test').TestContext} t
 * @param {number} brokers
 */
async function stored(t, brokers) {
  const site = await startSite(t)
  const profile = await temporaryProfile(t)
  let browser
  const restart = async () => {
    browser = await openChromium(t, { profile, engine: 'LevelDB' })
    return tab(browser, site)
  }
  const page = await restart()
  await page.evaluate(
    async ([brokers, url]) => {
      const tools = globalThis.tools
      await tools.open({ brokers, topics: [`t:1:${brokers}`] })
      for (let at = 0; at < 12; at++) await tools.send(tools.large(`record ${at}`))
      const jobs = brokers === 1 && (await (await import(String(url))).openJobs(tools.cluster, 'work'))
      for (let at = 0; jobs && at < 3; at++) await jobs.add({ at, bytes: tools.large(`job ${at}`) })
      await tools.cluster.close()
    },
    [brokers, '/sdk/jobs.js'],
  )
  await browser.close()
  return { profile, restart, close: () => browser.close() }
}

const upTo = (/** @type {number} */ length) => Array.from({ length }, (_, at) => at)

test(
  'the records of lost and short files are reported holes, which consumers, jobs and backups pass',
  { ...LONG, tags: ['ci'] },
  async (t) => {
    const { profile, restart, close } = await stored(t, 1)
    const fileOf = (name) => filesOf(profile, name)[0]
    const undo = [
      damaged(fileOf('record 2'), fs.rmSync),
      damaged(fileOf('record 5'), (file) => fs.truncateSync(file, 1000)),
      damaged(fileOf('record 11'), fs.rmSync),
    ]
    fs.rmSync(fileOf('job 1'))
    const first = await restart()
    const warnings = []
    first.on('console', (line) => warnings.push(line.text()))
    const found = await first.evaluate(async (url) => {
      const tools = globalThis.tools
      const ran = []
      await tools.open()
      const offsets = await tools.offsetsUpToNew()
      const jobs = await (await import(url)).openJobs(tools.cluster, 'work')
      jobs.work(({ data }) => void ran.push(data.at))
      await tools.until('two jobs have run', () => ran.length === 2)
      const backup = await tools.cluster.snapshot()
      const losses = tools.cluster.losses()
      await tools.cluster.close()
      await tools.open({ name: 'copy', storage: 'memory' })
      await tools.cluster.restore(backup)
      return { offsets, ran, losses, restored: (await tools.offsetsUpToNew()).length }
    }, '/sdk/jobs.js')
    assert.deepEqual(found.offsets, [0, 1, 3, 4, 6, 7, 8, 9, 10, 12])
    assert.deepEqual([found.ran, found.restored], [[0, 2], 11])
    const lost = found.losses.filter(({ topic }) => topic === 't').map(({ from, to }) => `${from}-${to}`)
    assert.deepEqual(lost.sort(), ['11-12', '2-3', '5-6'])
    assert.match(warnings.join('\n'), /__queues.* are damaged or missing. Messages stored there are lost/)

    await close()
    for (const putBack of undo) putBack()
    const page = await restart()
    const offsets = await page.evaluate(() => globalThis.tools.open().then(globalThis.tools.offsetsUpToNew))
    assert.deepEqual(offsets, upTo(14), 'the rows were kept')
  },
)

test('a last file that comes back hides no newer records', LONG, async (t) => {
  const { profile, restart, close } = await stored(t, 1)
  await (
    await restart()
  ).evaluate(async () => {
    const tools = globalThis.tools
    await tools.open()
    const messages = ['a', 'b', 'c'].map((name) => ({ value: tools.large(name + ' of three') }))
    await tools.cluster.kafka().producer().send({ topic: 't', messages })
    await tools.cluster.close()
    // As after a crash, the high watermark is unknown.
    await tools.enlarge('meta', () => ['replication-offset-checkpoint'])
  })
  await close()
  const putBack = damaged(filesOf(profile, 'a of three')[0], fs.rmSync)
  const offsetsAfterRestart = async () => {
    const page = await restart()
    const offsets = await page.evaluate(() => globalThis.tools.open().then(globalThis.tools.offsetsUpToNew))
    await close()
    return offsets.slice(11)
  }
  assert.deepEqual(await offsetsAfterRestart(), [11, 13])
  putBack()
  assert.deepEqual(await offsetsAfterRestart(), [11, 13, 14])
})

test('replicas repair the records of lost files', LONG, async (t) => {
  const { profile, restart } = await stored(t, 3)
  for (const broker of upTo(3)) fs.rmSync(filesOf(profile, `record ${3 + 4 * broker}`).sort()[broker])
  const found = await (
    await restart()
  ).evaluate(async () => {
    const tools = globalThis.tools
    await tools.open()
    return [await tools.offsetsUpToNew(), tools.cluster.losses()]
  })
  assert.deepEqual(found, [upTo(13), []])
})

test(
  'a cluster opens without the files of a write-ahead log entry, a segment row and its small values, and deletes no entry on a guess',
  LONG,
  async (t) => {
    const { profile, restart, close } = await stored(t, 1)
    await (
      await restart()
    ).evaluate(async () => {
      const tools = globalThis.tools
      await tools.open({ topics: ['wide:40'] })
      const producer = tools.cluster.kafka().producer({ linger: 500 })
      const toEach = (value) => Array.from({ length: 40 }, (_, partition) => ({ partition, value: value() }))
      await producer.send({ topic: 'wide', messages: toEach(() => tools.large('entry', 7000)) })
      await producer.send({ topic: 'wide', messages: toEach(() => 'next') })
      await tools.cluster.close()
      // Earlier releases stored the first send in one entry.
      await tools.enlarge('journal', (keys) => keys.slice(0, 1))
      await tools.enlarge('meta', () => ['quorum-state', 'replication-offset-checkpoint'])
      // All but those of the metadata.
      await tools.enlarge('segments', (keys) => keys.filter(([log]) => !/^(0{8}|A{8})/.test(log)))
    })
    await close()
    assert.deepEqual(filesOf(profile, 'entry'), [], 'a large commit needs no file')
    const putBack = damaged(filesOf(profile, 'journal')[0], (file) => fs.truncateSync(file, 1000))
    await assert.rejects(
      (await restart()).evaluate(() => globalThis.tools.open()),
      /storage can't be read.*salvage/,
    )
    await close()
    putBack()

    const files = [filesOf(profile, 'journal'), filesOf(profile, 'meta'), filesOf(profile, 'segments')]
    assert.deepEqual(
      files.map(({ length }) => length > 0),
      [true, true, true],
    )
    for (const file of files.flat()) fs.rmSync(file)
    const found = await (
      await restart()
    ).evaluate(async () => {
      const tools = globalThis.tools
      await tools.open()
      const offsets = await tools.offsetsUpToNew()
      const lost = tools.cluster.losses().map(({ topic, from, to }) => `${topic} ${from}-${to}`)
      return { offsets, lost: [...new Set(lost)], codes: tools.events.map(({ coded }) => coded?.code) }
    })
    assert.deepEqual([found.offsets, found.lost], [upTo(13), ['wide 0-1']])
    for (const code of ['journalEntry', 'segmentRow']) assert.ok(found.codes.includes(code), code)
  },
)

test('the console says that the browser has deleted corrupt databases', LONG, async (t) => {
  const { profile, restart } = await stored(t, 1)
  const folder = join(profile, 'Default/IndexedDB')
  for (const name of fs.readdirSync(folder, { recursive: true }).map(String))
    if (name.includes('MANIFEST')) fs.writeFileSync(join(folder, name), 'corrupt')
  const page = await restart()
  const warned = page.waitForEvent('console', (line) =>
    /corrupt databases, so cluster 'test' is empty/.test(line.text()),
  )
  await Promise.all([warned, page.evaluate(() => globalThis.tools.open())])
})

test('a file that is unreadable for a while is no damage', LONG, async (t) => {
  const { profile, restart } = await stored(t, 1)
  const putBack = damaged(filesOf(profile, 'record 2')[0], (file) => fs.truncateSync(file, 0))
  const page = await restart()
  await page.evaluate(async () => {
    const tools = globalThis.tools
    await tools.open()
    globalThis.offsets = await tools.consume()
    await tools.until('a read has failed', () =>
      /large IndexedDB value/.test(tools.cluster.brokers()[0].storageProblem),
    )
  })
  putBack()
  await until('the consumer is at the end', () => page.evaluate(() => globalThis.offsets.includes(11)))
  assert.deepEqual(await page.evaluate(() => [globalThis.offsets, globalThis.tools.cluster.losses()]), [upTo(12), []])
})

test('nothing is damage while the browser can read no value at all', LONG, async (t) => {
  const page = await tab(await openChromium(t), await startSite(t))
  const found = await page.evaluate(async () => {
    const tools = globalThis.tools
    await tools.openFaulty()
    for (let at = 0; at < 12; at++) await tools.send(tools.large('record'))
    await tools.cluster.kill(1)
    await tools.cluster.start(1)
    await tools.setFault('values fail')
    const offsets = await tools.consume()
    await tools.until('the broker has waited long enough for damage', () => tools.heard.includes('probes'))
    await tools.setFault('none')
    await tools.until('the consumer is at the end', () => offsets.includes(11))
    return [offsets, tools.cluster.losses()]
  })
  assert.deepEqual(found, [upTo(12), []])
})

test("the reserve keeps its files' handles, and writes go on while its files do not open", LONG, async (t) => {
  const page = await tab(await openChromium(t, { args: ['--js-flags=--expose-gc'] }), await startSite(t))
  const found = await page.evaluate(async () => {
    const tools = globalThis.tools
    const value = tools.large('record', 1_000_000)
    await tools.openFaulty()
    const heardOf = async (fault) => {
      await tools.setFault(fault)
      // More than a broker writes without a look at the reserve.
      for (let at = 0; at < 30; at++) await tools.send(value)
      return [...new Set(tools.heard)]
    }
    const heard = [await heardOf('garbage is collected'), await heardOf('files hang')]
    return [...heard, tools.events.some(({ type }) => type === 'storageFull')]
  })
  assert.deepEqual(found, [['set', 'kept'], ['set', 'hangs'], false])
})

test('an app that empties its private file system meanwhile is not told of a full quota', LONG, async (t) => {
  const page = await tab(await openChromium(t), await startSite(t))
  const types = await page.evaluate(async () => {
    const tools = globalThis.tools
    const root = Object(await navigator.storage.getDirectory())
    await tools.open({ topics: ['t'] })
    const producer = tools.cluster.kafka().producer()
    const messages = [{ value: tools.large('record', 1_000_000) }]
    for (const empty of [() => root.removeEntry('tabmq-reserve', { recursive: true }), () => root.remove()]) {
      const timer = setInterval(() => empty().catch(() => {}), 5)
      for (let at = 0; at < 40; at++) await producer.send({ topic: 't', messages })
      clearInterval(timer)
    }
    return tools.events.map(({ type }) => type).filter((type) => type.startsWith('storage'))
  })
  assert.deepEqual(types, [])
})

test('a new cluster that starts too slowly does not advise a salvage', LONG, async (t) => {
  const page = await tab(await openChromium(t), await startSite(t))
  const open = async () => {
    const script = `import '${location.origin}/sdk/worker.js'; indexedDB.open = () => ({})`
    const workerUrl = URL.createObjectURL(new Blob([script], { type: 'text/javascript' }))
    return globalThis.tools.open({ workerUrl }).catch((error) => error.message)
  }
  assert.match(await page.evaluate(open), /its storage did not answer within 20 s(?!.*salvage)/)
})

test('a page is told that the settings block its cookies', LONG, async (t) => {
  const profile = await temporaryProfile(t)
  fs.mkdirSync(join(profile, 'Default'), { recursive: true })
  const settings = { profile: { default_content_setting_values: { cookies: 2 } } }
  fs.writeFileSync(join(profile, 'Default/Preferences'), JSON.stringify(settings))
  const page = await tab(await openWholeChromium(t, { profile }), await startSite(t))
  await assert.rejects(
    page.evaluate(() => globalThis.tools.open()),
    /settings block this site's cookies and data: allow them/,
  )
})

test('a call that does not end is named by the broker, an event, the page and the clients', LONG, async (t) => {
  const site = await startSite(t)
  const browser = await openChromium(t)
  const page = await tab(browser, site)
  await page.evaluate(() => globalThis.tools.open({ topics: ['t'] }).then(() => globalThis.tools.send('first')))
  const playground = await openPage(browser, site, { query: 'demo=off&lang=en&name=test' })
  const found = await page.evaluate(async () => {
    const tools = globalThis.tools
    globalThis.release = await tools.holdDatabase('tabmq/test/1')
    globalThis.waiting = tools.send('waits')
    const problem = await tools.until('the problem is known', () => tools.cluster.brokers()[0].storageProblem)
    const admin = (await tools.lent()).kafka().admin({ timeout: 1000 })
    const calls = [tools.send('late', { deliveryTimeout: 1000 }), admin.createTopics({ topics: [{ topic: 'u' }] })]
    const errors = await Promise.all(calls.map((call) => call.catch((error) => error.message)))
    return {
      problem,
      errors,
      reasons: tools.events.flatMap((event) => (event.type === 'storageFailed' ? event.reason : [])),
    }
  })
  const call = 'a call has been pending for more than 5 s (IndexedDB write)'
  assert.deepEqual([found.problem, found.reasons], [`Its storage does not answer: ${call}`, [call]])
  assert.ok(found.errors[0].endsWith(`Broker 1: ${found.problem}. The records may still be stored.`), found.errors[0])
  assert.ok(found.errors[1].includes(found.problem), found.errors[1])
  await says(playground, '[data-stalled]', /Storage doesn't answer[^]*Broker 1: .*IndexedDB write/)

  await page.evaluate(() => (globalThis.release(), globalThis.waiting))
  await until('the problem is over', () => page.evaluate(() => !globalThis.tools.cluster.brokers()[0].storageProblem))
  await playground.waitForSelector('[data-stalled]', { state: 'detached' })
})

test(
  "when the site's data is cleared, both tabs are told and closed, and a new tab opens an empty cluster",
  { ...LONG, tags: ['ci'] },
  async (t) => {
    const site = await startSite(t)
    const browser = await openChromium(t, { engine: 'LevelDB' })
    const opened = async (page) => (await page.evaluate(() => globalThis.tools.open({ topics: ['t'] })), page)
    const reasonOf = (page) =>
      until('it closes', () => page.evaluate(() => globalThis.tools.cluster.closed.reason?.name))
    const tabs = [await opened(await tab(browser, site)), await opened(await tab(browser, site))]
    await tabs[1].evaluate(async (url) => {
      await globalThis.tools.send('old')
      globalThis.jobs = await (await import(url)).openJobs(globalThis.tools.cluster, 'work')
    }, '/sdk/jobs.js')
    const devtools = await browser.context.newCDPSession(tabs[0])
    await devtools.send('Storage.clearDataForOrigin', { origin: site.url, storageTypes: 'all' })
    const fresh = await opened(await tab(browser, site))
    for (const page of tabs) {
      assert.equal(await reasonOf(page), 'TabmqStorageDeletedError')
      const types = await page.evaluate(() => globalThis.tools.events.map(({ type }) => type))
      assert.deepEqual(
        types.filter((type) => /storageDeleted|ownerChanged/.test(type)),
        ['storageDeleted'],
      )
    }
    const [reason, ofJobs] = await tabs[1].evaluate(async () => {
      const refusal = await globalThis.jobs.add('late').catch((error) => error)
      return [globalThis.tools.cluster.closed.reason, refusal].map(({ message }) => message)
    })
    assert.ok(ofJobs.endsWith(reason), ofJobs)
    assert.deepEqual(await fresh.evaluate(() => globalThis.tools.offsetsUpToNew()), [0])

    // Without a reload, an old tab does not see the locks of the new one.
    await opened(tabs[0])
    assert.equal(await reasonOf(fresh), 'TabmqClusterInUseError')
    assert.deepEqual(await tabs[0].evaluate(() => globalThis.tools.offsetsUpToNew()), [0, 1])
  },
)

test('a broker does not write to a database that has replaced its own', LONG, async (t) => {
  const page = await tab(await openChromium(t), await startSite(t))
  const failure = await page.evaluate(async () => {
    const tools = globalThis.tools
    await tools.open({ topics: ['t'] })
    await tools.send('old')
    const { name, version } = (await indexedDB.databases()).find(({ name }) => name === 'tabmq/test/1')
    indexedDB.deleteDatabase(name)
    const request = indexedDB.open(name, version)
    request.onupgradeneeded = () => {
      for (const store of ['meta', 'segments', 'chunks', 'journal']) request.result.createObjectStore(store)
    }
    await new Promise((resolve) => (request.onsuccess = resolve))
    request.result.close()
    return tools.send('new').catch((error) => error.message)
  })
  assert.match(failure, /has deleted the data of cluster/)
})
