// The tab of speed.mjs, which calls these functions through a WebSocket.
import { Buffer, Kafka } from '/dist-test/kafkajs.js'
import { createCluster } from '/sdk/index.js'
import { timeOfFetch, writeAndRead } from './workload.js'

let cluster
const CALLS = {
  async open({ url, ...options }) {
    cluster = await createCluster(options)
    return cluster.attach(url)
  },
  async kafkajs({ round, request }) {
    const socketFactory = cluster.socketFactory()
    const kafka = new Kafka({ brokers: cluster.bootstrapServers(), socketFactory, logLevel: 0 })
    const rates = await writeAndRead(kafka, Buffer, round)
    if (round.replicas > 1) return rates
    return { ...rates, fetch: await timeOfFetch(socketFactory({ host: 'broker-1', port: 9092 }), Buffer.from(request)) }
  },
  own: (round) => writeAndRead(cluster.kafka(), Uint8Array, round),
}

const driver = new WebSocket(`ws://127.0.0.1:${location.search.slice(1)}`)
driver.onmessage = async ({ data }) => {
  const [name, given] = JSON.parse(data)
  driver.send(JSON.stringify(await CALLS[name](given).catch((error) => ({ error: error.stack }))))
}
