//! Turns the responses to an admin's call into its result.

use std::collections::VecDeque;

use tabmq_base::coded;
use tabmq_base::sorted::{SortedMap, sort_short};
use tabmq_base::types::{BrokerId, TopicName};
use tabmq_protocol::consumer_protocol::{
    decode_assignment, decode_subscription, encode_assignment, encode_subscription,
};
use tabmq_protocol::error::wire_name;
use tabmq_protocol::{ApiKey, ErrorCode, Response, messages};

use super::super::net::Net;
use super::super::{ClientError, FailureKind, NetError};
use super::acls;
use super::calls::{
    AdminCall, AdminReply, BrokerDescription, CommittedPartition, CommittedTopic,
    ConfigDescription, ConfigSynonym, ConfigValue, Election, GroupDescription, ListedTransaction,
    MemberDescription, PartitionDescription, PartitionOffset, PartitionProducer,
    PartitionProducers, QuorumDescription, QuorumReplica, Reassignment, TopicDescription,
    TopicElections, TopicReassignments, TransactionDescription,
};
use super::errors::{check, check_all, check_configs, check_newer_group};

/// Combines the responses to a call into its result, or fails with their first error.
pub(super) fn conclude(
    call: &AdminCall,
    responses: &[Response],
    net: &Net,
    coordinator: Option<BrokerId>,
) -> Result<AdminReply, ClientError> {
    let mut queue: VecDeque<&Response> = responses.iter().collect();
    let mut offsets = Vec::new();
    let mut groups = Vec::new();
    let mut transactions = Vec::new();
    let mut producers = Vec::new();

    while let Some(response) = queue.pop_front() {
        match response {
            Response::CreateTopics(body) => {
                check_all(body.topics.iter().map(|topic| {
                    let name = Some(topic.name.as_str());
                    check(topic.error_code, topic.error_message.as_ref(), name)
                }))?;
            }
            Response::DeleteTopics(body) => {
                check_all(body.responses.iter().map(|topic| {
                    let name = topic.name.as_ref().map(|name| name.as_str());
                    check(topic.error_code, topic.error_message.as_ref(), name)
                }))?;
            }
            Response::CreatePartitions(body) => {
                check_all(body.results.iter().map(|topic| {
                    let name = Some(topic.name.as_str());
                    check(topic.error_code, topic.error_message.as_ref(), name)
                }))?;
            }
            Response::IncrementalAlterConfigs(body) => {
                for one in &body.responses {
                    check_configs(
                        one.error_code,
                        one.error_message.as_ref(),
                        one.resource_type,
                        &one.resource_name,
                    )?;
                }
            }
            Response::AlterConfigs(body) => {
                for one in &body.responses {
                    check_configs(
                        one.error_code,
                        one.error_message.as_ref(),
                        one.resource_type,
                        &one.resource_name,
                    )?;
                }
            }
            Response::AlterPartitionReassignments(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?;
                for topic in &body.responses {
                    for partition in &topic.partitions {
                        let index = Some(partition.partition_index);
                        check(partition.error_code, partition.error_message.as_ref(), None)
                            .map_err(|error| error.at(topic.name.as_str(), index))?;
                    }
                }
            }
            Response::ListPartitionReassignments(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?;
                return Ok(AdminReply::Reassignments(
                    body.topics.iter().map(reassignments_of).collect(),
                ));
            }
            Response::ElectLeaders(body) => {
                check(body.error_code, None, None)?;
                // With ZooKeeper, a broker that is not the controller says so for each partition.
                let mut results = body
                    .replica_election_results
                    .iter()
                    .flat_map(|topic| &topic.partition_result);
                if results.any(|result| result.error_code == ErrorCode::NotController.code()) {
                    return Err(ClientError::protocol(ErrorCode::NotController, None));
                }
                return Ok(AdminReply::Elections(
                    body.replica_election_results
                        .iter()
                        .map(elections_of)
                        .collect(),
                ));
            }
            Response::UnregisterBroker(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?
            }
            Response::Metadata(body) if matches!(call, AdminCall::DescribeCluster) => {
                let brokers = body.brokers.iter().map(|broker| BrokerDescription {
                    node_id: broker.node_id.0,
                    host: broker.host.to_string(),
                    port: broker.port,
                });
                return Ok(AdminReply::Cluster {
                    brokers: brokers.collect(),
                    controller: non_negative(body.controller_id.0),
                    cluster_id: body
                        .cluster_id
                        .as_ref()
                        .map(ToString::to_string)
                        .unwrap_or_default(),
                });
            }
            Response::Metadata(body) => return topics_of(body).map(AdminReply::Topics),
            Response::ListOffsets(body) => {
                for topic in &body.topics {
                    for partition in &topic.partitions {
                        check(partition.error_code, None, Some(topic.name.as_str()))?;
                        offsets.push(PartitionOffset {
                            partition: partition.partition_index,
                            offset: partition.offset.to_string(),
                        });
                    }
                }
            }
            Response::DescribeLogDirs(body) => {
                check(body.error_code, None, None)?;
                return Ok(AdminReply::Sizes(sizes_of(body)));
            }
            Response::DeleteRecords(body) => {
                for topic in &body.topics {
                    for partition in &topic.partitions {
                        let index = Some(partition.partition_index);
                        check(partition.error_code, None, None)
                            .map_err(|error| error.at(topic.name.as_str(), index))?;
                    }
                }
            }
            Response::OffsetFetch(body) => {
                check(body.error_code, None, None)?;
                return committed_of(body).map(AdminReply::Committed);
            }
            Response::DescribeShareGroupOffsets(body) => {
                let Some(group) = body.groups.first() else {
                    continue;
                };
                check(group.error_code, group.error_message.as_ref(), None)?;
                let mut topics = Vec::new();
                for topic in &group.topics {
                    let mut partitions = Vec::new();
                    for partition in &topic.partitions {
                        let name = Some(topic.topic_name.as_str());
                        check(partition.error_code, partition.error_message.as_ref(), name)?;
                        partitions.push(CommittedPartition {
                            partition: partition.partition_index,
                            offset: partition.start_offset.to_string(),
                            metadata: None,
                            lag: Some(partition.lag.to_string()),
                        });
                    }
                    topics.push(CommittedTopic {
                        topic: topic.topic_name.to_string(),
                        partitions,
                    });
                }
                return Ok(AdminReply::Committed(topics));
            }
            Response::AlterShareGroupOffsets(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?;
                for topic in &body.responses {
                    for partition in &topic.partitions {
                        let name = Some(topic.topic_name.as_str());
                        check(partition.error_code, partition.error_message.as_ref(), name)?;
                    }
                }
            }
            Response::DeleteShareGroupOffsets(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?;
                for topic in &body.responses {
                    let name = Some(topic.topic_name.as_str());
                    check(topic.error_code, topic.error_message.as_ref(), name)?;
                }
            }
            Response::OffsetCommit(body) => {
                for topic in &body.topics {
                    for partition in &topic.partitions {
                        check(partition.error_code, None, Some(topic.name.as_str()))?;
                    }
                }
            }
            Response::LeaveGroup(body) => {
                check(body.error_code, None, None)?;
                for member in &body.members {
                    // A member that has already left counts as removed.
                    if member.error_code != ErrorCode::UnknownMemberId.code() {
                        check(member.error_code, None, None)?;
                    }
                }
            }
            Response::ShareGroupHeartbeat(body)
                if body.error_code == ErrorCode::UnknownMemberId.code() => {}
            Response::ShareGroupHeartbeat(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?;
            }
            Response::ConsumerGroupHeartbeat(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?
            }
            Response::DescribeCluster(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?;
                let brokers = body.brokers.iter().map(|broker| BrokerDescription {
                    node_id: broker.broker_id.0,
                    host: broker.host.to_string(),
                    port: broker.port,
                });
                return Ok(AdminReply::Cluster {
                    brokers: brokers.collect(),
                    controller: net
                        .controller()
                        .map(|id| id.0)
                        .or(non_negative(body.controller_id.0)),
                    cluster_id: body.cluster_id.to_string(),
                });
            }
            Response::DescribeQuorum(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?;
                return quorum_of(body).map(AdminReply::Quorum);
            }
            Response::AddRaftVoter(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?
            }
            Response::RemoveRaftVoter(body) => {
                check(body.error_code, body.error_message.as_ref(), None)?
            }
            Response::DescribeConfigs(body) => {
                let mut descriptions = Vec::new();
                for result in &body.results {
                    let kind = result.resource_type;
                    let name = &result.resource_name;
                    check_configs(result.error_code, result.error_message.as_ref(), kind, name)?;
                    let entries = result.configs.iter().map(|config| ConfigValue {
                        config_name: config.name.to_string(),
                        config_value: config.value.as_ref().map(|value| value.to_string()),
                        read_only: config.read_only,
                        is_default: config.config_source == 5,
                        is_sensitive: config.is_sensitive,
                        config_source: config.config_source,
                        config_type: config.config_type,
                        config_documentation: config
                            .documentation
                            .as_ref()
                            .map(|text| text.to_string()),
                        config_synonyms: config.synonyms.iter().map(synonym).collect(),
                    });
                    descriptions.push(ConfigDescription {
                        resource_type: result.resource_type,
                        resource_name: result.resource_name.to_string(),
                        config_entries: entries.collect(),
                    });
                }
                match call {
                    AdminCall::DescribeConfigs(_) => return Ok(AdminReply::Configs(descriptions)),
                    // The fallback to AlterConfigs would have lost a config.
                    _ if queue.is_empty() => {
                        return Err(
                            net.failure(&NetError::Unsupported(ApiKey::IncrementalAlterConfigs))
                        );
                    }
                    _ => {}
                }
            }
            Response::ListConfigResources(body) => {
                check(body.error_code, None, None)?;
                let names = body
                    .config_resources
                    .iter()
                    .map(|resource| resource.resource_name.to_string());
                return Ok(AdminReply::Names(names.collect()));
            }
            Response::ListGroups(body) => {
                check(body.error_code, None, None)?;
                groups.extend(body.groups.iter().map(|group| GroupDescription {
                    group_id: group.group_id.to_string(),
                    protocol_type: group.protocol_type.to_string(),
                    state: group.group_state.to_string(),
                    protocol: String::new(),
                    group_type: "",
                    group_epoch: None,
                    assignment_epoch: None,
                    members: Vec::new(),
                }));
            }
            Response::DescribeGroups(body) => {
                for group in &body.groups {
                    if group.error_code != ErrorCode::GroupIdNotFound.code() {
                        check(group.error_code, group.error_message.as_ref(), None)?;
                    }
                    groups.push(classic_group_of(group));
                }
            }
            Response::ConsumerGroupDescribe(body) => {
                body.groups.iter().try_for_each(|one| {
                    check_newer_group(one.error_code, one.error_message.as_ref())
                })?;
                for group in body.groups.iter().filter(|group| group.error_code == 0) {
                    groups.retain(|known| known.group_id != group.group_id.as_str());
                    groups.push(consumer_group_of(group));
                }
            }
            Response::ShareGroupDescribe(body) => {
                body.groups.iter().try_for_each(|one| {
                    check_newer_group(one.error_code, one.error_message.as_ref())
                })?;
                for group in body.groups.iter().filter(|group| group.error_code == 0) {
                    groups.retain(|known| known.group_id != group.group_id.as_str());
                    groups.push(share_group_of(group));
                }
            }
            Response::ListTransactions(body) => {
                check(body.error_code, None, None)?;
                transactions.extend(body.transaction_states.iter().map(|txn| ListedTransaction {
                    transactional_id: txn.transactional_id.to_string(),
                    producer_id: txn.producer_id.0,
                    state: txn.transaction_state.to_string(),
                }));
            }
            Response::DescribeTransactions(body) => {
                let Some(txn) = body.transaction_states.first() else {
                    continue;
                };
                check(txn.error_code, None, None)?;
                let topics = txn
                    .topics
                    .iter()
                    .map(|one| (one.topic.to_string(), one.partitions.clone()));
                return Ok(AdminReply::Transaction(TransactionDescription {
                    coordinator_id: coordinator.map_or(-1, |id| id.0),
                    transactional_id: txn.transactional_id.to_string(),
                    state: txn.transaction_state.to_string(),
                    producer_id: txn.producer_id.0,
                    producer_epoch: txn.producer_epoch,
                    transaction_timeout_ms: txn.transaction_timeout_ms,
                    transaction_start_time_ms: non_negative(txn.transaction_start_time_ms),
                    topics: topics.collect(),
                }));
            }
            Response::DescribeProducers(body) => {
                for topic in &body.topics {
                    for partition in &topic.partitions {
                        let index = Some(partition.partition_index);
                        check(partition.error_code, partition.error_message.as_ref(), None)
                            .map_err(|error| error.at(topic.name.as_str(), index))?;
                        producers.push(producers_of(partition));
                    }
                }
            }
            Response::WriteTxnMarkers(body) => {
                for topic in body.markers.iter().flat_map(|marker| &marker.topics) {
                    for partition in &topic.partitions {
                        check(partition.error_code, None, None).map_err(|error| {
                            error.at(topic.name.as_str(), Some(partition.partition_index))
                        })?;
                    }
                }
            }
            Response::CreateAcls(body) => acls::check_created(call, body)?,
            Response::DescribeAcls(body) => {
                return Ok(AdminReply::Acls(vec![acls::described(body)?]));
            }
            Response::DeleteAcls(body) => return acls::deleted(body).map(AdminReply::Acls),
            Response::InitProducerId(body) => check(body.error_code, None, None)?,
            Response::DeleteGroups(body) => {
                for result in &body.results {
                    check(result.error_code, None, None)?;
                }
            }
            other => {
                let message = format!("{:?} was not asked for.", other.key());
                return Err(ClientError::new(FailureKind::Connection, message));
            }
        }
    }

    sort_short(&mut offsets, |a, b| a.partition < b.partition);
    sort_short(&mut producers, |a: &PartitionProducers, b| {
        a.partition < b.partition
    });
    Ok(match call {
        AdminCall::ListOffsets { .. } => AdminReply::Offsets(offsets),
        AdminCall::ListGroups | AdminCall::DescribeGroups(_) => AdminReply::Groups(groups),
        AdminCall::ListTransactions(_) => AdminReply::Transactions(transactions),
        AdminCall::DescribeProducers { .. } => AdminReply::Producers(producers),
        _ => AdminReply::Done(true),
    })
}

