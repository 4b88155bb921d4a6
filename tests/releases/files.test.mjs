// The files and links that the releases wrote (tests/releases/make-files.mjs) open whole.
import assert from 'node:assert/strict'
import { readFile } from 'node:fs/promises'
import { test } from 'node:test'
import { LabRun, initSync, playLesson } from '../../dist/lab/lab.js'
import { unpack } from '../../www/sdk/archive.js'
import { textOf, unpacked } from '../../www/js/lab/address.js'
import { checkServices } from '../../www/js/services/check.js'
import { decode, encode, parseFile } from '../../www/js/setups/scenario.js'
import { contentsOf, recordsOf } from '../support/storage/contents.mjs'
import { open } from '../support/node.mjs'
import { RELEASES, since } from '../support/storage/releases.mjs'

const fileOf = (release, name) => readFile(new URL(`./${release}/files/${name}`, import.meta.url))
const inLink = async (release, name, file = `${name}.link`) =>
  new URLSearchParams(String(await fileOf(release, file)).split('?')[1]).get(name)

const ORDERS = [0, 1].map((partition) =>
  Array.from({ length: 6 }, (_, offset) => {
    const n = 2 * offset + partition
    const value = `order ${n} `.padEnd(300, '.')
    return { offset, timestamp: 1_700_000_000_000 + n, key: `k${n}`, value, headers: [`n=${n}`] }
  }),
)
const LOAD = [{ kind: 'topic', name: 'load' }]
const ANN = { name: 'ann', inputs: LOAD, workMs: 2000, options: { group: 'readers', sessionTimeout: 10_000 } }
const GENERATOR = {
  ...{ name: 'generator', outputs: LOAD, rate: 5, key: 'key-{n}', keys: 100 },
  options: { size: 100, distribution: 'zipf', linger: 5, partitions: 6 },
}

/** The scenario as 0.4.0 read it, with the services that its clients stand for. */
function withServices({ generators: _g, members: _m, producers: _p, demo: _d, rabbitmq, activemq, ...rest }) {
  const orders = [{ kind: 'exchange', name: 'orders' }]
  const news = [{ kind: 'topic', name: 'news' }]
  const setupOf = (broker, { consumers: _c, producers: _p, ...setup }, consumer, producer) => [
    {
      ...setup,
      services: checkServices(
        broker,
        [
          { ...consumer, workMs: 1000 },
          { ...producer, rate: 0.2, text: '' },
        ],
        '',
      ),
    },
  ]
  const clock = { name: 'clock', outputs: LOAD, key: 'k', text: 'tick {n}', rate: 0.2 }
  return {
    instances: [],
    ...rest,
    services: checkServices('kafka', [{ ...ANN, running: false }, clock, GENERATOR], ''),
    rabbitmq: setupOf(
      'rabbitmq',
      rabbitmq[0],
      { name: 'audit', inputs: orders, options: { reply: 'seen' } },
      { name: 'till', outputs: orders, options: { headers: { n: 1 } } },
    ),
    activemq: setupOf(
      'activemq',
      activemq[0],
      { name: 'boss', inputs: news, options: { durable: { clientId: 'boss', name: 'all' } } },
      { name: 'desk', outputs: news },
    ),
  }
}

for (const release of RELEASES) {
  const hasTransactions = release !== '6da9f85'
  test(`the snapshot and the exported topics of ${release} are restored whole`, async (t) => {
    const cluster = await open(t)
    const snapshot = await fileOf(release, 'snapshot.zip')
    await cluster.restore(snapshot)
    const { topics, groups, groupConfigs } = await contentsOf(cluster)
    const { orders, ...others } = topics
    assert.deepEqual(orders, { configs: { 'retention.ms': '-1', 'segment.bytes': '1024' }, partitions: ORDERS })
    const briefly = ({ partitions }) =>
      partitions[0].map(({ offset, value }) => `${offset}:${value.slice(0, 2)}`).join(' ')
    assert.deepEqual(Object.fromEntries(Object.entries(others).map(([topic, found]) => [topic, briefly(found)])), {
      clicks: '1:b 2:c 3:d',
      prices: '0:a0 1:b2 2:c3 3:d4',
      ...(hasTransactions && { payments: '0:10 1:20' }),
    })
    assert.equal(others.prices.configs['cleanup.policy'], 'compact')
    assert.deepEqual(groups, {
      billing: ['clicks-0 3', 'orders-0 2', 'orders-1 6', ...(hasTransactions ? ['payments-0 1'] : []), 'prices-0 2'],
      ...(hasTransactions && { workers: ['orders-0 1'] }),
    })
    assert.deepEqual(groupConfigs, hasTransactions ? { workers: { 'share.auto.offset.reset': 'earliest' } } : {})

    await cluster.importTopic('copy', unpack('topic.zip', await fileOf(release, 'topic.zip')))
    assert.deepEqual(await recordsOf(cluster, 'copy'), ORDERS)
    // Its only gap is between two segments.
    const prices = Object.entries(unpack('snapshot.zip', snapshot)).filter(([path]) => path.includes('/prices/'))
    assert.equal((await cluster.importTopic('compacted', Object.fromEntries(prices))).records, 4)
  })

  // A link leaves out default values, so a changed default or a new field needs a new version.
  test(`the scenario link of ${release} means what it meant`, async () => {
    const { scenario, unknown } = decode(await inLink(release, 'scenario'))
    // Since 0.4.0, the releases have made their links from the same setup.
    if (since('322de5ff').includes(release))
      return assert.deepEqual(
        [scenario, unknown],
        [withServices(JSON.parse(String(await fileOf('322de5ff', '../scenario.json')))), []],
      )
    const { topics, ...rest } = scenario
    assert.deepEqual(rest, {
      ...{ broker: 'kafka', rabbitmq: [], activemq: [], instances: [] },
      brokers: 3,
      services: checkServices('kafka', [ANN, GENERATOR], ''),
      links: [{ from: 1, to: 2, cut: false, delayMs: 10, lossRatio: 0 }],
      down: [],
      shown: release === '3576a2af' ? 'clicks' : '',
    })
    assert.deepEqual(
      topics.filter(({ topic }) => ['clicks', 'orders'].includes(topic)),
      [
        { topic: 'clicks', partitions: 1, replicas: 3, configs: { 'retention.ms': '-1' } },
        { topic: 'orders', partitions: 2, replicas: 3, configs: { 'retention.ms': '-1', 'segment.bytes': '1024' } },
      ],
    )
    assert.deepEqual([topics.length, unknown], [hasTransactions ? 5 : 4, []])
    assert.deepEqual(decode(encode(scenario)).scenario, scenario)
  })
}

