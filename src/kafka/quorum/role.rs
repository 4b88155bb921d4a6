//! A node's Raft role, and the transitions between roles. `lib.rs` has a table of them.

use bytes::Bytes;

use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset};
use tabmq_effects::Turn;
use tabmq_log::ReadOutcome;
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::batches;

use super::candidate::Candidacy;
use super::follower::FollowerState;
use super::leader::LeaderState;
use super::node::Node;
use super::requests::{discover_leader, send_end_epoch};
use super::{NotLeader, QuorumState, RETRY};

/// A node that has just started waits between this long and twice as long before it starts an
/// election. The voter with the lowest id starts sooner if all are connected: see `starting`.
const FIRST_ELECTION: Duration = Duration::from_millis(100);

/// What a node does in its current epoch, with the state that only this role needs.
#[derive(Debug, Clone)]
pub(super) enum Role {
    /// Knows no leader of its epoch.
    Unattached {
        /// When to start an election. `None` if this node may not start one.
        election_at: Option<Instant>,
        /// When to ask the other nodes for the leader again.
        ask_at: Instant,
    },
    /// Asks for pre-votes.
    Prospective(Candidacy),
    /// Asks for votes.
    Candidate(Candidacy),
    /// Appends records, and serves the fetches of the other nodes.
    Leader(LeaderState),
    /// Fetches from the leader.
    Follower(FollowerState),
    /// Was the leader of this epoch, and can't lead in it again.
    Resigned { election_at: Instant },
}

impl Role {
    /// A node that knows no leader.
    pub(super) fn unattached(node: &mut Node, now: Instant) -> Role {
        let election_at = node
            .may_start_election()
            .then(|| now + node.random_election_timeout());
        Role::Unattached {
            election_at,
            ask_at: now,
        }
    }

    /// The role of a node that has just started.
    pub(super) fn first(node: &mut Node, now: Instant) -> Role {
        let mut role = Role::unattached(node, now);
        if let Role::Unattached {
            election_at: Some(at),
            ..
        } = &mut role
        {
            // If there is a leader, the node's first fetches find it before this time. If there is
            // none, a full election timeout would only delay the start.
            let jitter = node.rng.below(FIRST_ELECTION.as_millis() as u64);
            *at = now + FIRST_ELECTION + Duration::from_millis(jitter);
        }
        role
    }

