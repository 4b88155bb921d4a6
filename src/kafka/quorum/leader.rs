//! The leader of an epoch: what it knows of the nodes that fetch from it, and how it raises the
//! high watermark.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::{SortedMap, sort_short};
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, Offset, Uuid};
use tabmq_effects::{ReplyToken, Turn};

use super::change::Change;
use super::node::Node;
use super::requests::send_begin_epoch;

/// The leader forgets an observer that has not fetched for this long (Kafka's
/// `LeaderState.OBSERVER_SESSION_TIMEOUT_MS`).
const OBSERVER_SESSION: Duration = Duration::from_secs(300);

/// What a leader knows of the other nodes, and the requests that wait for it.
#[derive(Debug, Clone)]
pub(super) struct LeaderState {
    /// The offset of this epoch's first record, the LeaderChange.
    epoch_start: Offset,
    /// The voters and observers that fetch.
    pub(super) replicas: SortedMap<BrokerId, Replica>,
    pub(super) parked: SortedMap<ReplyToken, ParkedFetch>,
    /// The change of voters whose request is not answered yet.
    pub(super) change: Option<Change>,
    /// When to check next whether a majority still fetches.
    check_at: Instant,
    /// Voters that have not confirmed this epoch, with the time of the next BeginQuorumEpoch.
    begin_again: SortedMap<BrokerId, Instant>,
}

/// A fetch that waits for new records or a higher high watermark.
#[derive(Debug, Clone, Copy)]
pub(super) struct ParkedFetch {
    pub(super) replica: BrokerId,
    pub(super) from: Offset,
    pub(super) deadline: Instant,
}

/// A node that fetches from this leader.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Replica {
    /// The replica's directory id.
    pub(super) directory: Uuid,
    /// The replica's durable log end offset.
    pub(super) end: Offset,
    pub(super) fetched_at: Option<Instant>,
    /// The last time at which the replica had every record that the leader had at the replica's
    /// previous fetch.
    pub(super) caught_up_at: Option<Instant>,
    /// The leader's log end offset at the last fetch.
    pub(super) log_end: Offset,
    /// The high watermark in the last response to the replica.
    pub(super) sent_high_watermark: Offset,
    /// For a voter's new storage: the end of a record that was appended after its first fetch.
    pub(super) seen_before: Option<Offset>,
}

impl Replica {
    /// Notes a fetch from offset `end` while the leader's log ends at `log_end`. The replica has
    /// caught up if it has every record that the leader has now, or had at the previous fetch
    /// (Kafka's `ReplicaState`).
    pub(super) fn fetched(
        &mut self,
        now: Instant,
        previous_fetch_at: Option<Instant>,
        end: Offset,
        log_end: Offset,
    ) {
        if end >= log_end {
            self.caught_up_at = Some(now);
        } else if end >= self.log_end && previous_fetch_at.is_some() {
            self.caught_up_at = self.caught_up_at.max(previous_fetch_at);
        }
        self.end = end;
        self.log_end = log_end;
    }
}

impl LeaderState {
    /// The leader of a new epoch, whose records begin at `epoch_start`.
    pub(super) fn new(now: Instant, epoch_start: Offset, fetch_timeout: Duration) -> Self {
        Self {
            epoch_start,
            replicas: SortedMap::new(),
            parked: SortedMap::new(),
            change: None,
            check_at: now + 2 * fetch_timeout,
            begin_again: SortedMap::new(),
        }
    }

    /// True once a record of this leader's own epoch is committed. Only then is every earlier
    /// record committed as well (Raft 5.4.2).
    pub(super) fn is_established(&self, node: &Node) -> bool {
        node.high_watermark > self.epoch_start
    }

