//! A consumer group of KIP-848 or a share group of KIP-932, as its records define it. All of its
//! state is in the log, except its timers. In a share group several members may have a partition,
//! so a member gets its target at once.
//!
//! Three epochs say how far a change has come:
//!
//! - the *group epoch* rises when members, their subscriptions or the topics change;
//! - the *assignment epoch* is the group epoch for which the target assignment was computed;
//! - a *member epoch* is the assignment epoch up to which the member has given up and got
//!   partitions.
//!
//! ```text
//! state          what is behind
//! Empty          there are no members
//! Assigning      the target assignment
//! Reconciling    some members
//! Stable         nothing
//! ```

use bytes::Bytes;

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{LogId, TopicId, TopicName};
use tabmq_protocol::messages::share_group_state_partition_metadata_value::TopicPartitionsInfo;

use super::KnownTopic;

/// Partitions, each with the member epoch in which the member got it.
pub type Owned = SortedMap<LogId, i32>;
/// The partitions that a member is to get.
pub type Target = SortedSet<LogId>;
/// Topics, each with the partitions that it had when a share group first subscribed to it.
pub type FirstPartitions = Vec<TopicPartitionsInfo>;

/// The assignor of share groups.
pub(crate) const SIMPLE: &str = "simple";

/// The epoch of a static member that has left and will come back.
pub(crate) const AWAY: i32 = -2;

/// What the members of a group do with its partitions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum GroupKind {
    /// Each partition has one reader (KIP-848).
    #[default]
    Consumer,
    /// The members share the records of a partition (KIP-932).
    Share,
}

impl GroupKind {
    /// Kafka's name for it.
    pub(crate) fn name(self) -> &'static str {
        match self {
            GroupKind::Consumer => "consumer",
            GroupKind::Share => "share",
        }
    }
}

/// The group epoch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Epoch {
    /// The epoch.
    pub epoch: i32,
    /// A hash of the topics that the members read. Another hash means that a topic has changed.
    pub topics_hash: i64,
}

/// The assignment epoch.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct TargetEpoch {
    /// The epoch.
    pub epoch: i32,
    /// Time of the computation, in ms since the Unix epoch. 0 if the group was empty.
    pub computed_at: i64,
}

/// A member's metadata, such as its subscription, as its client has sent it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Subscriber {
    /// `group.instance.id` of a static member.
    pub instance: Option<String>,
    /// `client.rack`.
    pub rack: Option<String>,
    /// The client id.
    pub client_id: String,
    /// The client's address.
    pub client_host: String,
    /// The topics it subscribes to.
    pub topics: SortedSet<TopicName>,
    /// The member also subscribes to all topics that match this regular expression. An empty one
    /// counts as none.
    pub pattern: Option<String>,
    /// The member has this long to give up partitions, in ms.
    pub rebalance_timeout_ms: i32,
    /// The assignor it asks for.
    pub assignor: Option<String>,
    /// `Some` if it uses the classic protocol.
    pub classic: Option<ClassicClient>,
}

/// The additional metadata of a member that uses the classic protocol.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ClassicClient {
    /// Its session timeout, in ms.
    pub session_timeout_ms: i32,
    /// The assignors it supports, with its metadata for each.
    pub protocols: Vec<(String, Bytes)>,
}

/// A member's progress toward its target assignment. The numbers are Kafka's.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum MemberState {
    /// It has all partitions of its target that were free.
    #[default]
    Stable = 0,
    /// It must give up partitions first.
    Revoking = 1,
    /// It waits for partitions that other members still have.
    Waiting = 2,
}

impl MemberState {
    /// The state with this number. An unknown one counts as `Waiting`, from which every target can
    /// be reached.
    pub(crate) fn of(number: i8) -> Self {
        match number {
            0 => Self::Stable,
            1 => Self::Revoking,
            _ => Self::Waiting,
        }
    }
}

/// A member's current assignment.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Current {
    /// The member epoch.
    pub epoch: i32,
    /// The epoch before. A member that did not get the last response still sends it.
    pub previous_epoch: i32,
    /// The member's progress toward its target assignment.
    pub state: MemberState,
    /// The partitions it may read.
    pub assigned: Owned,
    /// The partitions it must give up.
    pub revoking: Owned,
}

impl Default for Current {
    fn default() -> Self {
        Self {
            epoch: 0,
            previous_epoch: -1,
            state: MemberState::Stable,
            assigned: Owned::new(),
            revoking: Owned::new(),
        }
    }
}

/// The topics that match a regular expression.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Pattern {
    /// The topics.
    pub topics: SortedSet<TopicName>,
    /// The time at which they were looked up, in ms since the Unix epoch.
    pub resolved_at: i64,
}

