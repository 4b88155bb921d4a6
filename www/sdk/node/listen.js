// `cluster.listen` in Node: the brokers' ports are this process's own.
import { PORT_MAX, by, check, text, whole } from '../base/index.js'
import { Listening } from '../net/index.js'
import { Gate } from './gate.js'

const OPTIONS = {
  port: by(whole(0, PORT_MAX), 0),
  host: by(text, '127.0.0.1'),
}

/** Opens the ports of all brokers, or none. @param {import('../net/listeners.js').Door} door @param {any} given */
export async function listen(door, given) {
  const { port, host } = check(given, OPTIONS)
  const listening = new Listening(door, port, host, (_id, connect) => new Gate(host, connect))
  await listening.open()
  return listening
}
