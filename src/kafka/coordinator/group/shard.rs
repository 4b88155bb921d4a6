//! The groups of one partition of `__consumer_offsets`. Classic groups also have state in memory,
//! whereas the groups of KIP-848 have only what is in the log.
//!
//! Only records change the hard state (`hard_state.rs`). As in Kafka, members' waiting requests and
//! timers are in memory only. When another broker takes over, it restores each group from its last
//! record. If a write fails, the runtime undoes it in the hard state, and `undone` adapts the
//! group.

use bytes::Bytes;

use tabmq_base::coded;
use tabmq_base::event::ClusterEvent;
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::Duration;
use tabmq_base::types::{Offset, PartitionIndex, ProducerId, TopicName};
use tabmq_protocol::ErrorCode;

use super::classic_group::ClassicGroup;
use super::consumer_group::GroupChange;
use super::deleted_groups::DeletedGroups;
use super::errors::append_error;
use super::hard_state::{HardState, StoredGroup, Undo};
use super::schema::GroupRecord;
use super::{ShardTurn, Shared, Timer, Wait, runtime};

/// One partition of `__consumer_offsets` that this broker leads.
#[derive(Debug, Clone, Default)]
pub struct Shard {
    /// The durable state: what replaying the partition's records produces.
    pub(super) hard: HardState,
    /// The classic groups.
    pub(super) groups: SortedMap<String, ClassicGroup>,
    pub(super) deleted: DeletedGroups,
}

impl runtime::Shard for Shard {
    type Shared = Shared;
    type Record = GroupRecord;
    type Undo = Undo;
    type Timer = Timer;

    fn write_timeout(shared: &Shared) -> Duration {
        shared.settings.offsets_commit_timeout
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<GroupRecord> {
        GroupRecord::decode(key, value)
    }

    fn encode(record: &GroupRecord) -> (Bytes, Option<Bytes>) {
        record.encode()
    }

    fn replay(&mut self, record: &GroupRecord) -> Undo {
        self.deleted.replay(record);
        self.hard.replay(record)
    }

    fn undo(&mut self, undo: Undo) {
        self.hard.undo(undo);
    }

    fn replay_in_transaction(&mut self, record: &GroupRecord, producer: ProducerId) -> Undo {
        self.hard.replay_pending(record, producer)
    }

    fn end_transaction(&mut self, producer: ProducerId, commit: bool) -> Option<Undo> {
        Some(self.hard.end_transaction(producer, commit))
    }

    fn transaction_ended(&mut self, turn: &mut ShardTurn<'_>, undo: &Undo) {
        for record in undo.committed() {
            self.add_simple_group(turn, record.group());
            runtime::Shard::committed(self, turn, &record);
        }
    }

    fn loaded(&mut self, turn: &mut ShardTurn<'_>) {
        turn.set_timer(
            Timer::Expiry,
            turn.shared.settings.offsets_retention_check_interval,
        );

        let reason = coded!(
            "loaded",
            "loaded from __consumer_offsets-{partition}",
            partition = turn.partition
        );
        let mut consumer_groups = Vec::new();
        for (name, stored) in self.hard.groups() {
            match stored.classic(name) {
                Some(group) => drop(self.groups.insert(name.clone(), group)),
                None => consumer_groups.push(name.clone()),
            }
        }

        for group in self.groups.values_mut() {
            group.restored(turn, reason.clone());
        }
        for name in consumer_groups {
            self.restore_consumer_group(turn, &name, reason.clone());
        }

        // All offsets are reported again, because a page that was opened after a commit has no
        // other way to learn of it.
        for (group, topics) in self.hard.offsets() {
            for (topic, partitions) in topics {
                for (partition, value) in partitions {
                    if turn.shared.applies(value) {
                        report_offset(turn, group, topic, *partition, value.offset);
                    }
                }
            }
        }
    }

    fn committed(&mut self, turn: &mut ShardTurn<'_>, record: &GroupRecord) {
        if let GroupRecord::Offset {
            group,
            topic,
            partition,
            value: Some(value),
        } = record
        {
            report_offset(turn, group, topic, *partition, value.offset);
        }
    }

    fn undone(&mut self, turn: &mut ShardTurn<'_>, record: &GroupRecord, error: ErrorCode) {
        let name = record.group();
        match (self.hard.group(name), self.groups.get_mut(name)) {
            // The group's first record has failed: there is no such group.
            (None, Some(group)) => {
                group.dissolve(turn, append_error(error));
                self.groups.remove(name);
            }
            // A consumer group could not become a classic group.
            (Some(StoredGroup::Consumer(_)), Some(group)) => {
                group.dissolve(turn, append_error(error));
                self.groups.remove(name);
                self.restore_consumer_group(
                    turn,
                    name,
                    coded!("typeKept", "it could not change its type"),
                );
            }
            // A member could not be removed.
            (Some(StoredGroup::Consumer(group)), None) => {
                if let GroupRecord::Consumer {
                    change: GroupChange::Subscriber(id, None),
                    ..
                } = record
                {
                    self.start_session(turn, name, group, id);
                }
            }
            // A classic group could not be deleted, or could not become a consumer group.
            (Some(stored), None) => {
                if let Some(mut group) = stored.classic(name) {
                    group.restored(turn, coded!("unchanged", "it could not be changed"));
                    self.groups.insert(name.to_owned(), group);
                }
            }
            (Some(StoredGroup::Classic(stored)), Some(group)) => {
                group.restore_static_members(turn, stored, append_error(error));
            }
            (Some(StoredGroup::Offsets), Some(_)) | (None, None) => {}
        }
    }

    fn resigned(&mut self, turn: &mut ShardTurn<'_>) {
        for mut group in std::mem::take(&mut self.groups).into_values() {
            group.dissolve(turn, ErrorCode::NotCoordinator);
        }
    }

    fn due(&mut self, turn: &mut ShardTurn<'_>, timer: Timer) {
        match timer {
            Timer::Member {
                group,
                member,
                wait: Wait::Session,
            } if self.groups.contains_key(&group) => {
                self.session_expired(turn, &group, &member);
            }
            Timer::Member {
                group,
                member,
                wait,
            } => self.expel(turn, &group, &member, wait.overdue(&member)),
            Timer::Join { group } => self.join_phase_over(turn, &group),
            Timer::Sync { group } => self.sync_phase_over(turn, &group),
            Timer::Expiry => self.expire_offsets(turn),
        }
    }
}

fn report_offset(
    turn: &mut ShardTurn<'_>,
    group: &str,
    topic: &TopicName,
    partition: PartitionIndex,
    offset: Offset,
) {
    let group = group.to_owned();
    let topic = topic.clone();
    turn.fx.event(ClusterEvent::OffsetsCommitted {
        group,
        topic,
        partition,
        offset,
    });
}

impl Shard {
    /// Offsets of a group that does not exist create a classic group without members.
    pub(super) fn add_simple_group(&mut self, turn: &ShardTurn<'_>, name: &str) {
        if self.hard.consumer_group(name).is_none() {
            let group = || ClassicGroup::simple(name.to_owned(), Some(turn.date()));
            self.groups.entry(name.to_owned()).or_insert_with(group);
        }
    }
}
