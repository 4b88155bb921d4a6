// One opening in a new process. Prints its time, and then closes the cluster or is killed.
import { writeSync } from 'node:fs'
import { nodePackage } from '../harness/job.mjs'
import { openAndSend } from './workload.js'

const { partitions, dataDir, closes } = JSON.parse(process.argv[3])
const { cluster, ms } = await openAndSend((await nodePackage()).createCluster, partitions, dataDir)
writeSync(1, String(ms))
if (closes) await cluster.close()
else process.kill(process.pid, 'SIGKILL')
