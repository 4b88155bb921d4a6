// The course's statements about Kafka, and the terms that only Learn explains. A first visit loads neither.
import kafka from '../glossary/kafka.en.js'
import messaging from '../glossary/messaging.en.js'
import playground from '../glossary/playground.en.js'
import queues from '../glossary/queues.en.js'

export const glossary = { ...kafka, ...messaging, ...playground, ...queues }

export default {
  'learn.decoupled.title': 'The sender and the receiver don’t have to run at the same time',
  'learn.decoupled.text':
    'A producer writes records to a topic and carries on with its work. Consumers pull them when they are ready, so a slow one is never flooded and can catch up later. Neither side knows the other, so a slow or broken consumer does not hold up the producer.',
  'learn.shared.title': 'Workers share the load',
  'learn.shared.text':
    'Consumers with the same group name divide a topic’s partitions among themselves, so each record goes to one of them. If one stops, the others take over its partitions. A group can’t keep more workers busy than there are partitions.',
  'learn.again.title': 'A task that is not acknowledged is delivered again',
  'learn.again.text':
    'A worker acknowledges a task after finishing it. If the worker fails first or takes too long, the task is delivered again. This means that a task can be done twice. Nor can a database write and a send be one step, so programs save the message with their data, in an outbox table, and send it from there.',
  'learn.again.now':
    'A consumer group remembers only how far it has read. Share groups, available since Kafka 4.2, acknowledge each task separately.',
  'learn.offsets.title': 'A topic consists of partitions, and each record has an offset in its partition',
  'learn.offsets.text':
    'A partition is a log: each new record is added at the end and gets the next offset. With the topic, the partition and the offset, a consumer can find any record and read again from there.',
  'learn.immutable.title': 'Records never change',
  'learn.immutable.text':
    'To correct a record, you write a new one. Compaction may later remove the older records with the same key, but it never edits a record.',
  'learn.retention.title': 'Records are kept for a week, whether or not anyone reads them',
  'learn.retention.text':
    'Reading does not remove anything, so several groups can read the same topic. The config retention.ms sets how long records are kept. Kafka deletes a whole segment at a time, once its newest record has expired. The week is Kafka’s default, and the demo topic has it. Other topics that tabmq stores keep their records until you set a retention.',
  'learn.disk.title': 'Records are stored on disk and survive a restart',
  'learn.disk.text':
    'A broker writes each record to a file. Even if all brokers stop and start again, the records are still there, and each group continues where it left off.',
  'learn.keys.title': 'Records with the same key go to the same partition',
  'learn.keys.text':
    'The producer chooses the partition from a hash of the key. If the key is the customer, all of a customer’s tickets end up in one partition, in the order in which they were sent.',
  'learn.keyless.title': 'Records without a key are spread over the partitions',
  'learn.keyless.text':
    'A record without a key can go anywhere, so the producer is free to choose. Over time, all partitions get about the same number of records.',
  'learn.keyless.now':
    'Since Kafka 2.4, a producer no longer switches partitions after every record. It fills a batch for one partition first, which saves requests.',
  'learn.order.title': 'Order is guaranteed only within a partition',
  'learn.order.text':
    'A consumer gets the records of a partition in the order of their offsets, but there is no order across partitions. If all records must stay in order, the topic can have only one partition, and therefore one worker.',
  'learn.batches.title': 'Many records travel in one request',
  'learn.batches.text':
    'A request with a hundred records costs about as much as a request with one. That is why producers collect records for a moment, and brokers store and deliver them as a batch.',
  'learn.replicas.title': 'Each partition has a leader, and followers that copy it',
  'learn.replicas.text':
    'Producers write to the leader. The followers copy its records so that one of them can take over. A follower counts as in sync if it caught up recently, so it may still lack the newest records.',
  'learn.acks.title': 'The producer chooses when a record counts as written',
  'learn.acks.text':
    'With acks=0, the producer does not wait for an answer. With acks=1, the leader answers as soon as it has the record. With acks=all, it answers once all in-sync replicas have the record too.',
  'learn.acks.now':
    'acks=all has been the default since Kafka 3.0. To avoid losing records, also set min.insync.replicas=2 on the topic, and leave unclean elections off.',
  'learn.election.title': 'When a leader fails, a follower takes over',
  'learn.election.text':
    'The controller notices that a broker has stopped responding, and makes an in-sync follower the new leader. Producers retry until they reach it.',
  'learn.quorum.title': 'An odd number of servers elects the controller, which watches the brokers',
  'learn.quorum.text':
    'The controller decides which broker leads each partition, and a majority of these servers must agree. A fourth server does not help: a majority of four is three, so the cluster still survives only one failure.',
  'learn.quorum.now':
    'ZooKeeper used to do this job, but Kafka 4.0 removed it. Now some of Kafka’s own servers form a quorum (KRaft) and elect the controller.',
  'learn.bootstrap.title': 'A client only needs one broker’s address to find all of them',
  'learn.bootstrap.text':
    'Every broker knows the whole cluster. A client asks the first one that it can reach, and then connects to the leaders of its partitions. Give it two or three addresses, called bootstrap servers, in case one is down.',
  'learn.growth.title': 'A cluster can grow while it is running',
  'learn.growth.text':
    'You can add brokers and partitions without stopping anything. With more partitions, however, some keys move to another partition while their old records stay where they are. You can’t reduce the number of partitions, because their records would have no place in the other logs’ order. So create enough partitions from the start.',
  'learn.others.title': 'RabbitMQ and ActiveMQ are queues, Kafka is a log',
  'learn.others.text':
    'RabbitMQ and ActiveMQ route each message by rules and remove it once it is acked, which suits tasks. Kafka keeps its records so that many programs can read them, now or later, which suits events. With share groups, Kafka can hand out tasks too.',
  'learn.never.title': 'Sometimes a queue is the wrong tool',
  'learn.never.text':
    'If the caller needs the answer before it can continue, a direct call is simpler. If you want to look things up, use a database. And if a queue only ever grows, the workers are too slow, and no queue can fix that.',
  'learn.whichOne.title': 'Kafka, RabbitMQ or ActiveMQ?',
  'learn.whichOne.text':
    'All three brokers handle the same tickets and the same failure. A table shows each result with the setting behind it, and the lesson ends with advice on when to choose which.',
}
