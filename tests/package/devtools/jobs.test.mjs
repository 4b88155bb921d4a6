// What the devtools show of an app's jobs.
import { test } from 'node:test'
import { openApp, openSite } from '../../support/apps/devtools.mjs'

test('the devtools count a delayed job, name a job’s file, and say what a search has not read', async (t) => {
  const { page, frame } = await openSite(t)
  const app = await openApp(page)
  const uploads = await app.evaluateHandle(async ({ cluster, mountDevtools }) => {
    const { openJobs } = await import('/sdk/jobs.js')
    const uploads = await openJobs(cluster, 'uploads')
    await uploads.add({ album: 1 }, { delay: 3_600_000 })
    mountDevtools(cluster)
    return uploads
  })
  const shows = (selector, hasText) => frame.locator(selector, { hasText }).first().waitFor()

  await frame.locator('[data-switch=rabbitmq]').click()
  await shows('[data-clients] tr', /Delayed\s+in the exchange jobs\.uploads.*1/s)

  await frame.getByRole('link', { name: 'Queues', exact: true }).click()
  await shows('tabmq-queues th', 'Delayed')
  await frame.getByRole('link', { name: 'jobs.uploads', exact: true }).click()
  await shows('[data-figure=delayed]', '1')
  await shows('.inspect-head', '1 delayed message waits in the exchange jobs.uploads.')
  await shows('[data-list=queue]', 'No message is due yet.')

  await uploads.evaluate((jobs) => jobs.add({ file: new File([new Uint8Array(100_000)], 'cat.png') }))
  await shows('[data-list=queue] .record-row', '{"file":"<File cat.png, 100 kB>"}')

  await frame.getByRole('link', { name: 'Traffic', exact: true }).click()
  await uploads.evaluate((jobs) => jobs.add({ text: 'x'.repeat(70_000) }))
  await shows('[data-list=recent] .record-row', 'xxx')
  await frame.locator('tabmq-traffic [name=text]').fill('needle')
  await frame.locator('tabmq-traffic [data-do=search]').click()
  await shows('[data-list=recent]', 'only the first 66 kB')
})
