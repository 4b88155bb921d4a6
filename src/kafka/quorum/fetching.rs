//! How a follower handles the leader's responses to Fetch and FetchSnapshot.

use tabmq_base::time::Instant;
use tabmq_base::types::{BrokerId, LeaderEpoch};
use tabmq_effects::Turn;
use tabmq_protocol::messages::{FetchResponse, FetchSnapshotResponse};

use super::RETRY;
use super::follower::FollowerState;
use super::node::Node;
use super::outbox::Purpose;
use super::role::Role;

impl Role {
    /// Handles the response to a fetch that was sent in `epoch`.
    pub(super) fn on_fetch_response(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        from: BrokerId,
        (purpose, epoch): (Purpose, LeaderEpoch),
        body: FetchResponse,
    ) {
        let topic = body.responses.into_iter().next();
        let Some(partition) = topic.and_then(|topic| topic.partitions.into_iter().next()) else {
            return self.fetch_failed(node, turn.now, epoch, false);
        };

        let current = &partition.current_leader;
        let role_changed = self.learn(node, turn, current.leader_id.0, current.leader_epoch);
        if purpose == Purpose::Fetch && partition.error_code == 0 {
            node.heard_since(from, current.leader_epoch);
        }
        if role_changed || purpose == Purpose::Ask {
            return;
        }

        if let Some(following) = self.following_in(node, from, epoch) {
            following.fetched(node, turn, partition);
        }
    }

    /// The state of this node as a follower of `from`, if it still follows that leader in `epoch`.
    fn following_in(
        &mut self,
        node: &Node,
        from: BrokerId,
        epoch: LeaderEpoch,
    ) -> Option<&mut FollowerState> {
        match self {
            Role::Follower(following) if epoch == node.state.epoch && following.leader == from => {
                Some(following)
            }
            _ => None,
        }
    }

    /// Handles a failed fetch: the follower tries again until the fetch timeout. `closed`: the
    /// connection was closed.
    pub(super) fn fetch_failed(
        &mut self,
        node: &Node,
        now: Instant,
        epoch: LeaderEpoch,
        closed: bool,
    ) {
        if epoch == node.state.epoch
            && let Role::Follower(following) = self
        {
            following.in_flight = false;
            following.heard &= !closed;
            following.transfer = None;
            following.fetch_at = Some(now + RETRY);
        }
    }

    /// Handles the response to a FetchSnapshot that was sent in `epoch`.
    pub(super) fn on_fetch_snapshot_response(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        from: BrokerId,
        epoch: LeaderEpoch,
        body: &FetchSnapshotResponse,
    ) {
        let Some(piece) = body
            .topics
            .first()
            .and_then(|topic| topic.partitions.first())
        else {
            return self.fetch_failed(node, turn.now, epoch, false);
        };

        let current = &piece.current_leader;
        if self.learn(node, turn, current.leader_id.0, current.leader_epoch) {
            return;
        }
        if let Some(following) = self.following_in(node, from, epoch) {
            following.fetched_piece(node, turn, piece);
        }
    }
}
