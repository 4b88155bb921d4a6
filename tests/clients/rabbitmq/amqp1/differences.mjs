// Where tabmq answers the program otherwise than RabbitMQ 4.2.5, and why.

/** @type {import('../../amqp1/program.mjs').Difference[]} */
export const DIFFERENCES = [
  {
    name: 'transfers are split, joined and aborted',
    reason: 'RabbitMQ ignores the flag `aborted`, and queues what has come so far.',
    real: /tiny aborted last/,
    tabmq: 'tiny last',
  },
]
