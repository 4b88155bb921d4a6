// Stands in for RabbitMQ 4.3, which conda-forge does not have. The rules are those of rabbit_amqqueue.erl and
// rabbit_classic_queue.erl in its branch v4.3.x.
import { createConnection } from 'node:net'
import { serving } from '../../network/proxy.mjs'

const CONNECTION = 10
const CHANNEL = 20
const CHANNEL_CLOSE_OK = '20.41'
const QUEUE_DECLARE = '50.10'

/**
 * What a `queue.declare` closes, if it is refused.
 * @param {Buffer} frame
 */
function refusalOf(frame) {
  const bits = frame[14 + frame[13]]
  const args = frame.toString('latin1', 15 + frame[13])
  const isPassive = bits & 1
  const isDurableOrExclusive = bits & 6
  if (isPassive) return undefined
  if (args.includes('x-consumer-timeout') && !args.includes('quorum')) return CHANNEL
  if (args.includes('x-queue-versionb\x01')) return CHANNEL
  return !isDurableOrExclusive || args.includes('x-queue-master-locator') ? CONNECTION : undefined
}

/** @param {number} channel 0 closes the connection */
function closing(channel) {
  const [method, code, text] = channel
    ? [[0, CHANNEL, 0, 40], 406, 'PRECONDITION_FAILED']
    : [[0, CONNECTION, 0, 50], 541, 'INTERNAL_ERROR']
  const payload = [...method, code >> 8, code, text.length, ...Buffer.from(text), 0, 50, 0, 10]
  return Buffer.from([1, channel >> 8, channel, 0, 0, 0, payload.length, ...payload, 0xce])
}

/**
 * @param {import('node:net').Socket} socket
 * @param {(frame: Buffer, channel: number, method: string) => unknown} take
 */
function readFrames(socket, take) {
  let rest = Buffer.alloc(0)
  const size = () => (rest.toString('latin1', 0, 4) === 'AMQP' ? 8 : 8 + rest.readUInt32BE(3))
  socket.on('data', (/** @type {Buffer} */ bytes) => {
    for (rest = Buffer.concat([rest, bytes]); rest.length >= 8 && rest.length >= size(); rest = rest.subarray(size()))
      take(rest.subarray(0, size()), rest.readUInt16BE(1), rest[0] === 1 ? `${rest[8]}.${rest[10]}` : '')
  })
}

/**
 * Resolves with the URL of a proxy for this one.
 * @param {import('node:test').TestContext} t
 * @param {string} url
 */
export async function asRabbitMq43(t, url) {
  const { host, hostname, port } = new URL(url)
  const address = await serving(t, (client) => {
    const server = createConnection({ host: hostname, port: Number(port), noDelay: true }).on('error', () => {})
    client.on('close', () => server.destroy())
    server.on('close', () => client.end())
    // The channels that the proxy has closed, until each side has answered.
    const ofClient = new Set()
    const ofServer = new Set()
    readFrames(client, (frame, channel, method) => {
      if (method === CHANNEL_CLOSE_OK && ofClient.delete(channel)) return
      const refusal = method === QUEUE_DECLARE && refusalOf(frame)
      if (!refusal) return void server.write(frame)
      if (refusal === CONNECTION) return void client.write(closing(0))
      for (const waiting of [ofClient, ofServer]) waiting.add(channel)
      server.write(closing(channel))
    })
    // The client hears last, or it could open the channel again while the server still closes it.
    readFrames(server, (frame, channel, method) =>
      client.write(method === CHANNEL_CLOSE_OK && ofServer.delete(channel) ? closing(channel) : frame),
    )
  })
  return url.replace(host, address)
}
