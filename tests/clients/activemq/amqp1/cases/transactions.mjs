// Local transactions, through a link to the coordinator.
import { fieldsOf, make } from '../../../../support/queues/amqp1/values.mjs'

async function coordinator(peer) {
  const link = await peer.sender(make('coordinator', { capabilities: ['amqp:local-transactions'] }))
  return {
    link,
    /** Resolves with the transaction's id. */
    async declare() {
      await link.send({ value: make('declare') })
      return fieldsOf([...link.session.outcomes.values()].at(-1)).transaction
    },
    discharge: (transaction, fail) => link.send({ value: make('discharge', { transaction, fail }) }),
  }
}

const durable = (data) => ({ header: { durable: true }, data })
const withoutId = (text) => text.replace(/transaction=\S+/, 'transaction=*')

export default {
  async 'a transaction holds sends'({ peer, fill, log, bodies }) {
    const { declare, discharge } = await coordinator(peer)
    const sender = await peer.sender('held')
    const receiver = await peer.receiver('held')
    for (const fail of [true, false]) {
      const transaction = await declare()
      const state = make('transactional', { transaction })
      log(withoutId(await sender.send(durable(fail ? 'rolled-back' : 'committed'), { state })))
      await fill(peer, 'held', 'outside')
      receiver.settle(bodies('meanwhile', await receiver.take()))
      log(`discharge, fail ${fail}: ${await discharge(transaction, fail)}`)
    }
    bodies('afterwards', await receiver.take())
  },

  async 'a rollback redelivers'({ peer, fill, log, bodies, messages }) {
    const { declare, discharge } = await coordinator(peer)
    await fill(peer, 'acked', 'a')
    const link = await peer.receiver('acked')
    for (const fail of [true, true, false]) {
      const transaction = await declare()
      const got = messages('got', await link.take(), ['header', 'data'])
      link.settle(got, make('transactional', { transaction, outcome: make('accepted') }))
      log(`discharge, fail ${fail}: ${await discharge(transaction, fail)}`)
    }
    await link.detach()
    await fill(peer, 'acked', 'next')
    bodies('afterwards', await (await peer.receiver('acked')).take())
  },

  async 'a transaction ends with its connection'({ peer, connect, fill, bodies }) {
    await fill(peer, 'lost-in', 'unacked')
    const other = await connect()
    const transaction = await (await coordinator(other)).declare()
    const link = await other.receiver('lost-in')
    link.settle(await link.take(), make('transactional', { transaction, outcome: make('accepted') }))
    await (await other.sender('lost-out')).send(durable('unsent'), { state: make('transactional', { transaction }) })
    other.socket.destroy()
    bodies('in', await (await peer.receiver('lost-in')).take())
    await fill(peer, 'lost-out', 'next')
    bodies('out', await (await peer.receiver('lost-out')).take())
  },
}
