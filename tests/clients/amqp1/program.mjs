// Runs cases over AMQP 1.0, and compares their lines with a real broker's.
//
// In the lines, "x" is a string, :x a symbol and b"x" binary. An error's description is in «», and is not compared,
// because it is often a term of the broker's own language.
import assert from 'node:assert/strict'
import { readFile, writeFile } from 'node:fs/promises'
import { Stomp } from '../../support/queues/stomp.mjs'
import { format, parsed } from '../activemq/program.mjs'
import { Peer } from '../../support/queues/amqp1/peer.mjs'
import { bodyOf, showMessage } from '../../support/queues/amqp1/values.mjs'

/**
 * On one line, and without generated names and the present time.
 * @param {string} line
 */
const normalized = (line) =>
  line
    .replace(/timestamp\((1[7-9]|[2-9]\d)\d{11}\)/g, 'timestamp(now)')
    .replace(/(amq\.(gen-|dyn-|rabbitmq\.reply-to\.))[\w.%+/=-]+/g, '$1*')
    .replace(/\b[\w-]+@(localhost|tabmq)[\w.-]*/g, 'NODE')
    .replace(/«[^»]*»/g, (words) => words.replace(/\s+/g, ' ').replace(/^(.{240}).+»$/, '$1…»'))
    .replaceAll('\n', '\\n')
    .trimEnd()

/**
 * Hides how a request is refused, where the real broker just crashes its session.
 * @param {string} answer
 */
export const anyRefusal = (answer) =>
  /error|rejected|^4\d\d/.test(answer) ? `refused «${answer.replace(/[«»]/g, '"')}»` : answer

/** What both brokers' cases use. `opening` has defaults for the fields of `open`. */
function toolsFor({ url, stompUrl, opening }, log, cleanUps) {
  const keep = (client) => (cleanUps.push(() => client.socket.destroy()), client)
  let containers = 0
  const tools = {
    log,
    cleanUps,
    /** @returns {Peer} */
    dial: () => keep(new Peer(url)),
    stomp: async (headers) => keep(await Stomp.open(stompUrl, headers)),
    async connect({ login = undefined, ...fields } = {}) {
      const peer = tools.dial()
      await peer.logIn(login)
      await peer.open({ ...opening, container: `${opening.container}-${containers++}`, ...fields })
      return peer
    },
    /** Sends a durable message for each word, and expects that it is accepted. */
    async fill(peer, target, words, sections = {}) {
      const link = await peer.sender(target)
      for (const data of words.split(' '))
        assert.equal(await link.send({ header: { durable: true }, data, ...sections }), 'accepted')
      await link.detach()
    },
    /** Logs the bodies on one line. */
    bodies: (label, deliveries) => (log(`${label}: ${deliveries.map(bodyOf).join(' ')}`), deliveries),
    /** Logs these sections, or all, of each message. */
    messages(label, deliveries, names = undefined) {
      for (const { bytes } of deliveries) log(`${label}: ${showMessage(bytes, names)}`)
      return deliveries
    },
  }
  return tools
}

/** Resolves with the lines of one case. `more` adds the tools of a dialect. */
export async function runCase(body, broker, more) {
  const lines = []
  const cleanUps = []
  const tools = toolsFor(broker, (line) => void lines.push(normalized(line)), cleanUps)
  try {
    await body(Object.assign(tools, await more(tools)))
  } catch (error) {
    tools.log(`the case has failed: ${error.message} ${error.stack.match(/cases\/[\w-]+\.mjs:\d+/) ?? ''}`)
  }
  for (const cleanUp of cleanUps.reverse()) await cleanUp()
  return lines
}

/** @param {string[]} lines */
const compared = (lines) => lines.map((line) => line.replace(/ ?«[^»]*»/g, ''))

/**
 * `differences` says where tabmq answers otherwise, and why: in that case's lines, `real` becomes `tabmq`.
 * @typedef {object} Difference
 * @property {string} name
 * @property {string} reason
 * @property {RegExp} real
 * @property {string} tabmq
 *
 * @typedef {object} Program
 * @property {string[]} names
 * @property {(broker: any, name: string) => Promise<string[]>} run
 * @property {URL} recording
 * @property {Difference[]} differences
 */

/**
 * Checks tabmq against the recording.
 * @param {import('node:test').TestContext} t
 * @param {Program} program
 */
export async function replay(t, { names, run, recording, differences }, tabmq) {
  const answers = parsed(await readFile(recording, 'utf8'))
  assert.deepEqual(Object.keys(answers), names, 'record the answers with UPDATE=1 make compare')
  for (const name of names)
    await t.test(name, async () => {
      let expected = compared(answers[name]).join('\n')
      for (const difference of differences.filter((difference) => difference.name === name)) {
        assert.notEqual(expected.search(difference.real), -1, `a difference of "${name}" no longer exists`)
        expected = expected.replace(difference.real, difference.tabmq)
      }
      assert.deepEqual(compared(await run(tabmq, name)), expected.split('\n'))
    })
}

/**
 * Checks the recording against the real broker. With UPDATE=1, writes it first.
 * @param {Program} program
 */
export async function record({ names, run, recording }, real) {
  /** @type {Record<string, string[]>} */
  const answers = {}
  for (const name of names) answers[name] = await run(real, name)
  assert.doesNotMatch(format(answers), /the case has failed/)
  if (process.env.UPDATE) await writeFile(recording, format(answers))
  const linesOf = (text) => compared(text.split('\n'))
  assert.deepEqual(linesOf(await readFile(recording, 'utf8')), linesOf(format(answers)))
}
