// Runs the cases of a version with any broker.
import assert from 'node:assert/strict'
import { KAFKA_CASES } from './kafka-cases.mjs'
import { clientOf as kafkaClient } from '../../support/kafka/versions.mjs'
import { RABBITMQ_CASES, clientOf as rabbitmqClient } from './rabbitmq-cases.mjs'

/** @typedef {import('node:test').TestContext} TestContext */

/**
 * @template Client
 * @param {TestContext} t
 * @param {Record<string, { run: (client: Client) => Promise<unknown>, results: Record<string, unknown> }>} cases
 * @param {string} major
 * @param {(t: TestContext) => Promise<Client>} connect
 */
async function check(t, cases, major, connect) {
  for (const [name, { run, results }] of Object.entries(cases))
    if (major in results) await t.test(name, async (t) => assert.deepEqual(await run(await connect(t)), results[major]))
}

/**
 * @param {TestContext} t
 * @param {string} major
 * @param {{ amqpUrl: string, managementUrl: string }} broker
 */
export const checkRabbitmq = (t, major, broker) => check(t, RABBITMQ_CASES, major, (t) => rabbitmqClient(t, broker))

/**
 * @param {TestContext} t
 * @param {string} major
 * @param {string} address
 */
export const checkKafka = (t, major, address) => check(t, KAFKA_CASES, major, (t) => kafkaClient(t, address))
