// The worker of closing.js.
import { clientOf } from '/sdk/index.js'
import { callAll } from '/pages/cluster/closing.js'

self.onmessage = async ({ data: port }) => {
  await callAll(await clientOf(port), (name, ending) => self.postMessage({ name, ending }))
  self.postMessage('waits')
}
