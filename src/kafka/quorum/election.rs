//! Raft's leader election, with Vote 0-2 (KIP-595).
//!
//! A node first asks for pre-votes (KIP-996), which change no state. With a majority of them, it
//! becomes a candidate in the next epoch and asks for votes. With a majority of those, it leads.
//! `restart` has the additional rules for voters whose storage may have lost records.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, Uuid};
use tabmq_effects::{Call, PeerResult, Turn};
use tabmq_protocol::Serve;
use tabmq_protocol::control::{ControlRecord, control_batch, leader_change};
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::{VoteRequest, VoteResponse, vote_request, vote_response};
use tabmq_protocol::{ErrorCode, Response};

use super::candidate::Candidacy;
use super::leader::LeaderState;
use super::node::Node;
use super::outbox::Purpose;
use super::requests::{WITNESS_ID, send_begin_epoch, send_vote};
use super::role::Role;
use super::{Quorum, QuorumState, RETRY, topic_name, unreachable_peer};

impl Role {
    /// Asks the voters for pre-votes. The epoch stays as it is, so that a voter that was cut off
    /// does not depose a working leader when it comes back.
    pub(super) fn start_election(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        if node.storage_retry_at.is_some() || !node.state_is_stored() {
            // Storage is failing, so this node could not store a vote for itself. It tries again
            // later.
            return self.detach(node, turn.now);
        }

        node.count_lost_voters();
        let leader = node.leader;
        let mut candidacy = Candidacy::new(node, turn.now, leader);
        candidacy.awaited_witnesses = node.witnesses();
        self.enter(node, Role::Prospective(candidacy));
        // Responses to an earlier round no longer count.
        node.outbox.retain(|purpose| purpose != Purpose::PreVote);

        let is_only_voter = node.majority() == 1 && node.is_voter();
        if is_only_voter || mutated(Mutation::StandWithoutPreVote) {
            return self.become_candidate(node, turn);
        }
        let voters = node.voters.others(node.id);
        for voter in voters.into_iter().chain(node.witnesses()) {
            send_vote(node, turn, voter, Purpose::PreVote);
        }
    }

    /// Becomes a candidate in the next epoch, and votes for itself if it is a voter.
    fn become_candidate(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        if node.storage_retry_at.is_some() {
            return self.detach(node, turn.now);
        }

        node.state = QuorumState {
            epoch: node.state.epoch.next(),
            voted_for: Some(node.id),
            ..node.state
        };
        node.persist(turn);

        let candidacy = Candidacy::new(node, turn.now, None);
        self.enter(node, Role::Candidate(candidacy));
        for voter in node.voters.others(node.id) {
            send_vote(node, turn, voter, Purpose::Vote);
        }
        node.outbox.lead_when_stored();
    }

    /// Answers a request for a vote or a pre-vote.
    fn on_vote(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        body: &VoteRequest,
    ) -> VoteResponse {
        let error_response =
            |error: ErrorCode| VoteResponse::default().with_error_code(error.code());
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

        let vote = self.vote(node, turn, request, body.voter_id == WITNESS_ID);
        let partition = vote_response::PartitionData::default()
            .with_partition_index(0)
            .with_error_code(code_of(vote.err()))
            .with_leader_id(node.leader_id())
            .with_leader_epoch(node.state.epoch.0)
            .with_vote_granted(vote == Ok(true));
        let topic = vote_response::TopicData::default()
            .with_topic_name(topic_name())
            .with_partitions(vec![partition]);
        VoteResponse::default().with_topics(vec![topic])
    }

