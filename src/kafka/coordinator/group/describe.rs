//! DescribeGroups 0-6, ConsumerGroupDescribe 0-1, ListGroups 0-5, DeleteGroups 0-2.
//!
//! - DescribeGroups 3: authorized operations (KIP-430). 4: instance ids. 6: GROUP_ID_NOT_FOUND for
//!   a group that does not exist (KIP-1043); earlier versions describe it as Dead.
//! - ListGroups 4: by state (KIP-518). 5: by type (KIP-848).
//! - DeleteGroups: deletes groups without members, and their offsets (KIP-229).

use tabmq_base::coded;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::types::{LogId, PartitionIndex};
use tabmq_effects::{ReplyToken, Turn};
use tabmq_protocol::acl::ResourceType;
use tabmq_protocol::messages::consumer_group_describe_response::{
    self, Assignment, Member, TopicPartitions,
};
use tabmq_protocol::messages::describe_groups_response::{DescribedGroup, DescribedGroupMember};
use tabmq_protocol::messages::list_groups_response::ListedGroup;
use tabmq_protocol::messages::{
    ConsumerGroupDescribeRequest, ConsumerGroupDescribeResponse, DeleteGroupsRequest,
    DeleteGroupsResponse, DescribeGroupsRequest, DescribeGroupsResponse, GroupId,
    ListGroupsRequest, ListGroupsResponse,
};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::assignors::ASSIGNORS;
use super::classic_group::{ClassicGroup, State};
use super::consumer_group::{ConsumerGroup, by_topic};
use super::errors::append_error;
use super::hard_state::StoredGroup;
use super::responses::{deleted, described_error, wire};
use super::schema::{GroupRecord, deletion, tombstone};
use super::shard::Shard;
use super::{GroupCoordinator, PartialResponse, ShardTurn, Shared};

impl GroupCoordinator {
    pub(super) fn describe_groups(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        version: i16,
        request: DescribeGroupsRequest,
    ) {
        let groups = request.groups.iter().map(|name| {
            let partition = self.partition_of(name);
            let described = partition.and_then(|partition| {
                let described = self.read(partition, |shard, _| {
                    describe(version, name, shard.written(name))
                });
                described.ok_or(ErrorCode::NotCoordinator)
            });
            let operations = match request.include_authorized_operations && version >= 3 {
                true => ResourceType::Group.operations(&|_| true),
                false => i32::MIN,
            };
            match described {
                Ok(described) if described.error_code != 0 => described,
                Ok(described) => described.with_authorized_operations(operations),
                Err(error) => described_error(name, error),
            }
        });
        let response = DescribeGroupsResponse::default().with_groups(groups.collect());
        turn.fx.reply(token, response);
    }

    pub(super) fn list_groups(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        request: ListGroupsRequest,
    ) {
        let partitions = self.led();
        if partitions
            .iter()
            .any(|partition| !self.is_active(*partition))
        {
            let error = ErrorCode::CoordinatorLoadInProgress.code();
            return turn
                .fx
                .reply(token, ListGroupsResponse::default().with_error_code(error));
        }

        let [states, types] = [request.states_filter, request.types_filter].map(|filter| {
            filter
                .iter()
                .map(|one| one.to_ascii_lowercase())
                .collect::<SortedSet<String>>()
        });
        let passes = |filter: &SortedSet<String>, value: &str| {
            filter.is_empty() || filter.contains(&value.to_ascii_lowercase())
        };

        let mut groups = Vec::new();
        for partition in partitions {
            self.read(partition, |shard, _| {
                for (name, written) in shard.hard.groups() {
                    let (kind, state, protocol_type) = match (written, shard.groups.get(name)) {
                        // The protocol type of a consumer or share group is the name of its kind.
                        (StoredGroup::Consumer(group), _) => {
                            (group.kind().name(), group.state(), group.kind().name())
                        }
                        (_, Some(group)) => (
                            "classic",
                            group.state().name(),
                            group.protocol_type().unwrap_or_default(),
                        ),
                        (_, None) => continue,
                    };
                    if passes(&states, state) && passes(&types, kind) {
                        let listed = ListedGroup::default()
                            .with_group_id(wire(name).into())
                            .with_protocol_type(wire(protocol_type))
                            .with_group_state(wire(state))
                            .with_group_type(wire(kind));
                        groups.push(listed);
                    }
                }
            });
        }
        turn.fx
            .reply(token, ListGroupsResponse::default().with_groups(groups));
    }

