//! A group's committed offsets: OffsetCommit 2-10, TxnOffsetCommit 0-6, OffsetFetch 1-10 and
//! OffsetDelete 0 (KIP-496). The lists below say how the versions differ.
//!
//! OffsetCommit is accepted from members of the current generation, and from simple consumers
//! (generation -1, no member id) while the group has no members.
//! - 2-4: the request may have a retention time.
//! - 6: leader epochs (KIP-320). 7: static members (KIP-345).
//! - 9: an unknown group gets GROUP_ID_NOT_FOUND instead of ILLEGAL_GENERATION (KIP-848).
//! - 10: topics have ids in place of names.
//!
//! TxnOffsetCommit is an OffsetCommit that takes effect when its producer's transaction is
//! committed. Before version 3 it does not name a member (KIP-447). From version 6 on topics have
//! ids, and errors are those of OffsetCommit 10 (KIP-1319).
//!
//! OffsetFetch returns committed offsets, or -1 for a partition without one.
//! - 2: a request without topics asks for all partitions. A group's error is reported once, instead
//!   of in each partition.
//! - 7: with `require_stable` the response waits for commits that are not replicated yet, and a
//!   partition with an offset in an open transaction gets UNSTABLE_OFFSET_COMMIT (KIP-447).
//! - 8: several groups (KIP-709).
//! - 9: member id and epoch, only for the groups of KIP-848.
//! - 10: topics have ids.

use crate::runtime::OpenTxn;
use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{LeaderEpoch, LogId, Offset, PartitionIndex, TopicId, TopicName};
use tabmq_effects::{Call, ReplyToken, Turn};
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::offset_commit_request::{
    OffsetCommitRequestPartition, OffsetCommitRequestTopic,
};
use tabmq_protocol::messages::offset_delete_response::{
    OffsetDeleteResponsePartition, OffsetDeleteResponseTopic,
};
use tabmq_protocol::messages::offset_fetch_request::{
    OffsetFetchRequestGroup, OffsetFetchRequestTopics,
};
use tabmq_protocol::messages::offset_fetch_response::{
    OffsetFetchResponseGroup, OffsetFetchResponseTopics,
};
use tabmq_protocol::messages::txn_offset_commit_response::{
    TxnOffsetCommitResponsePartition, TxnOffsetCommitResponseTopic,
};
use tabmq_protocol::messages::{
    OffsetCommitRequest, OffsetCommitResponse, OffsetDeleteRequest, OffsetDeleteResponse,
    OffsetFetchRequest, OffsetFetchResponse, TxnOffsetCommitRequest, TxnOffsetCommitResponse,
};
use tabmq_protocol::{ErrorCode, GroupRequest, Refuse, Response, messages};

use super::classic_group::State;
use super::consumer_group::ConsumerGroup;
use super::errors::{append_error, fits_schema, unservable};
use super::hard_state::GroupOffsets;
use super::responses::{
    accepted, commit_error, commit_result, commit_topic, fetch_error, fetch_partition, wire,
};
use super::schema::{GroupRecord, OffsetValue, tombstone};
use super::shard::Shard;
use super::{GroupCoordinator, PartialResponse, ShardTurn, Shared};

/// The first version of OffsetCommit and OffsetFetch with topic ids.
pub(super) const BY_ID: i16 = 10;
/// The first version of TxnOffsetCommit with topic ids.
const TXN_BY_ID: i16 = 6;
/// Earlier versions of TxnOffsetCommit have the errors of this version of OffsetCommit.
const LIKE_COMMIT_VERSION: i16 = 8;

