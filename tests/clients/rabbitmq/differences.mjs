// Where tabmq answers the program otherwise than RabbitMQ 4.2.5, and why. In the case's answers, `rabbitmq` becomes
// `tabmq`.

const refusedTune = (what, limit) =>
  `ConnectionClose replyCode=530 replyText=NOT_ALLOWED - negotiated ${what} allowed value (${limit}) classId=10 methodId=30`

/** @type {{ name: string, reason: string, rabbitmq: RegExp, tabmq: string }[]} */
const DIFFERENCES = [
  {
    name: 'topic permissions change and end',
    reason: 'RabbitMQ deletes them with their exchange, so a user who declares that again may use all its keys.',
    rabbitmq: /404 Not Found/,
    tabmq: '200 [["exchange","x"],["read",""],["user","ann"],["vhost","v"],["write","^ann\\\\."]]',
  },
  {
    name: 'limits of tune',
    reason: 'tabmq says which value it refuses. RabbitMQ writes that into its log, and closes the socket.',
    rabbitmq: /the socket is closed\n\{"frameMax":4096\}(.*)\n.*\n(.*)\n.*\n/,
    tabmq: [
      `${refusedTune('frame_max = 4096 is lower than the minimum', 8192)}\n{"frameMax":4096}$1`,
      `${refusedTune('frame_max = 131073 is higher than the maximum', 131072)}\n$2`,
      `${refusedTune('channel_max = 2048 is higher than the maximum', 2047)}\n`,
    ].join('\n'),
  },
  {
    name: 'a new binding gets the recent history',
    reason: 'RabbitMQ gives an exchange the history backwards, and only a queue in order.',
    rabbitmq: /"d" exchange=x routingKey=d(.*\n.*\n.*)"b" exchange=x routingKey=b/,
    tabmq: '"b" exchange=x routingKey=b$1"d" exchange=x routingKey=d',
  },
  {
    name: 'another protocol gets the header of this one',
    reason: 'RabbitMQ names AMQP 1.0. tabmq names 0-9-1, as its earlier releases did.',
    rabbitmq: /^"AMQP.*/gm,
    tabmq: 'true',
  },
  {
    name: 'frames that are wrong or out of place',
    reason: 'RabbitMQ has no reply code for an unknown method: it fails with an exception.',
    rabbitmq: /the socket is closed/,
    tabmq: 'ConnectionClose replyCode=503 replyText=COMMAND_INVALID - unimplemented method classId=60 methodId=99',
  },
  {
    name: 'what quorum queues and streams refuse',
    reason: 'RabbitMQ fails with an exception at this offset.',
    rabbitmq: /ConnectionClose replyCode=541.*/,
    tabmq: `ChannelClose replyCode=406 replyText=PRECONDITION_FAILED - invalid arg 'x-stream-offset' for queue 's' in vhost 'v': {invalid_stream_offset_arg,{longstr,<<"somewhere">>}} classId=60 methodId=20`,
  },
  {
    name: 'global prefetch with get and no-ack',
    reason:
      'AMQP says that a prefetch does not limit a consumer with no-ack. In RabbitMQ a global one that is used up does.',
    rabbitmq: /BasicGetOk "c".*/,
    tabmq: 'BasicGetEmpty',
  },
  {
    name: 'offsets of a stream',
    reason: 'A message has the properties that it was published with. RabbitMQ converts it to AMQP 1.0 and back.',
    rabbitmq: / deliveryMode=1/g,
    tabmq: '',
  },
  {
    name: 'what a crash leaves',
    reason: "A delivery costs no write, so after a restart a quorum queue's messages count as redelivered too.",
    rabbitmq: /quorum: mode-2 mode-1 mode-2/,
    tabmq: 'quorum: mode-2(again) mode-1(again) mode-2(again)',
  },
  {
    name: 'what a crash leaves',
    reason:
      'An exchange that is not durable ends with the queue server, as AMQP says. RabbitMQ 4.2 stores all exchanges.',
    rabbitmq: /^ExchangeDeclareOk$/m,
    tabmq:
      "ChannelClose replyCode=404 replyText=NOT_FOUND - no exchange 'transient' in vhost 'v' classId=40 methodId=10",
  },
  {
    name: 'a delayed exchange routes as its type',
    reason: 'With RabbitMQ 4.2.5 the plugin finds no binding of the type topic, although its own tests expect that.',
    rabbitmq: /^topic:$/m,
    tabmq: 'topic: a.c+0 a.b+0 a.c+200 a.b+200',
  },
  {
    name: 'the values of x-delay',
    reason: 'The plugin overlooks a signed byte, which is how amqplib sends a delay below 128 ms.',
    rabbitmq: /x-delay=b:5\b/,
    tabmq: `x-delay=l:${BigInt.asUintN(64, -5n)}`,
  },
  {
    name: 'the values of x-delay',
    reason: 'A delay is a number or a text. The plugin also reads digits in an array of bytes.',
    rabbitmq: /("Buffer".*x-delay=)l:\d+/,
    tabmq: '$1x:5',
  },
  {
    name: 'a delayed message is confirmed and counted at once, and routed when it is due',
    reason: 'The plugin takes each message that it holds back for unroutable, although it routes it later.',
    rabbitmq: /^unexpected: BasicReturn.*\n/m,
    tabmq: '',
  },
  {
    name: 'a delayed exchange with an alternate exchange',
    reason:
      'The plugin takes each message that it holds back for unroutable, so the alternate exchange gets a copy at once.',
    rabbitmq: /other: unbound bound unbound/,
    tabmq: 'other: unbound',
  },
]

/**
 * What tabmq must answer.
 * @param {string} name of a case
 * @param {string[]} lines RabbitMQ's answers
 */
export function expected(name, lines) {
  let text = lines.join('\n')
  for (const { rabbitmq, tabmq, reason } of DIFFERENCES.filter((difference) => difference.name === name)) {
    if (text.search(rabbitmq) < 0) throw new Error(`RabbitMQ does not differ any more: ${reason}`)
    text = text.replace(rabbitmq, tabmq)
  }
  return text.split('\n')
}
