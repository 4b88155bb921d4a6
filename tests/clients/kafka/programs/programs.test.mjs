// Runs the same ordinary programs on tabmq's client and on the unmodified kafkajs. A seed picks the program, its
// options and what happens to it. tabmq must keep the rules that each program states. kafkajs may break them only as
// known-breaks.mjs lists, and where it keeps them, both must have the same outcome.
//
//   TABMQ_PROGRAM_SEEDS=FIRST,COUNT   runs these seeds in the second test
//   TABMQ_PROGRAM_DIST=FOLDER         tests this build instead of dist/
import assert from 'node:assert/strict'
import { fork } from 'node:child_process'
import { once } from 'node:events'
import { resolve } from 'node:path'
import { test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { isDeepStrictEqual } from 'node:util'
import { defer } from '../../../support/defer.mjs'
import { fromRoot } from '../../../support/root.mjs'
import { LATE_TIER_UP } from '../../../support/system/v8-flags.mjs'
import { seedsFrom } from '../../../support/variables.mjs'
import { range } from './choices.mjs'
import { KNOWN_BREAKS } from './known-breaks.mjs'
import { caseOf } from './seeds.mjs'

/**
 * @typedef {import('./client-process.mjs').Order} Order
 * @typedef {import('./client-process.mjs').Result} Result
 */

const DIST = resolve(process.env.TABMQ_PROGRAM_DIST ?? fromRoot('dist'))
const [FIRST, COUNT] = seedsFrom('TABMQ_PROGRAM_SEEDS', [19, 54])
const SEEDS_AT_ONCE = 12

/** How long a step may take before it counts as a hang, in ms. */
const PATIENCE_MS = 120_000
/**
 * The same for kafkajs in the programs in which it is known to hang. That is only reported, so a slow machine can't
 * fail the test by it. A group may need the time for a session to end.
 */
const SHORT_PATIENCE_MS = { group: 20_000, retry: 5000, outage: 8000 }

test('the first seeds keep the rules, and agree with kafkajs', (t) => compare(t, 1, 18))

test('further seeds keep the rules, and agree with kafkajs', (t) => compare(t, FIRST, COUNT))

/**
 * @param {import('node:test').TestContext} t
 * @param {number} first
 * @param {number} count
 */
async function compare(t, first, count) {
  const [tabmq, kafkajs] = await Promise.all([startClient(t, 'tabmq'), startClient(t, 'kafkajs')])
  const waiting = range(count).map((index) => first + index)
  const failures = []
  /** @type {Map<string, Set<number>>} */
  const seedsOfBreaks = new Map()
  let agreements = 0

  /** @param {number} seed */
  async function judge(seed) {
    const { name, plan } = caseOf(seed)
    const possible = KNOWN_BREAKS.filter(
      ({ programs, when }) => programs.includes(name) && (when?.(/** @type {never} */ (plan)) ?? true),
    )
    const mayHang = possible.some(({ kinds }) => kinds.includes('hang'))
    const [ours, theirs] = await Promise.all([
      tabmq({ seed, patienceMs: PATIENCE_MS }),
      kafkajs({ seed, patienceMs: mayHang ? SHORT_PATIENCE_MS[name] : PATIENCE_MS }),
    ])

    const fail = (/** @type {string} */ reason, details) => {
      const summary = `seed ${seed} (${name}): ${reason}`
      failures.push(summary)
      console.log(`${summary}\n${JSON.stringify({ plan, ...details })}`)
    }
    for (const { kind, message } of ours.breaks) fail(`tabmq, ${kind}: ${message}`, { logged: ours.logged })

    for (const { kind, message } of theirs.breaks) {
      const known = possible.find(({ kinds }) => kinds.includes(kind))
      if (known) seedsOfBreaks.set(known.what, (seedsOfBreaks.get(known.what) ?? new Set()).add(seed))
      else fail(`kafkajs, ${kind}: ${message}`, { logged: theirs.logged })
    }

    if (ours.outcome === undefined || theirs.outcome === undefined) return
    if (isDeepStrictEqual(ours.outcome, theirs.outcome)) agreements++
    else fail('the clients disagree', { tabmq: ours.outcome, kafkajs: theirs.outcome })
  }

  const lane = async () => {
    while (waiting.length > 0) await judge(waiting.shift())
  }
  await Promise.all(range(SEEDS_AT_ONCE).map(lane))

  t.diagnostic(`Both clients finish and agree in ${agreements} of ${count} seeds.`)
  for (const [what, seeds] of seedsOfBreaks)
    t.diagnostic(`kafkajs ${what}: seeds ${[...seeds].sort((a, b) => a - b).join(', ')}`)
  assert.deepEqual(failures, [])
}

/**
 * Each client has its own process, which takes the timers and retries of an abandoned program with it when it ends.
 * @param {import('node:test').TestContext} t
 * @param {import('./trial.mjs').Client} client
 * @returns {Promise<(order: Order) => Promise<Result>>}
 */
async function startClient(t, client) {
  const child = fork(new URL('client-process.mjs', import.meta.url), [client, DIST], { execArgv: [LATE_TIER_UP] })
  defer(t, () => child.kill('SIGKILL'))
  const exited = once(child, 'exit').then(() => assert.fail(`The process of ${client} has exited.`))
  await Promise.race([once(child, 'message'), exited])

  /** @type {Map<number, (result: Result) => void>} */
  const resolvers = new Map()
  child.on('message', (/** @type {Result} */ result) => resolvers.get(result.seed)(result))

  return (order) => {
    child.send(order)
    const result = new Promise((resolve) => resolvers.set(order.seed, resolve))
    // A process whose thread is blocked can't notice that itself.
    const late = sleep(3 * PATIENCE_MS, null, { ref: false }).then(() =>
      assert.fail(`The process of ${client} does not finish seed ${order.seed}.`),
    )
    return Promise.race([result, exited, late])
  }
}
