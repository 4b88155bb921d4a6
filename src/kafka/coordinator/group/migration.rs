//! Changes the type of a group while its members keep running (KIP-848, "Online Migration").
//!
//! A classic group becomes a consumer group when a member joins with ConsumerGroupHeartbeat. It
//! becomes a classic group again when the last such member has left.
//! `group.consumer.migration.policy` allows each direction. The members of the other protocol keep
//! their ids and partitions.

use std::rc::Rc;

use tabmq_base::coded::Coded;
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{Generation, LogId, TopicName};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::consumer_protocol::{
    decode_assignment, decode_subscription, encode_assignment, has_user_data,
};

use super::classic_group::{CONSUMER, ClassicGroup, Protocol};
use super::consumer_group::{
    ClassicClient, Current, Epoch, GroupChange, MemberState, Subscriber, Target, TargetEpoch,
    hash_of,
};
use super::draft::{Draft, Refusal, refused};
use super::schema::{GroupRecord, GroupValue, MemberValue, deletion};
use super::shard::Shard;
use super::{ShardTurn, Shared};

/// Converts a classic group into a consumer group, whose first epoch is the classic generation.
pub(super) fn upgraded(turn: &ShardTurn<'_>, classic: &ClassicGroup) -> Result<Draft, Refusal> {
    let name = classic.id();
    let mut draft = Draft::new(name, Rc::default());
    draft.records.push(GroupRecord::Group {
        group: name.to_owned(),
        value: None,
    });

    let epoch = classic.generation.0;
    if classic.size() == 0 {
        // Even an empty group continues from its generation, so that no epoch stands for two
        // different assignments.
        draft.change(GroupChange::Epoch(Some(Epoch {
            epoch,
            topics_hash: 0,
        })));
        return Ok(draft);
    }

    let cannot = |reason: &str| {
        let message =
            format!("Cannot upgrade classic group {name} to consumer group because {reason}.");
        refused(ErrorCode::GroupIdNotFound, message)
    };
    if !turn.shared.settings.upgrades {
        return cannot("online upgrade is disabled");
    }
    if !classic.is_consumer_group() {
        return cannot("the group does not use the consumer embedded protocol");
    }
    if classic.size() > turn.shared.settings.consumer_group_size_max {
        return cannot("the group size exceeds the consumer group maximum size");
    }

    let mut assignments = Vec::new();
    for member in classic.members() {
        let protocols = member
            .protocols
            .iter()
            .map(|one| (one.name.clone(), one.metadata.clone()));
        let metadata = match &classic.protocol {
            Some(protocol) => member.metadata(Some(protocol)),
            None => member
                .protocols
                .first()
                .map(|protocol| protocol.metadata.clone()),
        };
        let subscription = metadata.and_then(|metadata| decode_subscription(&metadata));
        let (Some(topics), Some(assigned)) = (subscription, decode_assignment(&member.assignment))
        else {
            return cannot("the embedded consumer protocol is malformed");
        };
        if has_user_data(&member.assignment) {
            return cannot(
                "an unsupported custom assignor is in use. Please refer to the documentation or switch to a default \
                 assignor before re-attempting the upgrade",
            );
        }

        let subscriber = Subscriber {
            instance: member.instance.clone(),
            rack: None,
            client_id: member.client_id.clone(),
            client_host: member.client_host.clone(),
            topics: topics.into_iter().collect(),
            pattern: None,
            rebalance_timeout_ms: member.rebalance_timeout_ms,
            assignor: None,
            classic: Some(ClassicClient {
                session_timeout_ms: member.session_timeout_ms,
                protocols: protocols.collect(),
            }),
        };
        draft.change(GroupChange::Subscriber(member.id.clone(), Some(subscriber)));
        assignments.push((member.id.clone(), turn.shared.log_ids(&assigned)));
    }

    // Every member starts as stable in this epoch, with the assignment that the classic leader gave
    // it.
    let topics_hash = turn
        .shared
        .topics
        .as_ref()
        .map_or(0, |known| hash_of(&draft.group.topics(), known));
    draft.change(GroupChange::Epoch(Some(Epoch { epoch, topics_hash })));
    draft.change(GroupChange::TargetEpoch(Some(TargetEpoch {
        epoch,
        computed_at: 0,
    })));
    for (member, log_ids) in assignments {
        let current = Current {
            epoch,
            previous_epoch: epoch,
            state: MemberState::Stable,
            assigned: log_ids.iter().map(|log_id| (*log_id, epoch)).collect(),
            ..Current::default()
        };
        draft.change(GroupChange::Target(member.clone(), Some(log_ids)));
        draft.change(GroupChange::Current(member, Some(current)));
    }
    Ok(draft)
}

