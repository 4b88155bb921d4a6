// Lets a release fill two clusters in Chromium, and keeps their databases and snapshots:
//
//   node tests/releases/make-databases.mjs COMMIT DIST      writes databases.json.gz, job-files.zip.gz and large-job.* in tests/releases/COMMIT/
import { mkdir, writeFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { gzipSync } from 'node:zlib'
import { openChromium } from '../support/browser.mjs'
import { databasesOf, inTab, largeJobOf, startRelease } from '../support/storage/releases.mjs'

const [commit, dist] = process.argv.slice(2)

test(`${commit} fills a cluster`, { timeout: 300_000 }, async (t) => {
  const site = await startRelease(t, resolve(dist))
  const page = await (await openChromium(t)).open(site.blank)
  const contents = await inTab(page, 'shop', 'fill')
  const jobs = await inTab(page, 'shop-queues', 'fill')
  const snapshot = Buffer.from(await inTab(page, 'shop-jobs', 'fill'), 'base64')
  await page.reload()
  const databases = await inTab(page, 'dump', 'dump')
  await mkdir(new URL('.', databasesOf(commit)), { recursive: true })
  await writeFile(databasesOf(commit), gzipSync(JSON.stringify({ contents, jobs, databases }), { level: 9 }))
  await writeFile(new URL('job-files.zip.gz', databasesOf(commit)), gzipSync(snapshot, { level: 9 }))
})

test(`${commit} stores a job's file in pieces`, { timeout: 300_000 }, async (t) => {
  const site = await startRelease(t, resolve(dist))
  const page = await (await openChromium(t)).open(site.blank)
  const snapshot = Buffer.from(await inTab(page, 'shop-jobs', 'fillLarge'), 'base64')
  await page.reload()
  const databases = await inTab(page, 'dump', 'dump')

  await writeFile(largeJobOf(commit), gzipSync(JSON.stringify(databases), { level: 9 }))
  await writeFile(new URL('large-job.zip.gz', largeJobOf(commit)), gzipSync(snapshot, { level: 9 }))
})
