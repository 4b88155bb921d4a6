// Builds a site part by part while it is served (run.mjs, dev.mjs, trunk-follow.mjs).
import { existsSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { say } from './env.mjs'
import { exitCodeOf } from './processes.mjs'
import { MODULES } from './wasm.mjs'

/** The wasm files that follow the page, in their order. */
const PARTS = /** @type {const} */ (['queues', 'lab', 'registry'])

/** Makes this process's builds fit for a developer: they have source maps, and compile each change to Rust sooner. */
export function buildForChanges() {
  process.env.TABMQ_DEBUG_JS = '1'
  process.env.CARGO_PROFILE_QUICK_INCREMENTAL ??= 'true'
  process.env.CARGO_PROFILE_QUICK_CODEGEN_UNITS ??= '256'
}

/**
 * @param {string} site its absolute path
 * @param {string} part of build.mjs
 * @param {AbortSignal} [signal] ends it, because another build follows
 * @returns {Promise<boolean>} true if it succeeded
 */
export async function buildPart(site, part, signal) {
  return !signal?.aborted && (await exitCodeOf(['node', 'scripts/build.mjs', 'quick', site, part], { signal })) === 0
}

/**
 * @param {string} site
 * @param {AbortSignal} [signal]
 */
export async function followWithDocs(site, signal) {
  const isBuilt = await buildPart(site, 'docs', signal)
  if (!signal?.aborted) say(isBuilt ? 'the docs are ready' : 'the docs could not be built, for the reason above')
}

/**
 * Tells a page that waits for these parts that they will not come.
 * @param {string} site
 * @param {readonly string[]} parts
 */
export function giveUp(site, parts = PARTS) {
  for (const status of parts.map((part) => join(site, part, 'status.txt')))
    if (existsSync(status)) writeFileSync(status, 'failed\n')
}

/**
 * Builds the other wasm files. If one fails, the rest are still built.
 * @param {string} site
 * @param {AbortSignal} [signal]
 * @returns {Promise<boolean>} true if all succeeded
 */
export async function followWithParts(site, signal) {
  const stopped = () => signal?.aborted || giveUp(site)
  say('Kafka works now; the queue server (RabbitMQ, ActiveMQ), the Lab (lessons) and the schema registry follow')
  process.on('exit', stopped)
  let areBuilt = true
  for (const part of PARTS) {
    const isBuilt = await buildPart(site, part, signal)
    areBuilt &&= isBuilt
    if (isBuilt) say(`${MODULES[part].title} is ready`)
    else if (!signal?.aborted) {
      giveUp(site, [part])
      say(`${MODULES[part].title} could not be built, for the reason above`)
    }
  }
  process.off('exit', stopped)
  return areBuilt
}
