// One program of raw frames and one for Qpid JMS, for ActiveMQ and for tabmq. The cases share a broker, but no
// destination.
import { java } from '../../../support/queues/activemq.mjs'
import { runCase } from '../../amqp1/program.mjs'
import conversions from './cases/conversions.mjs'
import links from './cases/links.mjs'
import transactions from './cases/transactions.mjs'
import { DIFFERENCES } from './differences.mjs'

const CASES = { ...links, ...transactions, ...conversions }

/**
 * @param {{ activemqAmqpUrl: string, stompUrl: string, crash: () => Promise<void> }} broker
 * @param {string} name
 */
async function run({ activemqAmqpUrl, stompUrl, crash }, name) {
  const opening = { container: `case${Object.keys(CASES).indexOf(name)}` }
  const broker = { url: activemqAmqpUrl, stompUrl, opening }
  const lines = await runCase(CASES[name], broker, async ({ connect }) => ({ peer: await connect(), crash }))
  return lines.map((line) =>
    line.replace(/\bcase\d+-\d+/g, 'client').replace(/ID(:|\\\\c)([\w.-]+-\d+-\d+|tabmq)[\w\\:-]*/g, 'ID'),
  )
}

/** @type {import('../../amqp1/program.mjs').Program} */
export const FRAMES = {
  names: Object.keys(CASES),
  run,
  recording: new URL('answers.txt', import.meta.url),
  differences: DIFFERENCES,
}

/** @type {import('../../amqp1/program.mjs').Program} */
export const QPID = {
  names: ['Qpid JMS'],
  async run({ activemqAmqpUrl, openwireUrl }) {
    const program = await java('qpid', 'Qpid.java', [activemqAmqpUrl, openwireUrl])
    return (await program.output()).trimEnd().split('\n')
  },
  recording: new URL('qpid-answers.txt', import.meta.url),
  differences: DIFFERENCES,
}
