//! What a node does when a peer connects, so that a cluster that starts waits for no timer.
//!
//! Only the voter with the lowest id starts an election early, because several candidates would
//! split the vote. It begins with pre-votes as always. If there is a leader already, the voters
//! refuse them and name that leader.

use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, Offset};
use tabmq_effects::Turn;

use super::Quorum;
use super::candidate::Candidacy;
use super::node::Node;
use super::requests::ask_for_leader;
use super::role::Role;

impl Quorum {
    /// Sends what has waited for a connection with `peer`. `is_connected` tells whether another
    /// node has one.
    pub fn peer_connected(
        &mut self,
        turn: &mut Turn<'_>,
        peer: BrokerId,
        is_connected: impl Fn(BrokerId) -> bool,
    ) {
        let Quorum { node, role, .. } = self;
        // A later epoch shows that another voter is a candidate, or has won.
        let may_start_early = node.restart.epoch_at_start == Some(node.state.epoch)
            && node.is_lowest_voter()
            && node.voters.others(node.id).into_iter().all(is_connected);

        match role {
            Role::Unattached {
                election_at: Some(_),
                ..
            } if may_start_early => role.start_election(node, turn),
            Role::Unattached { .. } if node.voters.to_ask(node.id).contains(&peer) => {
                ask_for_leader(node, turn, peer);
            }
            // Only the lowest voter asks for a pre-vote at once. The others wait for their retries,
            // which are due at different times.
            Role::Prospective(candidacy) if node.is_lowest_voter() => {
                candidacy.ask_now(peer, turn.now)
            }
            Role::Candidate(candidacy) => candidacy.ask_now(peer, turn.now),
            Role::Leader(leadership) => leadership.begin_now(peer, turn.now),
            _ => {}
        }
        self.tick(turn);
    }

    /// The end of the records that this node has, or knows to be committed. A follower may not have
    /// fetched them all.
    pub fn known_end_offset(&self) -> Offset {
        match &self.role {
            Role::Follower(following) => self.log_end_offset().max(following.high_watermark),
            _ => self.log_end_offset(),
        }
    }
}

impl Node {
    fn is_lowest_voter(&self) -> bool {
        self.is_voter() && self.voters.ids().min() == Some(self.id)
    }
}

impl Candidacy {
    /// Ends the pause before an unreachable voter is asked again.
    fn ask_now(&mut self, voter: BrokerId, now: Instant) {
        if let Some(at) = self.ask_again.get_mut(&voter) {
            *at = now;
        }
    }
}
