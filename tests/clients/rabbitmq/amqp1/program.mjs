// One program over AMQP 1.0 for RabbitMQ and for tabmq. Each case runs in a virtual host of its own.
import assert from 'node:assert/strict'
import amqp from 'amqplib'
import { runCase } from '../../amqp1/program.mjs'
import { fieldsOf, make, sectionsOf, showPlain, types } from '../../../support/queues/amqp1/values.mjs'
import addresses from './cases/addresses.mjs'
import connections from './cases/connections.mjs'
import consuming from './cases/consuming.mjs'
import conversions from './cases/conversions.mjs'
import management from './cases/management.mjs'
import publishing from './cases/publishing.mjs'
import streams from './cases/streams.mjs'
import topicPermissions from './cases/topic-permissions.mjs'
import { DIFFERENCES } from './differences.mjs'

const CASES = {
  ...connections,
  ...addresses,
  ...publishing,
  ...consuming,
  ...management,
  ...streams,
  ...conversions,
  ...topicPermissions,
}

/** Attaches the pair of links. Resolves with a function that makes a request. */
async function manager(peer) {
  const pair = { name: 'management', sendMode: 1, properties: { paired: true } }
  const ends = {
    source: make('source', { address: '/management' }),
    target: make('target', { address: '/management' }),
  }
  const requests = await peer.sender(null, { ...pair, ...ends })
  const answers = await peer.receiver(null, { ...pair, ...ends })
  return async (subject, to, value = null, messageId = 'id') => {
    answers.flow(1)
    await requests.send({ properties: { messageId, to, subject, replyTo: '$me' }, value }, { settled: true })
    const [{ bytes }] = await answers.take(1, 0)
    const { properties, value: body } = Object.fromEntries(sectionsOf(bytes).map(({ name, typed }) => [name, typed]))
    const status = fieldsOf(properties).subject
    return { status, bytes, text: `${status} ${showPlain(body)}`, body: types.unwrap(body) }
  }
}

/**
 * @param {import('../stomp/program.mjs').Broker} broker
 * @param {string} name
 */
async function run({ amqpUrl, managementUrl, stompUrl, crash }, name) {
  const vhost = `v${Object.keys(CASES).indexOf(name)}`
  async function api(method, path, body = undefined) {
    const headers = { authorization: `Basic ${btoa('guest:guest')}`, 'content-type': 'application/json' }
    const response = await fetch(`${managementUrl}/api/${path}`, { method, headers, body: JSON.stringify(body) })
    const text = await response.text()
    return response.ok ? text && JSON.parse(text) : undefined
  }
  await api('PUT', `vhosts/${vhost}`)
  const opening = { container: 'program', hostname: `vhost:${vhost}` }
  const lines = await runCase(CASES[name], { url: amqpUrl, stompUrl, opening }, async ({ connect, cleanUps }) => {
    /** A connection of AMQP 0-9-1, and its channel with confirms. */
    async function channel() {
      const url = Object.assign(new URL(amqpUrl), { pathname: `/${vhost}` })
      const connection = await amqp.connect(url.href, { noDelay: true })
      cleanUps.push(() => connection.close().catch(() => {}))
      return (await connection.on('error', () => {}).createConfirmChannel()).on('error', () => {})
    }
    const ch = await channel()
    /** Declares a durable queue, and returns its address. */
    async function queue(name, type = 'classic', args = {}) {
      const declared = await ch.assertQueue(name, { arguments: { 'x-queue-type': type, ...args } })
      assert.equal(declared.queue, name)
      return `/queues/${encodeURIComponent(name)}`
    }
    return { peer: await connect(), ch, channel, queue, manager, api, vhost, crash }
  })
  await api('DELETE', `vhosts/${vhost}`)
  return lines.map((line) => line.replace(new RegExp(`\\b${vhost}\\b`, 'g'), 'v'))
}

/** @type {import('../../amqp1/program.mjs').Program} */
export const PROGRAM = {
  names: Object.keys(CASES),
  run,
  recording: new URL('answers.txt', import.meta.url),
  differences: DIFFERENCES,
}