impl Shard {
    /// Handles OffsetCommit, or TxnOffsetCommit if `txn` is given. The response waits until the
    /// offsets' records are committed.
    pub(super) fn commit_offsets(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        version: i16,
        mut request: OffsetCommitRequest,
        txn: Option<OpenTxn>,
    ) {
        if version >= BY_ID {
            for topic in &mut request.topics {
                topic.name = turn
                    .shared
                    .name_of(TopicId(topic.topic_id))
                    .unwrap_or_default();
            }
        }

        let name = request.group_id.to_string();
        let respond = move |response: OffsetCommitResponse| match txn {
            None => Response::from(response),
            Some(_) => in_transaction(response).into(),
        };

        if let Err(error) = self.may_commit(turn, version, &request, txn.is_some()) {
            let mut response = commit_error(accepted(request.topics), error);
            // As in Kafka, unknown partitions are refused before the group is checked.
            for topic in &mut response.topics {
                let name = TopicName::from(topic.name.as_str());
                for partition in &mut topic.partitions {
                    if let Some(unknown) =
                        turn.shared
                            .unknown(version, &name, partition.partition_index)
                    {
                        partition.error_code = unknown.code();
                    }
                }
            }
            return turn.reply(token, respond(response));
        }

        let expire_timestamp = Some(request.retention_time_ms)
            .filter(|retention| version <= 4 && *retention != -1)
            .map(|retention| turn.date().as_timestamp().saturating_add(retention));
        let mut records = Vec::new();
        let mut topics = Vec::new();
        for topic in request.topics {
            let mut results = Vec::new();
            let topic_name = TopicName::from(topic.name.as_str());
            for partition in topic.partitions {
                let index = partition.partition_index;
                let metadata = partition.committed_metadata.as_deref().unwrap_or_default();
                let unknown = turn.shared.unknown(version, &topic_name, index);
                let error = unknown.or_else(|| turn.shared.refused(metadata));
                results.push(commit_result(index, error));
                if error.is_some() {
                    continue;
                }

                let epoch = partition.committed_leader_epoch;
                records.push(GroupRecord::Offset {
                    group: name.clone(),
                    topic: topic_name.clone(),
                    partition: PartitionIndex(index),
                    value: Some(OffsetValue {
                        offset: Offset(partition.committed_offset),
                        leader_epoch: (epoch >= 0).then_some(LeaderEpoch(epoch)),
                        metadata: metadata.to_owned(),
                        commit_timestamp: turn.date().as_timestamp(),
                        expire_timestamp,
                        topic_id: turn
                            .shared
                            .topics
                            .as_ref()
                            .and_then(|all| Some(all.get(&topic_name)?.id)),
                    }),
                });
            }
            topics.push(commit_topic(topic.name, topic.topic_id, results));
        }

        let response = OffsetCommitResponse::default().with_topics(topics);
        if records.is_empty() {
            return turn.reply(token, respond(response));
        }

        match txn {
            Some(txn) => turn.write_in_transaction(txn, records),
            None => {
                self.add_simple_group(turn, &name);
                turn.write(records);
            }
        }
        turn.then(move |_, turn, written| {
            let response = match written {
                Ok(()) => response,
                Err(error) => commit_error(response, append_error(error)),
            };
            turn.reply(token, respond(response));
        });
    }

    /// Deletes a group's offsets. If the group has members, only offsets of topics to which none of
    /// them subscribes.
    pub(super) fn delete_offsets(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        request: OffsetDeleteRequest,
    ) {
        let name = request.group_id.to_string();
        let refuse =
            |error: ErrorCode| OffsetDeleteResponse::default().with_error_code(error.code());
        let subscribed = match (self.groups.get(&name), self.hard.consumer_group(&name)) {
            (None, None) => return turn.reply(token, refuse(ErrorCode::GroupIdNotFound)),
            (Some(group), _) if group.state() == State::Empty => Default::default(),
            (Some(group), _) => match group.subscribed_topics() {
                Some(topics) => topics,
                None => return turn.reply(token, refuse(ErrorCode::NonEmptyGroup)),
            },
            (None, Some(group)) => group.topics().iter().map(ToString::to_string).collect(),
        };

        let mut records = Vec::new();
        let mut topics = Vec::new();
        for topic in request.topics {
            let topic_name = TopicName::from(topic.name.as_str());
            let committed = self
                .hard
                .offsets_of(&name)
                .and_then(|topics| topics.get(&topic_name));
            let mut results = Vec::new();
            for partition in &topic.partitions {
                let index = PartitionIndex(partition.partition_index);
                let result = OffsetDeleteResponsePartition::default().with_partition_index(index.0);
                results.push(match subscribed.contains(topic_name.as_str()) {
                    _ if !turn.shared.knows(&topic_name, index.0) => {
                        result.with_error_code(ErrorCode::UnknownTopicOrPartition.code())
                    }
                    true => result.with_error_code(ErrorCode::GroupSubscribedToTopic.code()),
                    false => result,
                });

                let exists = committed.is_some_and(|committed| committed.contains_key(&index))
                    || self.hard.is_pending(&name, &topic_name, index);
                if exists && !subscribed.contains(topic_name.as_str()) {
                    records.push(tombstone(&name, &topic_name, index));
                }
            }
            topics.push(
                OffsetDeleteResponseTopic::default()
                    .with_name(topic.name)
                    .with_partitions(results),
            );
        }

        let response = OffsetDeleteResponse::default().with_topics(topics);
        if !records.is_empty() {
            turn.write(records);
        }
        turn.then(move |_, turn, written| {
            let response = match written {
                Ok(()) => response,
                Err(error) => refuse(append_error(error)),
            };
            turn.reply(token, response);
        });
    }

