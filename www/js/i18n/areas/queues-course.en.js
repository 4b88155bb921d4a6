// The course's chapter about RabbitMQ.
export default {
  'learn.chapter.rabbitmq': 'RabbitMQ: exchanges and queues',
  'learn.routing.title': 'An exchange routes each message to queues',
  'learn.routing.text':
    'A program sends a message with a routing key, and bindings say which queues get it. A direct exchange looks for the same key, a topic exchange for a pattern, and a fanout exchange gives every queue a copy.',
  'learn.deliveries.title': 'A queue keeps a message until a worker acks it',
  'learn.deliveries.text':
    'The queue pushes each message to one worker. If that worker dies first, another one gets the message. The prefetch limits how many messages a worker holds, so a slow one gets fewer.',
  'learn.retries.title': 'A message that fails can wait, and come back',
  'learn.retries.text':
    'A rejected or expired message is a dead letter, and its queue can pass it to another exchange. With a second queue and a time to live, that is a retry after a pause.',
  'learn.confirms.title': 'Only a confirm says that the server has a message',
  'learn.confirms.text':
    'By default the server does not answer a publish. A program that must lose nothing asks for confirms, sends persistent messages, and repeats what was not confirmed.',
  'learn.logOrQueue.title': 'A log for events, a queue for tasks',
  'learn.logOrQueue.text':
    'The same tickets go through Kafka and through RabbitMQ, side by side. The log keeps them in order, also for later readers. The queue shares them among any number of workers, and forgets them.',
}
