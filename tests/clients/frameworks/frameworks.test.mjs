// The waits and both resets, with apps that stay up and use real frameworks. To run some setups, with fewer rounds:
//
//   TABMQ_ROUNDS=8 node --test --test-name-pattern=Celery tests/clients/frameworks/frameworks.test.mjs
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/node.mjs'
import { seeded } from '../../support/seeded.mjs'
import { numberFrom } from '../../support/variables.mjs'
import { startApp } from './app.mjs'
import { START_TIMEOUT_MS, startBroker } from './broker.mjs'
import { SETUPS } from './setups.mjs'

const ROUNDS = numberFrom('TABMQ_ROUNDS', 40)

/** A wait that ignores the handler resolves long before this time is over. */
const HANDLING_MS = 300
/** One of the three partitions gets nothing in each round. */
const ORDERS_PER_ROUND = 2

/** With its defaults, librdkafka's `assign()` commits nothing after a plain reset, so its wait times out. */
const REFUSAL_TIMEOUT_MS = 10_000

const KEEPING_RESET = '/reset?keepDefinitions=true'
const PLAIN_RESET = '/reset'
/**
 * The reset before each round. The list repeats, and has each reset after the other one and after a round without one.
 */
const RESETS = [null, null, KEEPING_RESET, PLAIN_RESET, null, null, PLAIN_RESET, KEEPING_RESET]

/** @typedef {import('./setups.mjs').Setup} Setup */
/**
 * @typedef {object} WaitOptions
 * @property {object[]} [trust]
 * @property {number} [timeout]
 */

/**
 * @typedef {object} Trial
 * @property {Setup} setup
 * @property {import('./broker.mjs').Broker} broker
 * @property {import('./app.mjs').App} app
 */

/**
 * @typedef {object} Round
 * @property {string[]} orders
 * @property {boolean} isEarly `drained` has resolved before the app had handled the orders
 * @property {string} [refusal] the error, if `drained` has rejected
 * @property {number} drainedMs
 */

/**
 * Waits until the app will get the next order.
 * @param {Trial} trial
 * @param {WaitOptions} options
 */
async function waitForApp({ setup, broker, app }, options) {
  if (setup.target) return broker.post('/wait-for', { ...setup.target, ...options })

  // `waitFor` can't name a reader without a group, so the test sends to every partition until the app answers.
  const limits = { timeoutMs: options.timeout }
  const answers = async () => {
    const orders = await app.send(3, limits)
    await sleep(4 * HANDLING_MS)
    return app.hasHandled(orders)
  }
  await until('the app reads every partition', answers, limits)
}

/**
 * Sends orders, calls `drained`, and at once looks at what the app has handled.
 * @param {Trial} trial
 * @param {WaitOptions} options
 * @returns {Promise<Round>}
 */
async function playRound({ setup, broker, app }, options) {
  const orders = await app.send(ORDERS_PER_ROUND)

  const begun = performance.now()
  const limit = setup.refusal && { timeout: REFUSAL_TIMEOUT_MS }
  const refusal = await broker.post('/drained', { ...options, ...limit }).then(
    () => undefined,
    (error) => (setup.refusal ? error.message : Promise.reject(error)),
  )
  const isEarly = refusal === undefined && !app.hasHandled(orders)
  const drainedMs = performance.now() - begun

  // Even after a rejection, no order may be lost.
  await until(`the app has handled the orders ${orders}`, () => app.hasHandled(orders))
  return { orders, isEarly, refusal, drainedMs }
}

/**
 * @param {Trial} trial
 * @param {WaitOptions} options of every wait
 */
async function playRounds(trial, options) {
  const { setup, broker, app } = trial
  const random = seeded(1)
  /** @type {Round[]} */
  const rounds = []

  while (rounds.length < ROUNDS) {
    const planned = RESETS[rounds.length % RESETS.length]
    const reset = planned && setup.createsTopic ? KEEPING_RESET : planned
    try {
      if (reset) await broker.post(reset)
      if (rounds.length === 0) await waitForApp(trial, { ...options, timeout: START_TIMEOUT_MS })
      else if (reset === PLAIN_RESET) await waitForApp(trial, options)
      await sleep(random(setup.maxPauseMs ?? 0))

      // Every third wait names its group or queue.
      const target = rounds.length % 3 === 2 ? setup.target : {}
      rounds.push(await playRound(trial, { ...options, ...target }))
    } catch (error) {
      const round = `round ${rounds.length + 1}${reset ? `, after ${reset}` : ''}`
      throw new Error(`${round}: ${error.message}\nThe app has printed:\n${app.output()}`, { cause: error })
    }
  }

  const orders = rounds.flatMap((round) => round.orders)
  const handled = app.handled().filter((order) => order === 'older' || orders.includes(order))
  assert.deepEqual(handled.toSorted(), orders.toSorted(), 'each order is handled once, and no older record')
  const early = numbersOf(rounds, ({ isEarly }) => isEarly)
  assert.deepEqual(early, [], `rounds ${early} were early`)
  return rounds
}

/**
 * The numbers of the rounds that have a property.
 * @param {Round[]} rounds
 * @param {(round: Round) => boolean} predicate
 */
const numbersOf = (rounds, predicate) => rounds.flatMap((round, index) => (predicate(round) ? [index + 1] : []))

/** @param {Round[]} rounds */
function summaryOf(rounds) {
  const times = rounds.map(({ drainedMs }) => Math.round(drainedMs)).sort((one, other) => one - other)
  return `median ${times[times.length >> 1]} ms, longest ${times.at(-1)} ms`
}

/**
 * @param {import('node:test').TestContext} t
 * @param {Trial} trial
 */
async function checkWaits(t, trial) {
  const { refusal: expected, trust } = trial.setup
  const rounds = await playRounds(trial, { trust })
  t.diagnostic(summaryOf(rounds))
  assert.equal(trial.broker.warnings(), '')
  if (!expected) return

  for (const [index, { refusal = 'it has resolved' }] of rounds.entries())
    assert.ok(expected.client.test(refusal) && expected.advice.test(refusal), `round ${index + 1}: ${refusal}`)
}

// The apps mostly sleep, so they all run side by side, each with a cluster of its own.
describe('the waits and resets', { concurrency: true }, () => {
  for (const setup of SETUPS) {
    const { name, program, args = [], protocol, handlingMs = HANDLING_MS } = setup
    const outcome = setup.refusal ? 'drained rejects, and names the setting' : 'every wait is right'

    test(`${name}: ${outcome}`, { skip: program.skip }, async (t) => {
      const { command, env } = await program.prepare()
      const broker = await startBroker(t, { protocol, hasTopic: protocol === 'kafka' && !setup.createsTopic })
      const app = await startApp(t, { command: [...command, ...args], env, broker: broker.address, handlingMs })

      await checkWaits(t, { setup, broker, app })
    })
  }
})
