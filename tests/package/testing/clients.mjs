// A real client of each protocol of the queue server, behind the same calls. `refused` and `rejected` are how it
// reports a refused connection and a refused message.
import { createInterface } from 'node:readline'
import { Client } from '@stomp/stompjs'
import amqplib from 'amqplib'
import rhea from 'rhea'
import { webSocketFactory } from '../../../dist/sdk/amqp.node.js'
import { java } from '../../support/queues/activemq.mjs'
import { defer } from '../../support/node.mjs'

const CLOSED = 'the connection has closed'

async function withAmqplib(t, { amqpUrl }, name) {
  const connection = await amqplib.connect(amqpUrl, { noDelay: true, clientProperties: { connection_name: name } })
  const closed = new Promise((resolve) => connection.on('error', () => {}).on('close', resolve))
  defer(t, () => connection.close().catch(() => {}))
  const channel = await connection.createConfirmChannel()
  return {
    closed,
    publish: (queue, body) =>
      new Promise((resolve, reject) => {
        channel.sendToQueue(queue, Buffer.from(body), { persistent: true }, (error) =>
          error ? reject(error) : resolve(),
        )
      }),
    take: (queue) =>
      new Promise((resolve) => channel.consume(queue, (message) => resolve({ ack: () => channel.ack(message) }))),
  }
}

const withRhea = (urlName, prefix) => async (t, urls, name) => {
  const { hostname: host, port } = new URL(urls[urlName])
  const container = rhea.create_container({ id: name }).on('error', () => {})
  const connection = container.connect({ host, port, username: 'guest', password: 'guest', reconnect: false })
  const closed = new Promise((resolve) => {
    connection.on('disconnected', () => resolve(new Error(CLOSED)))
    connection.on('connection_close', () => resolve(new Error(connection.error?.description ?? CLOSED)))
  })
  const unlessClosed = (start) => Promise.race([new Promise(start), closed.then((error) => Promise.reject(error))])
  defer(t, () => connection.close())
  // A server refuses a connection after its own open.
  await unlessClosed((resolve) => connection.create_session().on('session_open', resolve).begin())
  return {
    closed,
    publish: (queue, body) =>
      unlessClosed((resolve, reject) => {
        const sender = connection.open_sender(prefix + queue)
        sender.once('sendable', () => sender.send({ body, durable: true }))
        sender.on('accepted', resolve).on('rejected', () => reject(new Error('rejected')))
      }),
    take: (queue) =>
      unlessClosed((resolve) => {
        const receiver = connection.open_receiver({ source: prefix + queue, autoaccept: false })
        receiver.on('message', ({ delivery }) => resolve({ ack: () => delivery.accept() }))
      }),
  }
}

const withStompjs =
  (stompDialect, prefix) =>
  async (t, { cluster }, name) => {
    const client = new Client({
      webSocketFactory: webSocketFactory(cluster, { stompDialect }),
      connectHeaders: { 'client-id': name },
      reconnectDelay: 0,
    })
    const failed = new Promise(
      (resolve) => (client.onStompError = ({ headers, body }) => resolve(headers.message + body)),
    )
    const closed = new Promise((resolve) => (client.onWebSocketClose = () => resolve(CLOSED)))
    const ended = Promise.race([failed, closed])
    const unlessFailed = (start) =>
      Promise.race([new Promise(start), ended.then((why) => Promise.reject(new Error(why)))])
    defer(t, () => client.deactivate({ force: true }))
    client.activate()
    await unlessFailed((resolve) => (client.onConnect = resolve))
    return {
      closed,
      publish: (queue, body) =>
        unlessFailed((resolve) => {
          client.watchForReceipt(body, resolve)
          client.publish({ destination: prefix + queue, body, headers: { receipt: body, persistent: 'true' } })
        }),
      take: (queue) =>
        unlessFailed((resolve) => client.subscribe(prefix + queue, resolve, { ack: 'client-individual' })),
    }
  }

async function withActiveMqClient(t, { openwireUrl }, name) {
  const program = await java('client', 'Faults.java', [openwireUrl, name])
  defer(t, program.kill)
  const lines = createInterface(program.child.stdout)[Symbol.asyncIterator]()
  async function ask(line) {
    program.child.stdin.write(`${line}\n`)
    const { value } = await lines.next()
    if (value !== 'ok') throw new Error(value)
  }
  await ask('connect')
  return {
    get closed() {
      return ask('closed')
    },
    publish: (queue, body) => ask(`publish ${queue} ${body}`),
    take: (queue) => ask(`take ${queue}`).then(() => ({ ack: () => ask('ack') })),
  }
}

const refused = /refused by an injected fault/

export const CLIENTS = {
  amqplib: { open: withAmqplib, refused: /ConnectionClose|injected fault/, rejected: /nacked/ },
  'rhea at RabbitMQ': { open: withRhea('amqpUrl', '/queues/'), refused: /closed|injected fault/, rejected: /rejected/ },
  'rhea at ActiveMQ': { open: withRhea('activemqAmqpUrl', ''), refused, rejected: /rejected/ },
  'stompjs at RabbitMQ': {
    open: withStompjs('rabbitmq', '/amq/queue/'),
    refused,
    rejected: /Message rejected/,
  },
  'stompjs at ActiveMQ': { open: withStompjs('activemq', '/queue/'), refused, rejected: refused },
  'activemq-client': { open: withActiveMqClient, refused, rejected: /ResourceAllocationException/, needsJava: true },
}