/// `None` for the -1 with which Kafka says that there is no such number.
fn non_negative<T: Default + PartialOrd>(number: T) -> Option<T> {
    (number >= T::default()).then_some(number)
}

fn producers_of(
    partition: &messages::describe_producers_response::PartitionResponse,
) -> PartitionProducers {
    let producers = partition
        .active_producers
        .iter()
        .map(|producer| PartitionProducer {
            producer_id: producer.producer_id.0,
            producer_epoch: producer.producer_epoch,
            last_sequence: producer.last_sequence,
            last_timestamp: producer.last_timestamp,
            coordinator_epoch: non_negative(producer.coordinator_epoch),
            current_transaction_start_offset: non_negative(producer.current_txn_start_offset)
                .map(|offset| offset.to_string()),
        });
    PartitionProducers {
        partition: partition.partition_index,
        active_producers: producers.collect(),
    }
}

fn reassignments_of(
    topic: &messages::list_partition_reassignments_response::OngoingTopicReassignment,
) -> TopicReassignments {
    let ids = |ids: &[messages::BrokerId]| ids.iter().map(|id| id.0).collect();
    let partitions = topic.partitions.iter().map(|partition| Reassignment {
        partition_index: partition.partition_index,
        replicas: ids(&partition.replicas),
        adding_replicas: ids(&partition.adding_replicas),
        removing_replicas: ids(&partition.removing_replicas),
    });
    TopicReassignments {
        topic: topic.name.to_string(),
        partitions: partitions.collect(),
    }
}