/// A change to one part of a group: its new value, or `None` if the part is deleted.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum GroupChange {
    /// The group epoch.
    Epoch(Option<Epoch>),
    /// A member's subscription.
    Subscriber(String, Option<Subscriber>),
    /// The assignment epoch.
    TargetEpoch(Option<TargetEpoch>),
    /// A member's target assignment.
    Target(String, Option<Target>),
    /// A member's current assignment.
    Current(String, Option<Current>),
    /// A regular expression.
    Pattern(String, Option<Pattern>),
    /// The topics of a share group, as it first saw them.
    FirstPartitions(Option<FirstPartitions>),
}

impl GroupChange {
    /// True if the change deletes a part.
    pub(crate) fn deletes(&self) -> bool {
        match self {
            GroupChange::Epoch(value) => value.is_none(),
            GroupChange::Subscriber(_, value) => value.is_none(),
            GroupChange::TargetEpoch(value) => value.is_none(),
            GroupChange::Target(_, value) => value.is_none(),
            GroupChange::Current(_, value) => value.is_none(),
            GroupChange::Pattern(_, value) => value.is_none(),
            GroupChange::FirstPartitions(value) => value.is_none(),
        }
    }
}

/// A consumer group (KIP-848) or share group (KIP-932): its members, epochs and assignments.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ConsumerGroup {
    kind: GroupKind,
    epoch: Option<Epoch>,
    subscribers: SortedMap<String, Subscriber>,
    target_epoch: Option<TargetEpoch>,
    targets: SortedMap<String, Target>,
    current: SortedMap<String, Current>,
    patterns: SortedMap<String, Pattern>,
    first_partitions: Option<FirstPartitions>,
}

fn put<V: Clone>(map: &mut SortedMap<String, V>, key: &str, value: &Option<V>) -> Option<V> {
    match value {
        Some(value) => map.insert(key.to_owned(), value.clone()),
        None => map.remove(key),
    }
}

impl ConsumerGroup {
    /// A group without records.
    pub(crate) fn new(kind: GroupKind) -> Self {
        Self {
            kind,
            ..Self::default()
        }
    }

    /// Whether this is a consumer group or a share group.
    pub(crate) fn kind(&self) -> GroupKind {
        self.kind
    }

    /// Applies a change, and returns the change that undoes it.
    pub(crate) fn apply(&mut self, change: &GroupChange) -> GroupChange {
        match change {
            GroupChange::Epoch(value) => {
                GroupChange::Epoch(std::mem::replace(&mut self.epoch, *value))
            }
            GroupChange::TargetEpoch(value) => {
                GroupChange::TargetEpoch(std::mem::replace(&mut self.target_epoch, *value))
            }
            GroupChange::Subscriber(id, value) => {
                GroupChange::Subscriber(id.clone(), put(&mut self.subscribers, id, value))
            }
            GroupChange::Target(id, value) => {
                GroupChange::Target(id.clone(), put(&mut self.targets, id, value))
            }
            GroupChange::Current(id, value) => {
                GroupChange::Current(id.clone(), put(&mut self.current, id, value))
            }
            GroupChange::FirstPartitions(value) => GroupChange::FirstPartitions(std::mem::replace(
                &mut self.first_partitions,
                value.clone(),
            )),
            GroupChange::Pattern(text, value) => {
                GroupChange::Pattern(text.clone(), put(&mut self.patterns, text, value))
            }
        }
    }

    /// True if no record of the group is left.
    pub(crate) fn is_gone(&self) -> bool {
        self.epoch.is_none() && self.deletion().is_empty()
    }

    /// The changes that delete the group, in the order in which Kafka writes them.
    pub(crate) fn deletion(&self) -> Vec<GroupChange> {
        let mut changes = Vec::new();
        changes.extend(
            self.current
                .keys()
                .map(|id| GroupChange::Current(id.clone(), None)),
        );
        changes.extend(
            self.targets
                .keys()
                .map(|id| GroupChange::Target(id.clone(), None)),
        );
        changes.extend(self.target_epoch.map(|_| GroupChange::TargetEpoch(None)));
        changes.extend(
            self.subscribers
                .keys()
                .map(|id| GroupChange::Subscriber(id.clone(), None)),
        );
        changes.extend(
            self.patterns
                .keys()
                .map(|text| GroupChange::Pattern(text.clone(), None)),
        );
        changes.extend(
            self.first_partitions
                .as_ref()
                .map(|_| GroupChange::FirstPartitions(None)),
        );
        changes.extend(self.epoch.map(|_| GroupChange::Epoch(None)));
        changes
    }

    /// The group epoch.
    pub(crate) fn epoch(&self) -> Epoch {
        self.epoch.unwrap_or_default()
    }

    /// The assignment epoch.
    pub(crate) fn target_epoch(&self) -> TargetEpoch {
        self.target_epoch.unwrap_or_default()
    }

    /// The members, by id.
    pub(crate) fn members(&self) -> &SortedMap<String, Subscriber> {
        &self.subscribers
    }

