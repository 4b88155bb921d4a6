// Installs the registry's clients into target/registry-clients/, and gives them the interface of plans.mjs.
import { execFile } from 'node:child_process'
import { existsSync } from 'node:fs'
import { mkdir, writeFile } from 'node:fs/promises'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { connectKafka } from '../../../dist/sdk/node.js'
import { COMMAND, fromRoot, kafkajs } from '../../support/node.mjs'

/** @import { Client, Plan, Server } from './plans.mjs' */

const HERE = fromRoot('tests/clients/registry')
const OUT = fromRoot('target/registry-clients')

/**
 * @param {string} command
 * @param {string[]} words
 * @param {string} [input]
 */
async function run(command, words, input) {
  const running = promisify(execFile)(command, words, {
    timeout: 600_000,
    env: { ...process.env, no_proxy: `127.0.0.1,${process.env.no_proxy ?? process.env.NO_PROXY ?? ''}` },
  })
  running.child.stdin.end(input)
  return (await running).stdout
}

/**
 * @param {string} name of the folder
 * @param {string[]} packages
 * @param {(folder: string) => Promise<unknown>} install
 */
async function installOnce(name, packages, install) {
  const folder = join(OUT, name)
  const ready = join(folder, encodeURIComponent(packages.join()))
  if (!existsSync(ready)) {
    await mkdir(folder, { recursive: true })
    await install(folder)
    await writeFile(ready, '')
  }
  return folder
}

/**
 * Returns a `require` for the packages.
 * @param {string} name of their folder
 * @param {string[]} packages
 */
async function fromNpm(name, ...packages) {
  const words = ['install', '--no-audit', '--ignore-scripts', '--prefer-offline', ...packages]
  return createRequire(`${await installOnce(name, packages, (folder) => run('npm', [...words, '--prefix', folder]))}/`)
}

export const confluentPackages = () => fromNpm('confluent', '@confluentinc/schemaregistry@1.10.1', 'expect@30.5.2')

/**
 * @param {(plan: Plan) => Promise<unknown>} step
 * @returns {Client['read']}
 */
const inTurn = (step) => async (plans) => {
  const results = []
  for (const plan of plans) results.push(await step(plan))
  return results
}

/**
 * @param {Server} server
 * @param {string} command
 * @param {string[]} words
 * @returns {Client}
 */
function program({ broker, url }, command, ...words) {
  /**
   * @param {string} step
   * @returns {Client['read']}
   */
  const doing = (step) => async (plans) =>
    JSON.parse(await run(command, [...words, broker, url, step, JSON.stringify(plans)]))
  return { write: doing('write'), read: doing('read') }
}

/**
 * @param {(subject: string, schema: { schemaType: string, schema: string, references?: object[] }) => Promise<number>}
 *   register
 * @param {(plan: Plan, id: number, value: object) => Promise<unknown>} send
 */
const writer = (register, send) =>
  inTurn(async (plan) => {
    const { type: schemaType, reference } = plan
    await register(reference.subject, { schemaType, schema: plan.customer })
    /** @param {string} schema */
    const evolve = (schema) => register(`${plan.topic}-value`, { schemaType, schema, references: [reference] })
    for (const [at, schema] of plan.versions.entries()) await send(plan, await evolve(schema), plan.values[at])
    return evolve(plan.refused).catch((error) => error.status ?? error)
  })

/**
 * @param {string} broker
 * @param {string} topic
 * @param {Buffer} value
 */
async function send(broker, topic, value) {
  const producer = kafkajs([broker]).producer()
  await producer.connect()
  await producer.send({ topic, messages: [{ value }] }).finally(() => producer.disconnect())
}

/**
 * For a library that only decodes.
 * @param {string} broker
 * @param {(plan: Plan, value: Buffer) => Promise<object>} decode
 */
const reader = (broker, decode) =>
  inTurn(async (plan) => {
    const kafka = await connectKafka({ brokers: [broker] })
    const values = []
    try {
      for await (const { message } of kafka.consumer({ topic: plan.topic, from: 'earliest' }))
        if (values.push(await decode(plan, Buffer.from(message.value))) === plan.values.length) break
    } finally {
      await kafka.close()
    }
    // Each library decodes to classes of its own.
    return JSON.parse(JSON.stringify(values, (key, value) => (key === '$typeName' ? undefined : value)))
  })

