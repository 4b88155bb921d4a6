//! Collects the changes that one request makes to a group of KIP-848. Each change is applied to a
//! copy of the group at once, so that the next step sees it, and its record is kept for the log.

use std::rc::Rc;

use tabmq_base::excerpt::excerpt;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Duration;
use tabmq_base::types::{LogId, TopicId, TopicName};
use tabmq_protocol::ErrorCode;

use super::assignors::{ASSIGNORS, Candidate, assign};
use super::consumer_group::{
    AWAY, ConsumerGroup, Current, Epoch, GroupChange, GroupKind, MemberState, Pattern, Subscriber,
    TargetEpoch, hash_of, next_assignment, next_share,
};
use super::schema::GroupRecord;
use super::{MayDescribe, ShardTurn, Shared, Timer, Wait};

/// The default of Kafka's `group.share.max.size`.
const SHARE_GROUP_SIZE_MAX: usize = 200;

/// How much of a pattern an error repeats.
const SHOWN_BYTES_MAX: usize = 200;

/// The error code and the message with which a request is refused.
pub(super) type Refusal = (ErrorCode, String);

pub(super) fn refused<T>(error: ErrorCode, message: impl Into<String>) -> Result<T, Refusal> {
    Err((error, message.into()))
}

fn invalid_pattern(pattern: &str, reason: &str) -> Refusal {
    let shown = excerpt(pattern, SHOWN_BYTES_MAX);
    let message =
        format!("SubscribedTopicRegex `{shown}` is not a valid regular expression: {reason}.");
    (ErrorCode::InvalidRegularExpression, message)
}

/// A consumer group and the changes of this turn, which are already in it.
pub(super) struct Draft {
    pub(super) name: String,
    pub(super) group: Rc<ConsumerGroup>,
    pub(super) records: Vec<GroupRecord>,
}

impl Draft {
    pub(super) fn new(name: &str, group: Rc<ConsumerGroup>) -> Self {
        Self {
            name: name.to_owned(),
            group,
            records: Vec::new(),
        }
    }

    pub(super) fn change(&mut self, change: GroupChange) {
        Rc::make_mut(&mut self.group).apply(&change);
        self.records.push(GroupRecord::Consumer {
            group: self.name.clone(),
            kind: self.group.kind(),
            change,
        });
    }

    /// Sets a member's metadata. True if its subscription has changed.
    pub(super) fn subscribe(&mut self, member: &str, subscriber: Subscriber) -> bool {
        let before = self.group.members().get(member);
        let changed = before.is_none_or(|before| {
            (&before.topics, &before.pattern) != (&subscriber.topics, &subscriber.pattern)
        });
        if before != Some(&subscriber) {
            self.change(GroupChange::Subscriber(member.to_owned(), Some(subscriber)));
        }
        changed
    }

    /// Replaces the id of a static member that has come back. The new id keeps the assignment.
    pub(super) fn rename(&mut self, old: &str, new: &str) {
        let subscriber = self.group.members().get(old).cloned();
        let target = self.group.target(old);
        let current = self.group.current(old);

        self.delete(old);
        self.change(GroupChange::Subscriber(new.to_owned(), subscriber));
        self.change(GroupChange::Target(new.to_owned(), Some(target)));
        let current = Current {
            epoch: 0,
            previous_epoch: 0,
            ..current
        };
        self.change(GroupChange::Current(new.to_owned(), Some(current)));
    }

    fn delete(&mut self, member: &str) {
        let id = || member.to_owned();
        let all = [
            GroupChange::Current(id(), None),
            GroupChange::Target(id(), None),
            GroupChange::Subscriber(id(), None),
        ];
        all.into_iter().for_each(|change| self.change(change));
    }

    /// Removes members.
    pub(super) fn remove(&mut self, shared: &Shared, members: &[String]) {
        members.iter().for_each(|member| self.delete(member));
        self.forget_patterns();
        self.next_epoch(shared);

        if self.group.members().is_empty() {
            // There is nothing to assign. The next member gets its assignment without delay.
            let epoch = TargetEpoch {
                epoch: self.group.epoch().epoch,
                computed_at: 0,
            };
            self.change(GroupChange::TargetEpoch(Some(epoch)));
        }
    }

    fn used_patterns(&self) -> SortedSet<String> {
        let patterns = self
            .group
            .members()
            .values()
            .filter_map(|member| member.pattern.clone());
        patterns.filter(|pattern| !pattern.is_empty()).collect()
    }

    /// Forgets the regular expressions that no member uses any more.
    fn forget_patterns(&mut self) {
        let used = self.used_patterns();
        let unused: Vec<String> = self
            .group
            .patterns()
            .keys()
            .filter(|pattern| !used.contains(*pattern))
            .cloned()
            .collect();
        unused
            .into_iter()
            .for_each(|pattern| self.change(GroupChange::Pattern(pattern, None)));
    }

