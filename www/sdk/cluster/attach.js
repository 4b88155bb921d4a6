// Kafka clients outside the browser reach this page's brokers through `npx tabmq attach`. The command has the TCP ports
// (node/ports/kafka/broker-port.js); this page tells it which to open, and passes its connections to the brokers.
import { KafkaJSConnectionError, TabmqListenError, TabmqStartError, coded, consecutivePorts } from '../base/index.js'
import { ListenerPorts, dial, relay } from '../net/index.js'

/**
 * Opens a port for each broker. Resolves when all are open.
 * @param {import('../net/listeners.js').ListenerBackend} door
 * @param {string} url that the command has printed
 * @param {(reason: unknown) => void} detached is called when the command, or the connection with it, has ended
 *   after that
 */
export async function attach(door, url, detached) {
  /**
   * Ports that the command is opening.
   * @type {Map<number, (answer: any) => void>}
   */
  const calls = new Map()
  let next = 0
  /**
   * Why the command is gone.
   * @type {Error | undefined}
   */
  let ended
  let isAttached = false
  /**
   * Takes the connections and requests of RabbitMQ's clients.
   * @type {(message: any) => void}
   */
  let forQueues = () => {}
  const { tunnel, hello, hangUp } = await dial(
    'attach',
    url,
    (message) => {
      if (message.type === 'connect') connected(message)
      else if (message.type === 'amqp' || message.type === 'request') forQueues(message)
      else calls.get(message.call)?.(message)
    },
    (reason) => {
      const error = new KafkaJSConnectionError(coded('ended', '{cause} (npx tabmq attach)', { cause: reason }))
      ended = error
      for (const answer of [...calls.values()]) answer({ error })
      listening.end()
      door.closed.removeEventListener('abort', over)
      if (isAttached) detached(reason)
    },
  )
  /**
   * By broker.
   * @type {Map<number, import('../net/listeners.js').Connect>}
   */
  const connects = new Map()

  /**
   * Resolves with the command's answer, or with `{ error }`.
   * @param {object} message
   */
  async function call(message) {
    if (ended) return { error: ended }
    const call = ++next
    const answer = await new Promise((resolve) => {
      calls.set(call, resolve)
      tunnel.say({ ...message, call })
    })
    calls.delete(call)
    return answer
  }

  /**
   * A client has reached a broker's port.
   * @param {{ id: number, broker: number, client: string, reached: string }} message
   */
  function connected({ id, broker, client, reached }) {
    const line = tunnel.line(id)
    try {
      const port = /** @type {import('../net/listeners.js').Connect} */ (connects.get(broker))(client, reached)
      relay(line, port)
    } catch {
      // The broker has just ended.
      line.close()
    }
  }

  /**
   * @param {number} id
   * @param {import('../net/listeners.js').Connect} connect
   * @returns {import('../net/listeners.js').BrokerPortHandle}
   */
  function newBrokerPort(id, connect) {
    connects.set(id, connect)
    const gate = {
      port: 0,
      isOpen: false,
      /** @param {number} port */
      async open(port, patience = 0) {
        gate.isOpen = true
        const { error, ...answer } = await call({ type: 'open', broker: id, port, patience })
        if (!error) return void (gate.port = answer.port)
        gate.isOpen = false
        throw error instanceof Error ? error : new TabmqListenError(hello.host, port, error)
      },
      shut() {
        gate.isOpen = false
        tunnel.say({ type: 'shut', broker: id })
      },
    }
    return gate
  }

  const plan = { host: hello.host, portOf: consecutivePorts(hello.port), advertisedOf: () => ({}) }
  const listening = new ListenerPorts(door, plan, newBrokerPort)
  const over = () => hangUp(door.closed.reason)
  door.closed.addEventListener('abort', over)
  try {
    await listening.open()
    if (hello.queues) {
      const { module, tab } = await door.loadQueues().catch((cause) => {
        throw new TabmqStartError(
          'tabmq/amqp could not be loaded: call openQueues(cluster) first, in the tab that owns the cluster',
          { cause },
        )
      })
      const { serveAttached } = /** @type {typeof module & typeof import('../net/queue-tunnel.js')} */ (module)
      forQueues = serveAttached(tunnel, await module.openQueues(tab))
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
