// Where tabmq answers the program otherwise than RabbitMQ 4.2.5, and why. In the case's answers, `rabbitmq` becomes
// `tabmq`.
import assert from 'node:assert/strict'

/**
 * @param {string} message
 * @param {string} body
 * @param {string} [more] headers that sort between these two
 */
const error = (message, body, more = '') =>
  `ERROR content-type:text/plain message:${message} ${more}version:1.0,1.1,1.2 ${body}`

/**
 * Puts one of the texts before each match.
 * @param {string[]} texts
 */
const inTurn = (texts) => (/** @type {string} */ lines, /** @type {RegExp} */ pattern) => {
  let at = 0
  return lines.replace(pattern, (match) => texts[at++] + match)
}

/** @type {{ name: string, reason: string, rabbitmq: RegExp, tabmq: string | ReturnType<typeof inTurn> }[]} */
const DIFFERENCES = [
  {
    name: 'topic permissions',
    reason: 'RabbitMQ closes the WebSocket before it has sent this ERROR frame.',
    rabbitmq: /SEND over WebSocket:/,
    tabmq:
      "$& ERROR ACCESS_REFUSED - write access to topic 'bob.a' in exchange 'amq.topic' in vhost '/' refused for user 'ann'\\0\\n",
  },
  {
    name: 'versions and heart-beats',
    reason: 'RabbitMQ gives the cause only in its log.',
    rabbitmq: /content-type:text\/plain message:Processing error/g,
    tabmq: 'cause:The header heart-beat must be two numbers with a comma between them $&',
  },
  {
    name: 'headers that cannot be parsed',
    reason: 'RabbitMQ gives the cause only in its log.',
    rabbitmq: /content-type:text\/plain message:Processing error/g,
    tabmq: inTurn(
      [
        'The header priority is not a whole number in its range',
        'The header reply-to is not a valid destination',
        'The header x-max-length is not a whole number in its range',
        'The headers durable and persistent must be true or false',
        'The header ack must be auto, client or client-individual',
        'The header prefetch-count is not a whole number in its range',
        'An id may not start with /temp-queue/',
        'The header id names no message',
      ].map((cause) => `cause:${cause} `),
    ),
  },
  {
    name: 'malformed frames close the connection',
    reason: 'RabbitMQ gives the cause only in its log.',
    rabbitmq: /closed/g,
    tabmq: inTurn(
      [
        error('Malformed frame', 'A header contains an unknown escape'),
        error('Malformed frame', 'A header has no colon'),
        error('Malformed frame', 'A header contains a carriage return that is not escaped'),
        error('Illegal command', 'Already connected'),
      ].map((line) => `${line}\n`),
    ),
  },
  {
    name: 'a message that a full queue rejects has no receipt',
    reason: "RabbitMQ's connection crashes on the nack.",
    rabbitmq: /closed/,
    tabmq: `${error('Message rejected', 'A queue has rejected the message.\\n', 'receipt-id:second ')}\nclosed`,
  },
  {
    name: 'an id is used once',
    reason: 'A receipt would say that the frame has worked.',
    rabbitmq: /RECEIPT receipt-id:second\n/,
    tabmq: '',
  },
  {
    name: 'from STOMP to STOMP',
    reason: 'RabbitMQ does not escape the colon in a message id, although STOMP requires it.',
    rabbitmq: /T_a:b/g,
    tabmq: 'T_a\\cb',
  },
]

/**
 * What tabmq must answer, given RabbitMQ's lines.
 * @param {string} name
 * @param {string[]} lines
 */
export function expected(name, lines) {
  let text = lines.join('\n')
  for (const { rabbitmq, tabmq } of DIFFERENCES.filter((difference) => difference.name === name)) {
    assert.ok(text.search(rabbitmq) >= 0, `RabbitMQ no longer answers ${rabbitmq}`)
    text = typeof tabmq === 'string' ? text.replace(rabbitmq, tabmq) : tabmq(text, rabbitmq)
  }
  return text.split('\n')
}
