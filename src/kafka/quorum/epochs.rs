//! BeginQuorumEpoch 0-1 and EndQuorumEpoch 0-1 (KIP-595): a leader announces the beginning and the
//! end of its epoch to the voters.

use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, LeaderEpoch};
use tabmq_effects::{Call, PeerResult, Turn};
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::{
    BeginQuorumEpochRequest, BeginQuorumEpochResponse, EndQuorumEpochRequest,
    EndQuorumEpochResponse, begin_quorum_epoch_response, end_quorum_epoch_response,
};
use tabmq_protocol::{ErrorCode, Response, Serve};

use super::node::Node;
use super::role::Role;
use super::{Quorum, RETRY, topic_name};

impl Role {
    fn on_begin_epoch(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        body: &BeginQuorumEpochRequest,
    ) -> BeginQuorumEpochResponse {
        let error_response =
            |error: ErrorCode| BeginQuorumEpochResponse::default().with_error_code(error.code());
        let Some(request) = body
            .topics
            .first()
            .and_then(|topic| topic.partitions.first())
        else {
            return error_response(ErrorCode::InvalidRequest);
        };
        if node.is_other_cluster(body.cluster_id.as_ref()) {
            return error_response(ErrorCode::InconsistentClusterId);
        }

        let epoch = LeaderEpoch(request.leader_epoch);
        let error = if !node.is_asked_as(request.voter_directory_id) {
            Some(ErrorCode::InvalidVoterKey)
        } else if epoch < node.state.epoch {
            Some(ErrorCode::FencedLeaderEpoch)
        } else {
            self.follow(node, turn, BrokerId(request.leader_id.0), epoch);
            None
        };

        let partition = begin_quorum_epoch_response::PartitionData::default()
            .with_partition_index(0)
            .with_error_code(code_of(error))
            .with_leader_id(node.leader_id())
            .with_leader_epoch(node.state.epoch.0);
        let topic = begin_quorum_epoch_response::TopicData::default()
            .with_topic_name(topic_name())
            .with_partitions(vec![partition]);
        BeginQuorumEpochResponse::default().with_topics(vec![topic])
    }

    /// Handles the response to a BeginQuorumEpoch that was sent in `epoch`.
    pub(super) fn on_begin_response(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        from: BrokerId,
        epoch: LeaderEpoch,
        result: &PeerResult,
    ) {
        let response = match result {
            Ok(Response::BeginQuorumEpoch(body)) => body
                .topics
                .first()
                .and_then(|topic| topic.partitions.first()),
            _ => None,
        };
        if let Some(response) = response {
            self.learn(node, turn, response.leader_id.0, response.leader_epoch);
            if response.error_code == 0 {
                node.heard_since(from, response.leader_epoch);
            }
        } else if result.is_err()
            && epoch == node.state.epoch
            && let Role::Leader(leadership) = self
        {
            leadership.begin_again(from, turn.now + RETRY);
        }
    }

    fn on_end_epoch(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        body: &EndQuorumEpochRequest,
    ) -> EndQuorumEpochResponse {
        let Some(request) = body
            .topics
            .first()
            .and_then(|topic| topic.partitions.first())
        else {
            return EndQuorumEpochResponse::default()
                .with_error_code(ErrorCode::InvalidRequest.code());
        };

        let epoch = LeaderEpoch(request.leader_epoch);
        let error = (epoch < node.state.epoch).then_some(ErrorCode::FencedLeaderEpoch);
        if error.is_none() {
            self.see_epoch(node, turn, epoch);
            let follows = node.leader == Some(BrokerId(request.leader_id.0)) && !node.is_leader();
            if follows && node.may_start_election() {
                let rank = request
                    .preferred_candidates
                    .iter()
                    .position(|candidate| candidate.candidate_id.0 == node.id.0);
                self.succeed(node, turn, rank);
            }
        }

        let partition = end_quorum_epoch_response::PartitionData::default()
            .with_partition_index(0)
            .with_error_code(code_of(error))
            .with_leader_id(node.leader_id())
            .with_leader_epoch(node.state.epoch.0);
        let topic = end_quorum_epoch_response::TopicData::default()
            .with_topic_name(topic_name())
            .with_partitions(vec![partition]);
        EndQuorumEpochResponse::default().with_topics(vec![topic])
    }

    /// Starts an election after the leader has ended its epoch. `rank` is this node's position
    /// among the leader's preferred successors. The first starts at once, and each other one an
    /// election timeout after the one before, so that they don't split the vote.
    fn succeed(&mut self, node: &mut Node, turn: &mut Turn<'_>, rank: Option<usize>) {
        if rank == Some(0) {
            return self.start_election(node, turn);
        }

        let base = node.config.quorum_election_timeout().as_millis() as u64;
        let wait = rank.map_or(2 * base, |rank| rank as u64 * base);
        let election_at = Some(turn.now + Duration::from_millis(wait));
        self.enter(
            node,
            Role::Unattached {
                election_at,
                ask_at: turn.now + RETRY,
            },
        );
    }
}

impl Serve<BeginQuorumEpochRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: BeginQuorumEpochRequest, mut call: Call<'_>) {
        let response = self
            .role
            .on_begin_epoch(&mut self.node, &mut call.turn, &request);
        self.node.reply(&mut call.turn, call.token, response);
    }
}

impl Serve<EndQuorumEpochRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: EndQuorumEpochRequest, mut call: Call<'_>) {
        let response = self
            .role
            .on_end_epoch(&mut self.node, &mut call.turn, &request);
        self.node.reply(&mut call.turn, call.token, response);
    }
}
