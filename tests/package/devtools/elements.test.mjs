// The custom elements in a site without a bundler.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFile } from 'node:fs/promises'
import { createServer } from 'node:http'
import { test } from 'node:test'
import { defer, fromRoot } from '../../support/browser.mjs'
import { becomes, says } from '../../support/page.mjs'
import { CSP, openApp, openSite } from '../../support/apps/devtools.mjs'

/**
 * @param {import('playwright-core').Page} page
 * @param {string} html
 */
const show = (page, html) =>
  page.evaluate(async (html) => {
    await import('/sdk/elements.js')
    document.body.innerHTML = html
  }, html)

for (const src of ['', 'src="/sdk/ui/index.html"'])
  test(`<tabmq-lab ${src}> plays under a strict CSP, and adds nothing to the history`, async (t) => {
    const { page, frame } = await openSite(t, CSP)
    const entries = await page.evaluate(() => history.length)
    await show(page, `<tabmq-lab lesson="acks-1" ${src}></tabmq-lab>`)
    await frame.locator('[name=prediction]').first().check()
    await frame.locator('[data-do=next]').click()
    await frame.locator('.lesson-prediction').waitFor()
    await frame.locator('.lesson-all').first().click()
    await frame.locator('.course-link').first().waitFor()
    await page.locator('tabmq-lab').evaluate((element) => element.removeAttribute('lesson'))
    await frame.locator('tabmq-lab tabmq-bench').waitFor()
    assert.equal(await page.evaluate(() => history.length), entries)
  })

test("an element shows the app's cluster, given as a property or by name", async (t) => {
  const { page, frame } = await openSite(t)
  const app = await openApp(page, 'indexeddb')
  await app.evaluate(async ({ cluster }) => {
    document.body.innerHTML = '<tabmq-cluster view="topics"></tabmq-cluster>'
    document.querySelector('tabmq-cluster').cluster = cluster
    await import('/sdk/elements.js')
  })
  await frame.getByRole('link', { name: 'invoices' }).first().waitFor()
  await show(page, '<tabmq-cluster view="topics" src="/sdk/ui/index.html?name=shop"></tabmq-cluster>')
  await frame.getByRole('link', { name: 'invoices' }).first().waitFor()
  assert.deepEqual(await app.evaluate(({ admin }) => admin.listTopics()), ['invoices'])

  await show(page, '<tabmq-cluster cluster="shop"></tabmq-cluster>')
  await says(page, '[role=alert]', /cluster is a property/)
  await app.evaluate(({ cluster }) => void (document.querySelector('tabmq-cluster').cluster = cluster))
  await frame.locator('.pic-cell').waitFor()
  await app.evaluate(({ cluster }) => cluster.close())
  await says(page, '[role=alert]', /cluster is closed/)
})

test("an element runs the user's code, and its own cluster ends with it", async (t) => {
  const { page, frame } = await openSite(t)
  await show(page, '<tabmq-cluster view="code"></tabmq-cluster>')
  await frame
    .locator('.cm-content')
    .fill("import amqp from 'amqplib'\nawait amqp.connect('amqp://localhost')\nthrow new Error('answer ' + 6 * 7)")
  await frame.locator('[data-do=run]').click()
  await frame.getByText('answer 42').first().waitFor()
  await frame.locator('.cm-wrong', { hasText: 'throw' }).waitFor()
  await show(page, '')
  await becomes(() => page.workers().length, 0)
})

test('a src survives a server with clean URLs, and a wrong one is reported', async (t) => {
  const { page, frame } = await openSite(t)
  await show(page, '<tabmq-lab src="/blank.html"></tabmq-lab>')
  await says(page, '[role=alert]', /blank\.html is not tabmq's page/)

  const server = createServer(async ({ url }, response) => {
    if (url.startsWith('/sdk/ui/index.html')) return response.writeHead(301, { location: '/sdk/ui' }).end()
    const body = await readFile(fromRoot(`dist${url === '/sdk/ui' ? `${url}/index.html` : url}`)).catch(() => '')
    response.writeHead(200, { 'content-type': url.endsWith('.js') ? 'text/javascript' : 'text/html' }).end(body)
  })
  await once(server.listen(0, '127.0.0.1'), 'listening')
  defer(t, () => server.close().closeAllConnections())
  await page.goto(`http://127.0.0.1:${Object(server.address()).port}/`)
  await show(page, '<tabmq-lab src="/sdk/ui/index.html#/learn"></tabmq-lab>')
  await frame.locator('.embedded .course-link').first().waitFor()
})

test(
  'a lesson says what to allow if it has neither a blob nor a file for its worker',
  { tags: ['release'] },
  async (t) => {
    const { page, frame } = await openSite(t, CSP)
    await page.context().route('**/lab-worker.js', (route) => route.fulfill({ status: 404 }))
    await show(page, '<tabmq-lab lesson="acks-1"></tabmq-lab>')
    await frame.getByText(/Allow worker-src blob: in the page's Content-Security-Policy\. Reload/).waitFor()
  },
)

test(
  'an element shows every view, and follows links that reload its page',
  { timeout: 300_000, tags: ['release'] },
  async (t) => {
    const { page, frame } = await openSite(t)
    await show(page, '<tabmq-cluster view="lab" lang="ko"></tabmq-cluster>')
    await frame.locator('[data-do=all-views]').click()
    await frame.locator('[data-do=leave-lab]').click()
    await frame.locator('tabmq-play [data-arrived]').waitFor()
    const views = [
      ...[
        'produce',
        'learn',
        'lessons/edit',
        'lessons/prefetch',
        'topics',
        'records',
        'groups',
        'transactions',
        'charts',
      ],
      ...['map', 'network', 'traffic', 'code', 'rabbitmq', 'exchanges', 'queues', 'activemq', 'destinations'],
    ]
    for (const view of views) {
      await page.locator('tabmq-cluster').evaluate((element, view) => element.setAttribute('view', view), view)
      await frame
        .locator(`main > tabmq-${view.replace(/^lessons.*/, 'learn')} h1`)
        .first()
        .waitFor()
      if (view.endsWith('mq')) await frame.locator('.qp-consumer.running').first().waitFor()
    }
    await page.locator('tabmq-cluster').evaluate((element) => element.setAttribute('view', 'share'))
    await frame.locator('dialog tabmq-share').waitFor()
  },
)