    /// Looks up the topics of a member's regular expression. The expressions of other members are
    /// resolved on their own heartbeats.
    pub(super) fn resolve_pattern(
        &mut self,
        turn: &mut ShardTurn<'_>,
        member: &str,
        may_describe: MayDescribe<'_>,
    ) -> Result<(), Refusal> {
        self.forget_patterns();

        let pattern = self
            .group
            .members()
            .get(member)
            .and_then(|member| member.pattern.clone());
        let Some(pattern) = pattern.filter(|pattern| !pattern.is_empty()) else {
            return Ok(());
        };

        let before = self
            .group
            .patterns()
            .get(&pattern)
            .map(|before| &before.topics);
        if before.is_none() {
            turn.shared.matches.forget_visible_in(&self.name, &pattern);
        }
        match turn
            .shared
            .visible_topics(&self.name, &pattern, may_describe)
        {
            Ok(topics) if before != Some(topics) => {
                let resolved = Pattern {
                    topics: topics.clone(),
                    resolved_at: turn.date().as_timestamp(),
                };
                self.change(GroupChange::Pattern(pattern, Some(resolved)));
            }
            Err(reason) if before.is_none() => return Err(invalid_pattern(&pattern, reason)),
            // A stored pattern keeps its topics if it has another syntax, or has become too costly.
            _ => {}
        }
        Ok(())
    }

    pub(super) fn next_epoch(&mut self, shared: &Shared) {
        let epoch = self.group.epoch().epoch + 1;
        let topics_hash = self.topics_hash(shared);
        self.change(GroupChange::Epoch(Some(Epoch { epoch, topics_hash })));
    }

    fn topics_hash(&self, shared: &Shared) -> i64 {
        shared
            .topics
            .as_ref()
            .map_or(0, |known| hash_of(&self.group.topics(), known))
    }

    /// Raises the group epoch if the members, their topics or their assignor changed, and then
    /// computes the target assignment. It is computed at most once in each assignment interval
    /// (KIP-1263).
    pub(super) fn update(
        &mut self,
        turn: &ShardTurn<'_>,
        before: &ConsumerGroup,
        resubscribed: bool,
    ) {
        let shared = &*turn.shared;
        let now = turn.date().as_timestamp();

        self.forget_patterns();
        if resubscribed
            || before.assignor() != self.group.assignor()
            || self.topics_hash(shared) != self.group.epoch().topics_hash
        {
            self.next_epoch(shared);
        }

        let epoch = self.group.epoch().epoch;
        let target = self.group.target_epoch();
        let interval = shared
            .config_of(&self.name)
            .consumer
            .assignment_interval
            .as_millis() as i64;
        // The difference is absolute, because the clock may have been set back.
        let is_recent = target.computed_at != 0
            && now.saturating_sub(target.computed_at).saturating_abs() < interval;
        if target.epoch >= epoch || is_recent {
            return;
        }

        let mut candidates = SortedMap::new();
        let mut counts = SortedMap::new();
        for (id, member) in self.group.members() {
            let topics = shared.topics_with_ids(&self.group.topics_of(member));
            counts.extend(topics.iter().copied());
            let topics = topics.into_iter().map(|(topic, _)| topic).collect();
            let instance = member.instance.clone();
            candidates.insert(
                id.clone(),
                Candidate {
                    instance,
                    topics,
                    before: self.group.target(id),
                },
            );
        }

        let assignor = self.group.assignor().unwrap_or(ASSIGNORS[0]).to_owned();
        for (id, target) in assign(&assignor, &candidates, &counts) {
            if self.group.target(&id) != target {
                self.change(GroupChange::Target(id, Some(target)));
            }
        }
        self.change(GroupChange::TargetEpoch(Some(TargetEpoch {
            epoch,
            computed_at: now,
        })));
    }

    /// Moves a member toward its target assignment.
    pub(super) fn reconcile(
        &mut self,
        turn: &mut ShardTurn<'_>,
        member: &str,
        owned: Option<&SortedSet<LogId>>,
        resubscribed: bool,
    ) {
        let Some(subscriber) = self.group.members().get(member) else {
            return;
        };

        let topics = turn
            .shared
            .topics_with_ids(&self.group.topics_of(subscriber));
        let topics: SortedSet<TopicId> = topics.into_iter().map(|(topic, _)| topic).collect();
        let timeout = subscriber.rebalance_timeout_ms;
        let is_classic = subscriber.classic.is_some();
        let next = match self.group.kind() {
            GroupKind::Consumer => {
                next_assignment(&self.group, member, &topics, owned, resubscribed)
            }
            GroupKind::Share => next_share(&self.group, member, &topics),
        };

        if next == self.group.current(member) {
            return;
        }

        let timer = Timer::member(&self.name, member, Wait::Revocation);
        // A member of the classic protocol has a timeout for rejoining instead.
        if next.state == MemberState::Revoking && !is_classic {
            turn.set_timer(timer, Duration::from_millis(timeout.max(0) as u64));
        } else {
            turn.cancel_timer(&timer);
        }
        self.change(GroupChange::Current(member.to_owned(), Some(next)));
    }
}

