//! What the groups read and have committed, for `waitFor` and `drained`.
//! `www/sdk/waits/progress.d.ts` describes the fields.

use serde::Serialize;

use tabmq_base::types::{PartitionIndex, TopicName};
use tabmq_protocol::consumer_protocol::{decode_assignment, decode_subscription};

use super::classic_group::{ClassicGroup, State};
use super::consumer_group::{ConsumerGroup, GroupKind};
use super::hard_state::StoredGroup;
use super::shard::Shard;
use super::{GroupCoordinator, Shared};

/// One group.
#[derive(Debug, Clone, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupProgress {
    /// The group's id.
    pub name: String,
    /// The broker fills these in.
    pub dates: GroupDates,
    is_share: bool,
    is_rebalancing: bool,
    members: Vec<Member>,
    commits: Vec<Commit>,
}

/// What has happened to a group since it was last empty.
#[derive(Debug, Clone, Copy, Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub struct GroupDates {
    /// When its first member came.
    pub first_join_at: u64,
    /// When it last changed its state.
    pub changed_at: u64,
    /// When a client first asked for its offsets.
    pub first_offset_fetch_at: Option<u64>,
}

impl GroupDates {
    /// For a group whose first member comes at this date.
    pub fn new(date: u64) -> Self {
        Self {
            first_join_at: date,
            changed_at: date,
            first_offset_fetch_at: None,
        }
    }
}

#[derive(Debug, Clone, Serialize)]
#[serde(rename_all = "camelCase")]
struct Member {
    id: String,
    client_id: String,
    topics: Vec<TopicName>,
    assigned: Vec<Partition>,
    #[serde(skip)]
    pattern: Option<String>,
}

#[derive(Debug, Clone, Serialize)]
struct Partition {
    topic: TopicName,
    partition: i32,
}

#[derive(Debug, Clone, Serialize)]
struct Commit {
    topic: TopicName,
    partition: i32,
    offset: i64,
    at: i64,
}

impl GroupCoordinator {
    /// The groups of a partition of `__consumer_offsets`. `None` unless this broker serves it.
    pub fn group_progress(&mut self, partition: PartitionIndex) -> Option<Vec<GroupProgress>> {
        self.check_serves(partition).ok()?;
        let shard = self.shard(partition)?;

        let mut all = Vec::from_iter(shard.groups.values().map(classic));
        for (name, written) in shard.hard.groups() {
            if let StoredGroup::Consumer(group) = written {
                all.push(modern(name, group, &self.shared));
            }
        }

        for group in &mut all {
            for member in &mut group.members {
                add_new_matches(&group.name, member, &mut self.shared);
            }
        }

        // Offsets are read from the committed state, because a commit that is still being written
        // may be undone.
        self.read(partition, |shard, shared| {
            all.iter_mut()
                .for_each(|group| add_commits(group, shard, shared))
        });
        Some(all)
    }
}

fn classic(group: &ClassicGroup) -> GroupProgress {
    let mut members = Vec::new();
    for member in group.members() {
        let protocol = member
            .protocols
            .first()
            .filter(|_| group.is_consumer_group());
        let topics = protocol
            .and_then(|it| decode_subscription(&it.metadata))
            .unwrap_or_default();
        let assignment = protocol.and_then(|_| decode_assignment(&member.assignment));

        let mut assigned = Vec::new();
        for (topic, partitions) in assignment.iter().flatten() {
            assigned.extend(partitions.iter().map(|&partition| Partition {
                topic: topic.clone(),
                partition,
            }));
        }
        let client_id = member.client_id.clone();
        members.push(Member {
            id: member.id.clone(),
            client_id,
            topics,
            assigned,
            pattern: None,
        });
    }

    let is_settled = matches!(group.state(), State::Stable | State::Empty);
    GroupProgress {
        name: group.id().to_owned(),
        is_rebalancing: !is_settled || !group.pending_join.is_empty(),
        members,
        ..GroupProgress::default()
    }
}

fn modern(name: &str, group: &ConsumerGroup, shared: &Shared) -> GroupProgress {
    let mut progress = GroupProgress {
        name: name.to_owned(),
        is_share: group.kind() == GroupKind::Share,
        is_rebalancing: !matches!(group.state(), "Stable" | "Empty"),
        ..GroupProgress::default()
    };

    for (id, member) in group.members() {
        let current = group.current(id);
        // A share group calls itself stable before its members have their partitions.
        progress.is_rebalancing |= current.epoch != group.epoch().epoch;

        let assigned = current.assigned.keys().filter_map(|log| {
            let topic = shared.topic_names.get(&log.topic_id)?.clone();
            Some(Partition {
                topic,
                partition: log.partition.0,
            })
        });
        progress.members.push(Member {
            id: id.clone(),
            client_id: member.client_id.clone(),
            topics: group.topics_of(member).into_iter().collect(),
            assigned: assigned.collect(),
            pattern: member.pattern.clone().filter(|pattern| !pattern.is_empty()),
        });
    }
    progress
}

/// Adds the topics that match the member's pattern now. The group itself learns of a new matching
/// topic only at that member's next heartbeat.
fn add_new_matches(group: &str, member: &mut Member, shared: &mut Shared) {
    if let Some(pattern) = &member.pattern
        && let Ok(matches) = shared.visible_topics(group, pattern, None)
    {
        member.topics.retain(|topic| !matches.contains(topic));
        member.topics.extend(matches.iter().cloned());
    }
}

fn add_commits(group: &mut GroupProgress, shard: &Shard, shared: &Shared) {
    for (topic, partitions) in shard.hard.offsets_of(&group.name).into_iter().flatten() {
        for (partition, value) in partitions {
            if shared.applies(value) {
                group.commits.push(Commit {
                    topic: topic.clone(),
                    partition: partition.0,
                    offset: value.offset.0,
                    at: value.commit_timestamp,
                });
            }
        }
    }
}