    /// Decides whether this node grants its vote or pre-vote, and stores a vote that it grants.
    fn vote(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        request: &vote_request::PartitionData,
        is_witness: bool,
    ) -> Result<bool, ErrorCode> {
        let candidate = BrokerId(request.replica_id.0);
        let epoch = LeaderEpoch(request.replica_epoch);
        // The candidate may be missing from this node's set of voters: the log here may not have
        // the newest set yet.
        if !node.is_asked_as(request.voter_directory_id) {
            return Err(ErrorCode::InvalidVoterKey);
        }
        if epoch < node.state.epoch {
            return Err(ErrorCode::FencedLeaderEpoch);
        }

        let last_epoch = LeaderEpoch(request.last_offset_epoch);
        let last_offset = Offset(request.last_offset);
        let up_to_date = (last_epoch, last_offset) >= node.durable_position()
            || mutated(Mutation::VoteForShorterLog);
        // A node with damaged metadata does not vote for an empty log, which would be worse.
        let up_to_date = up_to_date && !(node.restart.is_damaged && last_offset == Offset::ZERO);

        self.see_epoch(node, turn, epoch);
        let needs_new_storage = request.voter_directory_id.is_nil() && last_offset > Offset::ZERO;
        if needs_new_storage && !up_to_date && node.is_lost_voter() && !self.hears_leader() {
            node.restart.replaces_itself = true;
            self.voters_changed(node, turn.now);
        }

        if request.pre_vote {
            // A witness with a longer log objects only if it can be elected in the candidate's
            // place. Otherwise nobody could win.
            let accepts_log = up_to_date || (is_witness && !node.may_start_election());
            // A node that hears its leader grants no pre-vote.
            return Ok(accepts_log && (!self.hears_leader() || mutated(Mutation::PreVoteWhileLed)));
        }

        let may_vote = node.state.voted_for.is_none_or(|voted| voted == candidate);
        let may_vote = may_vote || mutated(Mutation::VoteTwice);
        let leaderless = match self {
            Role::Unattached { .. } => true,
            Role::Prospective(candidacy) => candidacy.leader.is_none(),
            _ => false,
        };
        let granted = up_to_date && may_vote && leaderless;

        if granted {
            if node.state.voted_for.is_none() {
                node.state.voted_for = Some(candidate);
                node.persist(turn);
            }
            self.detach(node, turn.now);
        }
        Ok(granted)
    }

    /// Handles the response to a vote or a pre-vote that was sent in `epoch`.
    pub(super) fn on_vote_response(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        from: BrokerId,
        (purpose, epoch): (Purpose, LeaderEpoch),
        result: &PeerResult,
    ) {
        let is_current_epoch = epoch == node.state.epoch;
        if unreachable_peer(result)
            && is_current_epoch
            && let Some(candidacy) = self.round_for(purpose)
        {
            // The configuration is as old as this node's start. Since then, a witness may have left
            // the cluster for good.
            let is_excused = !node.restart.is_fresh && candidacy.awaited_witnesses.remove(&from);
            if !is_excused {
                candidacy.ask_again.insert(from, turn.now + RETRY);
            }
        }

        let Ok(Response::Vote(body)) = result else {
            return;
        };
        let Some(response) = body
            .topics
            .first()
            .and_then(|topic| topic.partitions.first())
        else {
            return;
        };

        // A new storage or a witness that agrees may name a leader that it doesn't hear. If this
        // node followed that leader, the two could keep telling each other of it for minutes.
        let names_lost_leader = response.vote_granted && !node.restart.replaced_voters.is_empty();
        let role_changed = !names_lost_leader
            && self.learn(node, turn, response.leader_id.0, response.leader_epoch);
        if purpose == Purpose::Epoch && response.error_code == 0 {
            node.heard_since(from, response.leader_epoch);
        }
        if role_changed || !is_current_epoch {
            return;
        }

        let needed = node.votes_needed();
        let voters = node.voters.ids().len();
        let backoff = 1 + node
            .rng
            .below(node.config.quorum_election_backoff_max().as_millis() as u64);
        let Some(candidacy) = self.round_for(purpose) else {
            return;
        };

        let is_witness = candidacy.awaited_witnesses.contains(&from);
        match (is_witness, response.vote_granted) {
            (false, true) => candidacy.granted.insert(from),
            (false, false) => candidacy.rejected.insert(from),
            (true, true) => candidacy.awaited_witnesses.remove(&from),
            (true, false) => return self.lose_pre_vote(node, turn),
        };
        if response.error_code == ErrorCode::InvalidVoterKey.code() {
            node.restart.lost_voters.insert(from);
        }

        let won_pre_vote = purpose == Purpose::PreVote && node.wins_pre_vote(candidacy, turn.now);
        let lost = candidacy.rejected.len() > voters - needed;
        match purpose {
            // The node was paused: votes from before the pause may be out of date.
            Purpose::PreVote if candidacy.ends_at <= turn.now => {}
            Purpose::PreVote if won_pre_vote => self.become_candidate(node, turn),
            Purpose::PreVote if node.has_lost_majority() => self.start_election(node, turn),
            Purpose::PreVote if lost => self.lose_pre_vote(node, turn),
            Purpose::PreVote => {}
            _ => {
                if lost {
                    candidacy.ends_at = candidacy
                        .ends_at
                        .min(turn.now + Duration::from_millis(backoff));
                }
                self.lead_if_elected(node, turn);
            }
        }
    }