    /// Checks that the sender may commit. A member's commit restarts its session.
    fn may_commit(
        &self,
        turn: &mut ShardTurn<'_>,
        version: i16,
        request: &OffsetCommitRequest,
        in_transaction: bool,
    ) -> Result<(), ErrorCode> {
        let generation = request.generation_id_or_member_epoch;
        if self.hard.share_group(&request.group_id).is_some() {
            return Err(ErrorCode::GroupIdNotFound);
        }

        let Some(group) = self.groups.get(request.group_id.as_str()) else {
            if let Some(group) = self.hard.consumer_group(&request.group_id) {
                return member_may_commit(turn.shared, group, version, request, in_transaction);
            }
            return match (generation, version) {
                (..0, _) => Ok(()),
                (_, 9..) if self.deleted.contains(&request.group_id) => {
                    Err(ErrorCode::UnknownMemberId)
                }
                (_, 9..) => Err(ErrorCode::GroupIdNotFound),
                _ => Err(ErrorCode::IllegalGeneration),
            };
        };

        if generation < 0 && group.state() == State::Empty {
            return Ok(());
        }
        let id = request.member_id.as_str();
        if generation < 0 && id.is_empty() && request.group_instance_id.is_none() {
            // A simple consumer may not commit while the group has members. A transaction may,
            // because older producers never name a member.
            return if in_transaction {
                Ok(())
            } else {
                Err(ErrorCode::UnknownMemberId)
            };
        }

        group.validate_member(id, request.group_instance_id.as_deref())?;
        if generation != group.generation.0 {
            return Err(ErrorCode::IllegalGeneration);
        }

        match group.state() {
            State::CompletingRebalance if !in_transaction => Err(ErrorCode::RebalanceInProgress),
            State::CompletingRebalance | State::Stable | State::PreparingRebalance => {
                group.restart_session(turn, id);
                Ok(())
            }
            State::Empty => Ok(()),
        }
    }

    /// Checks that the sender may fetch offsets. If it names a member, it must have that member's
    /// epoch.
    fn may_fetch(&self, request: &OffsetFetchRequestGroup) -> Result<(), ErrorCode> {
        if self.hard.share_group(&request.group_id).is_some() {
            return Err(ErrorCode::GroupIdNotFound);
        }
        let Some(group) = self.hard.consumer_group(&request.group_id) else {
            return Ok(());
        };

        let id = match &request.member_id {
            None if request.member_epoch < 0 => return Ok(()),
            id => id.as_deref().unwrap_or_default(),
        };

        let member = group.members().get(id).ok_or(ErrorCode::UnknownMemberId)?;
        match member.classic {
            _ if request.member_epoch == group.current(id).epoch => Ok(()),
            Some(_) => Err(ErrorCode::IllegalGeneration),
            None => Err(ErrorCode::StaleMemberEpoch),
        }
    }

