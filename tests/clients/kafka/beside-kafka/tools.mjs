// What Kafka's command line tools print about transactions, consumer groups (KIP-848) and share groups. See
// compare.mjs.
import { connectKafka } from '../../../../dist/sdk/node.js'
import { startTools } from '../../../support/kafka/kafka-tools.mjs'
import { until } from '../../../support/node.mjs'

/**
 * Kafka's scripts and the classes that they run.
 * @type {Record<string, string>}
 */
const CLASSES = {
  'kafka-configs': 'ConfigCommand',
  'kafka-console-share-consumer': 'consumer.ConsoleShareConsumer',
  'kafka-consumer-groups': 'consumer.group.ConsumerGroupCommand',
  'kafka-dump-log': 'DumpLogSegments',
  'kafka-features': 'FeatureCommand',
  'kafka-groups': 'GroupsCommand',
  'kafka-share-groups': 'consumer.group.ShareGroupCommand',
  'kafka-transactions': 'TransactionsCommand',
}
const TAKE =
  'kafka-console-share-consumer --topic orders --group workers --timeout-ms 30000 --formatter-property print.delivery=true'
const COMMANDS = `kafka-features describe
kafka-configs --alter --entity-type groups --entity-name workers --add-config share.auto.offset.reset=earliest
${TAKE} --max-messages 1 --release
${TAKE} --max-messages 1 --reject
${TAKE} --max-messages 2
kafka-groups --list
kafka-groups --list --share
kafka-consumer-groups --list --type --state
kafka-consumer-groups --describe --group readers
kafka-consumer-groups --describe --group readers --members --verbose
kafka-consumer-groups --describe --group readers --state --verbose
kafka-consumer-groups --delete --group readers
kafka-share-groups --list --state
kafka-share-groups --describe --group workers --verbose
kafka-share-groups --describe --group busy --members --verbose
kafka-share-groups --describe --group busy --state
kafka-share-groups --describe --group readers
kafka-share-groups --reset-offsets --group busy --topic orders --to-earliest --execute
kafka-share-groups --reset-offsets --group workers --topic orders --to-earliest --execute
kafka-share-groups --describe --group workers --offsets
${TAKE} --max-messages 3
kafka-share-groups --delete-offsets --group workers --topic orders
kafka-share-groups --delete --group workers
kafka-share-groups --delete --group busy
kafka-transactions list
kafka-transactions describe --transactional-id shop
kafka-transactions describe --transactional-id nobody
kafka-transactions describe-producers --topic payments --partition 0
kafka-transactions find-hanging --broker-id 1 --max-transaction-timeout 0
kafka-transactions abort --topic payments --partition 0 --start-offset 2
kafka-transactions forceTerminateTransaction --transactionalId shop`.split('\n')
const DECODERS = {
  __consumer_offsets: '--offsets-decoder',
  __transaction_state: '--transaction-log-decoder',
  __share_group_state: '--share-group-state-decoder',
}

/**
 * Leaves a transaction open, and a member in a consumer group and in a share group.
 * @param {string} address
 */
async function prepare(address) {
  const kafka = await connectKafka({ brokers: [address] })
  await kafka
    .admin()
    .createTopics({ topics: ['orders', 'payments', 'idle'].map((topic) => ({ topic, numPartitions: 1 })) })
  await kafka.producer().send({ topic: 'orders', messages: ['a', 'b', 'c'].map((value) => ({ value })) })
  const producer = kafka.producer({ transactionalId: 'shop', transactionTimeout: 600_000 })
  for (const commits of [true, false]) {
    const transaction = await producer.transaction()
    await transaction.send({ topic: 'payments', messages: [{ value: 'paid' }] })
    if (commits) await transaction.commit()
  }
  const reader = kafka.consumer({ groupId: 'readers', groupProtocol: 'consumer' })
  await reader.subscribe({ topics: ['orders'], fromBeginning: true })
  await reader.run({ eachMessage: async () => {} })
  const worker = kafka.shareConsumer({ groupId: 'busy' })
  await worker.subscribe({ topics: ['idle'] })
  await worker.run({ eachMessage: async () => {} })
  const admin = kafka.admin()
  await until(
    'the reader has committed',
    async () => (await admin.fetchOffsets({ groupId: 'readers' }))[0]?.partitions[0].offset === '3',
  )
  return kafka
}

/**
 * One line without what differs between runs: addresses, ids, times, and the order of rows.
 * @param {string[]} lines
 */
function comparable(lines) {
  const plain = lines
    .filter((line) => line.trim())
    .map((line) =>
      line
        .trim()
        .replace(/\s+/g, ' ')
        .replace(/127\.0\.0\.1:\d+/g, 'ADDRESS')
        .replace(/[\da-f-]{36}/g, 'ID')
        .replace(/\d{13} \d+ payments/, 'TIME DURATION payments')
        .replace(/\d{13}/g, 'TIME')
        .replace(/Epoch: \d+/, 'Epoch: N'),
    )
  return plain.sort().join(' | ')
}

/**
 * For each type of record that a decoder has printed, a line with its fields.
 * @param {string} decoder
 * @param {string[]} lines
 */
function decoded(decoder, lines) {
  const types = new Map()
  const records = lines.filter((line) => line.startsWith('| offset'))
  const found = records.map((line) => line.match(/ key: (\{.*\}) payload: (\{.*\}|<DELETE>)$/)).filter(Boolean)
  for (const [, key, value] of found.filter((match) => match[2] !== '<DELETE>')) {
    const { version, data } = JSON.parse(value)
    const fields = types.get(JSON.parse(key).type) ?? new Set()
    for (const name of [`v${version}`, ...Object.keys(data)]) fields.add(name)
    types.set(JSON.parse(key).type, fields)
  }
  return [
    `kafka-dump-log ${decoder}: ${records.length - found.length} records not decoded, ${lines.at(-1)}`,
    ...[...types].map(([type, fields]) => `kafka-dump-log ${decoder}, type ${type}: ${[...fields].sort().join(' ')}`),
  ]
}

/** @param {import('./compare.mjs').Side} side */
export async function tools({ address, segment }) {
  const kafka = await prepare(address)
  const java = startTools()
  const run = (/** @type {string} */ tool, /** @type {string[]} */ ...words) => java.run(CLASSES[tool], words)
  try {
    const results = []
    for (const command of COMMANDS) {
      const [tool, ...words] = command.split(' ')
      results.push(`${command}: ${comparable(await run(tool, '--bootstrap-server', address, ...words))}`)
    }
    for (const [topic, decoder] of Object.entries(DECODERS))
      results.push(...decoded(decoder, await run('kafka-dump-log', decoder, '--files', await segment(topic))))
    return results.join('\n')
  } finally {
    java.stop()
    await kafka.close()
  }
}