impl Shared {
    /// Partitions by the ids of their topics. Leaves out topics that do not exist.
    pub(super) fn log_ids(&self, topics: &SortedMap<TopicName, Vec<i32>>) -> Target {
        let mut log_ids = Target::new();
        for (name, partitions) in topics {
            let Some(topic) = self.topics.as_ref().and_then(|topics| topics.get(name)) else {
                continue;
            };
            log_ids.extend(partitions.iter().map(|index| LogId {
                topic_id: topic.id,
                partition: (*index).into(),
            }));
        }
        log_ids
    }

    /// Partitions by the names of their topics. Leaves out topics that do not exist.
    pub(super) fn named<'a>(
        &self,
        log_ids: impl IntoIterator<Item = &'a LogId>,
    ) -> SortedMap<TopicName, Vec<i32>> {
        let mut topics: SortedMap<TopicName, Vec<i32>> = SortedMap::new();
        for log_id in log_ids {
            let named = self
                .topics
                .iter()
                .flatten()
                .find(|(_, topic)| topic.id == log_id.topic_id);
            if let Some((name, _)) = named {
                topics
                    .entry(name.clone())
                    .or_default()
                    .push(log_id.partition.0);
            }
        }
        topics
    }
}

impl Shard {
    /// Converts a consumer group back into a classic group, which then rebalances. All members
    /// except those in `leaving` must use the classic protocol.
    pub(super) fn downgrade(
        &mut self,
        turn: &mut ShardTurn<'_>,
        draft: Draft,
        leaving: &[String],
        reason: Coded,
    ) {
        let Draft {
            name,
            group,
            mut records,
        } = draft;
        records.extend(deletion(&name, &group));

        let staying = || {
            group
                .members()
                .iter()
                .filter(|(id, _)| !leaving.contains(id))
        };
        let protocols = |member: &Subscriber| member.classic.clone().unwrap_or_default().protocols;
        let shared_protocol = staying().next().and_then(|(_, member)| {
            let shared = |name: &String| {
                staying().all(|(_, other)| {
                    protocols(other)
                        .iter()
                        .any(|(supported, _)| supported == name)
                })
            };
            protocols(member)
                .into_iter()
                .map(|(name, _)| name)
                .find(shared)
        });

        let members = staying().map(|(id, member)| {
            let metadata = protocols(member)
                .into_iter()
                .find(|(name, _)| Some(name) == shared_protocol.as_ref());
            MemberValue {
                member_id: id.clone(),
                instance_id: member.instance.clone(),
                client_id: member.client_id.clone(),
                client_host: member.client_host.clone(),
                rebalance_timeout_ms: Some(member.rebalance_timeout_ms),
                session_timeout_ms: member
                    .classic
                    .as_ref()
                    .map_or(0, |classic| classic.session_timeout_ms),
                subscription: metadata.map(|(_, metadata)| metadata).unwrap_or_default(),
                assignment: encode_assignment(&turn.shared.named(&group.target(id))),
            }
        });
        let value = GroupValue {
            protocol_type: CONSUMER.to_owned(),
            generation: Generation(group.epoch().epoch),
            protocol: shared_protocol.clone(),
            leader: None,
            state_timestamp: Some(turn.date().as_timestamp()),
            members: members.collect(),
        };

        let mut classic = ClassicGroup::written(name.clone(), Some(&value));
        for member in classic.members_mut() {
            let supported_protocols = group
                .members()
                .get(&member.id)
                .map(protocols)
                .unwrap_or_default();
            member.protocols = supported_protocols
                .into_iter()
                .map(|(name, metadata)| Protocol { name, metadata })
                .collect();
        }
        records.push(GroupRecord::Group {
            group: name.clone(),
            value: Some(value),
        });

        turn.write(records);
        classic.restored(turn, reason);
        self.groups.insert(name, classic);
    }
}
