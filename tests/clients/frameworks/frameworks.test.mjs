// The waits and both resets, with apps that stay up and use real frameworks. To run some setups, with fewer rounds:
//
//   TABMQ_ROUNDS=8 node --test --test-name-pattern=Celery tests/clients/frameworks/frameworks.test.mjs
import assert from 'node:assert/strict'
import { describe, test } from 'node:test'
import { setTimeout as sleep } from 'node:timers/promises'
import { until } from '../../support/node.mjs'
import { seeded } from '../../support/seeded.mjs'
import { startApp } from './app.mjs'
import { START_TIMEOUT_MS, startBroker } from './broker.mjs'
import { SETUPS } from './setups.mjs'

const ROUNDS = Number(process.env.TABMQ_ROUNDS ?? 40)
assert.ok(Number.isInteger(ROUNDS) && ROUNDS > 0, 'TABMQ_ROUNDS must be a positive whole number')

/** A wait that ignores the handler resolves long before this time is over. */
const HANDLING_MS = 300
/** One of the three partitions gets nothing in each round. */
const ORDERS_PER_ROUND = 2

const KEEPING_RESET = '/reset?keepDefinitions=true'
const PLAIN_RESET = '/reset'
/**
 * The reset before each round. The list repeats, and has each reset after the other one and after a round without one.
 */
const RESETS = [null, null, KEEPING_RESET, PLAIN_RESET, null, null, PLAIN_RESET, KEEPING_RESET]

/** @typedef {import('./setups.mjs').Setup} Setup */
/** @typedef {import('../../../dist/sdk/node.js').BlindSpot} BlindSpot */
/**
 * @typedef {object} WaitOptions
 * @property {boolean} [strict]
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
 * @property {BlindSpot[]} blindSpots of `drained`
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
async function playRound({ broker, app }, options) {
  const orders = await app.send(ORDERS_PER_ROUND)

  const begun = performance.now()
  const { blindSpots } = await broker.post('/drained', options)
  const isEarly = !app.hasHandled(orders)
  const drainedMs = performance.now() - begun

  // Even after an early result, no order may be lost.
  await until(`the app has handled the orders ${orders}`, () => app.hasHandled(orders))
  return { orders, isEarly, blindSpots, drainedMs }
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

      // Every third wait names its group or queue, and so insists on a commit. With its defaults, librdkafka's
      // `assign()` makes none after a plain reset, until it has passed its old offset.
      const target = rounds.length % 3 === 2 && !setup.warning ? setup.target : {}
      rounds.push(await playRound(trial, { ...options, ...target }))
    } catch (error) {
      const round = `round ${rounds.length + 1}${reset ? `, after ${reset}` : ''}`
      throw new Error(`${round}: ${error.message}\nThe app has printed:\n${app.output()}`, { cause: error })
    }
  }

  const orders = rounds.flatMap((round) => round.orders)
  const handled = app.handled().filter((order) => order === 'older' || orders.includes(order))
  assert.deepEqual(handled.toSorted(), orders.toSorted(), 'each order is handled once, and no older record')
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
  const early = rounds.filter(({ isEarly }) => isEarly).length
  return `early in ${early} of ${rounds.length} rounds, median ${times[times.length >> 1]} ms, longest ${times.at(-1)} ms`
}

/**
 * @param {import('node:test').TestContext} t
 * @param {Trial} trial
 */
async function checkWarned(t, trial) {
  const { client, advice } = trial.setup.warning
  const rounds = await playRounds(trial, {})
  t.diagnostic(summaryOf(rounds))

  const namesClient = (/** @type {BlindSpot} */ { message }) => client.test(message)
  const unwarned = numbersOf(rounds, ({ isEarly, blindSpots }) => isEarly && !blindSpots.some(namesClient))
  assert.deepEqual(unwarned, [], `rounds ${unwarned} were early, and no blind spot named the client`)

  const printed = trial.broker.warnings()
  const advised = printed.split('\n').filter((line) => client.test(line) && advice.test(line))
  assert.equal(advised.length, 1, `one warning names the client and the setting:\n${printed}`)

  const blindSpots = rounds.flatMap((round) => round.blindSpots)
  const isReturned = blindSpots.some(({ message }) => advised[0].endsWith(message))
  assert.ok(isReturned, `drained has also returned the warning:\n${printed}`)
}

/**
 * @param {import('node:test').TestContext} t
 * @param {Trial} trial
 */
async function checkRight(t, trial) {
  const { needsTrust, target } = trial.setup
  const trust = needsTrust ? [target] : undefined

  for (const strict of [false, true]) {
    const rounds = await playRounds(trial, { strict, trust })
    t.diagnostic(`${strict ? 'strict: ' : ''}${summaryOf(rounds)}`)

    const early = numbersOf(rounds, ({ isEarly }) => isEarly)
    assert.deepEqual(early, [], `rounds ${early} were early`)
    assert.deepEqual(
      rounds.flatMap(({ blindSpots }) => blindSpots),
      [],
    )
  }
  assert.equal(trial.broker.warnings(), '')
}

// The apps mostly sleep, so they all run side by side, each with a cluster of its own.
describe('the waits and resets', { concurrency: true }, () => {
  for (const setup of SETUPS) {
    const { name, program, args = [], protocol, handlingMs = HANDLING_MS } = setup
    const outcome = setup.warning ? 'no wait is early without a warning' : 'every wait is right'

    test(`${name}: ${outcome}`, { skip: program.skip }, async (t) => {
      const { command, env } = await program.prepare()
      const broker = await startBroker(t, { protocol, hasTopic: protocol === 'kafka' && !setup.createsTopic })
      const app = await startApp(t, { command: [...command, ...args], env, broker: broker.address, handlingMs })

      const check = setup.warning ? checkWarned : checkRight
      await check(t, { setup, broker, app })
    })
  }
})
