// A broker sends a client that stops reading only one more response, not all that it has requested.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { openBlank } from './tools.mjs'

const scenario = '/pages/scenario.js'

test(
  'a broker sends a reader that stops one response ahead, and the rest when it reads on',
  { timeout: 120_000 },
  async (t) => {
    const { page } = await openBlank(t)
    const counts = await page.evaluate(async (scenario) => {
      const { open } = await import(scenario)
      const cluster = await open({ brokers: 1, storage: 'memory', config: {} })
      const producer = cluster.kafka().producer()
      await producer.connect()
      await producer.send({ topic: 'large', messages: [{ value: new Uint8Array(900_000) }] })

      // Fetch 4 of the topic's only partition, from its start.
      const fetchRequest = () => {
        const text = (value) => [0, value.length, ...new TextEncoder().encode(value)]
        const int = (value) => [value >>> 24, (value >>> 16) & 255, (value >>> 8) & 255, value & 255]
        const header = [0, 1, 0, 4, ...int(7), ...text('reader')]
        const limits = [...int(-1), ...int(100), ...int(1), ...int(5_000_000), 0]
        const partition = [...int(1), ...int(0), ...int(0), ...int(0), ...int(5_000_000)]
        const request = [...header, ...limits, ...int(1), ...text('large'), ...partition]
        return new Uint8Array([...int(request.length), ...request]).buffer
      }
      const REQUESTS = 6
      const ask = (port) => {
        for (let sent = 0; sent < REQUESTS; sent += 1) port.postMessage(fetchRequest())
      }
      /** A connection whose owner reports the bytes it has read, at once or when `read` is called. */
      const reader = (readsOn) => {
        const port = cluster.connect('broker-1', 9092)
        const sizes = []
        let heard = () => {}
        port.onmessage = ({ data }) => {
          sizes.push(data.byteLength)
          if (readsOn) port.postMessage(data.byteLength)
          heard()
        }
        port.postMessage(0)
        ask(port)
        const until = async (count) => {
          while (sizes.length < count) await new Promise((resolve) => (heard = () => resolve(undefined)))
        }
        return { port, sizes, until }
      }

      const counts = []
      const stopped = reader(false)
      await stopped.until(1)
      // Six responses to this reader show that the broker had enough time for the other one.
      const other = reader(true)
      await other.until(REQUESTS)
      counts.push(stopped.sizes.length)
      for (let read = 1; read < REQUESTS; read += 1) {
        stopped.port.postMessage(stopped.sizes[read - 1])
        await stopped.until(read + 1)
        counts.push(stopped.sizes.length)
      }

      // The same with the socket for kafkajs, which needs the Buffer class that it reads.
      class Buffer extends Uint8Array {
        static from(buffer, at, length) {
          return new Buffer(buffer, at, length)
        }
      }
      const socket = cluster.socketFactory()({ host: 'broker-1', port: 9092, ssl: null, onConnect() {} })
      let bytes = 0
      const whole = new Promise((resolve) =>
        socket.on('data', (data) => {
          bytes += data.byteLength
          if (bytes >= REQUESTS * 900_000) resolve(undefined)
        }),
      )
      socket.pause()
      for (let sent = 0; sent < REQUESTS; sent += 1) socket.write(new Buffer(fetchRequest()))
      const third = reader(true)
      await third.until(REQUESTS)
      counts.push(bytes)
      socket.resume()
      await whole
      return counts
    }, scenario)
    assert.deepEqual(counts, [1, 2, 3, 4, 5, 6, 0])
  },
)
