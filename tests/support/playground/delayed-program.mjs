// What a saved program must do with delays, headers and a message's facts, on tabmq and on the real brokers.
/** @import { TestContext } from 'node:test' */
/** @import { Broker } from '../../../www/js/services/types.js' */
import assert from 'node:assert/strict'
import { read } from '../../../www/js/setups/scenario.js'
import { translate } from '../../../www/js/setups/translate.js'
import { until } from '../node.mjs'
import { programOf, runProgram } from './exported-programs.mjs'

const PRINT = `const { text, key, attempt, sendId, headers, timestamp } = message
console.log(JSON.stringify({ text, key, attempt, sendId, headers, waited: Date.now() - timestamp }))`

/**
 * @param {Broker} broker
 * @param {number} delay
 * @param {boolean} isFirst its planner never gets to its ack
 */
function sourceOf(broker, delay, isFirst) {
  const inputs = [{ name: 'timed-in' }]
  const outputs = [{ name: 'timed-out' }]
  const handler = `if (message.attempt === 1) throw new Error('not yet')
    for (const wrong of [{ dely: 5 }, { delay: -1 }, { delay: '5' }, { headers: { traceparent: 'x' } }, { headers: { a: {} } }])
      try { send('timed-out', 'wrong', wrong) } catch {}
    send('timed-out', 'late', { delay: ${delay}, headers: { delay: ${delay}, none: null } })
    send('timed-out', 'now')`
  const services = [
    { name: 'once', outputs: inputs, count: 1, key: 'Ann', running: isFirst },
    { name: 'planner', inputs, outputs, handler, workMs: isFirst ? 60_000 : 0, retry: { retries: 2, delayMs: 10 } },
    { name: 'printer', inputs: outputs, handler: PRINT },
    // A second subscriber makes the output an exchange, or a virtual topic.
    { name: 'other', inputs: outputs },
  ]
  return programOf(translate(read({ brokers: 3, services }).scenario, broker).scenario)
}

/**
 * The program is killed between its sends and its ack. The next one repeats them, with another delay.
 * @param {TestContext} t
 * @param {Broker} broker
 * @param {Parameters<typeof runProgram>[2]} env
 */
export async function checkDelays(t, broker, env) {
  const first = await runProgram(t, sourceOf(broker, 4000, true), env)
  await first.prints('printer received now')
  await first.kill()
  const second = await runProgram(t, sourceOf(broker, 1500, false), env)
  const printed = (/** @type {string} */ wanted) =>
    (second.printed.out.match(/^{.*}$/gm) ?? []).map((line) => JSON.parse(line)).filter(({ text }) => text === wanted)
  await until(
    () => `both delayed messages arrive: ${second.printed.out}${second.printed.err}`,
    () => printed('late').length === 2,
    { timeoutMs: 60_000 },
  )
  const late = printed('late').toSorted((a, b) => a.headers.delay - b.headers.delay)
  assert.deepEqual(
    late.map(({ key, attempt, headers }) => ({ key, attempt, headers })),
    ['1500', '4000'].map((delay) => ({ key: 'Ann', attempt: 1, headers: { delay } })),
  )
  for (const { waited, headers } of late) assert.ok(waited >= Number(headers.delay), `it came after ${waited} ms`)
  assert.equal(late[0].sendId, late[1].sendId)
  assert.notEqual(late[0].sendId, printed('now')[0].sendId)
  assert.deepEqual(printed('now')[0].headers, {})
  assert.deepEqual(printed('wrong'), [])
}
