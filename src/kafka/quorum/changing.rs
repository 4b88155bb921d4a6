//! Changes of the voters (KIP-853): AddRaftVoter 0, RemoveRaftVoter 0, UpdateRaftVoter 0.
//!
//! The leader makes one change at a time: the previous set of voters must be committed first, so
//! that any majority of the new set shares a voter with any majority of the old one. A new set is
//! in force as soon as its record is appended. The leader answers the request when the record is
//! committed. If the new set leaves the leader out, it leads until then.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::sort_short;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, Uuid};
use tabmq_effects::{Call, Turn};
use tabmq_protocol::control::{ControlRecord, Voter, control_batch};
use tabmq_protocol::messages::{
    AddRaftVoterRequest, RemoveRaftVoterRequest, UpdateRaftVoterRequest,
};
use tabmq_protocol::{ErrorCode, Serve};

use super::change::{Change, Kind, response};
use super::leader::LeaderState;
use super::node::Node;
use super::role::Role;
use super::voters::find;
use super::{NotLeader, Quorum};

/// The voters that a request asks for, and how long the request may wait.
struct NewVoters {
    voters: Vec<Voter>,
    timeout: Duration,
    /// False if the request is answered as soon as the change is in the leader's log.
    awaits_commit: bool,
}

impl Role {
    fn add_voter(
        &self,
        node: &Node,
        now: Instant,
        body: &AddRaftVoterRequest,
    ) -> Result<NewVoters, ErrorCode> {
        let id = BrokerId(body.voter_id);
        let directory = body.voter_directory_id;
        if node.is_other_cluster(body.cluster_id.as_ref()) {
            return Err(ErrorCode::InconsistentClusterId);
        }
        let listener = body
            .listeners
            .first()
            .filter(|_| !directory.is_nil() && id.0 >= 0);
        let listener = listener.ok_or(ErrorCode::InvalidRequest)?;

        let leadership = self.can_change_voters(node)?;
        if node.voters.directory(id).is_some() {
            return Err(ErrorCode::DuplicateVoter);
        }
        if !leadership.has_caught_up(node, now, id, directory) {
            // A voter that lags behind would delay every commit, or leave the quorum one failure
            // away from a halt.
            return Err(ErrorCode::RequestTimedOut);
        }
        let mut voters = node.voters.list(node.own_voter());
        voters.push(Voter {
            id,
            directory,
            endpoint: Some((listener.host.to_string(), listener.port)),
        });
        sort_short(&mut voters, |a, b| a.id < b.id);
        let timeout = Duration::from_millis(body.timeout_ms.max(0) as u64);
        Ok(NewVoters {
            voters,
            timeout,
            awaits_commit: body.ack_when_committed,
        })
    }

    fn remove_voter(
        &self,
        node: &Node,
        body: &RemoveRaftVoterRequest,
    ) -> Result<NewVoters, ErrorCode> {
        let id = BrokerId(body.voter_id);
        let directory = body.voter_directory_id;
        if node.is_other_cluster(body.cluster_id.as_ref()) {
            return Err(ErrorCode::InconsistentClusterId);
        }
        self.can_change_voters(node)?;
        let mut voters = node.voters.list(node.own_voter());
        find(&voters, id, directory).ok_or(ErrorCode::VoterNotFound)?;
        if voters.len() == 1 {
            // A quorum without voters can't elect a leader.
            return Err(ErrorCode::InvalidRequest);
        }

        voters.retain(|voter| voter.id != id);
        Ok(NewVoters {
            voters,
            timeout: node.config.quorum_request_timeout(),
            awaits_commit: true,
        })
    }

    fn update_voter(
        &mut self,
        node: &Node,
        body: &UpdateRaftVoterRequest,
    ) -> Result<NewVoters, ErrorCode> {
        let id = BrokerId(body.voter_id);
        let directory = body.voter_directory_id;
        if node.is_other_cluster(body.cluster_id.as_ref()) {
            return Err(ErrorCode::InconsistentClusterId);
        }
        let listener = body.listeners.first().filter(|_| !directory.is_nil());
        let listener = listener.ok_or(ErrorCode::InvalidRequest)?;

        self.leading_in(node, LeaderEpoch(body.current_leader_epoch))?;
        self.can_change_voters(node)?;
        let mut voters = node.voters.list(node.own_voter());
        let known = voters.iter_mut().find(|voter| voter.id == id);
        let known = known.filter(|voter| voter.directory == directory || voter.directory.is_nil());
        let voter = known.ok_or(ErrorCode::VoterNotFound)?;
        voter.directory = directory;
        voter.endpoint = Some((listener.host.to_string(), listener.port));
        Ok(NewVoters {
            voters,
            timeout: node.config.quorum_request_timeout(),
            awaits_commit: true,
        })
    }

    /// Returns the leader's state if a change can begin now, or else the error for the request.
    fn can_change_voters(&self, node: &Node) -> Result<&LeaderState, ErrorCode> {
        let Role::Leader(leadership) = self else {
            return Err(ErrorCode::NotLeaderOrFollower);
        };
        if !leadership.is_established(node) {
            return Err(ErrorCode::RequestTimedOut);
        }
        let (offset, _) = node.voters.latest().ok_or(ErrorCode::UnsupportedVersion)?;
        if offset >= node.high_watermark && !mutated(Mutation::TwoVoterChangesAtOnce) {
            return Err(ErrorCode::RequestTimedOut);
        }
        Ok(leadership)
    }

