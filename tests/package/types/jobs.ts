// Jobs in strict TypeScript, in a page and in Node.
import { clientOf, createCluster } from 'tabmq'
import { openQueues } from 'tabmq/amqp'
import { type JobCounts, openJobs } from 'tabmq/jobs'

const cluster = await createCluster()
await using uploads = await openJobs<{ album: number; file: Blob }>(cluster, 'uploads', { attempts: 3 })
await using worker = uploads.work(({ id, data, signal }) => fetch(id, { method: 'PUT', body: data.file, signal }))
await uploads.remove(await uploads.add({ album: 7, file: new Blob([]) }, { delay: 1000 }))
// @ts-expect-error: the file is missing
await uploads.add({ album: 7 })
for (const { id, data, error } of await uploads.failed({ limit: 5 }))
  console.log(data.album.toFixed(), error.message, await uploads.retry(id))
await uploads.cancel(await uploads.add({ album: 7, file: new Blob([]) }, { id: 'photo-7' }))
for (const { data, progress } of await uploads.list({ state: 'active' })) console.log(data.file.size * progress)
uploads.watch({ limit: 5 }).subscribe((jobs) => console.log(jobs[0]?.error?.message))()
uploads.on('done', ({ id, result }) => console.log(id, result))()
// @ts-expect-error: a finished job is not kept
await uploads.list({ state: 'done' })
const { subscribe, getSnapshot } = uploads
subscribe((counts: JobCounts) => console.log(counts === getSnapshot()))()
await worker.close()

await openJobs(await openQueues(cluster), 'uploads')
await openJobs(await openQueues({ journal: ['localhost:9092'], standby: true }), 'uploads')
await openJobs(await clientOf(cluster.lend().port), 'uploads')
// @ts-expect-error: a Kafka client has no queues
await openJobs(cluster.kafka(), 'uploads')
