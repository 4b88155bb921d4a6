// The snippets for ActiveMQ, with @stomp/stompjs. Each runs without changes, even on a new cluster.

const CONNECT = `import { Client } from '@stomp/stompjs'

const connect = (name) =>
  new Promise((resolve) => {
    const client = new Client({
      brokerURL: 'ws://localhost:61614',
      connectHeaders: { 'client-id': name },
      onConnect: () => resolve(client),
      onStompError: ({ headers }) =>
        console.error(headers.message)
    })
    client.activate()
  })`

/** @type {{ id: string, code: string }[]} */
export const SNIPPETS = [
  {
    id: 'stompWork',
    code: `// A work queue: two workers share the jobs. With a
// prefetch of 1, the faster one gets more.
${CONNECT}

const names = ['boss', 'fast', 'slow']
const clients = await Promise.all(names.map(connect))
const [boss, fast, slow] = clients

let left = 8
function startWorker(client, name, ms) {
  client.subscribe('/queue/jobs', async (message) => {
    await sleep(ms)
    console.log(name, 'finished', message.body)
    message.ack()
    if (--left > 0) return
    for (const one of clients) one.deactivate()
  }, {
    ack: 'client-individual',
    'activemq.prefetchSize': '1'
  })
}
startWorker(fast, 'fast', 600)
startWorker(slow, 'slow', 1800)

for (let n = 1; n <= 8; n++)
  boss.publish({
    destination: '/queue/jobs',
    headers: { persistent: 'true' },
    body: 'job ' + n
  })
`,
  },
  {
    id: 'stompSelectors',
    code: `// Each subscriber of a topic gets a copy of the
// messages that match its selector.
${CONNECT}

const names = ['shop', 'audit', 'manager']
const clients = await Promise.all(names.map(connect))
const [shop, audit, manager] = clients
audit.subscribe('/topic/sales', ({ body }) =>
  console.log('audit got', body)
)
manager.subscribe(
  '/topic/sales',
  ({ body }) => console.log('manager got', body),
  { selector: 'price > 100' }
)

for (const [body, price] of [['a pen', '3'],
  ['a desk', '250'], ['a mug', '8'], ['a lamp', '120']]) {
  await sleep(700)
  shop.publish({
    destination: '/topic/sales',
    headers: { price },
    body
  })
}
await sleep(1500)
for (const client of clients) await client.deactivate()
`,
  },
  {
    id: 'stompDurable',
    code: `// A durable subscription keeps a topic's messages while
// its subscriber is offline.
${CONNECT}

const subscribe = (client) =>
  new Promise((resolve) => {
    client.watchForReceipt('subscribed', resolve)
    client.subscribe(
      '/topic/headlines',
      ({ body }) => console.log('reader got', body),
      {
        'activemq.subscriptionName': 'daily',
        receipt: 'subscribed'
      }
    )
  })

let reader = await connect('reader')
await subscribe(reader)
await reader.deactivate()
console.log('reader is offline')

const editor = await connect('editor')
for (const body of ['first edition', 'second edition']) {
  await sleep(700)
  editor.publish({
    destination: '/topic/headlines',
    headers: { persistent: 'true' },
    body
  })
}
await sleep(1500)

console.log('reader is back')
reader = await connect('reader')
await subscribe(reader)
await sleep(1500)
for (const client of [reader, editor])
  await client.deactivate()
`,
  },
  {
    id: 'stompGroups',
    code: `// All messages with the same JMSXGroupID go to one
// consumer, so each table's dishes stay in order.
${CONNECT}

const names = ['kitchen', 'ann', 'bob']
const clients = await Promise.all(names.map(connect))
const [kitchen, ann, bob] = clients
let left = 6
for (const [waiter, name] of [[ann, 'ann'],
  [bob, 'bob']])
  waiter.subscribe(
    '/queue/dishes',
    ({ headers, body }) => {
      console.log(name, 'serves', body, 'at',
        headers.JMSXGroupID)
      if (--left === 0)
        clients.forEach((client) => client.deactivate())
    }
  )

for (const body of ['soup', 'pasta', 'cake'])
  for (const table of ['table-1', 'table-2']) {
    await sleep(500)
    kitchen.publish({
      destination: '/queue/dishes',
      headers: { JMSXGroupID: table },
      body
    })
  }
`,
  },
  {
    id: 'stompRpc',
    code: `// A request names a temporary queue for its reply, and
// the reply repeats the request's correlation-id.
${CONNECT}

const names = ['server', 'caller']
const clients = await Promise.all(names.map(connect))
const [server, caller] = clients
server.subscribe('/queue/cube', ({ headers, body }) =>
  server.publish({
    destination: headers['reply-to'],
    headers: {
      'correlation-id': headers['correlation-id']
    },
    body: String(body ** 3)
  })
)

let left = 3
caller.subscribe(
  '/temp-queue/replies',
  ({ headers, body }) => {
    console.log(headers['correlation-id'], 'cubed is',
      body)
    if (--left === 0)
      clients.forEach((client) => client.deactivate())
  }
)
for (const n of ['2', '5', '10']) {
  await sleep(700)
  caller.publish({
    destination: '/queue/cube',
    headers: {
      'reply-to': '/temp-queue/replies',
      'correlation-id': n
    },
    body: n
  })
}
`,
  },
]
