// Where tabmq answers the programs otherwise than ActiveMQ 6.3.3, and why.

/** @type {import('../../amqp1/program.mjs').Difference[]} */
export const DIFFERENCES = [
  {
    name: 'the bare message',
    reason: "ActiveMQ's transformer encodes each message anew, while tabmq keeps its bytes.",
    real: /false/g,
    tabmq: 'true',
  },
]
