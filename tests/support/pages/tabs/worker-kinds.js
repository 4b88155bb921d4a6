// Uses the package in each kind of worker.
import { createCluster } from '/sdk/index.js'

const KINDS = {
  dedicated: (url) => new Worker(url),
  shared: (url) => new SharedWorker(url).port,
  service: async (url) => (await navigator.serviceWorker.register(url)).installing,
}

function ask(worker, call, argument) {
  const { port1, port2: reply } = new MessageChannel()
  worker.postMessage({ call, argument, reply }, argument instanceof MessagePort ? [reply, argument] : [reply])
  return new Promise((resolve) => (port1.onmessage = ({ data }) => resolve(data))).finally(() => port1.close())
}

/** `bundle` is any-worker.js as a classic script, which does not know where the wasm is. */
export async function useWorkers({ bundle, onStep }) {
  const cluster = await createCluster({ name: 'page', topics: ['orders'], wasmUrl: '../sdk/tabmq_bg.wasm' })
  const kinds = {}
  for (const [kind, start] of Object.entries(KINDS)) {
    onStep(kind)
    const worker = await start(bundle)
    const { port, end } = cluster.lend()
    const read = await ask(worker, 'borrow', port)
    end()
    kinds[kind] = { read, ended: await ask(worker, 'sendUntilFailure'), noPort: await ask(worker, 'borrow') }
    if (kind === 'service') kinds[kind].opened = await ask(worker, 'open', kind)
  }

  onStep('modules')
  const shared = new SharedWorker('/pages/tabs/any-worker.js', { type: 'module' }).port
  const other = await createCluster({ storage: 'memory', topics: ['orders'] })
  const dedicated = new Worker('/pages/tabs/any-worker.js', { type: 'module' })
  return {
    kinds,
    withOwnWasm: await ask(shared, 'borrow', other.lend().port),
    inShared: await ask(shared, 'open', 'shared'),
    inDedicated: await ask(dedicated, 'open', 'dedicated'),
    joins: [await ask(dedicated, 'open', 'page'), await createCluster({ name: 'dedicated' }).catch(String)],
  }
}
