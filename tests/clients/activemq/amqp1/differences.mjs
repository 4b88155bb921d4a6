// Where tabmq answers the programs otherwise than ActiveMQ 6.4.1, and why.

/** @type {import('../../amqp1/program.mjs').Difference[]} */
export const DIFFERENCES = [
  {
    name: 'the bare message',
    reason: "ActiveMQ's transformer encodes each message anew, while tabmq keeps its bytes.",
    real: /false/g,
    tabmq: 'true',
  },
  {
    name: 'Qpid JMS',
    reason:
      'tabmq gives OpenWire no content for an empty body, whichever protocol has sent it. JMS reads that as null.',
    real: /bytes \[\]/g,
    tabmq: 'bytes null',
  },
  {
    name: 'Qpid JMS',
    reason: "A map keeps its sender's order, while ActiveMQ copies it into a hash map.",
    real: /\{(x=1.5), (b=.*)\}/,
    tabmq: '{$2, $1}',
  },
  {
    name: 'Qpid JMS',
    reason: "ActiveMQ forgets a consumer's failed deliveries when it ends. This is the third one.",
    real: /b delivery 2(?=\nc delivery)/,
    tabmq: 'b delivery 3',
  },
]