fn elections_of(topic: &messages::elect_leaders_response::ReplicaElectionResult) -> TopicElections {
    let partitions = topic.partition_result.iter().map(|result| Election {
        partition: result.partition_id,
        error_code: result.error_code,
        error: ErrorCode::try_from_code(result.error_code).map(wire_name),
    });
    TopicElections {
        topic: topic.topic.to_string(),
        partitions: partitions.collect(),
    }
}

fn quorum_of(body: &messages::DescribeQuorumResponse) -> Result<QuorumDescription, ClientError> {
    let partition = body
        .topics
        .first()
        .and_then(|topic| topic.partitions.first());
    let Some(partition) = partition else {
        return Err(ClientError::of(
            FailureKind::Connection,
            coded!("noQuorum", "The quorum was not described."),
        ));
    };
    check(partition.error_code, partition.error_message.as_ref(), None)?;
    let replicas = |states: &[messages::describe_quorum_response::ReplicaState]| {
        let replica = |state: &messages::describe_quorum_response::ReplicaState| QuorumReplica {
            replica_id: state.replica_id.0,
            directory_id: state.replica_directory_id.to_string(),
            log_end_offset: state.log_end_offset.to_string(),
            last_fetch_timestamp: state.last_fetch_timestamp as f64,
            last_caught_up_timestamp: state.last_caught_up_timestamp as f64,
        };
        states.iter().map(replica).collect()
    };
    Ok(QuorumDescription {
        leader_id: partition.leader_id.0,
        leader_epoch: partition.leader_epoch,
        high_watermark: partition.high_watermark.to_string(),
        voters: replicas(&partition.current_voters),
        observers: replicas(&partition.observers),
    })
}

