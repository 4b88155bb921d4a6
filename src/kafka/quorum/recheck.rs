//! Time that jumps: after a pause (a frozen worker, a sleeping laptop) a node's knowledge of the
//! quorum may be out of date. The node must not act on it until it has checked.
//!
//! The check is Raft's rule for reads (section 6.4 of the thesis), in two parts:
//!
//! 1. A majority of the voters answers that it knows no later epoch. No other leader was elected
//!    during the pause.
//! 2. The leader's high watermark has passed a record of the leader's own epoch. Before that, a new
//!    leader may know only an old high watermark.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedSet;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, Offset};
use tabmq_effects::Turn;

use super::node::{Node, Recheck};
use super::outbox::Purpose;
use super::requests::{send_begin_epoch, send_vote};
use super::role::Role;
use super::{Quorum, RETRY};

impl Quorum {
    /// Starts the check after this node was paused for `late`. A leader resigns if it was paused
    /// for longer than a leader may be without fetches from a majority.
    pub fn time_jumped(&mut self, turn: &mut Turn<'_>, late: Duration) {
        let node = &mut self.node;
        if node.is_voter() && node.voters.ids().len() == 1 {
            // The only voter: no other leader can have been elected.
            return;
        }

        node.recheck = Some(Recheck {
            heard: SortedSet::new(),
            ask_at: turn.now,
        });
        // A response that was queued during the pause is out of date. A granted vote stays valid.
        node.outbox
            .retain(|purpose| matches!(purpose, Purpose::PreVote | Purpose::Vote));

        let fetch_timeout = node.config.quorum_fetch_timeout();
        if let Role::Follower(following) = &mut self.role {
            following.begin_again(turn.now, fetch_timeout);
        }
        if late >= 2 * fetch_timeout {
            self.resign(turn);
        }
    }

    /// True until the check is complete and this node has replayed everything that is committed.
    /// `replayed` is the next offset to replay.
    pub fn is_rechecking(&self, replayed: Offset) -> bool {
        let node = &self.node;
        let committed = match &self.role {
            Role::Leader(_) => node.high_watermark,
            Role::Follower(following) => following.high_watermark,
            _ => Offset::ZERO,
        };
        let has_committed_in_epoch = node.epoch_before(committed) == node.state.epoch
            || (mutated(Mutation::SureByNewLeader)
                && node.leader.is_some_and(|id| node.has_heard(id)));
        let is_confirmed =
            node.has_heard_majority() && has_committed_in_epoch && replayed >= committed;
        node.recheck.is_some() && !is_confirmed
    }

    /// Ends the check.
    pub fn end_doubt(&mut self) {
        self.node.recheck = None;
    }
}

impl Node {
    fn has_heard_majority(&self) -> bool {
        let itself = self.is_voter().then_some(self.id);
        let counts = |voter: &BrokerId| Some(*voter) == itself || self.has_heard(*voter);
        self.voters.ids().filter(counts).count() >= self.majority()
            || mutated(Mutation::SureWithoutMajority)
    }

    /// When to ask the voters that have not answered yet for their epoch.
    pub(super) fn recheck_deadline(&self) -> Option<Instant> {
        self.recheck
            .as_ref()
            .filter(|_| !self.has_heard_majority())
            .map(|recheck| recheck.ask_at)
    }

    /// Asks the voters that have not answered yet for their epoch.
    pub(super) fn tick_recheck(&mut self, turn: &mut Turn<'_>) {
        if self.recheck_deadline().is_none_or(|at| at > turn.now) {
            return;
        }
        if let Some(recheck) = &mut self.recheck {
            recheck.ask_at = turn.now + RETRY;
        }
        if !self.state_is_stored() {
            return;
        }

        for voter in self.voters.others(self.id) {
            // The leader needs no extra request, because a follower's next fetch asks it.
            if self.leader == Some(voter) || self.has_heard(voter) {
                continue;
            }
            match self.is_leader() {
                true => send_begin_epoch(self, turn, voter),
                false => send_vote(self, turn, voter, Purpose::Epoch),
            }
        }
    }
}
