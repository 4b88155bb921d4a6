// NestJS's RabbitMQ transport. The decorators are called as TypeScript would call them.
const assert = require('node:assert/strict')
const { EventEmitter, once } = require('node:events')
const { Controller, Module } = require('@nestjs/common')
const { NestFactory } = require('@nestjs/core')
const { ClientProxyFactory, EventPattern, MessagePattern, RpcException, Transport } = require('@nestjs/microservices')
const { firstValueFrom, from, lastValueFrom, timeout, toArray } = require('rxjs')
const { Ctx, Payload } = require('@nestjs/microservices')

const seen = new EventEmitter()

class Shop {
  sum(numbers, context) {
    context.getChannelRef().ack(context.getMessage())
    if (numbers.length === 0) throw new RpcException('no numbers')
    return from(numbers.map((_, at) => numbers.slice(0, at + 1).reduce((sum, number) => sum + number)))
  }
  ordered(order, context) {
    const channel = context.getChannelRef()
    const message = context.getMessage()
    if (!message.fields.redelivered) return channel.nack(message)
    channel.ack(message)
    seen.emit('order', order)
  }
}
for (const [name, pattern] of Object.entries({ sum: MessagePattern('sum'), ordered: EventPattern('ordered.*') })) {
  Payload()(Shop.prototype, name, 0)
  Ctx()(Shop.prototype, name, 1)
  pattern(Shop.prototype, name, Object.getOwnPropertyDescriptor(Shop.prototype, name))
}
Controller()(Shop)
class App {}
Module({ controllers: [Shop] })(App)

async function main() {
  const options = { urls: ['amqp://127.0.0.1'], queue: 'shop', wildcards: true, persistent: true, prefetchCount: 1 }
  const transport = Transport.RMQ
  const app = await NestFactory.createMicroservice(App, { transport, options: { ...options, noAck: false } })
  await app.listen()
  const client = ClientProxyFactory.create({ transport, options })
  const sums = (numbers) => lastValueFrom(client.send('sum', numbers).pipe(timeout(10_000), toArray()))
  for (const [name, check] of Object.entries({
    'a request gets its replies': async () => assert.deepEqual(await sums([1, 2, 3]), [1, 3, 6]),
    'an error comes back': () => assert.rejects(sums([]), { message: 'no numbers' }),
    async 'an event comes again after a nack'() {
      const order = once(seen, 'order', { signal: AbortSignal.timeout(10_000) })
      await firstValueFrom(client.emit('ordered.apples', { count: 2 }), { defaultValue: null })
      assert.deepEqual(await order, [{ count: 2 }])
    },
  }))
    await check().then(
      () => console.log(`PASS ${name}`),
      (error) => console.log(`FAIL ${name}\n`, error),
    )
  await client.close()
  await app.close()
}
void main()