    /// One group's part of an OffsetFetch response.
    fn fetch(
        &self,
        shared: &Shared,
        version: i16,
        request: &OffsetFetchRequestGroup,
        stable: bool,
    ) -> OffsetFetchResponseGroup {
        if let Err(error) = self.may_fetch(request) {
            return fetch_error(version, request, error);
        }

        let offsets = self.hard.offsets_of(&request.group_id);
        let mut topics: Vec<OffsetFetchResponseTopics> = match &request.topics {
            Some(topics) => topics
                .iter()
                .map(|topic| fetch_topic(shared, version, offsets, topic))
                .collect(),
            None => offsets
                .into_iter()
                .flatten()
                .filter_map(|topic| all_of_topic(shared, topic))
                .collect(),
        };

        if stable && self.hard.has_pending(&request.group_id) {
            for topic in &mut topics {
                let name = TopicName::from(topic.name.as_str());
                for partition in &mut topic.partitions {
                    let index = partition.partition_index;
                    if self
                        .hard
                        .is_pending(&request.group_id, &name, PartitionIndex(index))
                    {
                        let unstable = ErrorCode::UnstableOffsetCommit.code();
                        *partition = fetch_partition(index, None).with_error_code(unstable);
                    }
                }
            }
        }

        OffsetFetchResponseGroup::default()
            .with_group_id(request.group_id.clone())
            .with_topics(topics)
    }
}

/// Checks that the sender may commit offsets of a consumer group. A member may use an older epoch
/// too, if it has owned the partitions ever since that epoch (KIP-1251).
fn member_may_commit(
    shared: &Shared,
    group: &ConsumerGroup,
    version: i16,
    request: &OffsetCommitRequest,
    in_transaction: bool,
) -> Result<(), ErrorCode> {
    let id = request.member_id.as_str();
    let epoch = request.generation_id_or_member_epoch;
    let is_anonymous = epoch < 0 && id.is_empty() && request.group_instance_id.is_none();
    if (epoch < 0 && group.members().is_empty()) || (in_transaction && is_anonymous) {
        return Ok(());
    }

    let member = group.members().get(id).ok_or(ErrorCode::UnknownMemberId)?;
    if !in_transaction && member.classic.is_none() && version < 9 {
        return Err(ErrorCode::UnsupportedVersion);
    }

    let current = group.current(id);
    let owned_since = |topic: &OffsetCommitRequestTopic, partition: i32| {
        let topic_id = shared
            .topics
            .as_ref()?
            .get(&TopicName::from(topic.name.as_str()))?
            .id;
        let log = LogId {
            topic_id,
            partition: PartitionIndex(partition),
        };
        current
            .assigned
            .get(&log)
            .or_else(|| current.revoking.get(&log))
            .copied()
    };

    let is_current = epoch == current.epoch
        || (epoch < current.epoch
            && request.topics.iter().all(|topic| {
                let mut partitions = topic.partitions.iter();
                partitions.all(|partition| {
                    owned_since(topic, partition.partition_index)
                        .is_some_and(|since| epoch >= since)
                })
            }));

    match member.classic {
        _ if is_current => Ok(()),
        None if !in_transaction || version >= BY_ID => Err(ErrorCode::StaleMemberEpoch),
        _ => Err(ErrorCode::IllegalGeneration),
    }
}

impl Shared {
    /// True if the partition exists, or if the topics are not known yet.
    fn knows(&self, topic: &TopicName, partition: i32) -> bool {
        self.topics.as_ref().is_none_or(|topics| {
            let count = topics.get(topic).map_or(0, |topic| topic.partitions);
            usize::try_from(partition).is_ok_and(|partition| partition < count)
        })
    }

    /// The error if the partition does not exist. `topic` is empty if the request has an id that no
    /// topic has.
    fn unknown(&self, version: i16, topic: &TopicName, partition: i32) -> Option<ErrorCode> {
        match version >= BY_ID && topic.as_str().is_empty() {
            true => Some(ErrorCode::UnknownTopicId),
            false => (!self.knows(topic, partition)).then_some(ErrorCode::UnknownTopicOrPartition),
        }
    }

