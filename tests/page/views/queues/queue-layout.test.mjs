// Which exchanges and queues the picture of queues draws, in which colours, and which binding a message is seen to
// take.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { assignColours, coloursFromText, coloursToText } from '../../../../www/js/views/picture/queues/colours.js'
import { takes } from '../../../../www/js/queues/routing.js'
import { DRAWN_MAX, layoutOf } from '../../../../www/js/views/picture/queues/layout.js'

/**
 * @param {string[]} exchanges
 * @param {string[]} queues `name>dead-letter exchange>key`
 * @param {string[]} bindings `source key destination`
 */
const sceneOf = (exchanges, queues, bindings) =>
  /** @type {import('../../../../www/js/views/picture/queues/types.js').Scene} */ ({
    exchanges: ['', 'amq.topic', ...exchanges].map((name) => ({ name, type: 'topic' })),
    queues: queues.map((one) => ({
      name: one.split('>')[0],
      dead_letter_exchange: one.split('>')[1] ?? null,
      dead_letter_routing_key: one.split('>')[2] ?? null,
    })),
    bindings: bindings.map((one) => {
      const [source, routing_key, destination] = one.split(' ')
      return {
        source,
        routing_key,
        destination,
        destination_type: exchanges.includes(destination) ? 'exchange' : 'queue',
      }
    }),
  })
const rows = (scene, filter = '', inUse = []) =>
  layoutOf(scene, filter, inUse).groups.map(
    ({ exchange, queues }) => `${exchange.name}: ${queues.map(({ name }) => name)}`,
  )

test('each queue is drawn once, and messages flow downwards, also through a cycle of exchanges', () => {
  const scene = sceneOf(
    ['dead', 'inner', 'loop', 'outer', 'unused'],
    ['a>dead', 'b', 'lonely', 'parked'],
    ['dead # parked', 'inner x b', 'inner y a', 'outer z a', 'outer # inner', 'inner # loop', 'loop # inner'],
  )
  assert.deepEqual(rows(scene), ['outer: a', 'unused: ', 'inner: b', 'loop: ', ': lonely', 'dead: parked'])
  assert.deepEqual(rows(scene, 'PARK'), ['dead: parked'])
  assert.deepEqual(rows(scene, 'nothing', ['amq.topic']), ['amq.topic: '])
})

test('a retry loop is drawn from its work queue, and the parking queue comes last', () => {
  const loop = (exchanges, queues, bindings) => {
    const scene = sceneOf(exchanges, queues, bindings)
    Object.assign(scene.queues[1], { limits: { message_ttl: 1000 } })
    return rows(scene)
  }
  assert.deepEqual(loop(['retry', 'tasks'], ['parked', 'wait>tasks', 'work>retry'], ['retry # wait', 'tasks # work']), [
    'tasks: work',
    'retry: wait',
    ': parked',
  ])
  assert.deepEqual(loop([], ['parked', 'wait>>work', 'work>>wait'], []), [': work,wait,parked'])
  assert.deepEqual(loop([], ['a', 'a.retry>>a', 'b', 'b.retry>>b'], []), [': a,a.retry,b,b.retry'])
})

test('of 1,000 queues or exchanges the limit is drawn, and the filter finds any other', () => {
  const names = Array.from({ length: 1000 }, (_, n) => `q${n}`)
  const exchanges = names.map((name) => `x-${name}`)
  for (const scene of [
    sceneOf([], names, []),
    sceneOf(
      exchanges,
      names,
      names.map((name) => `x-${name} key ${name}`),
    ),
    sceneOf(
      [...exchanges, 'z'],
      names,
      names.map((name) => `z key ${name}`),
    ),
  ]) {
    const { groups, matching, isCut } = layoutOf(scene, '', [])
    assert.deepEqual([groups.flatMap(({ queues }) => queues).length, matching, isCut], [DRAWN_MAX, 1000, true])
    assert.ok(groups.length <= DRAWN_MAX)
    assert.ok(rows(scene, 'q999').some((row) => row.endsWith(': q999')))
  }
})

test('queues keep their colours while others come and go, and when they are read back', () => {
  const drawn = (known, ...keys) =>
    assignColours(
      known,
      keys.map((key) => ({ key })),
    )
  const colours = drawn(drawn(drawn(new Map(), 'm', 'x', 'z'), 'm', 'z'), 'a', 'b', 'm', 'z')
  assert.deepEqual(Object.fromEntries(colours), { m: 0, a: 1, z: 2, b: 3 })
  const read = coloursFromText(coloursToText(colours), 6)
  assert.deepEqual(drawn(drawn(read, 'z'), 'a', 'b', 'm', 'z'), colours)
  for (const damaged of [null, '', '{}', 'null', '"text"', '[1, {}]']) assert.equal(coloursFromText(damaged, 6).size, 0)
})

test('a topic pattern takes the keys that a plain recursion says', () => {
  /** @type {(pattern: string[], words: string[]) => boolean} */
  const model = ([part, ...parts], words) =>
    part === undefined
      ? words.length === 0
      : part === '#'
        ? model(parts, words) || (words.length > 0 && model([part, ...parts], words.slice(1)))
        : words.length > 0 && ['*', words[0]].includes(part) && model(parts, words.slice(1))
  const all = (words, length) =>
    length ? [[], ...all(words, length - 1).flatMap((rest) => words.map((word) => [word, ...rest]))] : [[]]
  for (const pattern of all(['a', 'b', '*', '#'], 4))
    for (const key of all(['a', 'b'], 4))
      assert.equal(takes('topic', pattern.join('.'), key.join('.')), model(pattern, key), `${pattern} ${key}`)
})
