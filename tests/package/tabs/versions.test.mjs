// This build beside a copy that has another version. tests/releases/builds.test.mjs tries the last release itself.
import assert from 'node:assert/strict'
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { test } from 'node:test'
import { PACKAGE_VERSION } from '../../../www/sdk/base/versions.js'
import { fromRoot, openChromium, startSite } from '../../support/browser.mjs'
import { scratch } from '../../support/folders.mjs'
import { samplesOf } from '../../support/markdown.mjs'

const NEXT = '99.0.0'
const LIMIT = { timeout: 120_000 }

/** Serves this build at /sdk/ and the copy at /next/. Returns a function that opens a tab. */
async function tabsOf(t) {
  const folder = scratch(t)
  for (const name of ['index.js', 'worker.js', 'jobs.js', 'amqp.js']) {
    const text = readFileSync(fromRoot(`dist/sdk/${name}`), 'utf8')
    writeFileSync(join(folder, name), text.replaceAll(`"${PACKAGE_VERSION}"`, `"${NEXT}"`))
  }
  const sample = samplesOf('docs/browser/tabs.md').find((code) => code.includes('takeOver: true'))
  writeFileSync(join(folder, 'sample.js'), `${sample.replace("'tabmq'", "'./index.js'")}export { cluster }`)

  const site = await startSite(t, { '/next/': [folder, fromRoot('dist/sdk')] })
  const browser = await openChromium(t)
  return () => browser.open(`${site.url}/pages/blank.html`)
}

test("tabs of two versions refuse each other, and the manual's sample takes over", LIMIT, async (t) => {
  const openTab = await tabsOf(t)
  const old = await openTab()
  const next = await openTab()
  await old.evaluate(async () => {
    const { createCluster } = await import(String('/sdk/index.js'))
    const cluster = await createCluster({ name: 'shop', topics: ['orders'] })
    await cluster
      .kafka()
      .producer()
      .send({ topic: 'orders', messages: [{ value: 'two apples' }] })
    Object.assign(globalThis, { cluster })
  })

  const joining = next.evaluate(async () => (await import(String('/next/index.js'))).createCluster({ name: 'shop' }))
  await assert.rejects(joining, RegExp(`\\(${PACKAGE_VERSION}, not ${NEXT}\\): reload .*takeOver: true`))

  const record = await next.evaluate(async () => {
    const { cluster } = await import(String('/next/sample.js'))
    for await (const { message } of cluster.kafka().consumer({ topic: 'orders', from: 'earliest' }))
      return message.value.text()
  })
  assert.equal(record, 'two apples')

  await old.waitForFunction(() => globalThis.cluster.closed.aborted)
  const reason = await old.evaluate(() => globalThis.cluster.closed.reason.message)
  assert.match(reason, RegExp(`\\(${NEXT}, not ${PACKAGE_VERSION}\\): reload`))
})

test('a jobs.js of another version refuses the queues', LIMIT, async (t) => {
  const page = await (await tabsOf(t))()
  const opening = page.evaluate(async () => {
    const [{ createCluster }, { openQueues }, { openJobs }] = await Promise.all(
      ['/sdk/index.js', '/sdk/amqp.js', '/next/jobs.js'].map((path) => import(path)),
    )
    await openJobs(await openQueues(await createCluster({ brokers: 1, storage: 'memory' })), 'uploads')
  })
  await assert.rejects(opening, /jobs\.js has another version of tabmq/)
})
