//! The table of group configs, ordered by name: those of Kafka 4.4, except for Streams groups
//! (KIP-1071) and internal ones. They are for the new consumer protocol (KIP-848) and for share
//! groups (KIP-932).

use super::kind::int_from;
use super::{Kind, Row};

const ISOLATION_LEVELS: &[&str] = &["read_committed", "read_uncommitted"];

pub(super) fn row(name: &str) -> Option<&'static Row> {
    GROUP
        .binary_search_by(|row| row.name.cmp(name))
        .ok()
        .and_then(|at| GROUP.get(at))
}

#[rustfmt::skip] // A table: the documentation of each row has its own line.
pub(super) const GROUP: &[Row] = &[
    Row::new("consumer.assignment.interval.ms", int_from(0), "1000",
        "The time between two assignments of a group of the new consumer protocol, in ms.").from(&[("group.consumer.assignment.interval.ms", 1)]),
    Row::new("consumer.heartbeat.interval.ms", int_from(1), "5000",
        "The time between two heartbeats of a member of the new consumer protocol, in ms.").from(&[("group.consumer.heartbeat.interval.ms", 1)]),
    Row::new("consumer.session.timeout.ms", int_from(1), "45000",
        "A member of the new consumer protocol that is silent for this long is removed, in ms.").from(&[("group.consumer.session.timeout.ms", 1)]),
    Row::new("errors.deadletterqueue.copy.record.enable", Kind::Bool, "false",
        "Copy the key and the value of a record into its dead letter."),
    Row::new("errors.deadletterqueue.topic.name", Kind::Text, "",
        "The topic for dead letters: records that a share group rejected, or that it got too often. Empty: none."),
    Row::new("share.auto.offset.reset", Kind::OffsetReset, "latest",
        "Where a share group begins to read a partition."),
    Row::new("share.delivery.count.limit", int_from(2), "5",
        "Maximum number of deliveries of a record.")
        .from(&[("group.share.delivery.count.limit", 1)]),
    Row::new("share.heartbeat.interval.ms", int_from(1), "5000",
        "The heartbeat interval of members of a share group.").from(&[("group.share.heartbeat.interval.ms", 1)]),
    Row::new("share.isolation.level", Kind::Word(ISOLATION_LEVELS), "read_uncommitted",
        "Which records of transactions a share group reads."),
    Row::new("share.partition.max.record.locks", int_from(100), "2000",
        "Maximum number of records of a partition that a share group may hold at once.").from(&[("group.share.partition.max.record.locks", 1)]),
    Row::new("share.record.lock.duration.ms", int_from(1000), "30000",
        "How long a member holds a record, in ms.")
        .from(&[("group.share.record.lock.duration.ms", 1)]),
    Row::new("share.renew.acknowledge.enable", Kind::Bool, "true",
        "Let members hold a record longer."),
    Row::new("share.session.timeout.ms", int_from(1), "45000",
        "The session timeout of members of a share group.").from(&[("group.share.session.timeout.ms", 1)]),
];
