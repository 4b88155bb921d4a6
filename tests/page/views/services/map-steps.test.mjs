// The map's steps, delays and narrow layout, without a browser.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addTexts, setLanguage } from '../../../../www/js/i18n/index.js'
import { systemsOf } from '../../../../www/js/presets/systems.js'
import { systemOf } from '../../../../www/js/setups/translate-flows.js'
import { addScheduled, addWaitingPlaces, cutUnused } from '../../../../www/js/views/map/delays.js'
import { Graph } from '../../../../www/js/views/map/graph.js'
import { Layouts } from '../../../../www/js/views/map/layout.js'
import { factsOf, sentenceOf } from '../../../../www/js/views/map/step-words.js'
import { stepsOf } from '../../../../www/js/views/map/steps.js'

await setLanguage('en')
await addTexts('map')

const check = /** @type {const} */ ({ kind: 'topic', name: 'check' })

/**
 * Services that read `orders` and write to `check`.
 * @param {Record<string, { handler?: string, ms?: number }>} services
 */
function graphOf(services) {
  const graph = new Graph()
  for (const [name, { handler, ms }] of Object.entries(services)) {
    const own = { name, handler, inputs: [{ kind: 'topic', name: 'orders' }], outputs: [check], options: {} }
    const status = { delays: ms ? [{ output: 'check', ms }] : [], outputs: [{ byDelay: {} }] }
    graph.edge(Object.assign(graph.node({ kind: 'service', name }), { own, status }), graph.node(check))
  }
  return graph
}

/**
 * The steps of one delivery.
 * @param {object[]} runs
 * @param {object} [more] of the hop
 */
function steps(runs, more) {
  const graph = graphOf({ pay: {} })
  const from = graph.node({ kind: 'topic', name: 'orders' })
  const hop = { id: '1', kind: 'got', at: 0, from, to: graph.nodes.get('service:pay'), text: 'tea', ...more }
  const run = { service: 'pay', input: 'orders', at: 1, attempt: 1, text: 'tea', sends: [], sendCount: 1, changes: [] }
  return stepsOf([Object(hop)], Object(runs.map((one) => ({ ...run, ...one }))))
}

/**
 * A template with its values.
 * @returns {string}
 */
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

test('a step names the key', () => {
  assert.equal(textOf(factsOf(steps([], { key: '3' })[0])), 'Message tea with key 3')
  const [step] = steps([{ key: '3', headers: { tries: '1' } }])
  assert.match(textOf(factsOf(step)), /^Got tea with key 3 and headers tries: 1 Sent/)
})

test('an output that only gets delayed messages has no arrow from its sender', () => {
  function targets(byDelay) {
    const graph = graphOf({ desk: { handler: 'send()', ms: 2000 } })
    const desk = Object(graph.nodes.get('service:desk'))
    desk.status.outputs[0].byDelay = byDelay
    graph.node({ kind: 'topic', name: 'delay.2s.to.check' })
    addWaitingPlaces(graph, 'kafka')
    cutUnused(graph)
    return desk.outs.map(({ to }) => to.name)
  }
  assert.deepEqual(targets({ 2000: 5 }), ['delay.2s.to.check'])
  assert.deepEqual(targets({ 2000: 5, 0: 1 }), ['check', 'delay.2s.to.check'])
})

/** The delays, in seconds, with which the presets send to their first output. */
const DELAYS = { desk: [5], courier: [1, 2, 4] }

/** The map of a preset that has run for a while. */
function mapOf(scenario) {
  const { broker } = scenario
  const services = systemOf(scenario)
  function status(name) {
    const { outputs } = services.find((one) => one.name === name)
    const delays = (DELAYS[name] ?? []).map((seconds) => ({ output: outputs[0].name, ms: seconds * 1000 }))
    return { delays, inputs: [], outputs: [], counts: {} }
  }
  const graph = new Graph()
  graph.addServices(Object({ broker, list: () => services, status }))

  // A subscriber's queue has the name of what it is bound to.
  const nodes = [...graph.nodes.values()]
  for (const from of nodes.filter(({ kind, outs }) => kind !== 'service' && kind !== 'queue' && !outs.length))
    for (const to of nodes) if (to.kind === 'queue' && to.name.includes(from.name)) graph.edge(from, to)

  if (broker === 'activemq') addScheduled(graph, 0)
  else {
    for (const { name, outputs } of services)
      for (const seconds of DELAYS[name] ?? [])
        graph.node({ kind: outputs[0].kind, name: `delay.${seconds}s.to.${outputs[0].name}` })
    addWaitingPlaces(graph, broker)
  }
  graph.fold()
  cutUnused(graph)
  return graph.select('', new Set())
}

for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq']))
  test(`on a phone, each card of ${broker}'s presets is on the screen, and covers no other`, () => {
    // In rem, on screens of 360 and 390 px.
    for (const room of [20.8, 22.7])
      for (const { id, scenario } of systemsOf(broker)) {
        const { nodes, edges } = mapOf(scenario)
        const { isDown, scale, boxes } = new Layouts().fit(nodes, edges, room)
        assert.ok(isDown, id)
        for (const [name, box] of boxes) {
          assert.ok(box.x >= box.width / 2 && (box.x + box.width / 2) * scale <= room, `${name} of ${id} in ${room}`)
          const covered = [...boxes.values()].filter(
            ({ x, y, width }) => y === box.y && Math.abs(x - box.x) < (width + box.width) / 2,
          )
          assert.deepEqual(covered, [box])
        }
      }
  })

test('the number of a step has room beside the label of the arrow back', () => {
  const { nodes, edges } = mapOf(systemsOf('activemq').find(({ id }) => id === 'backoff')?.scenario)
  const { lines } = new Layouts().fit(nodes, edges, 80)
  const heightOf = (...ends) => Number(lines.get(JSON.stringify(ends))?.middle.y)
  const gap = heightOf('queue:webhooks', 'service:courier') - heightOf('service:courier', 'queue:webhooks')
  assert.ok(Math.abs(gap) >= 2, `${gap} em`)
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
