// The glossary: two sentences a term. The page finds a term in a text by its `forms`, as whole words in any case.
// Without `forms`, they are the name up to its parenthesis, and its plural.
export default {
  broker: {
    name: 'Broker',
    text: 'A server that stores messages and serves them to clients. Several brokers form a cluster.',
  },
  producer: {
    name: 'Producer',
    text: 'A program that sends messages to a topic. It does not know who will read them.',
  },
  consumer: {
    name: 'Consumer',
    text: 'A program that fetches messages at its own pace. Reading a message does not delete it.',
  },
  record: {
    name: 'Record',
    text: 'A message as a partition stores it: a value, a timestamp and perhaps a key. A record never changes.',
  },
  topic: {
    name: 'Topic',
    text: 'A name for messages of one kind, such as tickets. Producers write to a topic, and any number of consumers read it.',
  },
  bootstrap: {
    name: 'Bootstrap servers',
    text: 'The addresses that a client tries when it starts. The first broker that answers names all the others.',
    forms: ['bootstrap server', 'bootstrap servers', 'bootstrap'],
  },
  metadata: {
    name: 'Metadata',
    text: "The cluster's list of brokers, topics and leaders. A client can ask any broker for it.",
  },
  partition: {
    name: 'Partition',
    text: 'One of the parts into which a topic is divided. Messages have an order within a partition, but not across partitions.',
  },
  partitioner: {
    name: 'Partitioner',
    text: "The part of a producer that chooses each record's partition. By default it hashes the key, or stays with one partition for a while if there is no key.",
  },
  offset: {
    name: 'Offset',
    text: "A record's position in its partition, counted from 0. Deleting other records does not change it.",
  },
  key: {
    name: 'Key',
    text: "An optional label of a message, such as a customer's name. Equal keys go to the same partition while the number of partitions stays the same.",
    forms: ['record key', 'record keys'],
  },
  log: {
    name: 'Log',
    text: 'The records of a partition, in the order of their arrival. New records are only added at the end.',
  },
  leader: {
    name: 'Leader',
    text: "The replica that takes a partition's writes. If its broker fails, the controller elects another replica.",
  },
  follower: {
    name: 'Follower',
    text: 'A replica that copies records by fetching them from the leader. A follower that is in sync can become the leader.',
  },
  replica: {
    name: 'Replica',
    text: "One broker's copy of a partition. The replication factor says how many copies there are, the leader's included.",
    forms: ['replica', 'replicas', 'replication factor'],
  },
  isr: {
    name: 'In-sync replicas (ISR)',
    text: 'The leader and the followers that have recently caught up with it. A write with acks=all waits for all of them.',
    forms: ['ISR', 'in-sync replica', 'in-sync replicas'],
  },
  minIsr: {
    name: 'min.insync.replicas',
    text: 'The fewest in-sync replicas with which a leader accepts writes with acks=all. With fewer, the leader answers NOT_ENOUGH_REPLICAS.',
    forms: ['min.insync.replicas', 'min ISR'],
  },
  elr: {
    name: 'Eligible leader replicas (ELR)',
    text: 'Replicas that have left the ISR, but have every record below the high watermark. The controller can safely elect one when the ISR is empty.',
    forms: ['ELR', 'eligible leader replica', 'eligible leader replicas'],
  },
  uncleanElection: {
    name: 'Unclean leader election',
    text: 'The election of a replica that may lack acknowledged records. The partition works again, and the missing records are lost.',
    forms: ['unclean election', 'unclean elections', 'unclean leader election'],
  },
  highWatermark: {
    name: 'High watermark',
    text: 'The offset below which all in-sync replicas have every record. Consumers can read only below it.',
  },
  leaderEpoch: {
    name: 'Leader epoch',
    text: 'A number that grows with each new leader. Brokers use it to recognize an outdated leader, and to find where two logs differ.',
  },
  acks: {
    name: 'Acknowledgement (acks)',
    text: "A broker's answer that a record is stored. The producer's setting acks says who must have the record first: nobody (0), the leader (1) or all in-sync replicas (all).",
    forms: ['ack', 'acks', 'acknowledgement', 'acknowledgements'],
  },
  controller: {
    name: 'Controller',
    text: "The node that elects partitions' leaders and decides all other changes of metadata. The voters elect it from among themselves.",
  },
  quorum: {
    name: 'Quorum (KRaft)',
    text: 'The voters that keep the metadata, and decide by majority with the Raft protocol. ZooKeeper used to do this job, and is gone since Kafka 4.0.',
    forms: ['quorum', 'KRaft'],
  },
  voter: {
    name: 'Voter',
    text: 'A member of the quorum. A decision counts once more than half of the voters have stored it.',
  },
  heartbeat: {
    name: 'Heartbeat',
    text: 'A regular request that says that its sender is alive. Brokers send heartbeats to the controller, and consumers to their coordinator.',
  },
  fencing: {
    name: 'Fencing',
    text: 'Shutting out a broker or a client that is silent or has been replaced. A fenced broker leads no partition, and a fenced producer cannot write.',
    forms: ['fencing', 'fenced', 'fences'],
  },
  truncation: {
    name: 'Truncation',
    text: "A follower cuts off the end of its log where it differs from the leader's. Then the follower copies the leader's records.",
    forms: ['truncation', 'truncates', 'truncated'],
  },
  group: {
    name: 'Consumer group',
    text: "Consumers that divide a topic's partitions among themselves. Each group keeps its own position in every partition.",
  },
  assignment: {
    name: 'Assignment',
    text: 'The partitions that a member of a group reads. In a consumer group, a partition has one reader at a time.',
  },
  commit: {
    name: 'Offset commit',
    text: "A consumer saves the offset at which its group is to go on. The partition's next reader starts there.",
    forms: ['committed offset', 'committed offsets', 'offset commit', 'offset commits'],
  },
  seek: {
    name: 'Seek',
    text: 'A consumer moves its position to an offset of its choice. Moving back makes the consumer read records again.',
  },
  poll: {
    name: 'Poll',
    text: 'A program asks its consumer for the next records. If the program does not poll within max.poll.interval.ms, the consumer leaves its group.',
    forms: ['max.poll.interval.ms', 'poll', 'polls'],
  },
  lag: {
    name: 'Lag',
    text: "The number of readable records from a group's committed offset on. Lag grows while records arrive faster than the group processes them.",
    forms: ['lag'],
  },
  rebalance: {
    name: 'Rebalance',
    text: "A group divides its partitions anew, for example when a member joins or leaves. The group's protocol decides whether all partitions pause, or only those that move.",
    forms: ['rebalance', 'rebalances', 'rebalancing'],
  },
  generation: {
    name: 'Generation',
    text: "A group's number that grows with each rebalance. The coordinator refuses commits from an older generation.",
  },
  coordinator: {
    name: 'Coordinator',
    text: "The broker that keeps a group's members and committed offsets. Each transactional producer has a coordinator, too.",
  },
  segment: {
    name: 'Segment',
    text: 'One of the files of a log. New records go into the active segment, which the broker closes when it is large or old enough.',
  },
  retention: {
    name: 'Retention',
    text: "The limit on a log's age or size. The broker deletes whole segments beyond the limit, whether anybody has read them or not.",
  },
  compaction: {
    name: 'Compaction',
    text: 'A broker deletes records for whose key there is a newer record. It works in the background, on closed segments only.',
    forms: ['compaction', 'compacted'],
  },
  tombstone: {
    name: 'Tombstone',
    text: "A record with a key and no value, which marks the key as deleted. Compaction removes the key's older records, and later the tombstone.",
  },
  transaction: {
    name: 'Transaction',
    text: 'Writes and offset commits that count together or not at all. Consumers with read_committed skip the records of an aborted transaction.',
  },
  lastStableOffset: {
    name: 'Last stable offset (LSO)',
    text: 'The first offset of the oldest open transaction, or the high watermark if that is lower or none is open. Consumers with read_committed read only below it.',
    forms: ['last stable offset', 'LSO'],
  },
  exactlyOnce: {
    name: 'Exactly once',
    text: 'Each input record affects the committed output once, even after a failure. The promise covers topics and offsets, but nothing outside the cluster.',
    forms: ['exactly once', 'exactly-once'],
  },
  shareGroup: {
    name: 'Share group',
    text: 'Consumers that take single records from the same partitions, as from a queue. The broker delivers a record again if its consumer releases it or does not answer in time.',
  },
  deadLetter: {
    name: 'Dead-letter topic',
    text: 'A topic for records that no consumer could process. People can examine them there while the other records flow on.',
    forms: ['dead-letter topic', 'dead-letter topics', 'dead letter', 'dead letters'],
  },
  idempotence: {
    name: 'Idempotence',
    text: 'A producer gives its records sequence numbers, so that the leader recognizes a retry. The leader acknowledges the retry without storing the records again.',
    forms: ['idempotence', 'idempotent'],
  },
  batch: {
    name: 'Batch',
    text: 'Records of one partition that are sent and stored together. Larger batches need fewer requests.',
    forms: ['batch', 'batches'],
  },
  linger: {
    name: 'linger.ms',
    text: 'How long a producer waits for more records before it sends a batch. A full batch leaves at once.',
    forms: ['linger.ms', 'linger'],
  },
  purgatory: {
    name: 'Purgatory',
    text: 'The place where a broker parks requests that it cannot answer yet. A write waits there for the followers, and a fetch for new records.',
  },
}
