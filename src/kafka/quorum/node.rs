//! The state that all parts of the quorum share: this node's epoch and vote, the leader, the voters
//! and the metadata log. Each part owns the work that waits for it, and is called with `&mut Node`
//! and `&mut Turn`.

use tabmq_base::config::BrokerConfig;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::rng::Rng;
use tabmq_base::sorted::SortedSet;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, Uuid};
use tabmq_effects::{Lane, PeerRequester, Reply, ReplyToken, Turn};
use tabmq_log::io::IoOp;
use tabmq_log::{Opened, PartitionLog};
use tabmq_protocol::control::Voter;
use tabmq_protocol::{Request, Response, StrBytes, messages};

use super::ios::{IoPurpose, PendingIo};
use super::outbox::{Held, Outbox, Purpose};
use super::snapshots::Snapshots;
use super::stored::Stored;
use super::voters::{Voters, find};
use super::{QUORUM_STATE_KEY, QuorumState};

/// After a pause, a node asks the voters whether its epoch is still current. This is the state of
/// that check (see `recheck`).
#[derive(Debug, Clone)]
pub(super) struct Recheck {
    /// Voters that have answered since the pause and were in this node's epoch.
    pub(super) heard: SortedSet<BrokerId>,
    /// When to ask the other voters again.
    pub(super) ask_at: Instant,
}

/// What a node remembers until it knows a leader (`restart`).
#[derive(Debug, Clone, Default)]
pub(super) struct Restart {
    /// True if the node has run before, and has not known a leader since it started.
    pub(super) is_fresh: bool,
    /// The epoch in which the node has started.
    pub(super) epoch_at_start: Option<LeaderEpoch>,
    /// True while the stored metadata is damaged. The node does not use it.
    pub(super) is_damaged: bool,
    /// From this time on, the pre-votes of a majority are enough.
    pub(super) majority_suffices_at: Option<Instant>,
    /// Voters that have lost their storage: they answered INVALID_VOTER_KEY, because their
    /// directory id differs from the one in the set of voters.
    pub(super) lost_voters: SortedSet<BrokerId>,
    /// The lost voters whose new storage is asked in this election.
    pub(super) replaced_voters: SortedSet<BrokerId>,
    /// True if this node is a lost voter whose new storage has a longer log than a candidate that
    /// needs its vote.
    pub(super) replaces_itself: bool,
}

/// The state that a quorum node has in every role.
#[derive(Debug, Clone)]
pub(super) struct Node {
    pub(super) id: BrokerId,
    pub(super) config: BrokerConfig,
    pub(super) rng: Rng,
    /// The epoch, the vote and the directory id.
    pub(super) state: QuorumState,
    /// The epoch and the vote that storage is known to have.
    #[cfg(debug_assertions)]
    pub(super) durable_vote: (LeaderEpoch, Option<BrokerId>),
    /// The leader of the epoch, as far as this node knows; this node itself while it leads.
    /// `Role::enter` sets it.
    pub(super) leader: Option<BrokerId>,
    pub(super) voters: Voters,
    pub(super) log: PartitionLog,
    /// Every record below it is committed.
    pub(super) high_watermark: Offset,
    pub(super) snapshots: Snapshots,
    pub(super) outbox: Outbox,
    pub(super) ios: PendingIo,
    /// When to write to the storage again; set while it fails.
    pub(super) storage_retry_at: Option<Instant>,
    pub(super) recheck: Option<Recheck>,
    pub(super) restart: Restart,
    /// When to send the next UpdateRaftVoter.
    pub(super) update_voter_at: Instant,
}

