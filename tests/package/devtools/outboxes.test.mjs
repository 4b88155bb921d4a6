// What the devtools show of the outboxes that another tab has open, and what their buttons do.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { CSP, openApp, openSite } from '../../support/apps/devtools.mjs'
import { becomes } from '../../support/page.mjs'

const MARKUP = '<img src=x onerror=alert(1)>'

/** Runs in a page. Two notes conflict, and the third finds the server down. */
async function openOutboxes({ cluster }, markup) {
  const server = { isDown: true, got: [] }
  const notes = cluster.kafka().table({ topic: 'notes', decode: 'json' })
  const down = () => new Response('Back soon', { status: 503, headers: { 'retry-after': '600' } })
  const rows = ['7', '8'].map((key) => ({ topic: 'notes', key, value: { title: 'Jam', version: 2 } }))
  const outbox = await cluster.upstream({
    topics: ['folders', 'notes'],
    logLevel: 0,
    pull: (cursor) => ({ rows: cursor ? [] : rows, cursor: 1 }),
    send([{ key }]) {
      if (!server.isDown) return server.got.push(key.text()) > 0
      return ['7', '8'].includes(key.text()) ? Response.json({ error: markup }, { status: 412 }) : down()
    },
  })
  await notes.put('7', { title: markup })
  await notes.put('8', { title: 'Tea '.repeat(100_000) })
  await Promise.all(Array.from({ length: 30 }, (_, n) => notes.put(`new-${n}`, { title: `Note ${n}` })))

  await cluster.upstream({ topic: 'invoices', logLevel: 0, send: down })
  return { server, notes, outbox }
}

test('the devtools open with the failed and waiting changes, and retry and cancel them', async (t) => {
  const { browser, page, frame } = await openSite(t, `${CSP}; require-trusted-types-for 'script'; trusted-types tabmq`)
  const app = await openApp(page, 'indexeddb')
  const otherTab = await browser.open(page.url())
  const other = await (await openApp(otherTab, 'indexeddb')).evaluateHandle(openOutboxes, MARKUP)
  await page.bringToFront()
  await app.evaluate(({ cluster, mountDevtools }) => void mountDevtools(cluster))
  const tables = frame.locator('[data-outbox="folders,notes"]')
  const shows = (panel, selector, hasText) => panel.locator(selector, { hasText }).first().waitFor()
  const failure = (key) => tables.locator('[data-list=failed] li', { hasText: `notes / ${key}` })

  await shows(tables, '.inline', /2 failed\s+30 waiting/)
  await shows(tables, '[data-note=error]', 'The server answered 503')
  await shows(tables, 'dl', 'Back soon')
  await shows(tables, '.note', 'The server has asked to wait until')
  await shows(failure(7), 'p', `The server answered 412: ${MARKUP}`)
  await shows(failure(7), 'dl', /This device\s*{"title":"<img.*Server\s*{"title":"Jam","version":2}/s)
  await shows(failure(8), 'dd', /400 kB.*Tea/s)
  await shows(tables, '[data-list=waiting]', /notes \/ new-0\s+1 try\s+{"title":"Note 0"}.*and 20 more/s)
  await shows(frame.locator('[data-outbox=invoices]'), '[data-list=waiting] li', /\(no key\).*apples/s)
  assert.equal(await tables.locator('img').count(), 0)

  await failure(8).getByRole('button', { name: 'Cancel' }).click()
  await frame.getByRole('button', { name: 'Discard' }).click()
  await becomes(() => other.evaluate(({ notes }) => notes.get('8').title.slice(0, 9)), 'Jam')
  await other.evaluate(({ server }) => (server.isDown = false))
  await tables.getByRole('button', { name: 'Try now' }).click()
  await becomes(() => other.evaluate(({ server }) => server.got.length), 30)
  await failure(7).getByRole('button', { name: 'Retry' }).click()
  await shows(tables, '.tag', 'nothing to send')
  assert.equal(await other.evaluate(({ server }) => server.got.at(-1)), '7')

  await other.evaluate(({ outbox }) => outbox.stop())
  await tables.waitFor({ state: 'detached' })
  await app.evaluate(({ cluster }) =>
    cluster.upstream({ topic: 'invoices', logLevel: 0, send: () => undefined }).then((one) => one.tryNow()),
  )
  await otherTab.close()
  await shows(frame.locator('[data-outbox=invoices]'), '[data-note=error]', 'The outbox has stopped')
})
