//! The ledger: for each record the producer's result, the offset in the log, and each group's
//! deliveries. Every figure and verdict comes from here.

use std::collections::BTreeMap;

use serde::Serialize;
use tabmq_base::event::ClusterEvent;
use tabmq_base::types::{
    BrokerId, LeaderEpoch, LogId, Offset, PartitionEpoch, ProducerId, TopicName, TopicPartition,
};
use tabmq_protocol::ApiKey;

use crate::command::{Content, Name};
use crate::fact::{Fact, Node, RecordId, RecordLocation, is_internal, type_of};

/// A record that was sent with acks=0 is under way for at most this long, in ms. Later it counts as
/// missing.
const UNDER_WAY_MS: i32 = 100;

/// What is known of each record, partition and group of a run.
#[derive(Clone, Default)]
pub(crate) struct Ledger {
    pub records: Vec<Entry>,
    /// The partitions of all topics except the internal ones.
    pub partitions: BTreeMap<TopicPartition, Partition>,
    pub groups: BTreeMap<Name, GroupProgress>,
    /// The routes of the copies that consumers have written: see `Service::onward`.
    pub routes: BTreeMap<RecordId, Name>,
    /// Counts by a figure's name and its subject, such as `("errors", "NOT_ENOUGH_REPLICAS")`.
    pub counts: BTreeMap<(&'static str, String), i64>,
}

/// One record.
#[derive(Clone)]
pub(crate) struct Entry {
    /// `None` for a record that no producer of the Lab sent, such as a dead letter.
    pub producer: Option<Name>,
    /// Among the records that were sent to its topic, from 1. A copy has the number of its
    /// original.
    pub number: i32,
    pub topic: TopicName,
    pub key: Option<Name>,
    pub content: Content,
    /// The record from which a program made this one; otherwise the record itself.
    pub original: RecordId,
    pub sent_at: i32,
    pub send_outcome: SendOutcome,
    /// Where the record is, or was last.
    pub place: Option<RecordLocation>,
    /// The partition that the producer has reported. With acks=0 the record may never have arrived
    /// there.
    pub sent_to: Option<i32>,
    /// How often the record is in its partition. What retention or compaction deleted still counts.
    pub copies: u32,
}

/// The result of a send, as the producer reported it to its program.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum SendOutcome {
    Nothing,
    /// With acks=0, at this time.
    Written(i32),
    Acked(i32),
    Failed,
    /// The program ended first, or is not the Lab's.
    Unknown,
}

/// What has become of a record, according to the result of its send and the leader's log.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) enum RecordStatus {
    Waiting,
    Acked,
    /// Nobody has confirmed the record, and nobody will.
    Unconfirmed,
    Failed,
    /// Acknowledged, but not in the leader's log.
    Lost,
    /// Sent with acks=0, and not in the leader's log.
    Missing,
}

impl Entry {
    /// The record's partition, which gives it its colour.
    pub(crate) fn lane(&self) -> Option<i32> {
        self.place
            .as_ref()
            .map(|place| place.tp.partition.0)
            .or(self.sent_to)
    }

    pub(crate) fn status(&self, now: i32) -> RecordStatus {
        match self.send_outcome {
            SendOutcome::Nothing => RecordStatus::Waiting,
            SendOutcome::Acked(_) if self.copies == 0 => RecordStatus::Lost,
            SendOutcome::Acked(_) => RecordStatus::Acked,
            SendOutcome::Written(at) if self.copies == 0 && now >= at + UNDER_WAY_MS => {
                RecordStatus::Missing
            }
            SendOutcome::Written(_) | SendOutcome::Unknown => RecordStatus::Unconfirmed,
            SendOutcome::Failed => RecordStatus::Failed,
        }
    }
}

/// A partition as the controller has decided it, with the log of its newest leader.
#[derive(Clone, Default)]
pub(crate) struct Partition {
    pub leader: Option<BrokerId>,
    pub leader_epoch: LeaderEpoch,
    partition_epoch: PartitionEpoch,
    pub replicas: Vec<BrokerId>,
    pub isr: Vec<BrokerId>,
    pub elr: Vec<BrokerId>,
    /// The last report of each replica.
    pub progress: BTreeMap<BrokerId, Progress>,
    /// The log from which `slots` were read, and in which epoch.
    pub source: Option<(LogId, LeaderEpoch)>,
    pub offsets: Progress,
    pub slots: BTreeMap<Offset, Slot>,
    /// True if the leader has compacted its log since `slots` were read.
    pub is_compacted: bool,
}

