import { createCluster } from '/sdk/index.js'
import { openQueues } from '/sdk/amqp.js'
import { Buffer, amqplib, useQueues } from '/vendor/amqp-clients.js'
import { workload } from './workload.js'

/** The time of loading is measured, also where it exceeds the default limit. */
const LOAD_MS_MAX = 600_000

export const { flow, fill, empty } = workload(() => amqplib.connect('amqp://localhost'), Buffer)

/** @param {number} brokers */
export async function open(brokers) {
  useQueues(await openQueues(await createCluster({ brokers }), { timeout: LOAD_MS_MAX }))
}
