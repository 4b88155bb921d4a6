// `salvage` on IndexedDB, the page's button for it, and a restore whose tab is closed.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { RELEASES, inTab, startRelease, storedBy } from '../../support/storage/releases.mjs'
import { openChromium, until } from '../../support/browser.mjs'
import { recordsOf } from '../../support/storage/contents.mjs'
import { open } from '../../support/node.mjs'
import { openPage, picture, says, violations } from '../../support/page.mjs'
import { seeded } from '../../support/seeded.mjs'
import { numberFrom } from '../../support/variables.mjs'
import { flipped, isListed, recordsIn, valuesIn } from './tools.mjs'

const NAME = 'playground'

async function salvaged(page, name) {
  const { text, ...report } = await page.evaluate(async (name) => {
    const { file, ...report } = await (await import('/sdk/index.js')).salvage({ name })
    return { ...report, text: Array.from(file, (byte) => String.fromCharCode(byte)).join('') }
  }, name)
  return { report, file: Buffer.from(text, 'latin1') }
}

/** Replaces a row of the broker, or deletes it. */
const put = (page, store, key, bytes) =>
  page.evaluate(
    async ({ name, store, key, text }) => {
      const request = indexedDB.open(name)
      await new Promise((resolve) => (request.onsuccess = resolve))
      const rows = request.result.transaction(store, 'readwrite').objectStore(store)
      if (text === undefined) rows.delete(key)
      else
        rows.put(
          Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0)),
          key,
        )
      await new Promise((resolve) => (rows.transaction.oncomplete = resolve))
      request.result.close()
    },
    { name: `tabmq/${NAME}/1`, store, key, text: bytes?.toString('base64') },
  )

const openIn = (page, name) => inTab(page, 'shop', 'open', { name, profile: 'lab' })

