export default {
  'learn.title': 'How message queues work',
  'learn.lead': 'Guess what a queue will do, then watch real brokers answer. You need to know nothing yet.',
  'learn.path': 'The short path',
  'learn.path.text': {
    one: '{count} lesson, from “why a queue” to an election.',
    other: '{count} lessons in about 15 minutes, from “why a queue” to an election.',
  },
  'learn.path.done': {
    one: 'You have finished {count} lesson. More are below.',
    other: 'You have finished all {count} lessons. More are below.',
  },
  'learn.path.action.start': 'Start',
  'learn.path.action.continue': 'Continue',
  'learn.path.action.repeat': 'Start again',
  'learn.done': '(done)',
  'learn.changed': 'What has changed:',
  'learn.onYourOwn': 'On your own',
  'learn.lab': 'Give any command, stop the clock, go back in time, and compare two runs.',
  'learn.editor': 'Change a lesson or write a new one, and share it as a link.',
  'learn.chapter.queue': 'A queue between programs',
  'learn.chapter.records': 'Records, and where they are',
  'learn.chapter.servers': 'Servers that may fail',
  'learn.chapter.choice': 'Which queue, and when',
  'learn.decoupled.title': 'Programs that send and programs that receive need not run at the same time',
  'learn.decoupled.text':
    'A producer writes records into a topic and goes on with its work. Consumers read them when they are ready. Neither knows the other, and a slow or broken consumer does not hold up the producer.',
  'learn.shared.title': 'Workers share the load',
  'learn.shared.text':
    'Consumers with the same group name divide the partitions of a topic among them, so each record is handled by one of them. If one ends, the others take over its partitions. There can be no more busy workers than partitions.',
  'learn.again.title': 'A task that is not acknowledged is given to a worker again',
  'learn.again.text':
    'A worker acknowledges a task when it has finished it. If it fails first, or takes too long, one of the workers gets the task again. So a task may be done twice.',
  'learn.again.now':
    'A consumer group only remembers how far it has read. Since Kafka 4.2, share groups acknowledge single tasks.',
  'learn.offsets.title': 'A topic consists of partitions, and each record has an offset in its partition',
  'learn.offsets.text':
    'A partition is a log: new records are added at its end, and their offsets count up. A consumer that knows topic, partition and offset finds a record again, and can read from there once more.',
  'learn.immutable.title': 'Records never change',
  'learn.immutable.text':
    'A correction is a new record. Compaction may later remove the older records of a key, but it changes none.',
  'learn.retention.title': 'Records stay for a week, whether they were read or not',
  'learn.retention.text':
    'Reading removes nothing, so several groups can read the same topic. The config retention.ms says for how long records are kept. They go a whole segment at a time, once its newest record has expired.',
  'learn.disk.title': 'Records are on disk, and survive a restart',
  'learn.disk.text':
    'A broker writes each record into a file. When all brokers stop and start again, the records are still there, and each group goes on where it was.',
  'learn.keys.title': 'Records with the same key go to the same partition',
  'learn.keys.text':
    'The producer computes the partition from a hash of the key. So all tickets of a customer are in one partition, in the order in which they were sent.',
  'learn.keyless.title': 'Records without a key are spread over the partitions',
  'learn.keyless.text':
    'Nothing says where such a record belongs, so the producer can choose. Over time each partition gets about as many.',
  'learn.keyless.now':
    'Since Kafka 2.4, producers no longer take turns with each record. They stay with one partition for a batch, which saves requests.',
  'learn.order.title': 'Only the records of one partition are in order',
  'learn.order.text':
    'A consumer gets the records of a partition in the order of their offsets. Between partitions there is no order. If all records must be in order, the topic can have only one partition, and one worker.',
  'learn.batches.title': 'Many records travel in one request',
  'learn.batches.text':
    'A request costs about as much for a hundred records as for one. So producers collect records for a moment, and brokers store and deliver them as one batch.',
  'learn.replicas.title': 'Each partition has a leader, and followers that copy it',
  'learn.replicas.text':
    'Producers write to the leader. The followers fetch from it, so that one of them can take over. A follower is in sync if it has caught up recently, so it may still lack the newest records.',
  'learn.acks.title': 'The producer chooses when a record counts as written',
  'learn.acks.text':
    'With acks=0 it does not wait for an answer. With acks=1 the leader answers when it has the record, and with acks=all when all replicas in sync have it, too.',
  'learn.acks.now':
    'acks=all is the default since Kafka 3.0. To lose nothing, the topic also needs min.insync.replicas=2, and unclean elections off.',
  'learn.election.title': 'When a leader fails, a follower takes over',
  'learn.election.text':
    'The controller notices that a broker is silent, and makes an in-sync follower the new leader. Producers try again until they reach it.',
  'learn.quorum.title': 'A controller watches the brokers, from an odd number of servers',
  'learn.quorum.text':
    'It decides who leads each partition. To decide, it needs a majority of its servers. A fourth server does not help: a majority of four is three, so only one may fail, as with three.',
  'learn.quorum.now':
    'This was the work of ZooKeeper, which is gone since Kafka 4.0. Now some of Kafka’s own servers form a quorum (KRaft), and elect the controller.',
  'learn.bootstrap.title': 'A client needs the address of one broker to find all of them',
  'learn.bootstrap.text':
    'Each broker knows the whole cluster. A client asks the first one that it reaches, and then connects to the leaders of its partitions. Give it two or three addresses, its bootstrap servers, in case one is down.',
  'learn.growth.title': 'A cluster grows while it works',
  'learn.growth.text':
    'Brokers and partitions are added without a pause. But more partitions change the place of some keys, and old records stay where they are. So choose enough partitions at the beginning.',
  'learn.others.title': 'RabbitMQ and ActiveMQ are queues, Kafka is a log',
  'learn.others.text':
    'RabbitMQ and ActiveMQ remove a message when it is acknowledged, and can route each one by rules: good for tasks. Kafka keeps records, so many programs can read them, also later: good for events. With share groups Kafka can hand out tasks, too.',
  'learn.never.title': 'Sometimes a queue is the wrong tool',
  'learn.never.text':
    'If the caller needs the answer to go on, a direct call is simpler. If you want to look things up, you want a database. And a queue that always grows does not help: then the workers are too slow.',
  'lessons.loading': 'Loading the lessons…',
  'lessons.own': 'Write your own lesson',
  'lessons.unknown': 'there is no lesson “{id}”',
  'lessons.notOpened': "This lesson can't be opened",
  'lessons.all': 'All lessons',
  'lessons.onPath': 'Short path: {number} of {count}',
  'lessons.step': 'Step {step} of {count}',
  'lessons.verdict': 'Verdict: {label}',
  'lessons.setting': 'Setting',
  'lessons.settings': 'What each setting leads to',
  'lessons.figures': 'Compare the figures',
  'lessons.watch': 'Watch',
  'lessons.question': 'Setting: {label}. {question}',
  'lessons.predicted': 'You predicted: {answer}',
  'lessons.right': 'Right: “{answer}”.',
  'lessons.wrong': 'You predicted “{answer}”. The cluster says “{found}”.',
  'lessons.next': 'Next',
  'lessons.back': 'Back',
  'lessons.toVerdict': 'See the verdict',
  'lessons.nextLesson': 'Next lesson',
  'lessons.free': 'Free play from here',
  'lessons.edit': 'Edit a copy',
  'present.begin': 'Present',
  'present.end': 'Stop presenting',
  'present.link': 'Copy link',
  'present.address': 'Link',
  'present.clipboard.copied': 'Copied. The link opens what you see now, in this language.',
  'present.clipboard.refused': 'The browser did not allow copying. Copy the link from the field.',
  'present.code': 'The link as a QR code',
  'present.noCode': 'There is no QR code: {reason}',
  'present.tooLong': 'the link has more than {max} characters.',
}
