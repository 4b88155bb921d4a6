// Where tabmq answers the programs otherwise than ActiveMQ 6.4.1, and why. In the case's answers, `activemq` becomes
// `tabmq`.
import assert from 'node:assert/strict'

/** @type {{ name: string | RegExp, reason: string, activemq: RegExp, tabmq: string }[]} */
const DIFFERENCES = [
  {
    name: /^(the highest common version|heartbeats are)/,
    reason: 'tabmq says who it is, after the name that clients look for.',
    activemq: /server:ActiveMQ\/[\d.]+/g,
    tabmq: '$& (tabmq)',
  },
  {
    name: 'an error leaves the connection open',
    reason: "ActiveMQ answers an ABORT with its COMMIT's words.",
    activemq: /you are committing/,
    tabmq: 'you are aborting',
  },
  {
    name: 'a destination option sets the prefetch',
    reason: 'ActiveMQ leaves the options to its JMS client, so over STOMP they have no effect.',
    activemq: /got: a b/,
    tabmq: 'got: a',
  },
  {
    name: 'a group stays with its consumer',
    reason: 'A fault of ActiveMQ: its MESSAGE lacks the properties of a group.',
    activemq: /a1\/- a2\/- a3\/-([^]*)b1\/-/,
    tabmq: 'a1/a a2/a a3/a$1b1/true',
  },
  {
    name: 'wildcards and composites',
    reason: "tabmq gives each part of a composite STOMP's prefix, so that a client can send to it.",
    activemq: /queue\\c\/\/both-2,topic\\c\/\/both/,
    tabmq: '/queue/both-2,/topic/both',
  },
  {
    name: 'what a crash keeps',
    reason: 'A delivery costs tabmq no write, so it does not know what was delivered, and warns of each message.',
    activemq: /persistent\/-/,
    tabmq: 'persistent/true',
  },
  {
    name: 'a durable subscription',
    reason: "JMS says that a message that comes again is marked. ActiveMQ forgets that after STOMP's DISCONNECT.",
    activemq: /unacked\/-/,
    tabmq: 'unacked/true',
  },
  {
    name: 'advisories',
    reason: "tabmq names the dead letter's id too.",
    activemq: /(MessageDLQd.*) false/,
    tabmq: '$1 true',
  },
  {
    name: 'destinations are listed and destroyed',
    reason: 'ActiveMQ also prints its own object.',
    activemq: /: QueueSubscription.*/,
    tabmq: '',
  },
]

/**
 * What tabmq answers in a case.
 * @param {string} name
 * @param {string[]} lines ActiveMQ's
 */
export function expected(name, lines) {
  let text = lines.join('\n')
  for (const { name: cases, activemq, tabmq } of DIFFERENCES) {
    if (typeof cases === 'string' ? cases !== name : !cases.test(name)) continue
    assert.match(text, new RegExp(activemq.source, activemq.flags), `a difference of "${name}" no longer exists`)
    text = text.replace(activemq, tabmq)
  }
  return text.split('\n')
}
