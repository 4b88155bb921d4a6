// Jobs in strict TypeScript, in a page and in Node.
import { clientOf, createCluster } from 'tabmq'
import { openQueues } from 'tabmq/amqp'
import { type Job, type JobCounts, type JobDone, type JobList, type Jobs, type ListedJob, openJobs } from 'tabmq/jobs'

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

declare function show(id: string, body: unknown): void
declare function explain(id: string, status: number | undefined): void
uploads.work(({ id }) => fetch(id), { strictResponses: true, pauseOnStatus: [401, 429, 503], stallTimeout: 30_000 })
uploads.on('done', ({ id, response }) => show(id, response.body))
uploads.on('failed', ({ id, error }) => explain(id, error.status))
await uploads.pause()
await uploads.resume()
subscribe(({ paused }) => paused?.reason === 'status' && console.log(paused.status, new Date(paused.until)))
for (const { id, error } of await uploads.failed()) explain(id, error.status)
// @ts-expect-error: only a failed job always has an error
for (const { id, error } of await uploads.list({ state: 'delayed' })) explain(id, error.status)

// A Date arrives as text.
interface Visit {
  at: Date
  file: File
  stops: { leftAt?: Date | null }[]
  next?: Visit
}
declare const visit: Visit
const visits = await openJobs<Visit>(cluster, 'visits')
await visits.add(visit)
visits.work(({ data }) => {
  console.log(data.at.slice(0, 4), new Date(data.at).getTime(), data.file.name, data.stops[0]?.leftAt?.length)
  // @ts-expect-error: it is text
  data.at.getTime()
  // @ts-expect-error: it is text
  data.next?.stops.map(({ leftAt }) => leftAt?.getTime())
})
// @ts-expect-error: it is text
for (const { data } of await visits.list()) data.at.getTime()
// @ts-expect-error: it is text
for (const { data } of await visits.failed()) data.at.getTime()

// What compiled with 0.6.0 still does.
const noCounts: Record<keyof JobCounts, number> = { waiting: 0, delayed: 0, active: 0, failed: 0 }
const done: JobDone = { id: 'photo-7', result: noCounts }
uploads.on('done', (event: JobDone) => console.log(event === done))
const failures: JobList<Visit> = visits.watch({ state: 'failed' })
visits.work((job: Job<Visit>) => console.log(job, failures))
visits.work(({ data }) => visits.add(data))
function adderOf<T>(jobs: Jobs<T>, handle: (data: T) => void) {
  jobs.work(({ data }) => handle(data))
  return (data: T) => jobs.add(data)
}
await adderOf(visits, console.log)(visit)
async function openWith<T>(job: ListedJob<T>): Promise<Jobs<T>> {
  const jobs = await openJobs<T>(cluster, 'any')
  const listed = await jobs.list()
  listed.push(job)
  return jobs
}
type Json = string | number | boolean | null | Json[] | { [key: string]: Json }
const plain = await openJobs<Json>(cluster, 'plain')
for (const job of await plain.list()) await openWith({ ...job, data: (job.data = [null]) })

await openJobs(await openQueues(cluster), 'uploads')
await openJobs(await openQueues({ journal: ['localhost:9092'], standby: true }), 'uploads')
await openJobs(await clientOf(cluster.lend().port), 'uploads')
// @ts-expect-error: a Kafka client has no queues
await openJobs(cluster.kafka(), 'uploads')