    /// False for an offset of a deleted topic. Such an offset remains if the group had no
    /// coordinator when the topic was deleted, if writing its tombstone failed, or if it was in an
    /// open transaction.
    pub(super) fn applies(&self, offset: &OffsetValue) -> bool {
        offset
            .topic_id
            .is_none_or(|id| self.topic_names.contains_key(&id))
    }

    /// The name of a topic; `None` if it does not exist.
    pub(super) fn name_of(&self, id: TopicId) -> Option<messages::TopicName> {
        self.topic_names
            .get(&id)
            .map(|name| wire(name.as_str()).into())
    }

    /// Adds the topic ids to an OffsetFetch response, which lacks them if the request was for all
    /// topics. Deleted topics have no id, and are left out.
    pub(super) fn add_topic_ids(&self, group: &mut OffsetFetchResponseGroup) {
        group.topics.retain_mut(|topic| {
            if topic.topic_id.is_nil() && !topic.name.is_empty() {
                let known = self
                    .topics
                    .as_ref()
                    .and_then(|all| all.get(&TopicName::from(topic.name.as_str())));
                topic.topic_id = known.map(|known| known.id.0).unwrap_or_default();
                return known.is_some();
            }
            true
        });
    }

    /// The error if this metadata can't be committed with an offset.
    fn refused(&self, metadata: &str) -> Option<ErrorCode> {
        // As in Kafka: the config is in bytes, but UTF-16 code units are counted.
        let length = metadata.encode_utf16().count();
        let fits = length <= self.settings.offset_metadata_max && fits_schema(metadata);
        (!fits).then_some(ErrorCode::OffsetMetadataTooLarge)
    }
}

/// The response to TxnOffsetCommit, which has the same fields as that to OffsetCommit.
fn in_transaction(response: OffsetCommitResponse) -> TxnOffsetCommitResponse {
    let topics = response.topics.into_iter().map(|topic| {
        let partitions = topic.partitions.into_iter().map(|partition| {
            TxnOffsetCommitResponsePartition::default()
                .with_partition_index(partition.partition_index)
                .with_error_code(partition.error_code)
        });
        TxnOffsetCommitResponseTopic::default()
            .with_name(topic.name)
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    TxnOffsetCommitResponse::default().with_topics(topics.collect())
}

/// The request as an OffsetCommit.
fn as_commit(request: &TxnOffsetCommitRequest) -> OffsetCommitRequest {
    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            OffsetCommitRequestPartition::default()
                .with_partition_index(partition.partition_index)
                .with_committed_offset(partition.committed_offset)
                .with_committed_leader_epoch(partition.committed_leader_epoch)
                .with_committed_metadata(partition.committed_metadata.clone())
        });
        OffsetCommitRequestTopic::default()
            .with_name(topic.name.clone())
            .with_topic_id(topic.topic_id)
            .with_partitions(partitions.collect())
    });
    OffsetCommitRequest::default()
        .with_group_id(request.group_id.clone())
        .with_generation_id_or_member_epoch(request.generation_id_or_member_epoch)
        .with_member_id(request.member_id.clone())
        .with_group_instance_id(request.group_instance_id.clone())
        .with_topics(topics.collect())
}

impl GroupCoordinator {
    /// Serves TxnOffsetCommit as an OffsetCommit that belongs to the producer's transaction `txn`.
    pub fn commit_in_transaction(
        &mut self,
        mut call: Call<'_>,
        txn: OpenTxn,
        request: TxnOffsetCommitRequest,
    ) {
        let token = call.token;
        let version = call.version;
        let commit = GroupRequest::from(as_commit(&request));
        let commit_version = if version >= TXN_BY_ID {
            BY_ID
        } else {
            LIKE_COMMIT_VERSION
        };

        let refused = unservable(&commit, commit_version, &self.shared.settings);
        let partition = refused.map_or_else(|| self.partition_of(&request.group_id), Err);
        match (partition, commit) {
            (Ok(partition), GroupRequest::OffsetCommit(commit)) => {
                self.on_shard(&mut call.turn, partition, |shard, turn| {
                    shard.commit_offsets(turn, token, commit_version, commit, Some(txn));
                });
            }
            (partition, _) => {
                let error = partition.err().unwrap_or(ErrorCode::UnknownServerError);
                call.reply(request.refuse(version, error, ""));
            }
        }
    }

