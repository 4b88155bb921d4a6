// Where tabmq answers the program otherwise than RabbitMQ 4.2.5, and why.

/**
 * @param {string} reason
 * @param {[name: string, real: RegExp, tabmq: string][]} rows
 */
const because = (reason, ...rows) => rows.map(([name, real, tabmq]) => ({ name, reason, real, tabmq }))

/** @type {import('../../amqp1/program.mjs').Difference[]} */
export const DIFFERENCES = [
  ...because('RabbitMQ ignores the flag `aborted`, and queues what has come so far.', [
    'transfers are split, joined and aborted',
    /tiny aborted last/,
    'tiny last',
  ]),
  ...because("AMQPLAIN's response is a table of AMQP 0-9-1.", ['SASL is required', /AMQPLAIN /, '']),
  ...because('RabbitMQ logs the cause and drops the socket. tabmq has no log, so it tells the client.', [
    'SASL is required',
    /OTHER: disconnected/,
    'OTHER: outcome(code=1)',
  ]),
  ...because('tabmq has no limits for virtual hosts, in any protocol. It refuses to set them.', [
    'limits and policies',
    /403\n.*/,
    '201\nmax-connections: open',
  ]),
  ...because('The link has agreed on the mode `first`, and tabmq settles each transfer so.', [
    'what is refused',
    /(a transfer with the mode second): .*/,
    '$1: accepted',
  ]),
  ...because('A frame that breaks the protocol closes its connection.', [
    'what is refused',
    /unknown handle: end/,
    'unknown handle: close',
  ]),
  ...because('An empty name is a bad address for a source, as it is for a target.', [
    'source addresses',
    /(\/queues\/: .*)not-found/,
    '$1invalid-field',
  ]),
  ...because(
    "These fields are optional. The error's description names the address, and the management node counts messages.",
    ['without a target address, each message has its own', / info=\{.*\}/, ''],
    ['credit, echo and drain on a classic queue', /available \d/g, 'available null'],
    ['credit, echo and drain on a quorum queue', /available \d/g, 'available null'],
  ),
  ...because('An exclusive queue never outlives its connection, so tabmq does not call it durable.', [
    'a dynamic terminus is a temporary queue',
    /durable exclusive/g,
    'exclusive',
  ]),
  ...because(
    'The status is the same, and the text is that of AMQP 0-9-1.',
    ['queues are managed', /purge not supported by/, 'queue.purge not supported by stream queues'],
    ['exchanges are managed', /invalid exchange type/, 'unknown exchange type'],
    ['exchanges are managed', /exchange 'amq.mine' .*'/, "exchange name 'amq.mine' contains reserved prefix 'amq.*'"],
    ['exchanges are managed', /(exchange 'amq.direct' in vhost 'v') .*'/, 'deletion of system $1 not allowed'],
  ),
]
