// The jobs of jobs.js in the open cluster of shop.js. Their file is in a database of its own.
import { openJobs } from '/sdk/jobs.js'
import * as jobs from './jobs.js'
import { reach } from './shop.js'

const uploads = () => openJobs(globalThis.cluster, 'uploads')

/** Returns the cluster's snapshot in base64. */
export async function fill() {
  await jobs.fill(await uploads(), reach)
  return (await globalThis.cluster.snapshot()).toBase64()
}

export const run = async () => jobs.run(await uploads(), reach)
