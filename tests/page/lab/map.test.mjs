// The Lab shows a system as its map, which is true at the time on the Lab's clock.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { addTexts, setLanguage } from '../../../www/js/i18n/index.js'
import { systemsOf } from '../../../www/js/presets/systems.js'
import { scriptOf } from '../../../www/js/setups/lab-script.js'
import { LabGraphBuilder } from '../../../www/js/views/lab/graph-builder.js'
import { says, violations } from '../../support/page.mjs'
import { now, open, overflows, reaches, scrub } from './tools.mjs'
import { lab } from '../../support/playground/lab-wasm.mjs'

await setLanguage('en')
await addTexts('lab-setup')

/** @param {object[]} commands */
function play(commands) {
  const run = new lab.LabRun(JSON.stringify({ version: 5, commands }))
  const ask = (name, what = {}) => JSON.parse(run.call(JSON.stringify({ [name]: what })))
  const at = (to) => {
    ask('seek', { to })
    const [clock, script, ledger] = ['clock', 'script', 'ledger'].map((name) => ask(name))
    const scene = ask('scene', { cells: 16 })
    const flights = ask('traffic', { about: ['records'], last: 48 })
    const { graph, lost } = new LabGraphBuilder({ clock, script, ledger, scene, flights, marks: [] })
    const edges = [...graph.edges.values()]
    const names = (some) => some.map(({ from, to }) => `${from.name}>${to.name}`).sort()
    const cards = [...graph.nodes.values()].map(({ id, status, figures, backlog, losses, folded }) => [
      id,
      {
        state: status?.state,
        done: Number(figures?.[0].value),
        backlog: backlog && (backlog.isPartial ? '?' : backlog.count),
        lost: losses[0]?.count,
        ...Object.fromEntries(folded.map(({ side, to }) => [side, to.backlog?.count ?? to.stored])),
      },
    ])
    return {
      ...Object.fromEntries(cards),
      lines: names(edges),
      moving: names(edges.filter(({ rate }) => rate)),
      behind: names(edges.filter(({ isBehind }) => isBehind)),
      lost: Object.fromEntries(lost),
    }
  }
  return { at, count: (name) => ask('figure', { name }).value }
}

const presetOf = (broker, name) => scriptOf(systemsOf(broker).find(({ id }) => id === name).scenario)