/**
 * The libraries get a new instance for each record, so that they ask the registry.
 * @type {Record<string, (server: Server) => Promise<Client>>}
 */
export const CLIENTS = {
  // First, so that the others read Protobuf schemas that arrived as descriptors.
  async python(server) {
    const packages = ['confluent-kafka[avro,json,protobuf]==2.17.0', 'grpcio-tools==1.86.1']
    const folder = await installOnce('python', packages, async (folder) => {
      await run('python3', ['-m', 'venv', folder])
      await run(join(folder, 'bin/pip'), ['install', ...packages])
    })
    return program(server, join(folder, 'bin/python'), join(HERE, 'confluent.py'))
  },

  async 'franz-go'(server) {
    await run('go', ['build', '-C', join(HERE, 'franz-go'), '-o', join(OUT, 'franz-go')])
    return program(server, join(OUT, 'franz-go'))
  },

  async 'confluent-js'({ broker, url }) {
    const require = await confluentPackages()
    const [library, protobuf] = ['@confluentinc/schemaregistry', '@bufbuild/protobuf'].map((name) => require(name))
    const client = () => new library.SchemaRegistryClient({ baseURLs: [url], createAxiosDefaults: { proxy: false } })
    const prefixes = { AVRO: 'Avro', PROTOBUF: 'Protobuf', JSON: 'Json' }
    /**
     * @param {Plan} plan
     * @param {string} role
     * @param {object} config
     */
    const serde = ({ type }, role, config) =>
      new library[prefixes[type] + role](client(), library.SerdeType.VALUE, config)
    /**
     * @param {Plan} plan
     * @param {number} id
     * @param {object} value
     */
    async function encode(plan, id, value) {
      if (plan.type !== 'PROTOBUF')
        return serde(plan, 'Serializer', { useSchemaId: id, validate: true }).serialize(plan.topic, value)
      // The registry's descriptor stands in for generated code, and the serializer registers it again.
      const serializer = serde(plan, 'Serializer', { autoRegisterSchemas: true })
      const schema = await client().getBySubjectAndId(`${plan.topic}-value`, id, 'serialized')
      const [order] = (await serializer.toFileDesc(client(), schema)).messages
      serializer.registry.add(order)
      return serializer.serialize(plan.topic, protobuf.create(order, value))
    }
    return {
      write: writer(
        (subject, schema) => client().register(subject, schema),
        async (plan, id, value) => send(broker, plan.topic, await encode(plan, id, value)),
      ),
      read: reader(broker, (plan, value) => serde(plan, 'Deserializer', {}).deserialize(plan.topic, value)),
    }
  },

  async kafkajs({ broker, url }) {
    const name = '@kafkajs/confluent-schema-registry'
    const { SchemaRegistry } = (await fromNpm('kafkajs', `${name}@4.1.0`))(name)
    const client = () => new SchemaRegistry({ host: url })
    return {
      write: writer(
        async (subject, { schemaType: type, ...schema }) =>
          (await client().register({ type, ...schema }, { subject })).id,
        async ({ topic }, id, value) => send(broker, topic, await client().encode(id, value)),
      ),
      read: reader(broker, (_, value) => client().decode(value)),
    }
  },

  async tabmq({ broker, url }) {
    const flags = ['--bootstrap-server', broker, '--property', `schema.registry.url=${url}`]
    /**
     * @param {string[]} words
     * @param {string} [input]
     */
    const command = (words, input) => run(process.execPath, [COMMAND, ...words, ...flags], input)
    const headers = { 'content-type': 'application/json' }
    return {
      write: writer(
        async (subject, schema) => {
          const answer = await fetch(`${url}/subjects/${subject}/versions`, {
            method: 'POST',
            headers,
            body: JSON.stringify(schema),
          })
          const { id, message } = await answer.json()
          if (!answer.ok) throw Object.assign(new Error(message), { status: answer.status })
          return id
        },
        ({ topic }, id, value) =>
          command(['produce', '--topic', topic, '--property', `value.schema.id=${id}`], JSON.stringify(value)),
      ),
      read: inTurn(async ({ topic, values }) => {
        const printed = await command([
          'consume',
          '--topic',
          topic,
          '--from-beginning',
          '--max-messages',
          `${values.length}`,
        ])
        return printed
          .trimEnd()
          .split('\n')
          .map((line) => JSON.parse(line))
      }),
    }
  },
}
