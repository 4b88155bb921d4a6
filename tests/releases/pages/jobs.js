// Jobs in each stored state, in Node or in a page. `fill` runs with a release, `run` with this build.

const PICTURE = Uint8Array.from({ length: 700_000 }, (_, at) => at % 251)

export async function fill(uploads, until) {
  await uploads.add('done')
  await uploads.add('broken', { attempts: 1 })
  // A real stack would put this machine's paths into the sample.
  const error = Object.assign(new Error('no such album'), { stack: 'at upload' })
  const worker = uploads.work(({ data }) => data === 'done' || Promise.reject(error))
  await until('a job has failed', async () => (await uploads.counts()).failed === 1)
  await worker.close()
  await uploads.add({ album: '여름', file: new File([PICTURE], 'cat.jpg', { type: 'image/jpeg', lastModified: 7 }) })
  // It is stored as delayed, and is due when a test opens it.
  await uploads.add('later', { delay: 30_000 })
  await uploads.close()
}

/** What `run` must return. */
export const RAN = {
  error: 'no such album',
  album: '여름',
  file: { name: 'cat.jpg', type: 'image/jpeg', lastModified: 7, isWhole: true },
  others: ['later', 'broken'],
}

/** Runs all jobs. */
export async function run(uploads, until) {
  await until('the delayed job is due', async () => (await uploads.counts()).waiting === 2)
  const [{ id, error }] = await uploads.failed()
  await uploads.retry(id)
  const ran = []
  uploads.work(({ data }) => void ran.push(data))
  await until('all have run', () => ran.length === 3)
  const [{ album, file }, ...others] = ran
  const { name, type, lastModified } = file
  const isWhole = String(new Uint8Array(await file.arrayBuffer())) === String(PICTURE)
  await uploads.close()
  return { error: error.message, album, file: { name, type, lastModified, isWhole }, others }
}
