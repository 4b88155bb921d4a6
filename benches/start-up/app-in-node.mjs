// Runs one of apps.js in a new process, and prints its time in ms. The arguments are the job, the app and the number of
// brokers.
import { timed } from '../harness/figures.js'
import { jobsPackage, nodePackage } from '../harness/job.mjs'
import { APPS } from './apps.js'

const [name, brokers] = process.argv.slice(3)
const app = APPS[/** @type {import('./apps.js').AppName} */ (name)]
const ms = await timed(() => app({ index: nodePackage, jobs: jobsPackage }, Number(brokers)))
process.stdout.write(String(ms), () => process.exit())
