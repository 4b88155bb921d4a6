export default {
  'note.title': 'Learn',
  'note.lead': 'What message queues do, in 18 statements. Each button tries one on the cluster that is open here.',
  'note.chapter.queue': 'A queue between programs',
  'note.chapter.records': 'Records, and where they are',
  'note.chapter.servers': 'Servers that may fail',
  'note.chapter.choice': 'Which queue, and when',
  'note.show': 'Try it',
  'note.again': 'Try it again',
  'note.working': 'The cluster is at work…',
  'note.now': 'Newer than most books:',
  'note.records': 'The records of {topic}',
  'note.gaveUp': 'not finished',
  'note.finished': 'finished',
  'note.notTold': 'not told',
  'note.ms': '{ms} ms',
  'note.noSpare': 'This needs a cluster that can lose a broker: start the ones that are down, or add brokers.',
  'note.partitioner.sticky': 'the producer chooses',
  'note.partitioner.turns': 'in turns',
  'note.col.acks': 'acks',
  'note.col.address': 'Address',
  'note.col.after': 'With 6 partitions',
  'note.col.before': 'With 3 partitions',
  'note.col.broker': 'Broker',
  'note.col.delivery': 'Delivery',
  'note.col.first': 'Partition 0',
  'note.col.second': 'Partition 1',
  'note.col.third': 'Partition 2',
  'note.col.followers': 'Followers',
  'note.col.isr': 'In sync',
  'note.col.key': 'Key',
  'note.col.leader': 'Leader',
  'note.col.majority': 'Majority',
  'note.col.member': 'Worker',
  'note.col.offset': 'Offset',
  'note.col.partition': 'Partition',
  'note.col.partitioner': 'Partitioner',
  'note.col.records': 'Records',
  'note.col.result': 'Result',
  'note.col.spare': 'May fail',
  'note.col.time': 'Answer after',
  'note.col.value': 'Value',
  'note.col.voters': 'Voters',
  'note.decoupled.title': 'Programs that send and programs that receive need not run at the same time',
  'note.decoupled.text':
    'A producer writes records into a topic and goes on with its work. Consumers read them when they are ready. Neither knows the other, and a slow or broken consumer does not hold up the producer.',
  'note.decoupled.seen': {
    one: 'Nobody read the topic when {count} record was sent. A consumer that began later had it after {after}.',
    other:
      'Nobody read the topic when {count} records were sent. A consumer that began later had all of them after {after}.',
  },
  'note.shared.title': 'Workers share the load',
  'note.shared.text':
    'Consumers with the same group name divide the partitions of a topic among them, so each record is handled by one of them. If one ends, the others take over its partitions. There can be no more busy workers than partitions.',
  'note.shared.seen': {
    one: 'Three workers in one group have handled {count} record.',
    other: 'Three workers in one group have handled {count} records, each of them once.',
  },
  'note.again.title': 'A task that is not acknowledged is given to a worker again',
  'note.again.text':
    'A worker acknowledges a task when it has finished it. If it fails, or takes longer than its lock lasts, the broker gives the task to one of the workers again.',
  'note.again.now':
    'In Kafka, single tasks are acknowledged in share groups, since version 4.2. A consumer group only remembers how far it has read.',
  'note.again.seen': {
    one: 'The task was delivered {count} time.',
    other: 'The first worker gave the task back, so it was delivered {count} times.',
  },
  'note.offsets.title': 'A topic consists of partitions, and each record has an offset in its partition',
  'note.offsets.text':
    'A partition is a log: new records are added at its end, and their offsets count up. A consumer that knows topic, partition and offset finds a record again, and can read from there once more.',
  'note.offsets.seen': {
    one: '{count} record was sent, and this is its place.',
    other: '{count} records were sent, and these are their places.',
  },
  'note.immutable.title': 'Records never change',
  'note.immutable.text':
    'A correction is a new record. So everybody who reads a topic sees the same history, whenever they read it.',
  'note.immutable.seen': 'The order was corrected. The topic has both records.',
  'note.retention.title': 'Records stay for a week, whether they were read or not',
  'note.retention.text':
    'Reading removes nothing, so several groups can read the same topic, and a new one can begin with the first record. The config retention.ms says for how long records are kept.',
  'note.retention.now':
    'Whole segments of a partition are deleted, not single records. The segment that is being written stays, so a quiet topic keeps records for longer than a week.',
  'note.retention.seen': {
    one: 'This topic keeps its records for {count} day. A segment has up to {size}.',
    other: 'This topic keeps its records for {count} days. A segment has up to {size}.',
  },
  'note.keys.title': 'Records with the same key go to the same partition',
  'note.keys.text':
    'The producer computes the partition from a hash of the key. So all orders of a customer are in one partition, in the order in which they were sent.',
  'note.keys.seen': {
    one: '{count} record was sent.',
    other: '{count} records were sent, three of each key. Each key has one partition.',
  },
  'note.keyless.title': 'Records without a key are spread over the partitions',
  'note.keyless.text':
    'Nothing says where such a record belongs, so the producer can choose. Over time each partition gets about as many.',
  'note.keyless.now':
    'Producers no longer take turns with each record. Since Kafka 2.4 they fill a batch for one partition and then change to another, which saves requests. So a few records may all be in one partition.',
  'note.keyless.seen': {
    one: '{count} record was sent in each way.',
    other: '{count} records were sent in each of the two ways, one after the other.',
  },
  'note.order.title': 'Only the records of one partition are in order',
  'note.order.text':
    'A consumer gets the records of a partition in the order of their offsets. Between partitions there is no order. If all records must be in order, the topic can have only one partition, and one worker.',
  'note.order.seen': 'Sent were 1 to 9, in turns to three partitions. A consumer read: {read}.',
  'note.batches.title': 'Many records travel in one request',
  'note.batches.text':
    'A request costs about as much for a hundred records as for one. So producers collect records for a moment, and brokers store and deliver them as one batch.',
  'note.batches.seen': {
    one: '{count} record took {single}, and {together} in a batch.',
    other: '{count} records took {single} when each one waited for the one before, and {together} in one batch.',
  },
  'note.replicas.title': 'Each partition has a leader, and followers that copy it',
  'note.replicas.text':
    'Producers write to the leader. The followers fetch from it, so that one of them can take over. Replicas that have all records are in sync.',
  'note.replicas.seen': {
    one: 'Each partition of this topic is on {count} broker.',
    other: 'Each partition of this topic is on {count} brokers.',
  },
  'note.acks.title': 'The producer chooses when a record counts as written',
  'note.acks.text':
    'With acks=0 it does not wait for an answer. With acks=1 the leader answers when it has the record, and with acks=all when all replicas in sync have it, too.',
  'note.acks.now':
    'acks=all is the default since Kafka 3.0. It keeps a record from being lost only if the topic also has min.insync.replicas=2, and unclean.leader.election.enable=false.',
  'note.acks.seen':
    'One record was sent in each way. Without an answer the producer does not learn the offset, or that the record was lost.',
  'note.election.title': 'When a leader fails, a follower takes over',
  'note.election.text':
    'The brokers notice that one of them is silent, and the controller makes an in-sync follower the new leader. Producers try again until they reach it.',
  'note.election.seen': {
    one: 'Broker {killed} was killed. Broker {next} led the partition, and had taken the next records, after {after}. {count} record is there.',
    other:
      'Broker {killed} was killed. Broker {next} led the partition, and had taken the next records, after {after}. All {count} acknowledged records are there.',
  },
  'note.quorum.title': 'A coordinator watches the brokers, on an odd number of servers',
  'note.quorum.text':
    'It decides who leads each partition. To decide, it needs a majority of its servers. A fourth server does not help: a majority of four is three, so only one may fail, as with three.',
  'note.quorum.now':
    'This was the work of ZooKeeper. Since Kafka 4.0 there is none: some of the brokers themselves are the voters of a quorum (KRaft), and one of them is the controller.',
  'note.quorum.seen': {
    one: 'This cluster has {count} voter, and {spare} may fail.',
    other: 'This cluster has {count} voters, of which {spare} may fail now.',
  },
  'note.bootstrap.title': 'A client needs the address of one broker to find all of them',
  'note.bootstrap.text':
    'Each broker knows the whole cluster. A client asks the first one that it reaches, and then connects to the leaders of its partitions.',
  'note.bootstrap.now':
    'Such addresses are called bootstrap servers. Give a client two or three of them: if it knows only one, it can’t start while that broker is down.',
  'note.bootstrap.seen': {
    one: 'The answer names {count} broker.',
    other: 'The answer names {count} brokers. Broker {controller} is the controller.',
  },
  'note.growth.title': 'A cluster grows while it works',
  'note.growth.text':
    'Brokers and partitions are added without a pause. But more partitions change the place of some keys, and old records stay where they are. So choose enough partitions at the beginning.',
  'note.growth.seen': {
    one: 'The topic went from 3 to 6 partitions. {count} record was sent meanwhile, and none failed.',
    other: 'The topic went from 3 to 6 partitions. {count} records were sent meanwhile, and none failed.',
  },
  'note.others.title': 'RabbitMQ and ActiveMQ are queues, Kafka is a log',
  'note.others.text':
    'RabbitMQ and ActiveMQ remove a message when it is acknowledged, and can route each one by rules: good for tasks. Kafka keeps records, so many programs can read them, also later: good for events. With share groups Kafka can hand out tasks, too.',
  'note.never.title': 'Sometimes a queue is the wrong tool',
  'note.never.text':
    'If the caller needs the answer to go on, a direct call is simpler. If you want to look things up, you want a database. And a queue that always grows does not help: then the workers are too slow.',
  'note.lesson': 'Lesson {number}',
  'note.lessons': 'Learn it step by step, in {count} lessons',
  'lessons.lead':
    'Predict what a queue will do, then let real brokers answer. A lesson takes a few minutes, and you need to know nothing yet.',
  'lessons.loading': 'Loading the lessons…',
  'lessons.start': 'Start lesson {number}',
  'lessons.own': 'Make your own lesson',
  'lessons.chapter.begin': 'Why a queue',
  'lessons.chapter.partitions': 'Partitions, keys and order',
  'lessons.chapter.reading': 'Reading in groups',
  'lessons.chapter.writing': 'Writing without loss',
  'lessons.chapter.consumers': 'Consumers in trouble',
  'lessons.chapter.once': 'Exactly once',
  'lessons.chapter.keeping': 'What a topic keeps',
  'lessons.chapter.beyond': 'Tasks and elections',
  'lessons.met': '{met} of {count} goals',
  'lessons.unknown': 'there is no lesson “{id}”',
  'lessons.notOpened': "This lesson can't be opened",
  'lessons.all': 'All lessons',
  'lessons.step': 'Step {step} of {count}',
  'lessons.verdict': 'Verdict',
  'lessons.setting': 'Setting: {label}',
  'lessons.goals': 'Your goals',
  'lessons.goalMet': '(met)',
  'lessons.predict': 'Predict:',
  'lessons.predictFirst': 'Choose an answer first. A guess is fine.',
  'lessons.predicted': 'You predicted: {answer}',
  'lessons.right': 'You predicted “{answer}”. Right.',
  'lessons.wrong': 'You predicted “{answer}”. The cluster says: “{found}”.',
  'lessons.reason': 'Why? Read it now, or after the last try',
  'lessons.next': 'Next',
  'lessons.back': 'Back',
  'lessons.toVerdict': 'See the verdict',
  'lessons.again': 'Do it again: {label}',
  'lessons.nextLesson': 'Next lesson',
  'lessons.free': 'Play freely from here',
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