/// The topic, partition and size of each replica. Leaves out the second copy of a replica that
/// moves to another folder.
fn sizes_of(body: &messages::DescribeLogDirsResponse) -> Vec<(String, i32, i64)> {
    let mut sizes = Vec::new();
    for topic in body.results.iter().flat_map(|folder| &folder.topics) {
        for replica in topic
            .partitions
            .iter()
            .filter(|replica| !replica.is_future_key)
        {
            sizes.push((
                topic.name.to_string(),
                replica.partition_index,
                replica.partition_size,
            ));
        }
    }
    sizes
}

fn topics_of(body: &messages::MetadataResponse) -> Result<Vec<TopicDescription>, ClientError> {
    let ids = |ids: &[messages::BrokerId]| ids.iter().map(|id| id.0).collect();
    let mut topics = Vec::new();
    for topic in &body.topics {
        let name = topic
            .name
            .as_ref()
            .map(|name| name.to_string())
            .unwrap_or_default();
        check(topic.error_code, None, Some(&name))?;
        let mut partitions: Vec<PartitionDescription> = topic
            .partitions
            .iter()
            .map(|partition| PartitionDescription {
                partition_error_code: partition.error_code,
                partition_id: partition.partition_index,
                leader: partition.leader_id.0,
                leader_epoch: partition.leader_epoch,
                replicas: ids(&partition.replica_nodes),
                isr: ids(&partition.isr_nodes),
                offline_replicas: ids(&partition.offline_replicas),
            })
            .collect();
        sort_short(&mut partitions, |a, b| a.partition_id < b.partition_id);
        topics.push(TopicDescription {
            name,
            topic_id: topic.topic_id.to_string(),
            internal: topic.is_internal,
            partitions,
        });
    }
    Ok(topics)
}

