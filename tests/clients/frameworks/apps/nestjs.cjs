// A NestJS microservice on RabbitMQ. With --ack, it acknowledges its messages. ../app.mjs describes what every app
// does.
const { appendFileSync } = require('node:fs')
const { createInterface } = require('node:readline')
const { setTimeout: sleep } = require('node:timers/promises')
const { Controller, Module } = require('@nestjs/common')
const { NestFactory } = require('@nestjs/core')
const { ClientProxyFactory, Ctx, EventPattern, Payload, Transport } = require('@nestjs/microservices')
const { lastValueFrom } = require('rxjs')

const { BROKER, HANDLING_MS, REPORTS } = process.env
const ACKS = process.argv.includes('--ack')

const report = (line) => appendFileSync(REPORTS, `${line}\n`)

class Billing {
  async onOrder(order, context) {
    await sleep(Number(HANDLING_MS))
    report(`handled ${order}`)
    if (ACKS) context.getChannelRef().ack(context.getMessage())
  }
}

class App {}

// The decorators are called as TypeScript would call them.
Payload()(Billing.prototype, 'onOrder', 0)
Ctx()(Billing.prototype, 'onOrder', 1)
EventPattern('order')(Billing.prototype, 'onOrder', Object.getOwnPropertyDescriptor(Billing.prototype, 'onOrder'))
Controller()(Billing)
Module({ controllers: [Billing] })(App)

async function main() {
  const transport = Transport.RMQ
  const options = { urls: [BROKER], queue: 'orders' }
  const app = await NestFactory.createMicroservice(App, {
    transport,
    options: ACKS ? { ...options, noAck: false } : options,
  })
  await app.listen()

  const client = ClientProxyFactory.create({ transport, options })
  for await (const order of createInterface({ input: process.stdin })) {
    await lastValueFrom(client.emit('order', order), { defaultValue: null })
    report(`sent ${order}`)
  }

  await client.close()
  await app.close()
}

void main()
