// A worker that produces records with a lent client, and reports the result.
import { clientOf } from '/sdk/index.js'

let producer

self.onmessage = async ({ data }) => {
  try {
    if (data.port) producer = (await clientOf(data.port)).kafka({ clientId: 'lent' }).producer()
    const sent = await producer.send({ topic: 'orders', messages: data.values.map((value) => ({ key: value, value })) })
    self.postMessage({ acked: sent.length > 0 })
  } catch (error) {
    self.postMessage({ error: error.message })
  }
}