    pub(super) fn delete_groups(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        request: DeleteGroupsRequest,
    ) {
        let mut results = Vec::new();
        let mut by_partition: SortedMap<PartitionIndex, Vec<usize>> = SortedMap::new();
        for (slot, name) in request.groups_names.iter().enumerate() {
            let deletable = self.partition_of(name).and_then(|partition| {
                let shard = self.shard(partition).ok_or(ErrorCode::NotCoordinator)?;
                let is_empty = match (
                    shard.groups.get(name.as_str()),
                    shard.hard.modern_group(name),
                ) {
                    (Some(group), _) => group.state() == State::Empty,
                    (None, Some(group)) => group.members().is_empty(),
                    (None, None) => return Err(ErrorCode::GroupIdNotFound),
                };
                if is_empty {
                    Ok(partition)
                } else {
                    Err(ErrorCode::NonEmptyGroup)
                }
            });
            results.push(deleted(name, deletable.err()));
            if let Ok(partition) = deletable {
                by_partition.entry(partition).or_default().push(slot);
            }
        }

        if by_partition.is_empty() {
            return turn
                .fx
                .reply(token, DeleteGroupsResponse::default().with_results(results));
        }

        self.shared.partial_responses.insert(
            token,
            PartialResponse::Delete {
                results,
                waiting: by_partition.len(),
            },
        );
        for (partition, slots) in by_partition {
            let names: Vec<&GroupId> = slots
                .iter()
                .filter_map(|slot| request.groups_names.get(*slot))
                .collect();
            self.on_shard(turn, partition, |shard, turn| {
                shard.delete(turn, token, &names, slots.clone())
            });
        }
    }
}

impl GroupCoordinator {
    pub(super) fn describe_consumer_groups(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        request: ConsumerGroupDescribeRequest,
    ) {
        let operations = if request.include_authorized_operations {
            ResourceType::Group.operations(&|_| true)
        } else {
            i32::MIN
        };
        let groups = request.group_ids.iter().map(|name| {
            let empty = || {
                consumer_group_describe_response::DescribedGroup::default()
                    .with_group_id(name.clone())
            };
            let error = |error: ErrorCode, message: String| {
                empty()
                    .with_error_code(error.code())
                    .with_error_message(Some(wire(&message)))
            };
            let partition = match self.partition_of(name) {
                _ if name.is_empty() => {
                    return empty().with_error_code(ErrorCode::InvalidGroupId.code());
                }
                Ok(partition) => partition,
                Err(code) => return empty().with_error_code(code.code()),
            };

            let committed = self.read(partition, |shard, _| {
                (
                    shard.hard.consumer_group(name).cloned(),
                    shard.hard.group(name).is_some(),
                )
            });
            match committed {
                Some((Some(group), _)) => self
                    .shared
                    .described(empty(), &group)
                    .with_authorized_operations(operations),
                Some((None, true)) => error(
                    ErrorCode::GroupIdNotFound,
                    format!("Group {} is not a consumer group.", name.as_str()),
                ),
                _ => error(
                    ErrorCode::GroupIdNotFound,
                    format!("Group {} not found.", name.as_str()),
                ),
            }
        });
        let response = ConsumerGroupDescribeResponse::default().with_groups(groups.collect());
        turn.fx.reply(token, response);
    }
}

