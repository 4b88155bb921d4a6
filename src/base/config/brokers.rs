//! The table of broker configs, ordered by name. If a default or bound differs from Kafka 4.4's, a
//! comment has Kafka's value and the reason.

use super::kind::{int_from, long_from};
use super::topics::{CLEANUP_POLICY, CODECS, TIMESTAMP_TYPES};
use super::{Kind, Row};

pub(super) fn row(name: &str) -> Option<&'static Row> {
    BROKER
        .binary_search_by(|row| row.name.cmp(name))
        .ok()
        .and_then(|at| BROKER.get(at))
}

/// Configs that set the same value, for example in different units. The first one that is set
/// counts.
const FAMILIES: &[&[&str]] = &[
    &[
        "log.retention.ms",
        "log.retention.minutes",
        "log.retention.hours",
    ],
    &["log.roll.ms", "log.roll.hours"],
    &["log.roll.jitter.ms", "log.roll.jitter.hours"],
    &["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
];

/// The configs that set the same value as `name`, in the order in which they count.
pub(super) fn family(name: &'static str) -> Vec<&'static str> {
    let found = FAMILIES.iter().find(|family| family.contains(&name));
    found.map_or_else(|| vec![name], |family| family.to_vec())
}

pub(super) const FOREVER: &str = "9223372036854775807";
pub(super) const DAY_MS: &str = "86400000";
/// Kafka's bound, which is the largest array in Java.
pub(super) const DECOMPRESSED_MAX: Kind = Kind::Int {
    min: 1,
    max: 2_147_483_639,
};

/// Kafka's own authorizers, which decide alike. The last two are those of clusters with ZooKeeper.
const AUTHORIZERS: &[&str] = &[
    "",
    "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
    "kafka.security.authorizer.AclAuthorizer",
    "kafka.security.auth.SimpleAclAuthorizer",
];

const MIGRATIONS: &[&str] = &["bidirectional", "disabled", "downgrade", "upgrade"];

#[rustfmt::skip] // A table: the documentation of each row has its own line.
pub(super) const BROKER: &[Row] = &[
    Row::unset("advertised.listeners", Kind::Texts,
        "The address at which clients reach this broker."),
    Row::new("allow.everyone.if.no.acl.found", Kind::Bool, "false",
        "With an authorizer, allow everything on a resource that has no ACL."),
    // Kafka takes any class.
    Row::new("authorizer.class.name", Kind::Word(AUTHORIZERS), "",
        "Check the ACLs of clients that connect through a port."),
    Row::new("auto.create.topics.enable", Kind::Bool, "true",
        "Create a topic when a client asks for one that does not exist."),
    Row::new("auto.leader.rebalance.enable", Kind::Bool, "true",
        "Periodically move leadership back to preferred replicas."),
    Row::new("broker.heartbeat.interval.ms", int_from(1), "2000",
        "The time between two heartbeats of a broker to the controller, in ms.").lab("200"),
    Row::new("broker.id", int_from(-1), "-1",
        "The broker's id. The name from before KRaft; now it is node.id."),
    Row::unset("broker.rack", Kind::Text,
        "The rack of the broker, which clients can see."),
    Row::new("broker.session.timeout.ms", int_from(1), "9000",
        "The controller fences a broker that sends no heartbeat for this long, in ms, and 100 ms more for each 1000 \
         replicas in the cluster.").lab("1000"),
    Row::new("compression.gzip.level", Kind::GzipLevel, "-1",
        "The level of gzip; it has no effect here, where each codec has one level.").dynamic(),
    Row::new("compression.lz4.level", Kind::Int { min: 1, max: 17 }, "9",
        "The level of lz4; it has no effect here, where each codec has one level.").dynamic(),
    Row::new("compression.type", Kind::Word(CODECS), "producer",
        "The codec in which batches are stored; `producer` keeps the one that the producer chose.").dynamic(),
    Row::new("compression.zstd.level", Kind::Int { min: -131_072, max: 22 }, "3",
        "The level of zstd; it has no effect here, where each codec has one level.").dynamic(),
    Row::new("controller.quorum.election.backoff.max.ms", int_from(1), "1000",
        "A candidate that lost an election waits at most this long before it starts another, in ms.").lab("200"),
    Row::new("controller.quorum.election.timeout.ms", int_from(1), "1000",
        "A candidate without a majority after this long has lost the election, in ms.").lab("300"),
    Row::new("controller.quorum.fetch.snapshot.max.bytes", int_from(1), "1048576",
        "The size of one piece of a metadata snapshot that a node fetches, in bytes."),
    Row::new("controller.quorum.fetch.timeout.ms", int_from(1), "2000",
        "A voter that could not fetch for this long starts an election, and a leader from which no majority fetched \
         resigns, in ms.").lab("600"),
    Row::new("controller.quorum.request.timeout.ms", int_from(1), "2000",
        "A request of the quorum without a response fails after this time, in ms.").lab("600"),
    Row::new("default.replication.factor", int_from(1), "1",
        "Number of replicas if a topic is created without one."),
    Row::new("delete.topic.enable", Kind::Bool, "true",
        "Allow topics to be deleted."),
    Row::new("errors.deadletterqueue.auto.create.topics.enable", Kind::Bool, "false",
        "Create the topic for a share group's dead letters if it does not exist.").dynamic(),
    Row::new("errors.deadletterqueue.topic.name.prefix", Kind::Text, "dlq.",
        "The names of topics for dead letters must begin with this.").dynamic(),
    Row::new("fetch.max.bytes", int_from(1024), "57671680",
        "Maximum size of the records in a fetch response, in bytes."),
    Row::unset("follower.replication.throttled.rate", long_from(0),
        "The bytes per second of throttled replicas that a follower fetches; it has no effect here, where \
         replication is not throttled.").dynamic(),
    Row::new("group.consumer.assignment.interval.ms", int_from(0), "1000",
        "The time between two assignments of a group of the new consumer protocol, in ms.").lab("0").dynamic(),
    Row::new("group.consumer.heartbeat.interval.ms", int_from(1), "5000",
        "The time between two heartbeats of a member of the new consumer protocol, in ms.").lab("500"),
    Row::new("group.consumer.max.heartbeat.interval.ms", int_from(1), "15000",
        "The largest consumer.heartbeat.interval.ms that a group may have."),
    Row::new("group.consumer.max.session.timeout.ms", int_from(1), "60000",
        "The largest consumer.session.timeout.ms that a group may have."),
    Row::new("group.consumer.max.size", int_from(1), "2147483647",
        "Maximum number of members of a group of the new consumer protocol."),
    Row::new("group.consumer.migration.policy", Kind::Word(MIGRATIONS), "bidirectional",
        "Which live groups change their type when members of the other protocol join or leave: classic ones (upgrade), \
         those of the new protocol (downgrade), both or none."),
    Row::new("group.consumer.min.heartbeat.interval.ms", int_from(1), "5000",
        "The smallest consumer.heartbeat.interval.ms that a group may have.").lab("50"),
    Row::new("group.consumer.min.session.timeout.ms", int_from(1), "45000",
        "The smallest consumer.session.timeout.ms that a group may have.").lab("500"),
    Row::new("group.consumer.session.timeout.ms", int_from(1), "45000",
        "A member of the new consumer protocol that is silent for this long is removed, in ms.").lab("10000"),
    Row::new("group.initial.rebalance.delay.ms", int_from(0), "3000",
        "An empty group waits this long for more members before its first generation, in ms.").lab("200"),
    Row::new("group.max.session.timeout.ms", int_from(1), "1800000",
        "The longest session timeout that a member may ask for, in ms."),
    Row::new("group.max.size", int_from(1), "2147483647",
        "Maximum number of members of a group."),
    Row::new("group.min.session.timeout.ms", int_from(1), "6000",
        "The shortest session timeout that a member may ask for, in ms.").lab("500"),
    Row::new("group.share.delivery.count.limit", Kind::Int { min: 2, max: 10 }, "5",
        "Maximum number of deliveries of a record to a share group."),
    Row::new("group.share.heartbeat.interval.ms", int_from(1), "5000",
        "The heartbeat interval of share groups."),
    Row::new("group.share.max.heartbeat.interval.ms", int_from(1), "15000",
        "The largest share.heartbeat.interval.ms that a group may have."),
    Row::new("group.share.max.record.lock.duration.ms", Kind::Int { min: 30_000, max: 3_600_000 }, "60000",
        "The largest share.record.lock.duration.ms that a group may have."),
    Row::new("group.share.max.session.timeout.ms", int_from(1), "60000",
        "The largest share.session.timeout.ms that a group may have."),
    Row::new("group.share.min.heartbeat.interval.ms", int_from(1), "5000",
        "The smallest share.heartbeat.interval.ms that a group may have."),
    Row::new("group.share.min.record.lock.duration.ms", Kind::Int { min: 1000, max: 30_000 }, "15000",
        "The smallest share.record.lock.duration.ms that a group may have."),
    Row::new("group.share.min.session.timeout.ms", int_from(1), "45000",
        "The smallest share.session.timeout.ms that a group may have."),
    Row::new("group.share.partition.max.record.locks", Kind::Int { min: 100, max: 10_000 }, "2000",
        "Maximum number of records of a partition that a share group may hold at once."),
    Row::new("group.share.record.lock.duration.ms", Kind::Int { min: 1000, max: 3_600_000 }, "30000",
        "How long a member of a share group holds a record, in ms."),
    Row::new("group.share.session.timeout.ms", int_from(1), "45000",
        "The session timeout of share groups."),
    Row::new("leader.imbalance.check.interval.seconds", long_from(1), "300",
        "The time between two checks for partitions that are not led by their preferred replica, in seconds.")
        .lab("10"),
    // Kafka 4 has no such config, and works as with 0.
    Row::new("leader.imbalance.per.broker.percentage", int_from(0), "0",
        "A broker gets its leaderships back only if others lead more than this percentage of the partitions that prefer it."),
    Row::unset("leader.replication.throttled.rate", long_from(0),
        "The bytes per second of throttled replicas that a leader sends; it has no effect here, where replication \
         is not throttled.").dynamic(),
    Row::new("log.cleaner.backoff.ms", long_from(1), "15000",
        "The time between two checks for logs to compact, in ms.").lab("2000").dynamic(),
    // Kafka: 128 MiB, for a table of hashes of the keys. This one holds the keys themselves.
    Row::new("log.cleaner.dedupe.buffer.size", long_from(65_536), "8388608",
        "Maximum memory for the keys of one compaction, in bytes. At most 64 MiB are used.").dynamic(),
    Row::new("log.cleaner.delete.retention.ms", long_from(0), DAY_MS,
        "The default of a topic's delete.retention.ms.").dynamic(),
    Row::new("log.cleaner.enable", Kind::Bool, "true",
        "Compact the topics whose cleanup.policy has `compact`."),
    Row::new("log.cleaner.max.compaction.lag.ms", long_from(1), FOREVER,
        "The default of a topic's max.compaction.lag.ms.").dynamic(),
    Row::new("log.cleaner.min.cleanable.ratio", Kind::Ratio, "0.5",
        "The default of a topic's min.cleanable.dirty.ratio.").dynamic(),
    Row::new("log.cleaner.min.compaction.lag.ms", long_from(0), "0",
        "The default of a topic's min.compaction.lag.ms.").dynamic(),
    Row::new("log.cleanup.policy", CLEANUP_POLICY, "delete",
        "The default of a topic's cleanup.policy.").dynamic(),
    // Kafka: never, because its replicas are on other machines. Here they all share one disk.
    Row::new("log.flush.interval.messages", long_from(1), "1",
        "The default of a topic's flush.messages.").dynamic(),
    Row::unset("log.flush.interval.ms", long_from(0),
        "The default of a topic's flush.ms; if it has no value, log.flush.scheduler.interval.ms counts.").dynamic(),
    Row::new("log.flush.scheduler.interval.ms", long_from(0), FOREVER,
        "The default of a topic's flush.ms if log.flush.interval.ms has no value."),
    Row::new("log.index.interval.bytes", int_from(0), "4096",
        "The default of a topic's index.interval.bytes.").dynamic(),
    Row::new("log.index.size.max.bytes", int_from(4), "10485760",
        "The default of a topic's segment.index.bytes.").dynamic(),
    Row::new("log.local.retention.bytes", long_from(-2), "-2",
        "The default of a topic's local.retention.bytes.").dynamic(),
    Row::new("log.local.retention.ms", long_from(-2), "-2",
        "The default of a topic's local.retention.ms.").dynamic(),
    Row::new("log.message.timestamp.after.max.ms", long_from(0), "3600000",
        "The default of a topic's message.timestamp.after.max.ms.").dynamic(),
    Row::new("log.message.timestamp.before.max.ms", long_from(0), FOREVER,
        "The default of a topic's message.timestamp.before.max.ms.").dynamic(),
    Row::new("log.message.timestamp.type", Kind::Word(TIMESTAMP_TYPES), "CreateTime",
        "The default of a topic's message.timestamp.type.").dynamic(),
    Row::new("log.preallocate", Kind::Bool, "false",
        "The default of a topic's preallocate.").dynamic(),
    Row::new("log.remote.copy.lag.bytes", long_from(-1), "-1",
        "The default of a topic's remote.copy.lag.bytes.").dynamic(),
    Row::new("log.remote.copy.lag.ms", long_from(-1), "0",
        "The default of a topic's remote.copy.lag.ms.").dynamic(),
    Row::new("log.retention.bytes", long_from(i64::MIN), "-1",
        "The default of a topic's retention.bytes.").dynamic(),
    Row::new("log.retention.check.interval.ms", long_from(1), "300000",
        "The time between two checks for segments that are too old or too many, in ms.").lab("5000"),
    Row::new("log.retention.hours", Kind::Int { min: i32::MIN, max: i32::MAX }, "168",
        "The default of a topic's retention.ms, in hours, if neither log.retention.ms nor log.retention.minutes \
         has a value."),
    Row::unset("log.retention.minutes", Kind::Int { min: i32::MIN, max: i32::MAX },
        "The default of a topic's retention.ms, in minutes, if log.retention.ms has no value."),
    Row::unset("log.retention.ms", long_from(-1),
        "The default of a topic's retention.ms; if it has no value, log.retention.minutes or log.retention.hours \
         counts.")
        .dynamic(),
    Row::new("log.roll.hours", int_from(1), "168",
        "The default of a topic's segment.ms, in hours, if log.roll.ms has no value."),
    Row::new("log.roll.jitter.hours", int_from(0), "0",
        "The default of a topic's segment.jitter.ms, in hours, if log.roll.jitter.ms has no value."),
    Row::unset("log.roll.jitter.ms", long_from(0),
        "The default of a topic's segment.jitter.ms; if it has no value, log.roll.jitter.hours counts.").dynamic(),
    Row::unset("log.roll.ms", long_from(1),
        "The default of a topic's segment.ms; if it has no value, log.roll.hours counts.").dynamic(),
    // Kafka: 1 GiB, at least 1 MiB. Opening reads the whole last segment of each log, and deletion
    // removes only whole segments.
    Row::new("log.segment.bytes", int_from(1024), "8388608",
        "The default of a topic's segment.bytes.").lab("4194304").dynamic(),
    Row::new("log.segment.delete.delay.ms", long_from(0), "60000",
        "The default of a topic's file.delete.delay.ms.").dynamic(),
    Row::new("max.decompressed.message.bytes", DECOMPRESSED_MAX, "2147483639",
        "The default of a topic's max.decompressed.message.bytes.").dynamic(),
    Row::new("max.incremental.fetch.session.cache.slots", int_from(0), "1000",
        "Maximum number of fetch sessions of a broker."),
    Row::new("message.max.bytes", int_from(0), "1048588",
        "The default of a topic's max.message.bytes.").dynamic(),
    // Kafka: 20971520. Records since the last snapshot but one are held in memory, and read on
    // opening.
    Row::new("metadata.log.max.record.bytes.between.snapshots", long_from(1), "8388608",
        "The metadata log gets a snapshot after this many bytes.").lab("65536"),
    Row::new("metadata.log.max.snapshot.interval.ms", long_from(0), "3600000",
        "The metadata log gets a snapshot this long after the last if anything was written since, in ms; 0: only by \
         its size.").lab("600000"),
    Row::new("min.insync.replicas", int_from(1), "1",
        "The default of a topic's min.insync.replicas.").dynamic(),
    Row::unset("node.id", int_from(0),
        "The broker's id."),
    Row::new("num.partitions", int_from(1), "1",
        "Number of partitions if a topic is created without one."),
    Row::new("offset.metadata.max.bytes", int_from(0), "4096",
        "Maximum size of the metadata that a member may commit with an offset, in bytes."),
    Row::new("offsets.commit.timeout.ms", int_from(1), "5000",
        "If an offset commit is not replicated within this time, it fails, in ms."),
    Row::new("offsets.retention.check.interval.ms", long_from(1), "600000",
        "Time between two checks for expired offsets, in ms."),
    Row::new("offsets.retention.minutes", int_from(1), "10080",
        "How long offsets are kept after the group's last member left, in minutes. Offsets of a topic that the group no \
         longer reads, and of consumers without a group, are kept this long after the commit."),
    // Kafka: 50. Here all replicas of all partitions are on one machine.
    Row::new("offsets.topic.num.partitions", int_from(1), "8",
        "Number of partitions with which __consumer_offsets is created.").lab("4"),
    Row::new("offsets.topic.replication.factor", Kind::Short { min: 1, max: i16::MAX }, "3",
        "Number of replicas with which __consumer_offsets is created."),
    // Kafka: 100 MiB.
    Row::new("offsets.topic.segment.bytes", int_from(1024), "8388608",
        "The segment.bytes with which __consumer_offsets is created.").lab("4194304"),
    Row::new("producer.id.expiration.ms", int_from(1), "86400000",
        "A partition forgets an idempotent producer that wrote nothing to it for this time, in ms.").dynamic(),
    Row::new("replica.fetch.max.bytes", int_from(0), "1048576",
        "Bytes that a follower fetches from one partition per request."),
    Row::new("replica.fetch.min.bytes", int_from(1), "1",
        "A leader answers a follower's fetch when it has at least this many bytes, or when the maximum wait is over."),
    Row::new("replica.fetch.response.max.bytes", int_from(0), "10485760",
        "Bytes that a follower fetches per request."),
    Row::new("replica.fetch.wait.max.ms", int_from(1), "500",
        "Maximum time that a follower's fetch waits for new records, in ms."),
    Row::new("replica.lag.time.max.ms", long_from(1), "30000",
        "A follower that has not caught up for this long leaves the ISR, in ms.").lab("3000"),
    Row::new("request.timeout.ms", int_from(1), "30000",
        "A request between brokers, or one that waits in a broker, that is unanswered for this long has failed, in \
         ms.").lab("10000"),
    Row::new("share.coordinator.state.topic.min.isr", Kind::Short { min: 1, max: i16::MAX }, "2",
        "The min.insync.replicas of __share_group_state when it is created."),
    // Kafka: 50. Here all replicas of all partitions are on one machine.
    Row::new("share.coordinator.state.topic.num.partitions", int_from(1), "8",
        "Number of partitions with which __share_group_state is created.").lab("4"),
    Row::new("share.coordinator.state.topic.replication.factor", Kind::Short { min: 1, max: i16::MAX }, "3",
        "Number of replicas with which __share_group_state is created."),
    // Kafka: 100 MiB.
    Row::new("share.coordinator.state.topic.segment.bytes", int_from(1024), "8388608",
        "The segment.bytes of __share_group_state when it is created.").lab("4194304"),
    Row::new("socket.request.max.bytes", int_from(1), "104857600",
        "Maximum size of a request, in bytes. The package raises the default to 102 MiB."),
    Row::unset("super.users", Kind::Text,
        "The principals that an authorizer allows everything, separated by semicolons, such as User:admin."),
    Row::new("transaction.max.timeout.ms", int_from(1), "900000",
        "The longest transaction timeout that a producer may ask for, in ms."),
    Row::new("transaction.remove.expired.transaction.cleanup.interval.ms", int_from(1), "3600000",
        "Time between two checks for transactional ids that are no longer used, in ms."),
    Row::new("transaction.state.log.min.isr", int_from(1), "2",
        "The min.insync.replicas of __transaction_state when it is created."),
    // Kafka: 50. Here all replicas of all partitions are on one machine.
    Row::new("transaction.state.log.num.partitions", int_from(1), "8",
        "Number of partitions with which __transaction_state is created.").lab("4"),
    Row::new("transaction.state.log.replication.factor", Kind::Short { min: 1, max: i16::MAX }, "3",
        "Number of replicas with which __transaction_state is created."),
    // Kafka: 100 MiB.
    Row::new("transaction.state.log.segment.bytes", int_from(1024), "8388608",
        "The segment.bytes of __transaction_state when it is created.").lab("4194304"),
    Row::new("transactional.id.expiration.ms", int_from(1), "604800000",
        "How long a transactional id is kept after its last transaction, in ms."),
    Row::new("unclean.leader.election.enable", Kind::Bool, "false",
        "The default of a topic's unclean.leader.election.enable.").dynamic(),
    // Kafka 4 lacks it.
    Row::unset("zookeeper.connect", Kind::Text,
        "Nothing connects to it. If it is set, a topic that is being created has the error LEADER_NOT_AVAILABLE, as with \
         ZooKeeper."),
];
