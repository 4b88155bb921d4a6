// A data folder with 1 GB of records.
import { randomBytes } from 'node:crypto'
import { nodePackage, progress, scratchFolder, sized } from './job.mjs'

const SENDS = sized(2500, 5)
const RECORDS_EACH = 400
const PARTITIONS = 4
export const RECORDS = SENDS * RECORDS_EACH

export async function largeFolder() {
  const dataDir = await scratchFolder()
  progress('filling the folder')
  const cluster = await (await nodePackage()).createCluster({ dataDir, topics: [`events:${PARTITIONS}`] })
  const producer = cluster.kafka().producer()
  const messages = Array.from({ length: RECORDS_EACH }, (_, at) => ({
    partition: at % PARTITIONS,
    value: randomBytes(1000),
  }))
  for (let sent = 0; sent < SENDS; sent++) await producer.send({ topic: 'events', messages })
  await cluster.close()
  return dataDir
}