    /// When `tick` is to be called next.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        let parked = self.parked.values().map(|parked| parked.deadline).min();
        let change = self.change.as_ref().map(|change| change.deadline);
        let begin_again = self.begin_again.values().min().copied();
        earliest(
            earliest(parked, change),
            earliest(Some(self.check_at), begin_again),
        )
    }

    /// See `Quorum::renew_peers`.
    pub(super) fn renew(&mut self, now: Instant, at: Instant, fetch_timeout: Duration) {
        self.check_at = at + 2 * fetch_timeout;
        for parked in self.parked.values_mut() {
            parked.deadline = at;
            if let Some(replica) = self.replicas.get_mut(&parked.replica) {
                replica.fetched_at = Some(now);
                replica.caught_up_at = Some(now);
            }
        }
    }

    /// Sends `voter` another BeginQuorumEpoch at `at`.
    pub(super) fn begin_again(&mut self, voter: BrokerId, at: Instant) {
        self.begin_again.insert(voter, at);
    }

    /// Ends the pause before `voter` gets another BeginQuorumEpoch.
    pub(super) fn begin_now(&mut self, voter: BrokerId, now: Instant) {
        if let Some(at) = self.begin_again.get_mut(&voter) {
            *at = now;
        }
    }

    /// Notes a request of replica `id`. If its directory id has changed, the leader forgets its
    /// progress.
    pub(super) fn heard(&mut self, now: Instant, id: BrokerId, directory: Uuid) -> &mut Replica {
        let replica = self.replicas.entry(id).or_default();
        if replica.directory != directory {
            *replica = Replica {
                directory,
                ..Replica::default()
            };
        }
        replica.fetched_at = Some(now);
        replica
    }

    /// A voter's replica, if the voter fetches with the directory id that it votes with.
    pub(super) fn replica_of_voter(&self, node: &Node, id: BrokerId) -> Option<&Replica> {
        self.replicas
            .get(&id)
            .filter(|replica| node.voters.votes(id, replica.directory))
    }

    /// The other voters, the one with the longest log first.
    pub(super) fn successors(&self, node: &Node) -> Vec<BrokerId> {
        let mut ids = node.voters.others(node.id);
        let end = |id: BrokerId| self.replica_of_voter(node, id).map(|replica| replica.end);
        sort_short(&mut ids, |a, b| end(*a) > end(*b));
        ids
    }

    /// Raises the high watermark to what a majority has stored, if that includes a record of this
    /// epoch (Raft 5.4.2). The high watermark stays within what is durable on the leader itself;
    /// otherwise a failed write would remove committed records. Returns true if it has moved.
    pub(super) fn advance_high_watermark(&self, node: &mut Node) -> bool {
        let majority = node.majority();
        let majority = if mutated(Mutation::QuorumCommitsWithoutMajority) {
            1
        } else {
            majority
        };

        let own_end = match mutated(Mutation::QuorumCountsUnflushedTail) {
            true => node.log.log_end_offset(),
            false => node.log.durable_end_offset(),
        };
        let end_of = |id: BrokerId| match self.replica_of_voter(node, id) {
            _ if id == node.id => own_end,
            Some(replica) => replica.end,
            None => Offset::ZERO,
        };
        let mut ends: Vec<Offset> = node.voters.ids().map(end_of).collect();
        sort_short(&mut ends, |a, b| a > b);

        let reached = ends.get(majority - 1).map(|reached| own_end.min(*reached));
        let reached =
            reached.filter(|reached| *reached > self.epoch_start && *reached > node.high_watermark);
        if let Some(reached) = reached {
            debug_assert!(
                reached <= node.log.durable_end_offset(),
                "a leader counts only its durable records"
            );
            debug_assert!(
                ends.iter().filter(|end| **end >= reached).count() >= node.majority(),
                "a majority has every committed record"
            );
        }
        node.high_watermark = reached.unwrap_or(node.high_watermark);
        reached.is_some()
    }

    /// True if no majority of the voters has fetched for two fetch timeouts.
    pub(super) fn has_lost_majority(&self, node: &Node, now: Instant) -> bool {
        if self.check_at > now {
            return false;
        }

        let since = now - 2 * node.config.quorum_fetch_timeout();
        let fetches = |id: &BrokerId| {
            let replica = self.replica_of_voter(node, *id);
            *id == node.id
                || replica.is_some_and(|replica| replica.fetched_at.is_some_and(|at| at >= since))
        };
        node.voters.ids().filter(fetches).count() < node.majority()
    }

    /// Does everything that is due.
    pub(super) fn tick(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let now = turn.now;
        if self.check_at <= now {
            self.check_at = now + node.config.quorum_fetch_timeout() / 2;
            let is_silent = |replica: &Replica| {
                replica
                    .fetched_at
                    .is_none_or(|at| at + OBSERVER_SESSION < now)
            };
            self.replicas
                .retain(|id, replica| node.voters.directory(*id).is_some() || !is_silent(replica));
        }

        let due: Vec<BrokerId> = self
            .begin_again
            .iter()
            .filter(|(_, at)| **at <= now)
            .map(|(id, _)| *id)
            .collect();
        self.begin_again.retain(|_, at| *at > now);
        for voter in due {
            send_begin_epoch(node, turn, voter);
        }
        self.answer_parked(node, turn);
    }
}