fn committed_of(body: &messages::OffsetFetchResponse) -> Result<Vec<CommittedTopic>, ClientError> {
    let mut topics = Vec::new();
    for topic in &body.topics {
        let mut partitions = Vec::new();
        for partition in &topic.partitions {
            check(partition.error_code, None, Some(topic.name.as_str()))?;
            partitions.push(CommittedPartition {
                partition: partition.partition_index,
                offset: partition.committed_offset.to_string(),
                metadata: partition
                    .metadata
                    .as_ref()
                    .map(|metadata| metadata.to_string()),
                lag: None,
            });
        }
        topics.push(CommittedTopic {
            topic: topic.name.to_string(),
            partitions,
        });
    }
    Ok(topics)
}

fn classic_group_of(
    group: &messages::describe_groups_response::DescribedGroup,
) -> GroupDescription {
    let members = group.members.iter().map(|member| MemberDescription {
        member_id: member.member_id.to_string(),
        client_id: member.client_id.to_string(),
        client_host: member.client_host.to_string(),
        group_instance_id: member.group_instance_id.as_ref().map(|id| id.to_string()),
        member_metadata: member.member_metadata.to_vec(),
        member_assignment: member.member_assignment.to_vec(),
        topics: decode_subscription(&member.member_metadata)
            .unwrap_or_default()
            .iter()
            .map(ToString::to_string)
            .collect(),
        assignment: decode_assignment(&member.member_assignment)
            .unwrap_or_default()
            .into_iter()
            .map(|(topic, partitions)| (topic.to_string(), partitions))
            .collect(),
        member_epoch: None,
        target_assignment: None,
    });
    GroupDescription {
        group_id: group.group_id.to_string(),
        protocol_type: group.protocol_type.to_string(),
        state: group.group_state.to_string(),
        protocol: group.protocol_data.to_string(),
        group_type: "classic",
        group_epoch: None,
        assignment_epoch: None,
        members: members.collect(),
    }
}

