// Nothing that the package or the command accepts is without a test: see audit.txt.
import assert from 'node:assert/strict'
import { test } from 'node:test'
import { createCluster, mirror } from '../../../dist/sdk/node.js'
import { ATTACH, CLUSTER, PIPE } from '../../../www/sdk/node/cli/flags.js'
import { read } from '../../support/project/markdown.mjs'
import { open } from '../../support/node.mjs'
import { documentedConfigs } from '../../support/options.mjs'

/** The file for each `SCOPE NAME`. */
function audited() {
  const files = new Map()
  let file = ''
  for (const line of read('tests/package/options/audit.txt').split('\n')) {
    const [scope, ...names] = line.trim().split(' ')
    if (/^\w/.test(line)) file = line
    else if (line.startsWith(' ')) for (const name of names) files.set(`${scope} ${name}`, file)
  }
  return files
}

/** The members of the types of options, and the optional arguments of calls. Each is true if it is optional. */
function declared() {
  const types = /^export interface (\w*Options|Fault|LinkFaults|TopicSpec|Admin|Cluster)\b[^{]*\{\n(.*?)^\}/gms
  const source = ['index', 'amqp', 'amqp-plugin', 'devtools', 'jobs', 'registry']
    .map((name) => read(`dist/sdk/${name}.d.ts`))
    .join('')
  return [...source.matchAll(types)].flatMap(([, scope, body]) => {
    const member = ['Admin', 'Cluster'].includes(scope) ? /(?<=^ {4}|[{;] )(\w+)(\?):/gm : /^ {2}(\w+)(\??)[:(]/gm
    return [...body.matchAll(member)].map(([, name, mark]) => /** @type {const} */ ([`${scope} ${name}`, mark === '?']))
  })
}

test('each option, flag and config has a test of its effect, or of its warning', async (t) => {
  const accepted = new Map(declared())
  const cluster = await open(t, { brokers: 1, config: {} })
  const kafka = cluster.kafka()
  // The code accepts some options that the types don't have. Its error for an unknown one lists them all.
  const takers = {
    ClusterOptions: createCluster,
    MirrorOptions: mirror,
    ListenOptions: (given) => cluster.listen(given),
    UpstreamOptions: (given) => cluster.upstream(given),
    KafkaOptions: (given) => cluster.kafka(given),
    ProducerOptions: (given) => kafka.producer(given),
    ConsumerOptions: (given) => kafka.consumer(given),
    ShareConsumerOptions: (given) => kafka.shareConsumer(given),
    AdminOptions: (given) => kafka.admin(given),
  }
  for (const [scope, take] of Object.entries(takers)) {
    const message = await (async () => take(/** @type {never} */ ({ unknown: 1 })))().then(
      String,
      (error) => error.message,
    )
    for (const name of message.split('there are ')[1].split(', '))
      if (!accepted.has(`${scope} ${name}`)) accepted.set(`${scope} ${name}`, true)
  }
  for (const name of Object.keys({ ...CLUSTER.flags, ...ATTACH.flags, ...PIPE.flags }))
    accepted.set(`flag --${name}`, true)
  for (const { name, isIgnored, defaultOf } of ['Brokers', 'Topics', 'Groups', 'Client metrics'].flatMap(
    documentedConfigs,
  ))
    if (!isIgnored && !defaultOf) accepted.set(`config ${name}`, true)

  const files = audited()
  assert.deepEqual(
    {
      // Every test of a call uses its required options.
      missing: [...accepted].flatMap(([key, isOptional]) => (isOptional && !files.has(key) ? key : [])),
      unknown: [...files.keys()].filter((key) => !accepted.has(key)),
      notInItsFile: [...files].flatMap(([key, file]) => (read(file).includes(key.split(' ')[1]) ? [] : key)),
    },
    { missing: [], unknown: [], notInItsFile: [] },
  )
})
