//! DescribeQuorum 0-2 (KIP-595, KIP-836, KIP-853): the leader lists voters and observers with their
//! log end offsets.

use tabmq_base::config::METADATA_TOPIC;
use tabmq_base::time::{Instant, Skew};
use tabmq_base::types::{BrokerId, Uuid};
use tabmq_effects::{Call, Turn};
use tabmq_protocol::Serve;
use tabmq_protocol::control::Voter;
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::{
    self, DescribeQuorumRequest, DescribeQuorumResponse, describe_quorum_response,
};
use tabmq_protocol::{ErrorCode, StrBytes};

use super::leader::Replica;
use super::node::Node;
use super::role::Role;
use super::{Quorum, topic_name};

/// Describes the quorum, as its leader knows it.
fn describe_quorum(
    role: &Role,
    node: &Node,
    turn: &Turn<'_>,
    request: &DescribeQuorumRequest,
) -> DescribeQuorumResponse {
    if let Some(unknown) = unknown_partition(request) {
        return unknown;
    }

    let skew = turn.fx.skew();
    let error = (!node.is_leader()).then_some(ErrorCode::NotLeaderOrFollower);
    let mut voters = Vec::new();
    let mut observers = Vec::new();
    let mut nodes = Vec::new();
    if let Role::Leader(leadership) = role {
        for voter in &node.voters.list(node.own_voter()) {
            voters.push(match leadership.replica_of_voter(node, voter.id) {
                _ if voter.id == node.id => describe_self(node, turn.date()),
                Some(replica) => describe(voter.id, replica, skew),
                None => describe(
                    voter.id,
                    &Replica {
                        directory: voter.directory,
                        ..Replica::default()
                    },
                    skew,
                ),
            });
            nodes.extend(endpoint(voter));
        }

        if !node.is_voter() {
            observers.push(describe_self(node, turn.date()));
        }
        let replicas = leadership.replicas.iter();
        let others = replicas.filter(|(id, replica)| !node.voters.votes(**id, replica.directory));
        observers.extend(others.map(|(id, replica)| describe(*id, replica, skew)));
    }

    let partition = describe_quorum_response::PartitionData::default()
        .with_error_message(None)
        .with_partition_index(0)
        .with_error_code(code_of(error))
        .with_leader_id(node.leader_id())
        .with_leader_epoch(node.state.epoch.0)
        .with_high_watermark(node.high_watermark.0)
        .with_current_voters(voters)
        .with_observers(observers);
    let topic = describe_quorum_response::TopicData::default()
        .with_topic_name(topic_name())
        .with_partitions(vec![partition]);
    DescribeQuorumResponse::default()
        .with_error_message(None)
        .with_topics(vec![topic])
        .with_nodes(nodes)
}

/// The response to a request for another partition than 0 of the metadata topic.
fn unknown_partition(request: &DescribeQuorumRequest) -> Option<DescribeQuorumResponse> {
    let requested = request.topics.iter().flat_map(|topic| {
        topic
            .partitions
            .iter()
            .map(move |partition| (topic.topic_name.as_str(), partition.partition_index))
    });
    if requested.clone().eq([(METADATA_TOPIC, 0)]) {
        return None;
    }

    let topics = request.topics.iter().map(|topic| {
        let partitions = topic.partitions.iter().map(|partition| {
            describe_quorum_response::PartitionData::default()
                .with_error_message(None)
                .with_partition_index(partition.partition_index)
                .with_error_code(ErrorCode::UnknownTopicOrPartition.code())
        });
        describe_quorum_response::TopicData::default()
            .with_topic_name(topic.topic_name.clone())
            .with_partitions(partitions.collect())
    });
    Some(
        DescribeQuorumResponse::default()
            .with_error_message(None)
            .with_topics(topics.collect()),
    )
}

fn state(id: BrokerId, directory: Uuid) -> describe_quorum_response::ReplicaState {
    describe_quorum_response::ReplicaState::default()
        .with_replica_id(messages::BrokerId(id.0))
        .with_replica_directory_id(directory)
}

fn describe_self(node: &Node, date: Instant) -> describe_quorum_response::ReplicaState {
    state(node.id, node.state.directory)
        .with_log_end_offset(node.log.log_end_offset().0)
        .with_last_fetch_timestamp(date.as_timestamp())
        .with_last_caught_up_timestamp(date.as_timestamp())
}

fn describe(id: BrokerId, replica: &Replica, skew: Skew) -> describe_quorum_response::ReplicaState {
    let timestamp = |at| skew.date(at).as_timestamp();
    state(id, replica.directory)
        .with_log_end_offset(if replica.fetched_at.is_some() {
            replica.end.0
        } else {
            -1
        })
        .with_last_fetch_timestamp(replica.fetched_at.map_or(-1, timestamp))
        .with_last_caught_up_timestamp(replica.caught_up_at.map_or(-1, timestamp))
}

fn endpoint(voter: &Voter) -> Option<describe_quorum_response::Node> {
    let (host, port) = voter.endpoint.clone()?;
    let listener = describe_quorum_response::Listener::default()
        .with_name(StrBytes::from_static_str("PLAINTEXT"))
        .with_host(StrBytes::from_string(host))
        .with_port(port);
    let id = messages::BrokerId(voter.id.0);
    Some(
        describe_quorum_response::Node::default()
            .with_node_id(id)
            .with_listeners(vec![listener]),
    )
}

impl Serve<DescribeQuorumRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: DescribeQuorumRequest, mut call: Call<'_>) {
        let response = describe_quorum(&self.role, &self.node, &call.turn, &request);
        self.node.reply(&mut call.turn, call.token, response);
    }
}