for (const release of since('7b325069'))
  test(`the link and the setup file of ${release} with a handler mean what they meant`, async () => {
    // Unlike these two, the saved services have their default values too.
    const values = JSON.parse(String(await fileOf(release, 'local-storage.handlers.json')))
    const saved = JSON.parse(values['tabmq.clients/playground/rabbitmq']).services.map(({ service }) => service)
    const linked = decode(await inLink(release, 'scenario', 'scenario.handlers.link'))
    assert.deepEqual([linked.scenario.rabbitmq[0].services, linked.unknown], [saved, []])
    assert.deepEqual(parseFile(String(await fileOf(release, 'setup.handlers.json'))), linked)
  })

for (const release of since('9ff9baa2'))
  test(`the link and the setup file of ${release} keep a stopped and a slowed instance`, async () => {
    const linked = decode(await inLink(release, 'scenario', 'scenario.instances.link'))
    const barista = { broker: 'kafka', vhost: '', service: 'barista' }
    assert.deepEqual(linked.scenario.instances, [
      { ...barista, index: 1, stopped: true, slowed: false },
      { ...barista, index: 2, stopped: false, slowed: true },
    ])
    assert.deepEqual([parseFile(String(await fileOf(release, 'setup.instances.json'))), linked.unknown], [linked, []])
  })

const lab = readFile(new URL('../../dist/lab/lab_bg.wasm', import.meta.url)).then((module) => initSync({ module }))
/** The texts of a file and of a link. */
const textsOf = async (name, release = 'd79f899') => [
  await textOf(new File([await fileOf(release, `${name}.json`)], name)),
  unpacked(await inLink(release, name)),
]
const call = (run, name) => JSON.parse(run.call(JSON.stringify({ [name]: {} })))

for (const release of RELEASES.slice(1))
  test(`the Lab plays the script and the lesson of ${release}, from a file and from a link`, async () => {
    await lab
    for (const text of await textsOf('script', release)) {
      const { until = 0, digest: _, ...script } = JSON.parse(text)
      const run = new LabRun(text)
      const written = { ...script, version: 5 }
      assert.deepEqual([call(run, 'script'), call(run, 'clock').now, script.commands.length], [written, until, 4])
    }
    for (const text of await textsOf('lesson', release))
      assert.deepEqual(
        JSON.parse(playLesson(text)).map(({ answers }) => answers),
        JSON.parse(text).runs.map(({ answer }) => [answer]),
      )
  })

test('any number of a script or a lesson may be absurd: the Lab says where', async () => {
  await lab
  for (const [name, play] of Object.entries({ script: (text) => new LabRun(text), lesson: playLesson })) {
    const text = JSON.stringify(JSON.parse((await textsOf(name))[0]))
    // Configs are checked by the brokers, as commands.
    const numbers = [...text.matchAll(/(?<="\w+":)\d+(?=[,}])/g)]
    assert.ok(numbers.length > 8, name)
    for (const { 0: number, index } of numbers)
      for (const absurd of ['-1', '0.5', '4294967296', '1e300']) {
        const wrong = text.slice(0, index) + absurd + text.slice(index + number.length)
        assert.throws(
          () => play(wrong),
          (/** @type {string} */ mistake) => JSON.parse(mistake).place !== '',
          wrong,
        )
      }
  }
})