impl Shared {
    fn described(
        &self,
        described: consumer_group_describe_response::DescribedGroup,
        group: &ConsumerGroup,
    ) -> consumer_group_describe_response::DescribedGroup {
        // An assignment is described without the topics that have been deleted.
        let assignment = |log_ids: Vec<LogId>| {
            let topics = by_topic(&log_ids)
                .into_iter()
                .filter_map(|(id, partitions)| {
                    let topic = TopicPartitions::default()
                        .with_topic_id(id.0)
                        .with_topic_name(self.name_of(id)?);
                    Some(topic.with_partitions(partitions))
                });
            Assignment::default().with_topic_partitions(topics.collect())
        };

        let members = group.members().iter().map(|(id, member)| {
            let current = group.current(id);
            Member::default()
                .with_member_id(wire(id))
                .with_instance_id(member.instance.as_deref().map(wire))
                .with_rack_id(member.rack.as_deref().map(wire))
                .with_member_epoch(current.epoch)
                .with_client_id(wire(&member.client_id))
                .with_client_host(wire(&member.client_host))
                .with_subscribed_topic_names(
                    member
                        .topics
                        .iter()
                        .map(|topic| wire(topic.as_str()).into())
                        .collect(),
                )
                .with_subscribed_topic_regex(member.pattern.as_deref().map(wire))
                .with_assignment(assignment(current.assigned.keys().copied().collect()))
                .with_target_assignment(assignment(group.target(id).iter().copied().collect()))
                .with_member_type(i8::from(member.classic.is_none()))
        });
        described
            .with_group_state(wire(group.state()))
            .with_group_epoch(group.epoch().epoch)
            .with_assignment_epoch(group.target_epoch().epoch)
            .with_assignor_name(wire(group.assignor().unwrap_or(ASSIGNORS[0])))
            .with_members(members.collect())
    }
}

impl Shard {
    /// A classic group that has records in the log.
    fn written(&self, name: &str) -> Option<&ClassicGroup> {
        self.hard.group(name).and_then(|_| self.groups.get(name))
    }

    /// Deletes empty groups: writes tombstones for their offsets, then for the groups.
    fn delete(
        &mut self,
        turn: &mut ShardTurn<'_>,
        token: ReplyToken,
        names: &[&GroupId],
        slots: Vec<usize>,
    ) {
        let mut records = Vec::new();
        for name in names {
            let classic = self.groups.remove(name.as_str());
            let consumer = self.hard.modern_group(name);
            for (topic, partitions) in self.hard.offsets_of(name).into_iter().flatten() {
                records.extend(
                    partitions
                        .keys()
                        .map(|partition| tombstone(name, topic, *partition)),
                );
            }
            for (topic, partition) in self.hard.pending_of(name) {
                records.push(tombstone(name, topic, partition));
            }

            if let Some(mut group) = classic {
                group.dissolve(turn, ErrorCode::GroupIdNotFound);
                records.push(GroupRecord::Group {
                    group: name.to_string(),
                    value: None,
                });
                group.announce(turn, "Dead", coded!("deleted", "deleted"));
            } else if let Some(group) = consumer {
                records.extend(deletion(name, group));
                group.announce_as(turn, name, "Dead", coded!("deleted", "deleted"));
            }
        }

        turn.write(records);
        turn.then(move |_, turn, written| {
            turn.shared.add_delete_part(
                turn.fx,
                token,
                &slots,
                written.map_err(append_error).err(),
            );
        });
    }
}

fn describe(version: i16, name: &GroupId, group: Option<&ClassicGroup>) -> DescribedGroup {
    let Some(group) = group else {
        let described = DescribedGroup::default()
            .with_group_id(name.clone())
            .with_group_state(StrBytes::from_static_str("Dead"));
        return match version {
            6.. => described
                .with_error_code(ErrorCode::GroupIdNotFound.code())
                .with_error_message(Some(wire(&format!("Group {} not found.", name.as_str())))),
            _ => described,
        };
    };

    let protocol = group
        .protocol
        .as_deref()
        .filter(|_| group.state() == State::Stable);
    let members = group.members().map(|member| {
        DescribedGroupMember::default()
            .with_member_id(wire(&member.id))
            .with_group_instance_id(member.instance.as_deref().map(wire))
            .with_client_id(wire(&member.client_id))
            .with_client_host(wire(&member.client_host))
            .with_member_metadata(member.metadata(protocol).unwrap_or_default())
            .with_member_assignment(member.assignment.clone())
    });
    DescribedGroup::default()
        .with_group_id(name.clone())
        .with_group_state(wire(group.state().name()))
        .with_protocol_type(wire(group.protocol_type().unwrap_or_default()))
        .with_protocol_data(wire(protocol.unwrap_or_default()))
        .with_members(members.collect())
}
