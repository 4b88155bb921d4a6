// Kafka clients outside the browser reach this page's brokers through `npx tabmq attach`. The command has the TCP ports
// (node/ports/kafka/broker-port.js); this page tells it which to open, and passes its connections to the brokers.
import {
  KafkaJSConnectionError,
  TabmqListenError,
  TabmqOptionError,
  TabmqStartError,
  UNENFORCED_RULES,
  coded,
  consecutivePorts,
  hasAuthorizer,
} from '../base/index.js'
import { ListenerPorts, dial, relay } from '../net/index.js'

/**
 * Opens a port for each broker. Resolves when all are open.
 * @param {import('../net/listeners.js').ListenerBackend} backend
 * @param {string} url the URL that the command has printed
 * @param {(reason: unknown) => void} detached is called if the command, or the connection with it, ends after this
 *   function has resolved
 */
export async function attach(backend, url, detached) {
  const unenforced = hasAuthorizer(backend.runningConfig()) && Reflect.get(backend.config(), UNENFORCED_RULES)
  if (unenforced) throw new TabmqOptionError('config', `the ports stay closed, because ${unenforced}`)

  /**
   * The resolvers of the calls that the command has not answered yet, by call number.
   * @type {Map<number, (answer: any) => void>}
   */
  const calls = new Map()
  let lastCall = 0
  /**
   * Why the command is gone.
   * @type {Error | undefined}
   */
  let endError
  let isAttached = false
  /**
   * Takes the connections and requests of RabbitMQ's clients.
   * @type {(message: any) => void}
   */
  let handleQueueMessage = () => {}

  const { tunnel, hello, hangUp } = await dial(
    'attach',
    url,
    (message) => {
      if (message.type === 'connect') acceptClient(message)
      else if (message.type === 'amqp' || message.type === 'request') handleQueueMessage(message)
      else calls.get(message.call)?.(message)
    },
    (reason) => {
      const error = new KafkaJSConnectionError(coded('ended', '{cause} (npx tabmq attach)', { cause: reason }))
      endError = error
      for (const answer of [...calls.values()]) answer({ error })
      listening.end()
      backend.closed.removeEventListener('abort', onClusterClosed)
      if (isAttached) detached(reason)
    },
  )
  /**
   * The function that connects a client with each broker, by the broker's id.
   * @type {Map<number, import('../net/listeners.js').Connect>}
   */
  const connectByBroker = new Map()

  /**
   * Resolves with the command's answer, or with `{ error }`.
   * @param {object} message
   */
  async function call(message) {
    if (endError) return { error: endError }
    const call = ++lastCall
    const answer = await new Promise((resolve) => {
      calls.set(call, resolve)
      tunnel.say({ ...message, call })
    })
    calls.delete(call)
    return answer
  }

  /**
   * Relays the connection of a client that has reached a broker's port.
   * @param {{ id: number, broker: number, client: string, reached: string }} message
   */
  function acceptClient({ id, broker, client, reached }) {
    const connection = tunnel.line(id)
    try {
      const port = /** @type {import('../net/listeners.js').Connect} */ (connectByBroker.get(broker))(client, reached)
      relay(connection, port)
    } catch {
      // The broker has just ended.
      connection.close()
    }
  }

  /**
   * @param {number} id
   * @param {import('../net/listeners.js').Connect} connect
   * @returns {import('../net/listeners.js').BrokerPortHandle}
   */
  function newBrokerPort(id, connect) {
    connectByBroker.set(id, connect)
    const brokerPort = {
      port: 0,
      isOpen: false,
      /** @param {number} port */
      async open(port, patience = 0) {
        brokerPort.isOpen = true
        const { error, ...answer } = await call({ type: 'open', broker: id, port, patience })
        if (!error) return void (brokerPort.port = answer.port)
        brokerPort.isOpen = false
        throw error instanceof Error ? error : new TabmqListenError(hello.host, port, error)
      },
      shut() {
        brokerPort.isOpen = false
        tunnel.say({ type: 'shut', broker: id })
      },
    }
    return brokerPort
  }

  const plan = { host: hello.host, portOf: consecutivePorts(hello.port), advertisedOf: () => ({}) }
  const listening = new ListenerPorts(backend, plan, newBrokerPort)
  const onClusterClosed = () => hangUp(backend.closed.reason)
  backend.closed.addEventListener('abort', onClusterClosed)
  try {
    await listening.open()
    if (hello.queues) {
      const { module, tab } = await backend.loadQueues().catch((cause) => {
        throw new TabmqStartError(
          'tabmq/amqp could not be loaded: call openQueues(cluster) first, in the tab that owns the cluster',
          { cause },
        )
      })
      const { serveAttached } = /** @type {typeof module & typeof import('../net/queue-tunnel.js')} */ (module)
      handleQueueMessage = serveAttached(tunnel, await module.openQueues(tab))
      const { error } = await call({ type: 'queues' })
      if (error) throw error
      listening.urls = hello.queues
    }
  } catch (error) {
    tunnel.close(error.message)
    throw error
  }

  isAttached = true
  tunnel.say({ type: 'ready' })
  return { listening, detach: () => hangUp(coded('detached', 'disconnected on this page')) }
}