impl Shared {
    /// The topics that exist, with their ids and numbers of partitions.
    fn topics_with_ids(&self, names: &SortedSet<TopicName>) -> Vec<(TopicId, usize)> {
        let Some(known) = &self.topics else {
            return Vec::new();
        };
        names
            .iter()
            .filter_map(|name| known.get(name))
            .map(|topic| (topic.id, topic.partitions))
            .collect()
    }
}

impl Draft {
    pub(super) fn check_member(&self, id: &str) -> Result<(), Refusal> {
        match self.group.members().contains_key(id) {
            true => Ok(()),
            false => refused(
                ErrorCode::UnknownMemberId,
                format!("Member {id} is not a member of group {}.", self.name),
            ),
        }
    }

    /// Checks that `id` is the static member `instance`.
    pub(super) fn check_static(&self, id: &str, instance: &str) -> Result<(), Refusal> {
        match self.group.static_member(instance) {
            None => refused(
                ErrorCode::UnknownMemberId,
                format!("Instance id {instance} is unknown."),
            ),
            Some(current) if current != id => refused(
                ErrorCode::FencedInstanceId,
                format!(
                    "Static member {id} with instance id {instance} was fenced by member {current}."
                ),
            ),
            Some(_) => Ok(()),
        }
    }

    /// Checks that there is room for a member.
    pub(super) fn check_room(&self, shared: &Shared, id: &str) -> Result<(), Refusal> {
        let (kind, max) = match self.group.kind() {
            GroupKind::Consumer => ("consumer", shared.settings.consumer_group_size_max),
            GroupKind::Share => ("share", SHARE_GROUP_SIZE_MAX),
        };

        if self.group.members().len() < max || self.group.members().contains_key(id) {
            return Ok(());
        }
        let message =
            format!("The {kind} group has reached its maximum capacity of {max} members.");
        refused(ErrorCode::GroupMaxSizeReached, message)
    }

    /// Finds the member that sent the request, and checks its epoch. A static member that comes
    /// back replaces itself.
    pub(super) fn identify(
        &mut self,
        id: &str,
        instance: Option<&str>,
        joins: bool,
        epoch: i32,
        owned: Option<&SortedSet<LogId>>,
    ) -> Result<(), Refusal> {
        let Some(instance) = instance else {
            return if joins {
                Ok(())
            } else {
                self.check_member(id)
                    .and_then(|()| self.check_epoch(id, epoch, owned))
            };
        };
        if !joins {
            self.check_static(id, instance)?;
            return self.check_epoch(id, epoch, owned);
        }

        let Some(current) = self.group.static_member(instance).map(str::to_owned) else {
            return Ok(());
        };
        let is_classic = self
            .group
            .members()
            .get(&current)
            .is_some_and(|member| member.classic.is_some());
        if !is_classic && self.group.current(&current).epoch != AWAY {
            let message = format!(
                "Static member {id} with instance id {instance} cannot join the group because the instance id is owned \
                 by {current} member."
            );
            return refused(ErrorCode::UnreleasedInstanceId, message);
        }

        self.rename(&current, id);
        Ok(())
    }

    /// The epoch must be the member's. The one before is accepted too, if the member has no more
    /// partitions than it should, because the response with the new epoch may have been lost.
    fn check_epoch(
        &self,
        id: &str,
        epoch: i32,
        owned: Option<&SortedSet<LogId>>,
    ) -> Result<(), Refusal> {
        let current = self.group.current(id);
        let owns_only_assigned =
            owned.is_some_and(|owned| owned.iter().all(|log| current.assigned.contains_key(log)));
        if epoch == current.epoch || (epoch == current.previous_epoch && owns_only_assigned) {
            return Ok(());
        }

        let than = if epoch > current.epoch {
            "greater"
        } else {
            "smaller"
        };
        let message = format!(
            "The consumer group member has a {than} member epoch ({epoch}) than the one known by the group coordinator \
             ({}). The member must abandon all its partitions and rejoin.",
            current.epoch
        );
        refused(ErrorCode::FencedMemberEpoch, message)
    }
}
