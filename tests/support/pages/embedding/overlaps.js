// Opens and ends stored clusters in random orders, and checks what is left.
import { openQueues } from '/sdk/amqp.js'
import { untilWith } from '../until.js'

const until = untilWith({ timeoutMs: 60_000, pauseMs: 10 })

const workers = new Set()
globalThis.Worker = class extends Worker {
  constructor(url, options) {
    super(url, options)
    workers.add(this)
  }

  terminate() {
    workers.delete(this)
    super.terminate()
  }
}

// Like two tabs, two copies of the package share nothing but the browser's locks, channels and storage.
const copies = await Promise.all(['/sdk/index.js', '/sdk/index.js?copy'].map((url) => import(url)))

/** Called each time the package turns to the browser, so a test can interrupt it at any step on any machine. */
let onRequest = () => {}
for (const [owner, name] of /** @type {const} */ ([
  [LockManager.prototype, 'request'],
  [LockManager.prototype, 'query'],
  [IDBFactory.prototype, 'open'],
  [BroadcastChannel.prototype, 'postMessage'],
  [Worker.prototype, 'postMessage'],
])) {
  const original = owner[name]
  owner[name] = function (...args) {
    onRequest()
    return original.apply(this, args)
  }
}

const afterRequests = (count) => new Promise((resolve) => (onRequest = () => --count <= 0 && resolve(undefined)))
const send = (cluster) =>
  cluster
    .kafka()
    .producer()
    .send({ topic: 'orders', messages: [{ value: 'x' }] })

function check(condition, message) {
  if (!condition) throw new Error(message)
}

async function nothingIsLeft() {
  let left
  await until(
    () => `nothing is left of ${left}`,
    async () => {
      const { held, pending } = await navigator.locks.query()
      left = [...[...held, ...pending].map(({ name }) => name), ...[...workers].map(() => 'a worker')]
      return left.length === 0
    },
  )
}

/** An effect runs, is cleaned up, and runs again at once. The second run must get a working cluster. */
export async function strictMode({ onStep }) {
  const cleanUps = {
    abort: (opening, ending) => ending.abort(),
    close: (opening) => opening.then((cluster) => cluster.close()),
    destroy: (opening) => opening.then((cluster) => cluster.destroy()),
  }
  for (const [name, cleanUp] of Object.entries(cleanUps)) {
    for (const tabs of ['shared', 'exclusive']) {
      onStep(`${name} ${tabs}`)
      const first = new AbortController()
      const second = new AbortController()
      const open = ({ signal }) => copies[0].createCluster({ name, tabs, profile: 'lab', topics: ['orders'], signal })
      const opening = open(first)
      opening.catch((error) => check(error === first.signal.reason, error))
      const [, cluster] = await Promise.all([cleanUp(opening, first), open(second)])
      check(cluster.role === 'owner', `after ${name}, the role is ${cluster.role}`)
      await send(cluster)
      second.abort()
      await nothingIsLeft()
    }
  }

  onStep('destroy while the owner changes')
  const all = await Promise.all([0, 1, 1].map((copy) => copies[copy].createCluster({ name: 'three', profile: 'lab' })))
  const [owner, joined] = ['owner', 'joined'].map((wanted) => all.find(({ role }) => role === wanted))
  await Promise.all([owner.close(), joined.destroy(), joined.destroy(), joined.close()])
  await nothingIsLeft()
  const stored = (await indexedDB.databases()).filter(({ name }) => name.startsWith('tabmq/three'))
  check(stored.length === 0, `still stored: ${JSON.stringify(stored)}`)
  return {}
}

const CALLS = {
  close: (cluster) => cluster.close(),
  destroy: (cluster) => cluster.destroy(),
  takeOver: (cluster) => cluster.takeOver(),
  queues: (cluster) => openQueues(cluster),
}
/** The errors of a call that another call has overtaken. */
const OVERTAKEN = /^AbortError|is closed in this tab|this tab has closed it|taken the cluster over meanwhile/

/** Each step is an action, a number that chooses its target, and the number of requests until the next step. */
export async function inOrder({ name, steps }) {
  const opened = []
  const pending = new Map()
  const errors = []
  function track(action, call) {
    const done = call
      .catch((error) => OVERTAKEN.test(error) || errors.push(`${action}: ${error}`))
      .finally(() => pending.delete(done))
    pending.set(done, action)
  }
  for (const [action, target, requests] of steps) {
    if (action === 'open') {
      const ending = new AbortController()
      const opening = copies[target % 2].createCluster({ name, profile: 'lab', signal: ending.signal })
      opened.push({ ending, opening })
      track(action, opening)
    } else {
      const { ending, opening } = opened[target % opened.length]
      if (action === 'abort') ending.abort()
      else track(action, opening.then(CALLS[action]))
    }
    if (requests > 0) await Promise.race([afterRequests(requests), Promise.all(pending.keys())])
  }
  await until(
    () => `${[...pending.values()]} settle`,
    () => pending.size === 0,
  )
  check(errors.length === 0, errors.join('; '))

  const last = await copies[0].createCluster({ name, profile: 'lab' })
  await send(last)
  for (const { ending } of opened) ending.abort()
  await last.close()
  await nothingIsLeft()
}