    /// Appends the voters that a request asks for, and answers the request once they are committed.
    fn change_voters(
        &mut self,
        node: &mut Node,
        call: &mut Call<'_>,
        kind: Kind,
        requested: Result<NewVoters, ErrorCode>,
    ) {
        let turn = &mut call.turn;
        let token = call.token;
        let begun = requested.and_then(
            |NewVoters {
                 voters,
                 timeout,
                 awaits_commit,
             }| {
                let end = self.append_voters(node, turn, voters);
                let (Ok(end), Role::Leader(leadership)) = (end, self) else {
                    return Err(ErrorCode::NotLeaderOrFollower);
                };
                let change = Change {
                    token,
                    kind,
                    end,
                    deadline: turn.now + timeout,
                };
                match awaits_commit {
                    true => leadership.change = Some(change),
                    false => change.succeed(node, turn),
                }
                Ok(())
            },
        );
        if let Err(error) = begun {
            node.reply(turn, token, response(node, kind, Some(error)));
        }
    }

    fn append_voters(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        voters: Vec<Voter>,
    ) -> Result<Offset, NotLeader> {
        let batch = control_batch(turn.date().as_timestamp(), &[ControlRecord::Voters(voters)]);
        self.append(node, turn, &batch)
    }

    /// Times out the waiting change, and records this leader's own endpoint and directory id when
    /// they have changed.
    pub(super) fn tick_voters(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let Role::Leader(leadership) = self else {
            return;
        };
        if let Some(change) = leadership
            .change
            .take_if(|change| change.deadline <= turn.now)
        {
            change.fail(node, turn, ErrorCode::RequestTimedOut);
        }

        if self.can_change_voters(node).is_ok()
            && let Some(own) = node.outdated_voter()
        {
            let mut voters = node.voters.list(own.clone());
            voters
                .iter_mut()
                .filter(|voter| voter.id == own.id)
                .for_each(|voter| *voter = own.clone());
            // If the append fails, the next tick tries again.
            let _ = self.append_voters(node, turn, voters);
        }

        self.replace_lost_voter(node, turn);
    }

    /// Gives a voter that has lost its storage the directory id of its new storage, once that has
    /// caught up.
    ///
    /// The lost storage may have voted for a later leader. So the leader first appends the set of
    /// voters unchanged. If the other voters commit that record, no such leader was elected, or can
    /// be.
    fn replace_lost_voter(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let Ok(leadership) = self.can_change_voters(node) else {
            return;
        };

        let replacement = node.voters.ids().find_map(|id| {
            let replica = leadership.replicas.get(&id)?;
            let is_new = !node.voters.votes(id, replica.directory);
            (is_new && replica.end >= node.high_watermark).then_some((id, *replica))
        });
        let Some((id, replica)) = replacement else {
            return;
        };
        let mut voters = node.voters.list(node.own_voter());
        if replica
            .seen_before
            .is_some_and(|end| end <= node.high_watermark)
        {
            voters
                .iter_mut()
                .filter(|voter| voter.id == id)
                .for_each(|voter| voter.directory = replica.directory);
        }

        if let (Ok(end), Role::Leader(leadership)) = (self.append_voters(node, turn, voters), self)
        {
            leadership.replicas.entry(id).or_default().seen_before = Some(end);
        }
    }
}

impl LeaderState {
    /// True if the replica had fetched up to the log end offset within the last fetch timeout.
    fn has_caught_up(&self, node: &Node, now: Instant, id: BrokerId, directory: Uuid) -> bool {
        let replica = self
            .replicas
            .get(&id)
            .filter(|replica| replica.directory == directory);
        let recent = |at: Instant| at + node.config.quorum_fetch_timeout() > now;
        replica.is_some_and(|replica| replica.caught_up_at.is_some_and(recent))
    }

    /// Answers the waiting change when the high watermark has passed its record.
    pub(super) fn answer_committed_change(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        if let Some(change) = self
            .change
            .take_if(|change| change.end <= node.high_watermark)
        {
            change.succeed(node, turn);
        }
    }
}

impl Serve<AddRaftVoterRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: AddRaftVoterRequest, mut call: Call<'_>) {
        let asked = self.role.add_voter(&self.node, call.turn.now, &request);
        self.role
            .change_voters(&mut self.node, &mut call, Kind::Add, asked);
    }
}

impl Serve<RemoveRaftVoterRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: RemoveRaftVoterRequest, mut call: Call<'_>) {
        let asked = self.role.remove_voter(&self.node, &request);
        self.role
            .change_voters(&mut self.node, &mut call, Kind::Remove, asked);
    }
}

impl Serve<UpdateRaftVoterRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: UpdateRaftVoterRequest, mut call: Call<'_>) {
        let asked = self.role.update_voter(&self.node, &request);
        self.role
            .change_voters(&mut self.node, &mut call, Kind::Update, asked);
    }
}
