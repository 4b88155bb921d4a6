//! What a consumer's host should log: records that are skipped or repeated, and long waits.

use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{TopicName, TopicPartition};
use tabmq_protocol::ErrorCode;

use super::Consumer;

/// The most notices that are kept for a host that never takes them.
const NOTICES_MAX: usize = 10_000;
/// The shortest time between two checks for waits. A check passes over all partitions.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// How long a wait lasts until it is reported, if its cause is a fault. Many tests give up after 5
/// s.
const FAULT_REPORT_DELAY: Duration = Duration::from_secs(3);
/// How long a wait lasts until it is reported, if it also occurs in a healthy cluster.
const ORDINARY_REPORT_DELAY: Duration = Duration::from_secs(10);

/// Something that a consumer copes with, but that its user would want to know. A wait is reported
/// once while it lasts.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum ConsumerNotice {
    /// The position was not in the log, for example after retention.
    OffsetReset {
        /// The partition.
        partition: TopicPartition,
        /// The offset that was to be read next.
        from: i64,
        /// The offset that is read instead.
        to: i64,
    },
    /// The host's batch of this partition has taken longer than `max.poll.interval.ms`, and will be
    /// delivered again.
    Overdue(TopicPartition),
    /// The group has removed this member, with this error. Records that it has not committed will
    /// be delivered again.
    Removed(ErrorCode),
    /// The consumer waits for its group's coordinator.
    NoCoordinator,
    /// The consumer waits for the end of a rebalance.
    NoAssignment,
    /// The consumer waits for the end of a transaction that has sent offsets for its group
    /// (KIP-447).
    PendingOffsets,
    /// The consumer waits for this topic to be created.
    NoTopic(TopicName),
    /// The consumer waits for a leader of this partition.
    NoLeader(TopicPartition),
    /// A partition's leader keeps answering fetches with this retriable error.
    FetchFails(TopicPartition, ErrorCode),
    /// The coordinator keeps answering commits with this retriable error.
    CommitFails(ErrorCode),
    /// The consumer reads only committed records, and waits for the end of a transaction.
    OpenTransaction {
        /// The partition.
        partition: TopicPartition,
        /// The transaction's first offset.
        offset: i64,
    },
}

/// The notices that the host has not taken, and the waits that may become one.
#[derive(Debug, Clone, Default)]
pub(super) struct Notices {
    ready: Vec<ConsumerNotice>,
    waits: Vec<Wait>,
    check_at: Instant,
}

/// A wait that becomes a notice if it lasts.
#[derive(Debug, Clone)]
struct Wait {
    notice: ConsumerNotice,
    /// `None` once it is reported.
    report_at: Option<Instant>,
}

impl Notices {
    pub(crate) fn push(&mut self, notice: ConsumerNotice) {
        if self.ready.len() < NOTICES_MAX {
            self.ready.push(notice);
        }
    }

    /// Takes what the consumer waits for now, and reports what has lasted too long.
    fn update_waits(&mut self, now: Instant, current: Vec<ConsumerNotice>) {
        let earlier = std::mem::take(&mut self.waits);
        for notice in current {
            let known = earlier.iter().find(|wait| wait.notice == notice);
            let mut report_at =
                known.map_or(Some(now + report_delay(&notice)), |wait| wait.report_at);
            if report_at.take_if(|at| *at <= now).is_some() {
                self.push(notice.clone());
            }
            self.waits.push(Wait { notice, report_at });
        }
    }
}

fn report_delay(notice: &ConsumerNotice) -> Duration {
    match notice {
        ConsumerNotice::NoAssignment
        | ConsumerNotice::NoTopic(_)
        | ConsumerNotice::OpenTransaction { .. } => ORDINARY_REPORT_DELAY,
        _ => FAULT_REPORT_DELAY,
    }
}

impl Consumer {
    /// Takes what the host should log: the notices so far, and one for each wait that has lasted
    /// too long. Call it at least once a second while the host waits.
    pub fn take_notices(&mut self, now: Instant) -> Vec<ConsumerNotice> {
        let is_running = self.started
            && !self.crashed
            && !self.is_suspended
            && self.closing.is_none()
            && !self.closed;
        if is_running && self.notices.check_at <= now {
            self.notices.check_at = now + CHECK_INTERVAL;
            self.notices.update_waits(now, self.waits(now));
        }
        std::mem::take(&mut self.notices.ready)
    }

    fn waits(&self, now: Instant) -> Vec<ConsumerNotice> {
        let of_group = self.group.as_ref().and_then(|group| {
            if !group.coordinator.is_known() {
                Some(ConsumerNotice::NoCoordinator)
            } else if !group.is_assigned {
                // A member that waits for its own handlers is not idle.
                (!self.deliveries.is_busy_with(|_| true)).then_some(ConsumerNotice::NoAssignment)
            } else {
                self.commits
                    .are_unstable()
                    .then_some(ConsumerNotice::PendingOffsets)
            }
        });

        let is_missing = |topic: &&TopicName| {
            self.net
                .topic(topic)
                .is_some_and(|meta| meta.partitions.is_empty())
        };
        let of_topic = self
            .topics
            .keys()
            .find(is_missing)
            .cloned()
            .map(ConsumerNotice::NoTopic);
        let of_leader = self
            .fetcher
            .without_leader(&self.net)
            .cloned()
            .map(ConsumerNotice::NoLeader);
        let of_transaction = self
            .fetcher
            .behind_transaction()
            .map(|(partition, offset)| ConsumerNotice::OpenTransaction {
                partition: partition.clone(),
                offset,
            });

        // A missing topic or leader explains these errors better.
        let is_explained = of_topic.is_some() || of_leader.is_some();
        let of_fetch = self
            .fetcher
            .retrying(now)
            .map(|(tp, error)| ConsumerNotice::FetchFails(tp.clone(), error));
        let of_commit = self.commits.retrying().map(ConsumerNotice::CommitFails);
        let errors = [of_fetch, of_commit].into_iter().filter(|_| !is_explained);

        [of_group, of_topic, of_leader, of_transaction]
            .into_iter()
            .chain(errors)
            .flatten()
            .collect()
    }
}
