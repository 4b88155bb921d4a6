// The queue server's connections to brokers, in its worker: a MessagePort to a broker's worker, or a TCP socket. The
// host only passes a port to its broker, and reports when that broker has ended. With the broker's acceptor, the
// worker passes the port itself.
import { SaslLoginHost } from '../queues.js'
import { addressOf, countGarbage, postBytes } from '../base/index.js'
import { tcp } from '../platform/index.js'
import { credentialsOf, loggingIn } from '../sasl/index.js'

export class BrokerPorts {
  /** True once the server has run. From then on it waits for brokers that can't be reached. */
  wasReached = false
  /** The bytes that all brokers have sent. */
  received = 0

  /**
   * By connection.
   * @type {Map<number, MessagePort>}
   */
  #ports = new Map()

  /**
   * Why TCP addresses can't be reached.
   * @type {Map<string, string>}
   */
  #troubles = new Map()

  /**
   * By the broker's host name, with the connections made through it. No `port`: the broker is down.
   * @type {Map<string, { port: MessagePort | undefined, from: string | undefined, conns: Set<number> }>}
   */
  #acceptors = new Map()

  #servers
  #route
  #credentials
  #take
  #post
  #unreachable

  /**
   * @param {import('./messages.js').Journal} journal
   * @param {(input: import('./driver.js').Input, isUrgent?: boolean) => void} take
   * @param {(message: import('./messages.js').FromWorker, transfer?: Transferable[]) => void} post
   * @param {(reason: string) => void} unreachable is called if none of the journal's TCP addresses can be reached
   */
  constructor(journal, take, post, unreachable) {
    this.#servers = journal.servers
    this.#route = journal.tcp && tcp(journal.servers, journal.tcp.ssl)
    this.#credentials = journal.tcp?.sasl && credentialsOf(journal.tcp.sasl)
    this.#take = take
    this.#post = post
    this.#unreachable = unreachable
  }

  /**
   * @param {number} conn
   * @param {string} host
   * @param {number} port
   */
  connect(conn, host, port) {
    const acceptor = this.#acceptors.get(host)
    if (acceptor && !acceptor.port) return this.#take((server, now) => server.brokerClosed(now, conn))
    const told = (/** @type {string | null} */ reason) => this.#told(addressOf(host, port), reason)
    let end = this.#route?.connect(host, port, told) ?? this.#channel(conn, host, port)
    // A refusal is reported as the reason why the broker can't be reached.
    if (this.#credentials) end = loggingIn(SaslLoginHost, end, this.#credentials, ({ message }) => told(message))
    this.#ports.set(conn, end)
    end.onmessage = ({ data }) => {
      if (data === null) return this.closed(conn)
      if (!(data instanceof ArrayBuffer)) return
      this.received += data.byteLength
      countGarbage(data.byteLength)
      // A socket is paused until its bytes are reported.
      if (this.#route) end.postMessage(data.byteLength)
      this.#take((server, now) => server.brokerBytes(now, conn, new Uint8Array(data)), true)
    }
    this.#take((server, now) => server.brokerOpened(now, conn))
  }

  /**
   * @param {number} conn
   * @param {string} host
   * @param {number} port
   */
  #channel(conn, host, port) {
    const { port1, port2 } = new MessageChannel()
    const acceptor = this.#acceptors.get(host)
    if (acceptor) {
      acceptor.conns.add(conn)
      acceptor.port?.postMessage({ end: port2, host: acceptor.from }, [port2])
    } else this.#post({ type: 'connectBroker', conn, host, port, end: port2 }, [port2])
    return port1
  }

  /**
   * A broker starts, or is down: the connections to its last run are over.
   * @param {{ broker: string, from: string | undefined }} message
   * @param {MessagePort | undefined} port
   */
  useAcceptor({ broker, from }, port) {
    const last = this.#acceptors.get(broker)
    this.#acceptors.set(broker, { port, from, conns: new Set() })
    last?.port?.close()
    for (const conn of last?.conns ?? []) this.closed(conn)
  }

  /**
   * @param {string} address
   * @param {string | null} reason null if it is connected
   */
  #told(address, reason) {
    if (reason === null) return void this.#troubles.delete(address)
    this.#troubles.set(address, reason)
    if (this.wasReached || !this.#servers.every((server) => this.#troubles.has(server))) return
    this.#unreachable([...this.#troubles].map(([where, why]) => `${where}: ${why}`).join('; '))
  }

  /**
   * @param {number} conn
   * @param {Uint8Array} bytes a view of the wasm's memory
   */
  send(conn, bytes) {
    const port = this.#ports.get(conn)
    if (port) postBytes(port, bytes.slice().buffer)
  }

  /**
   * Closes a connection for the server. Returns false if it was closed already.
   * @param {number} conn
   */
  close(conn) {
    const port = this.#ports.get(conn)
    if (!port) return false
    this.#ports.delete(conn)
    for (const { conns } of this.#acceptors.values()) conns.delete(conn)
    port.onmessage = null
    port.postMessage(null)
    port.close()
    if (!this.#route) this.#post({ type: 'closeBroker', conn })
    return true
  }

  /** The server has ended. An open port would keep it in the memory of a worker that runs the next one. */
  closeAll() {
    for (const conn of this.#ports.keys()) this.close(conn)
    for (const { port } of this.#acceptors.values()) port?.close()
  }

  /**
   * The broker has closed a connection, has refused it, or has ended.
   * @param {number} conn
   */
  closed(conn) {
    if (this.close(conn)) this.#take((server, now) => server.brokerClosed(now, conn))
  }
}
