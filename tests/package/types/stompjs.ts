// stompjs must accept the sockets of tabmq/stomp, with the types of the DOM and with those of Node.
import { Client } from '@stomp/stompjs'
import { createCluster } from 'tabmq'
import { openQueues, webSocketFactory } from 'tabmq/stomp'

const cluster = await createCluster()
const queues = await openQueues(cluster)
const client = new Client({ webSocketFactory: webSocketFactory(cluster) })
client.webSocketFactory = webSocketFactory(queues)
queues.connect('a name', 'stomp').close()
// @ts-expect-error: the server has no such protocol
queues.connect('a name', 'mqtt')
// @ts-expect-error: it is not awaited
webSocketFactory(createCluster())
