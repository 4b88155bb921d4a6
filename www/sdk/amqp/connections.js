// This tab's ends of its clients' connections to the queue server.
import { hangUp, prepared, stayAlive } from '../platform/index.js'

/** Creates a MessageChannel for each client, and can close them all when the server is lost. */
export class Connections {
  /** @type {Set<MessagePort>} */
  #ports = new Set()

  /** A new connection. Like a socket, it keeps Node's process alive until one of its ends closes it. */
  open() {
    const { port1: client, port2: server } = new MessageChannel()
    const letProcessEnd = stayAlive()
    const forget = () => this.#ports.delete(client) && letProcessEnd()
    this.#ports.add(client)
    const close = client.close.bind(client)
    client.close = () => {
      // Browsers don't tell the other end of a port that it was closed.
      if (this.#ports.has(client)) client.postMessage(null)
      forget()
      close()
    }
    client.addEventListener('close', forget)
    return { client: prepared(client), server }
  }

  /** Closes all connections for a server that can't do it: its tab or its worker is gone. */
  hangUp() {
    for (const port of [...this.#ports]) {
      hangUp(port)
      port.close()
    }
  }
}