test('in a browser', { timeout: 600_000 }, async (t) => {
  const site = await startRelease(t)
  const browser = await openChromium(t)
  const page = await browser.open(site.blank)
  const cluster = await open(t, { brokers: 1, config: {} })

  await openIn(page, NAME)
  await page.evaluate(async () => {
    const kafka = globalThis.cluster.kafka()
    await kafka.admin().createTopics({ topics: [{ topic: 'orders', numPartitions: 6 }] })
    const producer = kafka.producer()
    const send = (value, ...partitions) =>
      producer.send({
        topic: 'orders',
        messages: partitions.map((partition) => ({ partition, value: `${partition} ${value}` })),
      })
    await send('in pieces'.padEnd(70_000), 0)
    for (let n = 0; n < 3; n++) await send(`wide ${n}`.padEnd(2000), 0, 1, 2, 3, 4, 5)
    for (let n = 0; n < 12; n++) await send(`small ${n}`, 1)
  })
  await assert.rejects(salvaged(page, NAME), /is open/)
  await page.evaluate(() => globalThis.cluster.close())
  const stored = await inTab(page, 'dump', 'dump')
  const whole = await salvaged(page, NAME)

  await t.test('a damaged row of any kind costs only its own records', async () => {
    assert.deepEqual(whole.report, { complete: true, topics: 1, records: 31, groups: 0, missing: [], warnings: [] })
    const all = recordsIn(whole.file)
    const random = seeded(1)
    const kinds = new Set()
    const rounds = numberFrom('TABMQ_DAMAGE_ROUNDS', 0)
    for (const [store, rows] of Object.entries(stored[1].stores))
      for (const [key, value] of rows.filter(([, value]) => value?.base64)) {
        const bytes = Buffer.from(value.base64, 'base64')
        const kind = [store, key.length, bytes[0] === 0xff, bytes.includes('wide'), bytes.includes('orders')].join()
        if (kinds.has(kind) && !rounds) continue
        kinds.add(kind)
        const flips = Array.from({ length: rounds + 3 }, (_, n) =>
          random(Math.min(bytes.length, n % 2 ? Infinity : 200)),
        )
        for (const damaged of [
          undefined,
          bytes.subarray(0, random(bytes.length)),
          ...flips.map((at) => flipped(bytes, at, random(8))),
        ]) {
          await put(page, store, key, damaged)
          const { file, report } = await salvaged(page, NAME)
          const saved = valuesIn(file)
          const what = JSON.stringify([store, key, damaged?.length, report])
          const lost = all.filter(({ value }) => !saved.includes(value))
          assert.equal(saved.length + lost.length, all.length, what)
          if (damaged?.length === bytes.length) assert.ok(lost.length <= 1, what)
          for (const record of lost) {
            assert.ok(key.length === 4 || bytes.includes(String(record.value)), what)
            // A deleted last row leaves no trace.
            if (damaged?.length) assert.ok(isListed(record, report.missing) || report.warnings.length > 0, what)
          }
        }
        await put(page, store, key, bytes)
      }
    assert.match([...kinds].join(' '), /chunks,4.* (journal,2|meta,3).* segments,2/)
  })

  await t.test('the error points to salvage, and the page saves the file in both languages', async () => {
    const damaged = structuredClone(stored)
    damaged[0].stores.meta = [['cluster', { base64: btoa('{') }]]
    damaged[1].stores.chunks = damaged[1].stores.chunks.filter(([key]) => key[2] !== 1)
    await inTab(page, 'dump', 'load', damaged)
    await assert.rejects(openIn(page, NAME), /call salvage\(\{ name: 'playground' \}\)/)
    for (const [lang, words] of Object.entries({
      en: /orders, partition 0: offsets 0 to 0/,
      ko: /오프셋 0부터 0까지/,
    })) {
      const shown = await openPage(browser, site, { query: `demo=off&lang=${lang}` })
      const [download] = await Promise.all([shown.waitForEvent('download'), shown.click('[data-do=salvage]')])
      await says(shown, '.failure .report', words)
      if (lang === 'en') assert.deepEqual(await violations(shown), [])
      await picture(shown, `salvage-${lang}.png`)
      assert.equal((await cluster.restore(await readFile(await download.path()))).records, 30)
      await Promise.all([shown.close(), cluster.reset()])
    }
  })

  for (const commit of RELEASES)
    await t.test(`the databases of ${commit} are saved whole without their catalog, and stay as they are`, async () => {
      const { contents, databases } = await storedBy(commit)
      await inTab(page, 'dump', 'load', databases.slice(1))
      const before = await inTab(page, 'dump', 'dump')
      const { file, report } = await salvaged(page, 'shop')
      assert.deepEqual([report.missing, report.warnings], [[], []])
      assert.equal(report.groups >= Object.keys(contents.groups).length, true)
      assert.deepEqual(await inTab(page, 'dump', 'dump'), before)
      await cluster.restore(file)
      for (const [topic, { records }] of Object.entries(contents.topics)) {
        const found = (await recordsOf(cluster, topic)).flat().filter(({ key }) => key !== 'end')
        assert.deepEqual(
          found.map(({ key, value }) => [key, value]),
          records.map((record) => record.slice(2, 4)),
          topic,
        )
      }
      await cluster.reset()
    })

  await t.test('a restore whose tab is closed is undone by the next start, or by a tab that stays', async () => {
    await cluster
      .kafka()
      .admin()
      .createTopics({ topics: ['a', 'b', 'c'].map((topic) => ({ topic })) })
    const file = [...(await cluster.snapshot())]
    const topics = () => page.evaluate(() => globalThis.cluster.kafka().admin().listTopics())
    async function interrupt() {
      const tab = await browser.open(site.blank)
      await openIn(tab, 'target')
      await tab.evaluate((file) => {
        const cluster = globalThis.cluster
        return new Promise((resolve) => {
          // From the second topic on, the restore's connections get no answer.
          const stall = () => resolve(void (cluster.connect = () => new MessageChannel().port1))
          const onProgress = ({ phase, topic }) => phase === 'writing' && topic === 'b' && stall()
          cluster.restore(Uint8Array.from(file), { onProgress }).catch(() => {})
        })
      }, file)
      return tab
    }
    await (await interrupt()).close()
    await openIn(page, 'target')
    assert.deepEqual(await topics(), [])
    const tab = await interrupt()
    assert.deepEqual((await topics()).sort(), ['__tabmq_restore', 'a'])
    await tab.close()
    await until('the part is removed', async () => (await topics()).length === 0)
    await page.evaluate((file) => globalThis.cluster.restore(Uint8Array.from(file)), file)
    await page.reload()
    await openIn(page, 'target')
    assert.deepEqual((await topics()).sort(), ['a', 'b', 'c'])
  })
})
