// The map's steps and delays, without a browser.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addTexts, setLanguage } from '../../../www/js/i18n/index.js'
import { addScheduled, addWaitingPlaces } from '../../../www/js/views/map/delays.js'
import { Graph } from '../../../www/js/views/map/graph.js'
import { factsOf, sentenceOf } from '../../../www/js/views/map/step-words.js'
import { stepsOf } from '../../../www/js/views/map/steps.js'

await setLanguage('en')
await addTexts('map')

const check = /** @type {const} */ ({ kind: 'topic', name: 'check' })

/** Services that read `orders` and write to `check`. @param {Record<string, { handler?: string, ms?: number }>} services */
function graphOf(services) {
  const graph = new Graph()
  for (const [name, { handler, ms }] of Object.entries(services)) {
    const own = { name, handler, inputs: [{ kind: 'topic', name: 'orders' }], outputs: [check], options: {} }
    const status = { delays: ms ? [{ output: 'check', ms }] : [], outputs: [{ byDelay: {} }] }
    graph.edge(Object.assign(graph.node({ kind: 'service', name }), { own, status }), graph.node(check))
  }
  return graph
}

/** The steps of one delivery. @param {object[]} runs @param {object} [more] of the hop */
function steps(runs, more) {
  const graph = graphOf({ pay: {} })
  const from = graph.node({ kind: 'topic', name: 'orders' })
  const hop = { id: '1', kind: 'got', at: 0, from, to: graph.nodes.get('service:pay'), text: 'tea', ...more }
  const run = { service: 'pay', input: 'orders', at: 1, attempt: 1, text: 'tea', sends: [], sendCount: 1, changes: [] }
  return stepsOf([Object(hop)], Object(runs.map((one) => ({ ...run, ...one }))))
}

/** A template with its values. @returns {string} */
function markupOf(part) {
  if (Array.isArray(part)) return part.map(markupOf).join('')
  return part?.strings?.map((text, at) => text + markupOf(part.values[at])).join('') ?? String(part ?? '')
}

const textOf = (template) =>
  markupOf(template)
    .replace(/<\/d[td]>/g, ' ')
    .replace(/<[^>]*>/g, '')
    .replace(/\s+/g, ' ')
    .trim()
const said = (all) => all.map((step) => textOf(sentenceOf(step, 'kafka')))

test('a number in a header makes up no steps, or a limited number', () => {
  assert.equal(steps([{ attempt: 1e9 }]).length, 1)
  assert.equal(steps([], { attempt: -1e9 }).length, 1)
  assert.equal(steps([], { failedAttempts: 1e9 }).length, 101)
  assert.equal(steps([{ isUnlucky: true }], { failedAttempts: 3 }).length, 3)
})

test('a record that comes again is no retry', () => {
  assert.deepEqual(said(steps([{}, { error: 'no' }, { attempt: 2 }, {}])), [
    'pay got it from orders.',
    'pay got it again. The attempt failed.',
    'pay tried it again, in attempt 2.',
    'pay got it again.',
  ])
})

test('the successful retry of a service without a handler is a step', () => {
  // The page has heard of the failure only after the retry began.
  const all = steps([
    { isUnlucky: true, at: 9 },
    { attempt: 2, isPlain: true, sendCount: 0 },
  ])
  assert.deepEqual(said(all), ['pay got it from orders. The attempt failed.', 'pay tried it again, in attempt 2.'])
  assert.equal(textOf(factsOf(all[1])), 'Message tea')
})

test('a step shows the headers that a handler got and sent', () => {
  const sends = [{ output: 'check', text: 'tea', headers: { tries: '2', by: 'pay' } }]
  const [step] = steps([{ headers: { tries: '1' }, sends }])
  assert.equal(
    textOf(factsOf(step)),
    'Got tea with headers tries: 1 Sent → check tea with headers tries: 2 by: pay state unchanged',
  )
})

test('only a service that delays has an arrow to the waiting place', () => {
  function senders(services) {
    const graph = graphOf(services)
    const place = graph.node({ kind: 'topic', name: 'delay.2s.to.check' })
    addWaitingPlaces(graph, 'kafka')
    assert.equal(place.outs[0].to.name, 'check')
    return place.ins.map(({ from }) => from.name).join()
  }
  const handler = 'send()'
  assert.equal(senders({ a: { handler }, b: {} }), 'a')
  assert.equal(senders({ a: { handler, ms: 2000 }, b: { handler }, c: { handler, ms: 5000 } }), 'a')
  assert.equal(senders({ a: { handler, ms: 2000 }, b: { handler, ms: 2000 } }), 'a,b')
  assert.equal(senders({ a: { handler }, b: { handler } }), '')
  assert.equal(senders({ b: {} }), '')
})

test("ActiveMQ's scheduled messages are counted for the whole broker", () => {
  function scheduled(services, count) {
    const graph = graphOf(services)
    addScheduled(graph, count)
    return graph.scheduled
  }
  assert.equal(scheduled({ a: { ms: 2000 }, b: { ms: 5000 } }, 7), 7)
  // After a reload, no sender is known.
  assert.equal(scheduled({ a: {} }, 7), 7)
  assert.equal(scheduled({ a: { ms: 2000 } }, 0), 0)
  assert.equal(scheduled({ a: {} }, 0), null)
})