    /// Serves OffsetFetch. Its groups may be in different partitions, so the response is collected
    /// in parts.
    pub(super) fn fetch_offsets(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        version: i16,
        request: OffsetFetchRequest,
    ) {
        let require_stable = request.require_stable;
        let requests = fetch_groups(version, request);
        if requests.is_empty() {
            return turn.fx.reply(token, OffsetFetchResponse::default());
        }

        let groups = vec![None; requests.len()];
        self.shared
            .partial_responses
            .insert(token, PartialResponse::Fetch { version, groups });
        for (slot, mut request) in requests.into_iter().enumerate() {
            if version >= BY_ID {
                for topic in request.topics.iter_mut().flatten() {
                    topic.name = self
                        .shared
                        .name_of(TopicId(topic.topic_id))
                        .unwrap_or_default();
                }
            }

            let partition = match self.partition_of(&request.group_id) {
                Ok(partition) => partition,
                Err(error) => {
                    let part = fetch_error(version, &request, error);
                    self.shared.add_fetch_part(turn.fx, token, slot, part);
                    continue;
                }
            };

            if require_stable {
                self.read_stable(turn, partition, move |shard, turn, written| {
                    let part = match written {
                        Ok(()) => shard.fetch(turn.shared, version, &request, true),
                        Err(_) => fetch_error(version, &request, ErrorCode::NotCoordinator),
                    };
                    turn.shared.add_fetch_part(turn.fx, token, slot, part);
                });
            } else if let Some(part) = self.read(partition, |shard, shared| {
                shard.fetch(shared, version, &request, false)
            }) {
                self.shared.add_fetch_part(turn.fx, token, slot, part);
            }
        }
    }
}

/// The groups in a request of any version, in the form of version 8.
fn fetch_groups(version: i16, request: OffsetFetchRequest) -> Vec<OffsetFetchRequestGroup> {
    if version >= 8 {
        return request.groups;
    }
    let topics = request.topics.map(|topics| {
        let topics = topics.into_iter().map(|topic| {
            OffsetFetchRequestTopics::default()
                .with_name(topic.name)
                .with_partition_indexes(topic.partition_indexes)
        });
        topics.collect()
    });
    vec![
        OffsetFetchRequestGroup::default()
            .with_group_id(request.group_id)
            .with_topics(topics),
    ]
}

fn fetch_topic(
    shared: &Shared,
    version: i16,
    offsets: Option<&GroupOffsets>,
    topic: &OffsetFetchRequestTopics,
) -> OffsetFetchResponseTopics {
    let known = offsets.and_then(|offsets| offsets.get(&TopicName::from(topic.name.as_str())));
    let unknown = (version >= BY_ID && topic.name.is_empty()).then_some(ErrorCode::UnknownTopicId);
    let partitions = topic.partition_indexes.iter().map(|index| {
        let value = known.and_then(|partitions| partitions.get(&PartitionIndex(*index)));
        fetch_partition(*index, value.filter(|value| shared.applies(value)))
            .with_error_code(code_of(unknown))
    });
    OffsetFetchResponseTopics::default()
        .with_name(topic.name.clone())
        .with_topic_id(topic.topic_id)
        .with_partitions(partitions.collect())
}

fn all_of_topic(
    shared: &Shared,
    (topic, partitions): (&TopicName, &SortedMap<PartitionIndex, OffsetValue>),
) -> Option<OffsetFetchResponseTopics> {
    let partitions = partitions.iter().filter(|(_, value)| shared.applies(value));
    let topic = OffsetFetchResponseTopics::default()
        .with_name(wire(topic.as_str()).into())
        .with_partitions(
            partitions
                .map(|(index, value)| fetch_partition(index.0, Some(value)))
                .collect(),
        );
    (!topic.partitions.is_empty()).then_some(topic)
}