impl Node {
    /// Opens the logs and the state that storage holds, and removes them from `recovered`.
    pub(super) fn open(
        turn: &mut Turn<'_>,
        config: &BrokerConfig,
        recovered: &mut Opened,
        rng: Rng,
    ) -> Self {
        let Stored {
            state,
            snapshots,
            log,
            ops,
            voters,
            is_damaged,
        } = Stored::take(turn, config, recovered);
        let mut ios = PendingIo::default();
        snapshots.delete_outdated(turn, &mut ios);
        for op in ops {
            ios.submit(turn, IoPurpose::Log, op);
        }

        let is_fresh = config.has_run || log.log_end_offset() > Offset::ZERO;
        let restart = Restart {
            is_fresh,
            is_damaged,
            epoch_at_start: Some(state.epoch),
            ..Restart::default()
        };

        let mut node = Self {
            id: config.node_id,
            config: config.clone(),
            rng,
            state,
            #[cfg(debug_assertions)]
            durable_vote: (state.epoch, state.voted_for),
            leader: None,
            voters,
            log,
            high_watermark: Offset::ZERO,
            snapshots,
            outbox: Outbox::default(),
            ios,
            storage_retry_at: None,
            recheck: None,
            restart,
            update_voter_at: turn.now,
        };
        node.begin_log_at_snapshot();
        node.submit_log_io(turn);
        node
    }

    /// Gives a new storage its directory id.
    pub(super) fn name_directory(&mut self, turn: &mut Turn<'_>) {
        if self.state.directory.is_nil() {
            self.state.directory = self.rng.uuid();
            if self.state.epoch > LeaderEpoch::default() {
                self.persist(turn);
            }
        }
    }

    /// True while this node leads.
    pub(super) fn is_leader(&self) -> bool {
        self.leader == Some(self.id)
    }

    /// True if the set of voters has this node with its current directory id.
    pub(super) fn is_voter(&self) -> bool {
        self.voters.votes(self.id, self.state.directory)
    }

    /// True if a request for the voter with this directory id is for this node. A nil id is for any
    /// storage.
    pub(super) fn is_asked_as(&self, directory: Uuid) -> bool {
        directory.is_nil()
            || directory == self.state.directory
            || mutated(Mutation::OtherStorageVotes)
    }

    /// True if a request names another cluster than this node's.
    pub(super) fn is_other_cluster(&self, id: Option<&StrBytes>) -> bool {
        id.is_some_and(|id| id.as_str() != self.config.cluster_id)
    }

    /// The number of voters that elect a leader and commit a record.
    pub(super) fn majority(&self) -> usize {
        let counted = match mutated(Mutation::OldMajorityCounts) {
            true => self
                .voters
                .at(self.high_watermark)
                .map_or(self.voters.ids().len(), <[_]>::len),
            false => self.voters.ids().len(),
        };
        counted / 2 + 1
    }

    /// True if this node may start an election: it is a voter, or the newest set of voters leaves
    /// it out and is not committed yet (Raft's dissertation, 4.2.2). The exception is needed with
    /// two voters, when only the removed one has the record of its removal. Its log is longer, so
    /// it grants no vote to the other, and the other can't win without it.
    pub(super) fn may_start_election(&self) -> bool {
        let is_uncommitted = self
            .voters
            .latest()
            .is_some_and(|(offset, _)| offset >= self.high_watermark);
        !self.restart.is_damaged
            && (self.is_voter()
                || self.restart.replaces_itself
                || (is_uncommitted && self.voters.leaves_out(self.id, self.state.directory)))
    }

    /// Counts a voter's response toward the check after a pause, if `epoch` is this node's. The
    /// response must have been sent after the pause, with the directory id that the voter votes
    /// with.
    pub(super) fn heard_since(&mut self, voter: BrokerId, epoch: i32) {
        if let Some(recheck) = &mut self.recheck
            && LeaderEpoch(epoch) == self.state.epoch
        {
            recheck.heard.insert(voter);
        }
    }

    /// True if the voter has answered since the last pause, or if the check after that pause is
    /// complete.
    pub(super) fn has_heard(&self, voter: BrokerId) -> bool {
        self.recheck
            .as_ref()
            .is_none_or(|recheck| recheck.heard.contains(&voter))
    }

    /// A random time between one and two election timeouts, so that the voters do not all start an
    /// election at the same time.
    pub(super) fn random_election_timeout(&mut self) -> Duration {
        let base = self.config.quorum_election_timeout().as_millis() as u64;
        Duration::from_millis(base + self.rng.below(base.max(1)))
    }

    /// This node's entry in a set of voters.
    pub(super) fn own_voter(&self) -> Voter {
        let endpoint = Some((self.config.host.clone(), self.config.port));
        Voter {
            id: self.id,
            directory: self.state.directory,
            endpoint,
        }
    }

