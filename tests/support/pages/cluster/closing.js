// Pending calls that can't end by themselves, when their cluster is closed: in this tab, and in a worker with a lent
// client.
import { here } from '/pages/tabs/tabs.js'

/**
 * Calls a client's methods that can't end by themselves.
 * @param {{ kafka: (options?: any) => any }} client
 * @param {(name: string, ending: string) => void} ended
 */
export async function callAll(client, ended) {
  const kafka = client.kafka({ logLevel: 0 })
  const note = (name, work) =>
    work.then(
      () => ended(name, 'resolved'),
      (error) => ended(name, error.name),
    )
  note('send', kafka.producer({ linger: 60_000 }).send({ topic: 'orders', messages: [{ value: 'not sent yet' }] }))
  const missing = kafka.consumer({ topic: 'missing', allowAutoTopicCreation: false })
  note('run', missing.run({ eachMessage: async () => {} }))
  const loop = async () => {
    for await (const _ of kafka.consumer({ topic: 'orders' }));
  }
  note('for await', loop())
}

/** Starts the calls. `globalThis.endings` has the result of each. */
export async function beginWaiting() {
  const endings = {}
  here().endings = endings
  const { cluster } = here()
  await callAll(cluster, (name, ending) => {
    endings[name] = ending
  })
  const worker = new Worker('/pages/cluster/closing-worker.js', { type: 'module' })
  const { port } = cluster.lend()
  await new Promise((resolve) => {
    worker.onmessage = ({ data }) => {
      if (data === 'waits') resolve(undefined)
      else endings[`${data.name} in a worker`] = data.ending
    }
    worker.postMessage(port, [port])
  })
}
