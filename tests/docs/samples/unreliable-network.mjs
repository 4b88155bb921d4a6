// Loaded with `--import` before an example that uses kafkajs. It delays the client's requests as a seed says, and loses
// the first response that has the example's record.
import net from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { seeded } from '../../support/seeded.mjs'

const DELAYS_MS = [0, 0, 20, 300]
const random = seeded(Number(process.env.TABMQ_EXAMPLE_SEED))
const { connect } = net
let hasLostResponse = false

net.connect = (...args) => {
  const socket = Reflect.apply(connect, net, args)
  const { write, emit } = socket
  let written = Promise.resolve()
  socket.write = (...args) => {
    const delay = DELAYS_MS[random(DELAYS_MS.length)]
    written = written.then(() => sleep(delay)).then(() => void (socket.writable && write.apply(socket, args)))
    return true
  }
  socket.emit = (type, ...args) => {
    if (type !== 'data' || hasLostResponse || !args[0].includes('two apples')) return emit.call(socket, type, ...args)
    hasLostResponse = true
    console.log('a response is lost')
    socket.destroy(new Error('read ECONNRESET'))
    return true
  }
  return socket
}
