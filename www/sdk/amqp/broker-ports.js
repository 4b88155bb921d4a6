// The queue server's connections to brokers, in its worker. Each is a MessagePort to a broker's worker, or a TCP
// socket. The host only passes a port on to its broker, and reports when that broker has ended. If the worker has the
// broker's *acceptor*, a port that takes new connections, it passes the port on itself.
import { SaslLoginHost } from '../queues.js'
import { addressOf, countGarbage, postBytes } from '../base/index.js'
import { tcp } from '../platform/index.js'
import { credentialsOf, loggingIn } from '../sasl/index.js'

/** The open connections to brokers, by the number that the server's wasm has given each. */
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
  #connectErrors = new Map()

  /**
   * Each broker's acceptor by its host name, with the connections made through it. `port` is undefined while the broker
   * is down.
   * @type {Map<string, { port: MessagePort | undefined, from: string | undefined, conns: Set<number> }>}
   */
  #acceptors = new Map()

  #servers
  #route
  #credentials
  #enqueue
  #post
  #unreachable

  /**
   * @param {import('./messages.js').Journal} journal
   * @param {(input: import('./driver.js').Input, isUrgent?: boolean) => void} enqueue
   * @param {(message: import('./messages.js').FromWorker, transfer?: Transferable[]) => void} post
   * @param {(reason: string) => void} unreachable is called if none of the journal's TCP addresses can be reached
   */
  constructor(journal, enqueue, post, unreachable) {
    this.#servers = journal.servers
    this.#route = journal.tcp && tcp(journal.servers, journal.tcp.ssl)
    this.#credentials = journal.tcp?.sasl && credentialsOf(journal.tcp.sasl)
    this.#enqueue = enqueue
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
    if (acceptor && !acceptor.port) return this.#enqueue((server, now) => server.brokerClosed(now, conn))

    const report = (/** @type {string | null} */ reason) => this.#onConnectResult(addressOf(host, port), reason)
    let end = this.#route?.connect(host, port, report) ?? this.#openChannel(conn, host, port)
    // A refusal is reported as the reason why the broker can't be reached.
    if (this.#credentials) end = loggingIn(SaslLoginHost, end, this.#credentials, ({ message }) => report(message))
    this.#ports.set(conn, end)

    end.onmessage = ({ data }) => {
      if (data === null) return this.closed(conn)
      if (!(data instanceof ArrayBuffer)) return
      this.received += data.byteLength
      countGarbage(data.byteLength)
      // A socket is paused until its bytes are reported.
      if (this.#route) end.postMessage(data.byteLength)
      this.#enqueue((server, now) => server.brokerBytes(now, conn, new Uint8Array(data)), true)
    }

    this.#enqueue((server, now) => server.brokerOpened(now, conn))
  }

  /**
   * @param {number} conn
   * @param {string} host
   * @param {number} port
   */
  #openChannel(conn, host, port) {
    const { port1, port2 } = new MessageChannel()
    const acceptor = this.#acceptors.get(host)
    if (acceptor) {
      acceptor.conns.add(conn)
      acceptor.port?.postMessage({ end: port2, host: acceptor.from }, [port2])
    } else this.#post({ type: 'connectBroker', conn, host, port, end: port2 }, [port2])
    return port1
  }

  /**
   * Replaces a broker's acceptor when the broker starts or goes down. The connections to its last run are closed.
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
  #onConnectResult(address, reason) {
    if (reason === null) return void this.#connectErrors.delete(address)
    this.#connectErrors.set(address, reason)
    if (this.wasReached || !this.#servers.every((server) => this.#connectErrors.has(server))) return
    this.#unreachable([...this.#connectErrors].map(([where, why]) => `${where}: ${why}`).join('; '))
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

  /**
   * Call it when the server has ended. An open port would keep that server in memory while the worker runs the next
   * one.
   */
  closeAll() {
    for (const conn of this.#ports.keys()) this.close(conn)
    for (const { port } of this.#acceptors.values()) port?.close()
  }

  /**
   * Tells the server that the broker has closed a connection, has refused it, or has ended.
   * @param {number} conn
   */
  closed(conn) {
    if (this.close(conn)) this.#enqueue((server, now) => server.brokerClosed(now, conn))
  }
}