    /// The id of a static member.
    pub(crate) fn static_member(&self, instance: &str) -> Option<&str> {
        let found = self
            .subscribers
            .iter()
            .find(|(_, member)| member.instance.as_deref() == Some(instance));
        found.map(|(id, _)| id.as_str())
    }

    /// A member's current assignment.
    pub(crate) fn current(&self, member: &str) -> Current {
        self.current.get(member).cloned().unwrap_or_default()
    }

    /// A member's target assignment.
    pub(crate) fn target(&self, member: &str) -> Target {
        self.targets.get(member).cloned().unwrap_or_default()
    }

    /// The topics of a share group, as it first saw them.
    pub(crate) fn first_partitions(&self) -> &FirstPartitions {
        self.first_partitions
            .as_ref()
            .unwrap_or(const { &Vec::new() })
    }

    /// The regular expressions that have been resolved.
    pub(crate) fn patterns(&self) -> &SortedMap<String, Pattern> {
        &self.patterns
    }

    /// True if a member may read the partition, or has not given it up yet.
    pub(crate) fn is_owned(&self, log: LogId) -> bool {
        self.current
            .values()
            .any(|one| one.assigned.contains_key(&log) || one.revoking.contains_key(&log))
    }

    /// Kafka's name of the group's state.
    pub(crate) fn state(&self) -> &'static str {
        let assignment_epoch = self.target_epoch().epoch;
        let is_reconciled = |id: &String| {
            let current = self.current(id);
            current.state == MemberState::Stable && current.epoch == assignment_epoch
        };
        if self.subscribers.is_empty() {
            "Empty"
        } else if self.kind == GroupKind::Share {
            "Stable"
        } else if self.epoch().epoch > assignment_epoch {
            "Assigning"
        } else if self.subscribers.keys().all(is_reconciled) {
            "Stable"
        } else {
            "Reconciling"
        }
    }

    /// The topics that a member subscribes to, by name and by its regular expression.
    pub(crate) fn topics_of(&self, member: &Subscriber) -> SortedSet<TopicName> {
        let mut topics = member.topics.clone();
        if let Some(pattern) = member
            .pattern
            .as_ref()
            .and_then(|pattern| self.patterns.get(pattern))
        {
            topics.extend(pattern.topics.iter().cloned());
        }
        topics
    }

    /// The topics that any member subscribes to.
    pub(crate) fn topics(&self) -> SortedSet<TopicName> {
        let patterns: SortedSet<&str> = self
            .subscribers
            .values()
            .filter_map(|member| member.pattern.as_deref())
            .collect();
        let matched = patterns
            .into_iter()
            .filter_map(|pattern| Some(&self.patterns.get(pattern)?.topics));
        self.subscribers
            .values()
            .map(|member| &member.topics)
            .chain(matched)
            .flatten()
            .cloned()
            .collect()
    }

    /// The assignor that most members ask for. `None` if none asks for one.
    pub(crate) fn assignor(&self) -> Option<&str> {
        if self.kind == GroupKind::Share {
            return Some(SIMPLE);
        }
        let mut votes: SortedMap<&str, usize> = SortedMap::new();
        for name in self
            .subscribers
            .values()
            .filter_map(|member| member.assignor.as_deref())
        {
            *votes.entry(name).or_default() += 1;
        }
        let most = votes.values().copied().max()?;
        votes
            .into_iter()
            .find(|(_, count)| *count == most)
            .map(|(name, _)| name)
    }

    /// True if there are members besides `except`, and all of them use the classic protocol.
    pub(crate) fn is_classic_without(&self, except: &[String]) -> bool {
        let mut rest = self
            .subscribers
            .iter()
            .filter(|(id, _)| !except.contains(id))
            .peekable();
        rest.peek().is_some() && rest.all(|(_, member)| member.classic.is_some())
    }
}

/// Hashes the topics that exist: their names, ids and numbers of partitions (FNV-1a). 0 without
/// topics.
pub(crate) fn hash_of(
    topics: &SortedSet<TopicName>,
    known: &SortedMap<TopicName, KnownTopic>,
) -> i64 {
    let existing: Vec<_> = topics
        .iter()
        .filter_map(|name| Some((name, known.get(name)?)))
        .collect();
    if existing.is_empty() {
        return 0;
    }
    let bytes = existing.into_iter().flat_map(|(name, topic)| {
        let count = (topic.partitions as u64).to_be_bytes();
        [
            name.as_str().as_bytes(),
            &[0],
            topic.id.0.as_bytes(),
            &count,
        ]
        .concat()
    });
    bytes.fold(0xcbf2_9ce4_8422_2325u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0100_0000_01b3)
    }) as i64
}