for (const broker of /** @type {const} */ (['kafka', 'rabbitmq', 'activemq'])) {
  const [place, done, waiting] = broker === 'kafka' ? ['topic', 'done', 'lag'] : ['queue', 'finished', 'ready']

  test(`${broker}: the shop's orders pile up after a kill, and a rewind shows the earlier map`, () => {
    const { at, count } = play([
      ...presetOf(broker, 'shop').script.commands,
      { at: 4300, do: 'crashClient', client: 'payment' },
    ])
    const before = at(4200)
    const paid = broker === 'activemq' ? 'VirtualTopic.paid' : 'paid'
    const lines = ['shop>orders', 'orders>payment', `payment>${paid}`, `${paid}>email`, `${paid}>shipping`]
    assert.deepEqual(before.lines, lines.sort())
    assert.deepEqual([before.moving, before.behind], [before.lines, []])
    assert.ok(before['service:shipping'].done > 0)
    assert.equal(before['service:shipping'].done, count(`${done}:shipping`))
    const after = at(7200)
    assert.equal(after['service:payment'].state, 'crashed')
    assert.deepEqual([after.moving, after.behind], [['shop>orders'], ['orders>payment']])
    assert.equal(after[`${place}:orders`].backlog, count(`${waiting}:orders`))
    assert.equal(after[`${place}:orders`].backlog, 6)
    assert.deepEqual(at(4200), before)
    assert.equal(at(1000)['service:shop'], undefined)
  })

  test(`${broker}: each invoice is processed, or is a dead letter or a loss on the map`, () => {
    for (const keeps of [true, false]) {
      const commands = presetOf(broker, 'retries').script.commands.map((one) => ({
        ...one,
        ...(one['client'] === 'billing' && { count: 12, everyMs: 50 }),
        ...(one['client'] === 'mailer' && { failPercent: 70, retryMs: 50 }),
        ...(one['client'] === 'mailer' && !keeps && { deadLetters: undefined, skips: broker !== 'rabbitmq' }),
      }))
      const map = play(commands).at(5000)
      const { done, dead, lost } = map['service:mailer']
      const gone = keeps ? dead : (lost ?? map['queue:invoices'].lost ?? map.lost.vanished)
      assert.ok(gone > 0, JSON.stringify(map))
      assert.equal(done + gone, 12)
    }
  })

  test(`${broker}: the first note names the services whose handlers don't run`, () => {
    assert.match(presetOf(broker, 'saga').notes[0], /can't run handlers.*: saga, payment, shipping\.$/)
    assert.match(presetOf(broker, 'join').notes[0], /can't run handlers.*: matcher\.$/)
  })
}

test('a group that reads two topics has a backlog in each', () => {
  const { at } = play([
    ...['a', 'b'].map((topic) => ({ do: 'topic', topic })),
    ...['a', 'b'].map((topic) => ({
      at: 100,
      do: 'consumer',
      client: `from-${topic}`,
      topic,
      group: 'g',
      commit: 'never',
    })),
    { at: 500, do: 'producer', client: 'to-a', topic: 'a', count: 2, everyMs: 50 },
    { at: 500, do: 'producer', client: 'to-b', topic: 'b', count: 5, everyMs: 50 },
  ])
  const map = at(1500)
  assert.deepEqual([map['topic:a'].backlog, map['topic:b'].backlog], [2, 5])
})

test('figures stay apart if a queue is named like a client, and a killed server has no known backlog', () => {
  const { at } = play([
    { do: 'queue', queue: 'work' },
    { do: 'queue', queue: 'shop' },
    { do: 'queue', queue: 'full', maxLength: 1 },
    { do: 'worker', client: 'work', queue: 'work', instances: 2, workMs: 80, outputs: ['/queue/shop', '/queue/full'] },
    { at: 500, do: 'publisher', client: 'shop', keys: ['work', 'work', 'nowhere'], count: 6, everyMs: 50 },
    { at: 2500, do: 'crashQueueServer' },
  ])
  const map = at(2400)
  assert.deepEqual([map['service:work'].done, map['queue:shop'].backlog], [4, 4])
  assert.deepEqual([map['queue:shop'].lost, map['queue:full'].lost, map.lost], [undefined, 3, { unrouted: 2 }])
  assert.equal(at(2600)['queue:shop'].backlog, '?')
})

test('a system goes from the map to the Lab, where a service is killed and the map is rewound', async (t) => {
  const page = await open(t, '#/map')
  await page.click('[data-do=presets]')
  await page.click('[data-preset=join]')
  await page.waitForSelector('[data-node="service:matcher"]')
  await page.click('[data-entry=share]')
  await page.click('[data-do=open-in-lab]')
  await says(page, 'dialog:has([data-do=run-in-lab])', /can't run handlers.*matcher/)
  await page.click('[data-do=run-in-lab]')
  const card = (id) => `tabmq-lab-map [data-node="${id}"]`
  await says(page, card('service:payment'), /processed\s*[2-9]/)
  await scrub(page, 2500)
  const before = await page.innerText('tabmq-lab-map .map-drawing')

  await page.click(`${card('service:payment')} button`)
  await page.click('.bench-details [data-do=crashClient]')
  await page.click('.clock-play')
  await says(page, '[data-sentence]', /payment is down, and its messages wait in orders/)
  await page.click('.clock-play')
  assert.deepEqual(await violations(page), [])
  assert.ok((await now(page)) > 2500)
  await scrub(page, 2500)
  assert.equal(await page.innerText('tabmq-lab-map .map-drawing'), before)

  await page.setViewportSize({ width: 360, height: 800 })
  await page.reload()
  await reaches(page, 2500)
  await says(page, card('service:payment'), /processed/)
  assert.equal(await overflows(page), false)
  await page.click('[data-view=brokers]')
  await page.waitForSelector('tabmq-picture')
  await page.waitForURL((url) => !url.hash.includes('map='))
})
