// Where tabmq answers the program otherwise than RabbitMQ 4.2.5, and why. In the case's answers, `rabbitmq` becomes `tabmq`.
/** @type {{ name: string, reason: string, rabbitmq: RegExp, tabmq: string }[]} */
const DIFFERENCES = [
  {
    name: 'what a crash leaves',
    reason:
      'An exchange that is not durable ends with the queue server, as AMQP says. RabbitMQ 4.2 stores all exchanges.',
    rabbitmq: /^ExchangeDeclareOk$/m,
    tabmq:
      "ChannelClose replyCode=404 replyText=NOT_FOUND - no exchange 'transient' in vhost 'v' classId=40 methodId=10",
  },
]

/** What tabmq must answer. @param {string} name of a case @param {string[]} lines RabbitMQ's answers */
export function expected(name, lines) {
  let text = lines.join('\n')
  for (const { rabbitmq, tabmq, reason } of DIFFERENCES.filter((difference) => difference.name === name)) {
    if (text.search(rabbitmq) < 0) throw new Error(`RabbitMQ does not differ any more: ${reason}`)
    text = text.replace(rabbitmq, tabmq)
  }
  return text.split('\n')
}
