// One program for RabbitMQ and for tabmq: runs each case in a virtual host of its own, and returns what the broker has
// answered.
import { readFile } from 'node:fs/promises'
import connection from './cases/connection.mjs'
import deadLetters from './cases/dead-letters.mjs'
import delayed from './cases/delayed.mjs'
import exchangeTypes from './cases/exchange-types.mjs'
import management from './cases/management.mjs'
import queueTypes from './cases/queue-types.mjs'
import queues from './cases/queues.mjs'
import routing from './cases/routing.mjs'
import settings from './cases/settings.mjs'
import shovels from './cases/shovels.mjs'
import topicPermissions from './cases/topic-permissions.mjs'
import { Connection } from './probe.mjs'

/** RabbitMQ's answers, so that `make test-more` needs no RabbitMQ. `UPDATE=1 make compare` writes them. */
export const RECORDING = new URL('answers.txt', import.meta.url)

export const CASES = {
  ...connection,
  ...routing,
  ...queues,
  ...deadLetters,
  ...queueTypes,
  ...management,
  ...delayed,
  ...settings,
  ...exchangeTypes,
  ...shovels,
  ...topicPermissions,
}

/**
 * @param {{ amqpUrl: string, managementUrl: string, crash: () => Promise<void>, alarm: () => Promise<() =>
 *   Promise<void>> }} broker
 * @param {string} name
 */
export async function run({ amqpUrl, managementUrl, crash, alarm }, name) {
  const vhost = `v${Object.keys(CASES).indexOf(name)}`
  /** @type {string[]} */
  const lines = []
  const log = (line) =>
    lines.push(
      line
        .replaceAll(new RegExp(`\\b${vhost}\\b`, 'g'), 'v')
        .replaceAll('\n', '\\n')
        .trimEnd(),
    )
  async function api(method, path, body = undefined, login = 'guest:guest') {
    const headers = { authorization: `Basic ${btoa(login)}`, 'content-type': 'application/json' }
    const response = await fetch(`${managementUrl}/api/${path}`, { method, headers, body: JSON.stringify(body) })
    return { status: response.status, body: await response.json().catch(() => null) }
  }
  const connections = []
  function connect(options = {}) {
    connections.push(new Connection(amqpUrl, log, { vhost, ...options }))
    return connections.at(-1).open()
  }
  await api('PUT', `vhosts/${vhost}`)
  try {
    await CASES[name]({ ch: await (await connect()).channel(), connect, api, vhost, log, crash, alarm })
  } catch (error) {
    log(`the case has failed: ${error.message} ${error.stack.match(/cases\/[\w-]+\.mjs:\d+/) ?? ''}`)
  }
  for (const { socket } of connections) socket.destroy()
  await api('DELETE', `vhosts/${vhost}`)
  return lines
}

/** @param {Record<string, string[]>} answers */
export const format = (answers) =>
  Object.entries(answers)
    .map(([name, lines]) => [`## ${name}`, ...lines, ''].join('\n'))
    .join('')

/** @returns {Promise<Record<string, string[]>>} */
export async function recorded() {
  const parts = (await readFile(RECORDING, 'utf8')).split(/^## /m).slice(1)
  return Object.fromEntries(parts.map((part) => part.split('\n').slice(0, -1)).map(([name, ...lines]) => [name, lines]))
}
