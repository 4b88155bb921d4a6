import 'reflect-metadata'
import { type MicroserviceOptions, Transport } from '@nestjs/microservices'
import { Test } from '@nestjs/testing'
import { type Cluster, createCluster } from 'tabmq'
import { afterAll, beforeAll, expect, test, vi } from 'vitest'
import { StockController, Warehouse } from './stock.js'

let cluster: Cluster, brokers: string[]

beforeAll(async () => {
  cluster = await createCluster({ profile: 'test' })
  brokers = await cluster.listen()
})
afterAll(() => cluster.close())

test('an order is tried again until the warehouse has it', async () => {
  const take = vi.fn(async () => {}).mockRejectedValueOnce(new Error('the warehouse does not answer'))
  const testing = await Test.createTestingModule({
    controllers: [StockController],
    providers: [{ provide: Warehouse, useValue: { take } }],
  }).compile()
  const app = testing.createNestMicroservice<MicroserviceOptions>({
    transport: Transport.KAFKA,
    options: {
      client: { brokers },
      consumer: { groupId: 'stock' },
      subscribe: { fromBeginning: true },
    },
    logger: false,
  })
  const producer = cluster.kafka().producer()
  await producer.send({ topic: 'orders', messages: [{ value: '{"thing":"apple"}' }, { value: '{"thing":"pear"}' }] })

  await app.listen()
  // Nest adds `-server` to the group's name.
  await cluster.drained({ group: 'stock-server' })
  expect(take.mock.calls).toEqual([['apple'], ['apple'], ['pear']])
  await app.close()
}, 30_000)
