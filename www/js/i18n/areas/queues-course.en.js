// The course's chapters about RabbitMQ and ActiveMQ, and the terms of the second.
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
  'learn.chapter.activemq': 'ActiveMQ: queues, topics and selectors',
  'learn.destinations.title': 'A queue shares messages, a topic copies them',
  'learn.destinations.text':
    'A program sends straight to a queue or a topic. A queue keeps each message for one consumer. A topic copies it to whoever subscribes at that moment, and only a durable subscription collects messages while its program is away.',
  'learn.selectors.title': 'A consumer can say which messages it wants',
  'learn.selectors.text':
    'A selector is a condition on a message’s properties, and the server tests it. What does not match stays in a queue, but a topic does not keep it.',
  'learn.messageGroups.title': 'A message group stays with one consumer',
  'learn.messageGroups.text':
    'Several consumers of a queue finish in any order. Messages of one group all go to the same consumer, and so keep their order, as those with one key do in Kafka.',
  'learn.whichOne.title': 'Kafka, RabbitMQ or ActiveMQ?',
  'learn.whichOne.text':
    'The same tickets and the same failure go through tabmq’s implementations of all three. A table compares order, redelivery, replay and routing by what happened.',
}

export const glossary = {
  destination: {
    name: 'Destination',
    text: 'Where a program of ActiveMQ sends to, and receives from. It is a queue or a topic.',
    lesson: 'queue-or-topic',
    forms: [],
  },
  jmsTopic: {
    name: 'Topic (ActiveMQ)',
    text: 'Copies each message to the subscriptions that it has at that moment. Unlike a topic of Kafka, it stores nothing.',
    lesson: 'queue-or-topic',
    forms: [],
  },
  subscription: {
    name: 'Subscription',
    text: 'Holds a consumer’s copies of a topic’s messages. A plain one ends with the consumer’s connection.',
    lesson: 'queue-or-topic',
    forms: [],
  },
  durableSubscription: {
    name: 'Durable subscription',
    text: 'A subscription that the server knows by a client id and a name. It collects messages while its consumer is away, until somebody deletes it.',
    lesson: 'durable-subscriber',
    forms: [],
  },
  property: {
    name: 'Property',
    text: 'A named value that the sender puts beside a message’s body. In STOMP it is a header.',
    lesson: 'selectors',
    forms: [],
  },
  selector: {
    name: 'Selector',
    text: 'A consumer’s condition on properties, such as price > 100. The server delivers only the messages that match.',
    lesson: 'selectors',
    forms: [],
  },
  messageGroup: {
    name: 'Message group',
    text: 'The messages of a queue that have the same JMSXGroupID. They all go to one consumer, and to another only when that one leaves.',
    lesson: 'message-groups',
    forms: [],
  },
  virtualTopic: {
    name: 'Virtual topic',
    text: 'A topic whose messages are also copied into each queue that is named after it. So several consumers can share one copy.',
    lesson: 'which-one',
    forms: [],
  },
}
