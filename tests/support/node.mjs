// For all tests in Node: opens a cluster of the built package, and closes it after the test.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { Kafka, logLevel } from 'kafkajs'
import { createCluster } from '../../dist/sdk/node.js'
import { defer } from './defer.mjs'
import { untilWith } from './pages/until.js'
import { freePorts } from './network/ports.mjs'
import { fromRoot } from './root.mjs'
import { LATE_TIER_UP } from './system/v8-flags.mjs'

export { defer, freePorts, fromRoot }

export const until = untilWith({ timeoutMs: 40_000, pauseMs: 5 })

/**
 * For kafkajs's clients, its consumers need it again. By default they give up before a crashed leader is replaced, and
 * join again beside their old selves, whose sessions take half a minute to end.
 */
export const PATIENT = { initialRetryTime: 50, maxRetryTime: 300, retries: 100 }

/**
 * @param {import('node:test').TestContext} t
 * @param {import('../../dist/sdk/node.js').ClusterOptions} [options]
 */
export async function open(t, options = {}) {
  const cluster = await createCluster({
    brokers: 3,
    profile: 'lab',
    config: { 'default.replication.factor': 3, 'min.insync.replicas': 2 },
    ...options,
  })
  defer(t, () => cluster.close())
  return cluster
}

export const COMMAND = fromRoot('dist/sdk/cli.js')

/**
 * Runs `npx tabmq` until the end of the test.
 * @param {import('node:test').TestContext} t
 * @param {string[]} options
 */
export function tabmq(t, ...options) {
  const child = spawn(process.execPath, [LATE_TIER_UP, COMMAND, ...options])
  defer(t, () => child.kill('SIGKILL'))
  const printed = { out: '', err: '' }
  child.stdout.on('data', (text) => (printed.out += text))
  child.stderr.on('data', (text) => (printed.err += text))
  return { child, printed, closed: once(child, 'close') }
}

/**
 * Runs one of the commands that wait for a page.
 * @param {import('node:test').TestContext} t
 * @param {string[]} options
 */
export async function gateway(t, ...options) {
  const command = tabmq(t, ...options)
  /** The address that the command has printed last. */
  const url = () => [...command.printed.out.matchAll(/^ {4}(ws:\S+)$/gm)].at(-1)?.[1]
  await until('the command has printed an address', url)
  return { ...command, url }
}

/**
 * The unmodified kafkajs.
 * @param {string[]} brokers
 * @param {Partial<import('kafkajs').KafkaConfig>} [options]
 */
export function kafkajs(brokers, options = {}) {
  return new Kafka({
    clientId: 'kafkajs',
    brokers,
    logLevel: logLevel.NOTHING,
    retry: PATIENT,
    // The defaults of 1 s and 10 s are too short for TLS and SCRAM on a busy machine.
    connectionTimeout: 30_000,
    authenticationTimeout: 30_000,
    ...options,
  })
}

/** @param {string} address */
export function socketTo(address) {
  const [host, port] = address.split(':')
  return connect({ host, port: Number(port) }).on('error', () => {})
}

/**
 * Fetch 4 of partition 0 from its beginning.
 * @param {string} topic
 * @param {number} bytes the most bytes
 */
export function fetchRequest(topic, bytes) {
  const frame = Buffer.alloc(14 + 17 + 4 + 2 + topic.length + 4 + 16)
  let at = 0
  for (const [size, number] of [
    [4, frame.length - 4],
    [2, 1],
    [2, 4],
    [4, 1], // correlation id
    [2, 0], // client id
    [4, -1], // replica
    [4, 100], // longest wait
    [4, 1], // fewest bytes
    [4, bytes],
    [1, 0],
    [4, 1], // topics
    [2, topic.length],
  ])
    at = frame.writeIntBE(number, at, size)
  at += frame.write(topic, at)
  at = frame.writeInt32BE(1, at)
  at = frame.writeInt32BE(0, at)
  at = frame.writeBigInt64BE(0n, at)
  frame.writeInt32BE(bytes, at)
  return frame
}

/**
 * Sends one batch.
 * @param {Pick<import('../../dist/sdk/node.js').Producer, 'send'>} sender
 * @param {string} topic
 */
export const sendTo = (sender, topic, /** @type {string[]} */ ...values) =>
  sender.send({ topic, messages: values.map((value) => ({ value })) })