/// The next assignment of a member of a share group.
pub(crate) fn next_share(
    group: &ConsumerGroup,
    member: &str,
    topics: &SortedSet<TopicId>,
) -> Current {
    let current = group.current(member);
    let epoch = group.target_epoch().epoch;
    let mut target = group.target(member);
    target.retain(|log| topics.contains(&log.topic_id));
    let assigned = target.iter().map(|log| (*log, epoch)).collect();
    let previous_epoch = if epoch == current.epoch {
        current.previous_epoch
    } else {
        current.epoch
    };
    Current {
        epoch,
        previous_epoch,
        state: MemberState::Stable,
        assigned,
        revoking: Owned::new(),
    }
}

/// The next assignment of a member on its way to its target (KIP-848, "Current Assignment").
///
/// `owned`: the partitions that the member says it has; `None` if it did not say. `topics`: the ids
/// of the topics it subscribes to. `resubscribed`: true if these have just changed.
pub(crate) fn next_assignment(
    group: &ConsumerGroup,
    member: &str,
    topics: &SortedSet<TopicId>,
    owned: Option<&SortedSet<LogId>>,
    resubscribed: bool,
) -> Current {
    let current = group.current(member);
    let still_has = |partitions: &Owned| match owned {
        Some(owned) => owned.iter().any(|log| partitions.contains_key(log)),
        None => !partitions.is_empty(),
    };
    let stays_in_state = match current.state {
        MemberState::Stable => current.epoch == group.target_epoch().epoch,
        MemberState::Revoking => still_has(&current.revoking),
        MemberState::Waiting => false,
    };

    if !stays_in_state {
        return toward_target(group, member, current, topics, still_has);
    }

    if !resubscribed
        || current
            .assigned
            .keys()
            .all(|log| topics.contains(&log.topic_id))
    {
        return current;
    }

    // The member has unsubscribed from topics. It gives up their partitions, even before a new
    // target is computed.
    let mut assigned = Owned::new();
    let mut revoking = current.revoking.clone();
    for (log, epoch) in &current.assigned {
        let list = if topics.contains(&log.topic_id) {
            &mut assigned
        } else {
            &mut revoking
        };
        list.insert(*log, *epoch);
    }
    match still_has(&revoking) {
        true => Current {
            state: MemberState::Revoking,
            assigned,
            revoking,
            ..current
        },
        false => Current {
            assigned,
            ..current
        },
    }
}

fn toward_target(
    group: &ConsumerGroup,
    member: &str,
    current: Current,
    topics: &SortedSet<TopicId>,
    still_has: impl Fn(&Owned) -> bool,
) -> Current {
    let epoch = group.target_epoch().epoch;
    let mut target = group.target(member);
    target.retain(|log| topics.contains(&log.topic_id));
    let mut assigned = Owned::new();
    let mut revoked = Owned::new();
    for (log, since) in &current.assigned {
        let list = if target.contains(log) {
            &mut assigned
        } else {
            &mut revoked
        };
        list.insert(*log, *since);
    }

    if still_has(&revoked) {
        return Current {
            state: MemberState::Revoking,
            assigned,
            revoking: revoked,
            ..current
        };
    }

    let mut state = MemberState::Stable;
    for log in target
        .iter()
        .filter(|log| !current.assigned.contains_key(log))
    {
        // A partition that only this member was revoking is free, because it has just given it up.
        let is_owned = group.is_owned(*log) && !mutated(Mutation::AssignBeforeRevoked);
        if is_owned && !current.revoking.contains_key(log) {
            state = MemberState::Waiting;
        } else {
            assigned.insert(*log, epoch);
        }
    }
    let previous_epoch = if epoch == current.epoch {
        current.previous_epoch
    } else {
        current.epoch
    };
    Current {
        epoch,
        previous_epoch,
        state,
        assigned,
        revoking: Owned::new(),
    }
}

/// Groups partitions by topic.
pub(crate) fn by_topic<'a>(
    log_ids: impl IntoIterator<Item = &'a LogId>,
) -> SortedMap<TopicId, Vec<i32>> {
    let mut topics: SortedMap<TopicId, Vec<i32>> = SortedMap::new();
    for log in log_ids {
        topics
            .entry(log.topic_id)
            .or_default()
            .push(log.partition.0);
    }
    topics
}

/// Flattens a message's lists of partitions by topic. `parts` returns an entry's topic id and
/// partition numbers.
pub(crate) fn log_ids<T>(
    topics: Vec<T>,
    parts: impl Fn(T) -> (uuid::Uuid, Vec<i32>),
) -> SortedSet<LogId> {
    let mut log_ids = SortedSet::new();
    for (topic, partitions) in topics.into_iter().map(parts) {
        let log_id = |index: i32| LogId {
            topic_id: TopicId(topic),
            partition: index.into(),
        };
        log_ids.extend(partitions.into_iter().map(log_id));
    }
    log_ids
}
