// The script of a dedicated, shared or service worker. Each request comes with a port for its result.
import { clientOf, createCluster } from '/sdk/index.js'

let kafka
const send = () => kafka.producer().send({ topic: 'orders', messages: [{ value: 'two apples' }] })

const calls = {
  async borrow(port) {
    kafka = (await clientOf(port)).kafka()
    const [{ baseOffset }] = await send()
    for await (const { message } of kafka.consumer({ topic: 'orders', from: baseOffset })) return message.value.text()
  },
  async sendUntilFailure() {
    for (;;) await send()
  },
  open: async (name) => (await createCluster({ name })).role,
}

function serve(event) {
  const { call, argument, reply } = event.data
  const done = calls[call](argument)
    .catch(String)
    .then((result) => reply.postMessage(result))
  event.waitUntil?.(done)
}

self.addEventListener('message', serve)
self.addEventListener('connect', (event) => {
  const [port] = /** @type {MessageEvent} */ (event).ports
  port.onmessage = serve
})
