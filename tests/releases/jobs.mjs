// Jobs in each stored state. `fillJobs` runs with a release, `checkJobs` with this build.
import assert from 'node:assert/strict'
import { openJobs } from '../../dist/sdk/jobs.node.js'
import { until } from '../support/node.mjs'

/** @typedef {import('../../dist/sdk/node.js').Cluster} Cluster */

const PICTURE = Uint8Array.from({ length: 700_000 }, (_, at) => at % 251)

/** @param {Cluster} cluster @param {typeof openJobs} open the release's */
export async function fillJobs(cluster, open) {
  const uploads = await open(cluster, 'uploads')
  await uploads.add('done')
  await uploads.add('broken', { attempts: 1 })
  const worker = uploads.work(({ data }) => data === 'done' || Promise.reject(new Error('no such album')))
  await until('a job has failed', async () => (await uploads.counts()).failed === 1)
  await worker.close()
  await uploads.add({ album: '여름', file: new File([PICTURE], 'cat.jpg', { type: 'image/jpeg', lastModified: 7 }) })
  // It is stored as delayed, and is due when a test opens it.
  await uploads.add('later', { delay: 30_000 })
  await uploads.close()
}

/** Runs all jobs. @param {Cluster} cluster */
export async function checkJobs(cluster) {
  const uploads = await openJobs(cluster, 'uploads')
  await until('the delayed job is due', async () => (await uploads.counts()).waiting === 2)
  const [{ id, error }] = await uploads.failed()
  assert.equal(error.message, 'no such album')
  await uploads.retry(id)
  const ran = []
  uploads.work(({ data }) => void ran.push(data))
  await until('all have run', () => ran.length === 3)
  const [{ album, file }, ...others] = ran
  assert.deepEqual([album, file.name, file.type, file.lastModified], ['여름', 'cat.jpg', 'image/jpeg', 7])
  assert.deepEqual([new Uint8Array(await file.arrayBuffer()), others], [PICTURE, ['later', 'broken']])
  await uploads.close()
}
