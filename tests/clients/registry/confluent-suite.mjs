// Loads the tests for a server that @confluentinc/schemaregistry ships in dist/e2e.
// They expect Jest, fixed ports and a Kafka client that must be compiled, so those three imports are replaced.
// 16 of the 23 register schemas with `metadata`, which tabmq refuses as part of data contracts. It is left out of their
// requests.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { compileFunction } from 'node:vm'
import library from 'kafkajs'
import { defer, kafkajs } from '../../support/node.mjs'
import { confluentPackages } from './clients.mjs'

/**
 * kafkajs, in the place of Confluent's Kafka client.
 * @param {import('node:test').TestContext} t
 * @param {string} broker
 * @param {Error[]} errors receives the failed assertions of consumers' handlers, which kafkajs would only retry
 */
function kafkaModule(t, broker, errors) {
  const kafka = kafkajs([broker])
  class Kafka {
    producer = () => kafka.producer()
    consumer() {
      const consumer = kafka.consumer({ groupId: crypto.randomUUID(), maxWaitTimeInMs: 50 })
      defer(t, () => consumer.disconnect())
      return {
        ...consumer,
        subscribe: (topics) => consumer.subscribe({ ...topics, fromBeginning: true }),
        run: ({ eachMessage }) =>
          consumer.run({ eachMessage: (record) => eachMessage(record).catch((error) => errors.push(error)) }),
      }
    }
  }
  return { KafkaJS: { ...library, Kafka } }
}

/**
 * @param {import('node:test').TestContext} t
 * @param {import('./plans.mjs').Server} server
 */
export async function confluentSuite(t, { broker, url }) {
  const installed = await confluentPackages()
  /** @type {{ name: string, run: () => Promise<void> }[]} */
  const tests = []
  const errors = []
  /**
   * Of the `describe` that is being read.
   * @type {{ before?: () => unknown, after?: () => unknown }}
   */
  let hooks
  const jest = {
    expect: installed('expect').expect,
    beforeEach: (hook) => (hooks.before = hook),
    afterEach: (hook) => (hooks.after = hook),
    describe(_, body) {
      hooks = {}
      body()
    },
    it(name, body) {
      const { before, after } = hooks
      async function run() {
        await before?.()
        await body().finally(after)
        if (errors.length > 0) throw errors.splice(0)[0]
      }
      tests.push({ name, run })
    },
  }
  const transformRequest = (body) => body && JSON.stringify({ ...body, metadata: undefined })
  const replaced = {
    '@jest/globals': jest,
    '@confluentinc/kafka-javascript': kafkaModule(t, broker, errors),
    '../test/test-constants': {
      clientConfig: { baseURLs: [url], createAxiosDefaults: { proxy: false, transformRequest } },
    },
  }
  for (const part of ['avro', 'json', 'client']) {
    const filename = installed.resolve(`@confluentinc/schemaregistry/dist/e2e/schemaregistry-${part}.spec.js`)
    // Jest 30 lacks this alias.
    const source = readFileSync(filename, 'utf8').replaceAll('.toThrowError(', '.toThrow(')
    const load = compileFunction(source, ['exports', 'require'], { filename })
    load({}, (name) => replaced[name] ?? createRequire(filename)(name))
  }
  return tests
}