/// Partitions by topic, in order.
type Assignment = SortedMap<TopicName, Vec<i32>>;

fn assignment_list(assignment: Assignment) -> Vec<(String, Vec<i32>)> {
    assignment
        .into_iter()
        .map(|(topic, partitions)| (topic.to_string(), partitions))
        .collect()
}

/// Completes the description of a member that does not use the classic protocol. It gets the
/// metadata and the assignment that a classic member would have sent.
fn as_classic(
    member: MemberDescription,
    subscribed: &[messages::TopicName],
    assignment: Assignment,
) -> MemberDescription {
    let topics: Vec<TopicName> = subscribed
        .iter()
        .map(|topic| TopicName::from(topic.as_str()))
        .collect();
    MemberDescription {
        member_metadata: encode_subscription(&topics).to_vec(),
        member_assignment: encode_assignment(&assignment).to_vec(),
        topics: topics.iter().map(ToString::to_string).collect(),
        assignment: assignment_list(assignment),
        ..member
    }
}

/// Describes a consumer group (KIP-848).
fn consumer_group_of(
    group: &messages::consumer_group_describe_response::DescribedGroup,
) -> GroupDescription {
    let by_topic =
        |assignment: &messages::consumer_group_describe_response::Assignment| -> Assignment {
            let topics = assignment.topic_partitions.iter();
            topics
                .map(|topic| (topic.topic_name.as_str().into(), topic.partitions.clone()))
                .collect()
        };
    let members = group.members.iter().map(|member| {
        let described = MemberDescription {
            member_id: member.member_id.to_string(),
            client_id: member.client_id.to_string(),
            client_host: member.client_host.to_string(),
            group_instance_id: member.instance_id.as_ref().map(|id| id.to_string()),
            member_epoch: Some(member.member_epoch),
            target_assignment: Some(assignment_list(by_topic(&member.target_assignment))),
            ..MemberDescription::default()
        };
        as_classic(
            described,
            &member.subscribed_topic_names,
            by_topic(&member.assignment),
        )
    });
    GroupDescription {
        group_id: group.group_id.to_string(),
        protocol_type: "consumer".to_owned(),
        state: group.group_state.to_string(),
        protocol: group.assignor_name.to_string(),
        group_type: "consumer",
        group_epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
        members: members.collect(),
    }
}

/// Describes a share group (KIP-932).
fn share_group_of(
    group: &messages::share_group_describe_response::DescribedGroup,
) -> GroupDescription {
    let members = group.members.iter().map(|member| {
        let topics = member.assignment.topic_partitions.iter();
        let described = MemberDescription {
            member_id: member.member_id.to_string(),
            client_id: member.client_id.to_string(),
            client_host: member.client_host.to_string(),
            member_epoch: Some(member.member_epoch),
            ..MemberDescription::default()
        };
        let assignment = topics
            .map(|topic| (topic.topic_name.as_str().into(), topic.partitions.clone()))
            .collect();
        as_classic(described, &member.subscribed_topic_names, assignment)
    });
    GroupDescription {
        group_id: group.group_id.to_string(),
        protocol_type: "share".to_owned(),
        state: group.group_state.to_string(),
        protocol: group.assignor_name.to_string(),
        group_type: "share",
        group_epoch: Some(group.group_epoch),
        assignment_epoch: Some(group.assignment_epoch),
        members: members.collect(),
    }
}

fn synonym(synonym: &messages::describe_configs_response::DescribeConfigsSynonym) -> ConfigSynonym {
    ConfigSynonym {
        config_name: synonym.name.to_string(),
        config_value: synonym.value.as_ref().map(|value| value.to_string()),
        config_source: synonym.source,
    }
}