    /// The current round of votes, if a response with this purpose belongs to it.
    fn round_for(&mut self, purpose: Purpose) -> Option<&mut Candidacy> {
        match (self, purpose) {
            (Role::Prospective(candidacy), Purpose::PreVote) => Some(candidacy),
            (Role::Candidate(candidacy), Purpose::Vote) => Some(candidacy),
            _ => None,
        }
    }

    /// Ends a failed pre-vote: this node follows its previous leader again.
    fn lose_pre_vote(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let Role::Prospective(candidacy) = self else {
            return;
        };
        match candidacy.leader {
            Some(leader) => self.follow_from_now(node, turn, leader),
            None => self.detach(node, turn.now),
        }
    }

    /// Becomes leader if a majority has granted its vote and this node's own vote is durable.
    pub(super) fn lead_if_elected(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let Role::Candidate(candidacy) = self else {
            return;
        };
        if candidacy.granted.len() < node.votes_needed() || !node.state_is_stored() {
            return;
        }

        debug_assert_eq!(
            node.state.voted_for,
            Some(node.id),
            "a leader has voted for itself"
        );
        let granted: Vec<BrokerId> = candidacy.granted.iter().copied().collect();
        let start = node.log.log_end_offset();
        let fetch_timeout = node.config.quorum_fetch_timeout();
        self.enter(
            node,
            Role::Leader(LeaderState::new(turn.now, start, fetch_timeout)),
        );

        // The epoch begins with a record of its own. Committing it commits all earlier records.
        let timestamp = turn.date().as_timestamp();
        let voters = node.voters.ids().collect::<Vec<_>>();
        let mut batch = leader_change(timestamp, node.id, &voters, &granted).to_vec();
        if node.voters.latest().is_none() {
            // From this record on the log names the voters, and the configuration no longer counts.
            let voters = node.voters.list(node.own_voter());
            let records = [
                ControlRecord::KraftVersion(1),
                ControlRecord::Voters(voters),
            ];
            batch.extend_from_slice(&control_batch(timestamp, &records));
        } else if !node.restart.replaced_voters.is_empty() {
            // Each new storage then announces its directory id, as in a new cluster.
            let mut voters = node.voters.list(node.own_voter());
            let replaced = voters
                .iter_mut()
                .filter(|voter| node.restart.replaced_voters.contains(&voter.id));
            replaced.for_each(|voter| voter.directory = Uuid::nil());
            batch.extend_from_slice(&control_batch(timestamp, &[ControlRecord::Voters(voters)]));
        }

        node.end_restart(turn);
        if self.append(node, turn, &batch.into()).is_ok() {
            for voter in node.voters.others(node.id) {
                send_begin_epoch(node, turn, voter);
            }
        }
    }

    /// Handles the timeouts of a round of votes or pre-votes, and asks unreachable voters again.
    pub(super) fn tick_candidate(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let (candidacy, purpose) = match self {
            Role::Prospective(candidacy) => (candidacy, Purpose::PreVote),
            Role::Candidate(candidacy) => (candidacy, Purpose::Vote),
            _ => return,
        };

        let won_pre_vote = purpose == Purpose::PreVote && node.wins_pre_vote(candidacy, turn.now);
        match purpose {
            // A majority has agreed, but a node that has just restarted waits for the others too.
            Purpose::PreVote
                if candidacy.ends_at <= turn.now
                    && candidacy.granted.len() >= node.votes_needed()
                    && node.restart.is_fresh =>
            {
                self.start_election(node, turn)
            }
            Purpose::PreVote if candidacy.ends_at <= turn.now => self.lose_pre_vote(node, turn),
            Purpose::PreVote if won_pre_vote => self.become_candidate(node, turn),
            _ if candidacy.ends_at <= turn.now => self.start_election(node, turn),
            _ => {
                for voter in candidacy.due_again(turn.now) {
                    send_vote(node, turn, voter, purpose);
                }
            }
        }
    }
}

impl Serve<VoteRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: VoteRequest, mut call: Call<'_>) {
        let response = self.role.on_vote(&mut self.node, &mut call.turn, &request);
        self.node.reply(&mut call.turn, call.token, response);
    }
}