/// The offsets of a replica's log.
#[derive(Clone, Default)]
pub(crate) struct Progress {
    pub start: Offset,
    pub high_watermark: Offset,
    pub end: Offset,
    /// The base offsets.
    pub segments: Vec<Offset>,
}

/// A record in a leader's log.
#[derive(Clone)]
pub(crate) struct Slot {
    pub record: RecordId,
    pub epoch: LeaderEpoch,
    /// The producer, while the record's transaction is open.
    pub open: Option<ProducerId>,
    pub is_aborted: bool,
    /// By retention or compaction.
    pub is_deleted: bool,
}

/// What a group has done.
#[derive(Clone, Default)]
pub(crate) struct GroupProgress {
    pub topics: Vec<TopicName>,
    pub uses: BTreeMap<RecordId, DeliveryCounts>,
    /// By original: how often it or a copy of it was processed.
    pub times: BTreeMap<RecordId, u32>,
    /// The records in the order in which they were first processed.
    pub order: Vec<RecordId>,
    /// For a share group, these are the start offsets.
    pub committed: BTreeMap<TopicPartition, Offset>,
    /// Since when nobody reads a partition that a member had.
    pub unowned: BTreeMap<TopicPartition, i32>,
    /// The sum of all such times that have ended, in ms.
    pub paused_ms: i32,
}

impl GroupProgress {
    pub(crate) fn has_processed(&self, record: RecordId) -> bool {
        self.uses
            .get(&record)
            .is_some_and(|uses| uses.processed > 0)
    }
}

/// How often a group has received a record, and how often it has processed it.
#[derive(Clone, Copy, Default, Serialize)]
pub(crate) struct DeliveryCounts {
    pub delivered: u32,
    pub processed: u32,
}

impl Ledger {
    pub(crate) fn count(&mut self, figure: &'static str, subject: &str) {
        *self.counts.entry((figure, subject.to_owned())).or_default() += 1;
    }

    pub(crate) fn partitions_of<'a>(
        &'a self,
        topic: &'a str,
    ) -> impl Iterator<Item = &'a TopicPartition> {
        self.partitions
            .keys()
            .filter(move |tp| tp.topic.as_str() == topic)
    }

    /// Takes a frame or a broker's event.
    pub(crate) fn hear(&mut self, fact: &Fact) {
        if let Some(frame) = fact.frame() {
            if let (Node::Client(client), ApiKey::Produce) = (&fact.node, frame.api) {
                self.count("requests", client);
            }
            if let Some(error) = &frame.error {
                self.count("errors", error);
            }
        }
        if let Some(event) = fact.event() {
            if fact.at >= 0 && fact.is_decision() {
                self.count("events", &type_of(event));
            }
            self.apply(event);
        }
    }

    fn apply(&mut self, event: &ClusterEvent) -> Option<()> {
        use ClusterEvent::*;
        let tp = |topic: &TopicName, partition: &_| TopicPartition {
            topic: topic.clone(),
            partition: *partition,
        };
        match event {
            PartitionChanged {
                topic,
                partition,
                leader,
                leader_epoch,
                partition_epoch,
                replicas,
                isr,
                ..
            }
            | PartitionRole {
                topic,
                partition,
                leader,
                leader_epoch,
                partition_epoch,
                replicas,
                isr,
                ..
            } if !is_internal(topic.as_str()) => {
                let known = self.partitions.entry(tp(topic, partition)).or_default();
                // A broker that is behind reports older states.
                if *partition_epoch >= known.partition_epoch {
                    (known.leader, known.leader_epoch, known.partition_epoch) =
                        (*leader, *leader_epoch, *partition_epoch);
                    known.replicas = replicas.clone();
                    known.isr = isr.clone();
                    if let PartitionChanged { elr, .. } = event {
                        known.elr.clone_from(elr);
                    }
                }
            }
            LogCompacted {
                topic, partition, ..
            } => self.partitions.get_mut(&tp(topic, partition))?.is_compacted = true,
            TopicDeleted { topic } => {
                self.partitions.retain(|tp, _| tp.topic != *topic);
                self.groups
                    .values_mut()
                    .for_each(|group| group.committed.retain(|tp, _| tp.topic != *topic));
            }
            OffsetsCommitted {
                group,
                topic,
                partition,
                offset,
            }
            | SharedRecords {
                group,
                topic,
                partition,
                start: offset,
                ..
            } => {
                self.groups
                    .get_mut(&Name::of(group))?
                    .committed
                    .insert(tp(topic, partition), *offset);
            }
            _ => {}
        }
        Some(())
    }
}