    /// Kafka's name for the role.
    pub(super) fn name(&self, node: &Node) -> &'static str {
        match self {
            Role::Unattached { .. } | Role::Follower(_) if !node.is_voter() => "observer",
            Role::Unattached { .. } if node.state.voted_for.is_some() => "voted",
            Role::Unattached { .. } => "unattached",
            Role::Prospective(_) => "prospective",
            Role::Candidate(_) => "candidate",
            Role::Leader(_) => "leader",
            Role::Follower(_) => "follower",
            Role::Resigned { .. } => "resigned",
        }
    }

    /// True for the leader, and for a follower whose fetches are answered. Such a node grants no
    /// pre-vote.
    pub(super) fn hears_leader(&self) -> bool {
        match self {
            Role::Leader(_) => true,
            Role::Follower(following) => following.heard,
            _ => false,
        }
    }

    /// When `tick` is to be called next.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        match self {
            Role::Unattached {
                election_at,
                ask_at,
            } => earliest(*election_at, Some(*ask_at)),
            Role::Prospective(candidacy) | Role::Candidate(candidacy) => {
                Some(candidacy.next_deadline())
            }
            Role::Leader(leadership) => leadership.next_deadline(),
            Role::Follower(following) => Some(following.next_deadline()),
            Role::Resigned { election_at } => Some(*election_at),
        }
    }

    /// Does everything that is due.
    pub(super) fn tick(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        match self {
            Role::Unattached {
                election_at: Some(at),
                ..
            }
            | Role::Resigned { election_at: at }
                if *at <= turn.now =>
            {
                self.start_election_if_allowed(node, turn);
            }
            Role::Unattached { ask_at, .. } if *ask_at <= turn.now => {
                *ask_at = turn.now + RETRY;
                discover_leader(node, turn);
            }
            Role::Unattached { .. } | Role::Resigned { .. } => {}
            Role::Prospective(_) | Role::Candidate(_) => self.tick_candidate(node, turn),
            Role::Leader(leadership) if leadership.has_lost_majority(node, turn.now) => {
                // Without a majority the leader can't commit anything, and another leader may exist
                // already.
                self.step_down(node, turn);
            }
            Role::Leader(leadership) => {
                leadership.tick(node, turn);
                self.tick_voters(node, turn);
            }
            Role::Follower(following) => match following.gives_up(turn.now) {
                true => self.start_election_if_allowed(node, turn),
                false => following.tick(node, turn),
            },
        }
    }

    fn start_election_if_allowed(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        match node.may_start_election() {
            true => self.start_election(node, turn),
            false => self.detach(node, turn.now),
        }
    }

    /// Changes the role. Every change goes through here, so that the node's `leader` is right.
    pub(super) fn enter(&mut self, node: &mut Node, next: Role) -> Role {
        node.leader = match &next {
            Role::Leader(_) => Some(node.id),
            Role::Follower(following) => Some(following.leader),
            _ => None,
        };
        std::mem::replace(self, next)
    }

    /// Makes this node unattached: it no longer knows a leader.
    pub(super) fn detach(&mut self, node: &mut Node, now: Instant) {
        let unattached = Role::unattached(node, now);
        self.enter(node, unattached);
    }

    /// Updates the time of this node's election if the node became a voter or stopped being one.
    pub(super) fn voters_changed(&mut self, node: &mut Node, now: Instant) {
        let plans_election = match self {
            Role::Unattached { election_at, .. } => election_at.is_some(),
            Role::Prospective(_) | Role::Candidate(_) => true,
            _ => return,
        };
        if plans_election != node.may_start_election() {
            self.detach(node, now);
        }
    }

    /// Applies the leader and epoch that a message names. True if the role changed.
    pub(super) fn learn(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        leader: i32,
        epoch: i32,
    ) -> bool {
        let epoch = LeaderEpoch(epoch);
        let leader = (leader >= 0)
            .then_some(BrokerId(leader))
            .filter(|id| *id != node.id);
        if epoch < node.state.epoch {
            return false;
        }

        match (leader, &*self) {
            // The voters' pre-votes decide whether this node follows its previous leader again;
            // that they name the leader is not enough.
            (Some(leader), Role::Prospective(candidacy))
                if candidacy.leader == Some(leader) && epoch == node.state.epoch =>
            {
                false
            }
            (Some(leader), _) => self.follow(node, turn, leader, epoch),
            _ if epoch > node.state.epoch => {
                self.see_epoch(node, turn, epoch);
                true
            }
            _ => false,
        }
    }

    /// Follows the leader of this epoch or a later one. True if the leader is new to this node.
    pub(super) fn follow(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        leader: BrokerId,
        epoch: LeaderEpoch,
    ) -> bool {
        self.see_epoch(node, turn, epoch);
        match self {
            // An epoch has one leader: a message that names another is ignored.
            Role::Leader(_) | Role::Follower(_) => return false,
            Role::Resigned { .. } if leader == node.id => return false,
            _ => {}
        }
        self.follow_from_now(node, turn, leader);
        true
    }

    /// Fetches from the leader of this epoch.
    pub(super) fn follow_from_now(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        leader: BrokerId,
    ) {
        let following = FollowerState::new(leader, turn.now, node.config.quorum_fetch_timeout());
        self.enter(node, Role::Follower(following));
        self.fetch(node, turn);
    }

    /// A follower fetches, if the records of its previous fetch are durable.
    pub(super) fn fetch(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        if let Role::Follower(following) = self {
            following.fetch(node, turn);
        }
    }

    /// Moves to `epoch` if it is higher than this node's. In a new epoch this node has not voted,
    /// and knows no leader.
    pub(super) fn see_epoch(&mut self, node: &mut Node, turn: &mut Turn<'_>, epoch: LeaderEpoch) {
        if epoch <= node.state.epoch {
            return;
        }

        self.end_leadership(node, turn);
        node.state = QuorumState {
            epoch,
            voted_for: None,
            ..node.state
        };
        node.persist(turn);

        // A higher epoch alone does not postpone this node's own election. Otherwise a candidate
        // that can't win would keep the others from starting one.
        let deadline = match self {
            Role::Unattached { election_at, .. } => *election_at,
            Role::Prospective(candidacy) | Role::Candidate(candidacy) => {
                Some(candidacy.next_deadline())
            }
            _ => None,
        };
        self.detach(node, turn.now);
        if let (Role::Unattached { election_at, .. }, Some(deadline)) = (self, deadline) {
            *election_at = Some(deadline);
        }
    }

    /// Ends this node's leadership and announces it, so that another voter starts an election at
    /// once.
    pub(super) fn resign(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        if let Role::Leader(leadership) = self {
            let successors = leadership.successors(node);
            send_end_epoch(node, turn, &successors);
            self.step_down(node, turn);
        }
    }

    fn step_down(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        self.end_leadership(node, turn);
        let election_at = turn.now + node.random_election_timeout();
        self.enter(node, Role::Resigned { election_at });
    }

    /// Answers the requests that wait for this leader.
    fn end_leadership(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        if node.is_leader() {
            // The role changes first, so that the responses do not name this node as leader.
            let unattached = Role::Unattached {
                election_at: None,
                ask_at: Instant::default(),
            };
            if let Role::Leader(leadership) = self.enter(node, unattached) {
                leadership.end(node, turn);
            }
        }
    }

    /// The leader's state, if this node leads in `epoch`. Otherwise the error for a request that
    /// names that epoch.
    pub(super) fn leading_in(
        &mut self,
        node: &Node,
        epoch: LeaderEpoch,
    ) -> Result<&mut LeaderState, ErrorCode> {
        match self {
            _ if epoch < node.state.epoch => Err(ErrorCode::FencedLeaderEpoch),
            _ if epoch > node.state.epoch => Err(ErrorCode::UnknownLeaderEpoch),
            Role::Leader(leadership) => Ok(leadership),
            _ => Err(ErrorCode::NotLeaderOrFollower),
        }
    }

    /// Appends a batch as leader. It is committed when the high watermark reaches the offset
    /// returned.
    pub(super) fn append(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        records: &Bytes,
    ) -> Result<Offset, NotLeader> {
        let Role::Leader(leadership) = self else {
            return Err(NotLeader);
        };

        debug_assert!(node.is_leader(), "the role and the known leader agree");
        let before = node.log.log_end_offset();
        if node
            .log
            .append_as_leader(records, node.state.epoch, turn.date())
            .is_err()
        {
            self.resign(node, turn);
            return Err(NotLeader);
        }

        let is_control = batches(records)
            .next()
            .is_some_and(|first| first.is_ok_and(|(header, _)| header.is_control()));
        let end = node.log.log_end_offset();
        if is_control
            && let ReadOutcome::Batches(appended) = node.log.read(before, end, usize::MAX, true)
        {
            node.voters.appended(&appended);
        }

        node.submit_log_io(turn);
        leadership.answer_parked(node, turn);
        Ok(end)
    }

    /// Continues the work that waited for a write of the log to become durable.
    pub(super) fn log_durable(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        match self {
            Role::Leader(_) => self.advance_high_watermark(node, turn),
            Role::Follower(following) => {
                following.raise_high_watermark(node);
                following.fetch(node, turn);
            }
            _ => {}
        }
    }

    /// Raises the leader's high watermark, and answers the requests that wait for it. A leader that
    /// the voters have removed resigns once the new set of voters is committed.
    pub(super) fn advance_high_watermark(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let Role::Leader(leadership) = self else {
            return;
        };
        if !leadership.advance_high_watermark(node) {
            return;
        }

        leadership.answer_committed_change(node, turn);
        let voters_committed = node
            .voters
            .latest()
            .is_some_and(|(offset, _)| offset < node.high_watermark);
        if voters_committed && !node.is_voter() {
            return self.resign(node, turn);
        }
        leadership.answer_parked(node, turn);
    }
}