    /// The cluster's id, for a request.
    pub(super) fn cluster_id(&self) -> Option<StrBytes> {
        Some(StrBytes::from_string(self.config.cluster_id.clone()))
    }

    /// The leader, for a response; -1 if this node knows none.
    pub(super) fn leader_id(&self) -> messages::BrokerId {
        messages::BrokerId(self.leader.map_or(-1, |id| id.0))
    }

    /// This voter's endpoint and directory id, if the committed set of voters has different ones.
    pub(super) fn outdated_voter(&self) -> Option<Voter> {
        let (offset, voters) = self.voters.latest()?;
        let own = self.own_voter();
        let committed =
            find(voters, own.id, own.directory).filter(|_| offset < self.high_watermark)?;
        (*committed != own).then_some(own)
    }

    /// Writes the epoch and the vote. Messages of the new epoch are held back until they are
    /// durable.
    pub(super) fn persist(&mut self, turn: &mut Turn<'_>) {
        #[cfg(debug_assertions)]
        {
            let (epoch, vote) = self.durable_vote;
            let keeps_vote = vote.is_none() || vote == self.state.voted_for;
            debug_assert!(self.state.epoch >= epoch, "the epoch never goes back");
            debug_assert!(
                self.state.epoch > epoch || keeps_vote,
                "one vote in an epoch"
            );
        }

        // The write is flushed to the disk, like the log's appends: Raft relies on nodes that
        // forget neither their vote nor their log.
        let key = QUORUM_STATE_KEY.to_owned();
        let value = self.state.encode();
        self.ios.submit(
            turn,
            IoPurpose::State,
            IoOp::WriteMeta {
                key,
                value,
                flush: true,
            },
        );
        self.outbox.writes += 1;
    }

    /// True if storage has the current epoch and vote.
    pub(super) fn state_is_stored(&self) -> bool {
        self.outbox.writes == 0 && !self.outbox.unstored
    }

    /// Call it where a message leaves this node.
    #[cfg(debug_assertions)]
    #[track_caller]
    pub(super) fn assert_vote_is_durable(&self) {
        debug_assert_eq!(
            (self.state.epoch, self.state.voted_for),
            self.durable_vote,
            "the epoch and the vote are durable before a message is sent"
        );
    }

    /// Answers a request, now or when the epoch and the vote are durable.
    pub(super) fn reply(
        &mut self,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        response: impl Into<Response>,
    ) {
        let reply = Reply::Response(response.into());
        if self.state_is_stored() || mutated(Mutation::VoteBeforePersisted) {
            #[cfg(debug_assertions)]
            self.assert_vote_is_durable();
            turn.fx.replies.push_back((token, reply));
        } else {
            self.outbox.held.push_back(Held::Reply(token, reply));
        }
    }

    /// Sends a request, now or when the epoch and the vote are durable.
    pub(super) fn request(
        &mut self,
        turn: &mut Turn<'_>,
        to: BrokerId,
        lane: Lane,
        body: impl Into<Request>,
        purpose: Purpose,
    ) {
        let body = body.into();
        if self.state_is_stored() {
            #[cfg(debug_assertions)]
            self.assert_vote_is_durable();
            let timeout = self.config.quorum_request_timeout();
            let id = turn
                .fx
                .request(PeerRequester::Quorum, to, lane, body, timeout);
            self.outbox.sent.insert(id, (purpose, self.state.epoch));
        } else {
            self.outbox.held.push_back(Held::Request {
                to,
                lane,
                body,
                purpose,
            });
        }
    }

    /// Sends the messages that were held back. Returns true if this node may lead now; the caller
    /// then calls this function again for the remaining messages.
    pub(super) fn release_held(&mut self, turn: &mut Turn<'_>) -> bool {
        while self.state_is_stored() {
            #[cfg(debug_assertions)]
            self.assert_vote_is_durable();
            match self.outbox.held.pop_front() {
                None => {
                    self.storage_retry_at =
                        self.storage_retry_at.filter(|_| self.log.storage_failed());
                    return false;
                }
                Some(Held::Reply(token, reply)) => turn.fx.replies.push_back((token, reply)),
                Some(Held::Request {
                    to,
                    lane,
                    body,
                    purpose,
                }) => self.request(turn, to, lane, body, purpose),
                Some(Held::Lead) => return true,
            }
        }
        false
    }
}
