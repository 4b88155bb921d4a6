// The release that benchmarks compare this build with.
import { execFileSync } from 'node:child_process'
import { job } from './job.mjs'
import { fromRoot } from './tools.mjs'

/** The commit of 0.9.0. */
const RELEASE = '9ff9baa2'

/** The folder of `--baseline`, or else that of the release, which is built on first use. */
export function baselineBuild() {
  if (job.baseline) return job.baseline
  const args = [fromRoot('scripts/build-release.mjs'), RELEASE]
  return execFileSync(process.execPath, args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] }).trim()
}
