// How many failures the quorum survives over broken links, and what a producer waits for.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { ClusterModel } from '../../www/sdk/model.js'
import { causeOf } from '../../www/js/state/delay.js'
import { Sources } from '../../www/js/state/sources.js'
import { seeded } from '../support/seeded.mjs'

const SOUND = { cut: false, delayMs: 0, lossRatio: 0 }

/**
 * A cluster of voters whose controller is broker 1.
 * @param {number} count
 * @param {object} [settings]
 */
function clusterOf(count, settings) {
  const model = new ClusterModel()
  /** @type {Map<string, Partial<typeof SOUND>>} */
  const links = new Map()
  const store = /** @type {any} */ ({
    model,
    source: { role: 'owner', can: () => true, cluster: { settings } },
    link: (from, to) => ({ ...SOUND, ...links.get(`${from}>${to}`) }),
    refuses: () => false,
  })
  store.sources = new Sources(store)
  const worker = (id, facts) => model.apply({ type: 'workerState', broker: id, at: 0, facts })
  const ids = Array.from({ length: count }, (_, index) => index + 1)
  for (const id of ids) worker(id, { id, state: 'running', roles: ['broker', 'controller'] })
  model.apply({ type: 'controllerActive', broker: 1 })
  return { store, model, links, ids, worker, quorum: () => store.sources.quorum() }
}

test('the spare voters are those of a search through all failures, with 1 to 9 voters and any faults', () => {
  const breaking = [{ cut: true }, { lossRatio: 1 }, { delayMs: 2000 }]
  const harmless = [{ lossRatio: 0.05 }, { delayMs: 100 }]
  const down = [{ state: 'crashed', reason: 'killed' }, { state: 'crashed', reason: 'frozen' }, { state: 'stopped' }]
  const seen = new Set()
  for (let seed = 1; seed <= 900; seed++) {
    const below = seeded(seed)
    const { links, ids, worker, quorum } = clusterOf(1 + (seed % 9))
    const broken = new Set()
    const percent = [0, 3, 10, 30][below(4)]
    for (const from of ids)
      for (const to of ids.filter((id) => id !== from)) {
        if (below(100) < percent) {
          links.set(`${from}>${to}`, breaking[below(3)])
          broken.add(`${from}-${to}`).add(`${to}-${from}`)
        } else if (below(10) === 0) links.set(`${from}>${to}`, harmless[below(2)])
      }
    const up = ids.filter((id) => below(8) > 0 || worker(id, down[below(3)]))
    const hasMajority = (alive) =>
      alive.some((leader) => alive.filter((id) => !broken.has(`${id}-${leader}`)).length > ids.length / 2)
    const without = (alive, id) => alive.filter((other) => other !== id)
    // Failures are tried in ascending order, so that each set is tried once.
    const spareOf = (alive, last) =>
      hasMajority(alive)
        ? 1 + Math.min(...alive.filter((id) => id > last).map((id) => spareOf(without(alive, id), id)))
        : -1
    const spare = spareOf(up, 0)
    const critical = spare < 0 ? [] : up.filter((id) => !hasMajority(without(up, id)))
    const found = quorum()
    assert.deepEqual([found.spare, found.critical], [spare, critical], `seed ${seed}`)
    seen.add(spare)
    if (spare >= 0) seen.add(`${Math.sign(spare - (found.together - found.majority))} from the best voter's`)
  }
  assert.equal(seen.size, 9, 'the seeds give -1 to 4 spare voters: fewer, as many and more than the best connected has')
})

test("a delay breaks a link for the quorum when a round trip reaches the cluster's fetch timeout", () => {
  for (const [settings, delayMs, spare] of /** @type {[object, number, number][]} */ ([
    [{ profile: 'lab', config: {} }, 299, 1],
    [{ profile: 'lab', config: {} }, 300, 0],
    [{ profile: 'kafka', config: {} }, 500, 1],
    [{ profile: 'kafka', config: {} }, 1000, 0],
    [{ profile: 'lab', config: { 'controller.quorum.fetch.timeout.ms': '5000' } }, 2000, 1],
  ])) {
    const { links, quorum } = clusterOf(3, settings)
    links.set('1>2', { delayMs }).set('2>1', { delayMs })
    assert.equal(quorum().spare, spare, `${JSON.stringify(settings)}, ${delayMs} ms`)
  }
})

test('a producer waits for what blocks its partition, and not for a replica that has left the ISR', () => {
  const cut = { cut: true }
  for (const [wanted, { leader = 2, isr = [1, 2, 3], faults = {}, killed = [], former = 0, error = null }] of [
    ['ack', {}],
    ['ack', { isr: [1, 2], killed: [3] }],
    ['ack', { isr: [1, 2], faults: { '1>3': cut } }],
    ['replicas', { isr: [1, 2], error: 'NOT_ENOUGH_REPLICAS' }],
    ['formerLeader', { isr: [1, 2], faults: { '1>3': cut }, former: 3 }],
    ['formerLeader', { isr: [1, 2], faults: { '3>1': { lossRatio: 1 } }, former: 3 }],
    ['ack', { isr: [1, 2], killed: [3], former: 3 }],
    ['leaderDown', { killed: [2] }],
    ['noLeader', { leader: null }],
    ['follower', { killed: [3] }],
    ['follower', { faults: { '1>2': cut } }],
    ['followerStays', { faults: { '3>2': cut } }],
    ['slowLink', { faults: { '2>3': { delayMs: 2000 } } }],
  ].map((row) => /** @type {[string, any]} */ (row))) {
    const { store, model, links, worker } = clusterOf(3)
    const partition = { topic: 'orders', partition: 0, replicas: [1, 2, 3] }
    if (former) model.apply({ type: 'partitionRole', broker: former, ...partition, role: 'leader', partitionEpoch: 0 })
    model.apply({ type: 'partitionChanged', broker: 1, ...partition, leader, isr, partitionEpoch: 1 })
    for (const [name, fault] of Object.entries(faults)) links.set(name, fault)
    for (const id of killed) worker(id, { state: 'crashed' })
    const { cause } = causeOf(store, { ...partition, error })
    assert.equal(cause?.why, wanted, JSON.stringify({ leader, isr, faults, killed, former, error }))
  }
})
