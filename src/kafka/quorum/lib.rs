//! The Raft quorum that elects the active controller and replicates `__cluster_metadata` (KRaft,
//! KIP-595). Nodes elect a leader with Vote, and it announces its epoch with BeginQuorumEpoch and
//! EndQuorumEpoch. Unlike in the Raft paper, followers pull the records, with Fetch.
//!
//! Each node has one of these roles:
//!
//! | role | means | becomes |
//! |---|---|---|
//! | unattached | knows no leader of its epoch, and sends fetches to other nodes to find one | prospective when the election timeout ends (voters), or at the start when all voters are connected (the lowest one); follower when it hears a leader; voted when it grants its vote |
//! | voted | has granted its vote in this epoch | as unattached, but it grants no other candidate |
//! | prospective | asks for pre-votes, without a new epoch | candidate with a majority; without one, follower of its previous leader, or unattached if it had none |
//! | candidate | asks for votes in a new epoch | leader with a majority; without one, prospective after a pause |
//! | leader | appends records, and raises the high watermark to what a majority has stored | resigned when no majority fetches, when its storage fails, or on request |
//! | follower | fetches from the leader | prospective (voters) or unattached (observers) when no fetch succeeds for the fetch timeout; unattached when the leader ends its epoch |
//! | resigned | was the leader of this epoch, and can't lead in it again | prospective when the election timeout ends |
//!
//! In every role, a message with a higher epoch makes the node unattached in that epoch, or a
//! follower if the message names the leader.
//!
//! A node grants a pre-vote (KIP-996) if the candidate's log is at least as up to date as its own,
//! and if it does not *hear* a leader. A follower hears its leader from the first fetch response
//! until the connection closes, and a leader hears itself.
//!
//! Snapshots replace the beginning of the log (`snapshot`), and the voters are named by records of
//! the log (`voters`, `changing`). A node that the newest set of voters does not name is an
//! observer. It may start an election only while that set is not yet committed.
//!
//! Epoch and vote are durable before the node sends any message of that epoch (`outbox`).
//!
//! | file | what |
//! |---|---|
//! | `node` | the state that all parts share: epoch, vote, leader, voters, log |
//! | `role` | the role with the work that waits in it, and the changes of role |
//! | `candidate`, `election` | votes |
//! | `leader`, `serving`, `change`, `changing` | a leader: the progress of the other nodes, their fetches, changes of the voters |
//! | `follower`, `fetching`, `transfer` | a follower: its fetches from the leader, of records and of snapshots |
//! | `epochs` | how a leader begins and ends its epoch |
//! | `snapshot`, `snapshots`, `replay` | snapshots, and what the broker replays |
//! | `stored`, `restart` | damaged or lost storage, and the first election after a restart |
//! | `starting` | the first election, and the requests that wait for a connection |
//! | `recheck` | the check after a pause |

// Unit tests run natively only.
#![cfg(not(all(test, target_arch = "wasm32")))]

mod candidate;
mod change;
mod changing;
mod describe;
mod election;
mod epochs;
mod fetching;
mod follower;
mod ios;
mod leader;
mod log;
mod node;
mod outbox;
mod recheck;
mod replay;
mod requests;
mod restart;
mod role;
mod serving;
mod snapshot;
mod snapshots;
mod starting;
mod state;
mod stored;
#[cfg(test)]
mod tests;
mod transfer;
mod voters;

use bytes::Bytes;

use tabmq_base::coded::Coded;
use tabmq_base::config::{BrokerConfig, METADATA_TOPIC};
use tabmq_base::event::ClusterEvent;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::rng::Rng;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, Uuid};
use tabmq_effects::{Call, PeerError, PeerResult, ReplyToken, RequestId, Turn};
use tabmq_log::io::{IoId, IoResult};
use tabmq_log::{IoOutcome, Opened, PartitionLog};
use tabmq_protocol::control::Voter;
use tabmq_protocol::messages::{self, FetchRequest};
use tabmq_protocol::{QuorumRequest, Response, StrBytes};

use ios::IoPurpose;
use node::Node;
use outbox::Purpose;
use replay::Replay;
use role::Role;
use snapshots::SnapshotOutcome;

pub use replay::Committed;
pub use snapshot::{Snapshot, SnapshotId, snapshot_end};
pub use state::QuorumState;

/// The key under which storage keeps the epoch and the vote.
pub const QUORUM_STATE_KEY: &str = "quorum-state";

/// The pause between attempts to reach a node, or to find a leader.
const RETRY: Duration = Duration::from_millis(50);
/// The pause between attempts to write to a storage that failed.
const STORAGE_RETRY: Duration = Duration::from_millis(1000);
/// The most bytes that one fetch of the metadata log brings.
const FETCH_BYTES: i32 = 1024 * 1024;

/// This node does not lead the quorum.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct NotLeader;

/// One node of the quorum: a voter, or an observer that only fetches.
#[derive(Debug, Clone)]
pub struct Quorum {
    node: Node,
    role: Role,
    replay: Replay,
    announced: Announced,
}

/// The state that this node has last reported in events, so that only changes are reported.
#[derive(Debug, Clone, Default)]
struct Announced {
    role: Option<RoleReport>,
    voters: Vec<BrokerId>,
}

/// The contents of a `ClusterEvent::QuorumRole`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct RoleReport {
    role: &'static str,
    epoch: LeaderEpoch,
    leader: Option<BrokerId>,
}

impl Quorum {
    /// Opens the node with the logs and the state that storage holds, and removes them from
    /// `recovered`.
    pub fn open(
        turn: &mut Turn<'_>,
        config: &BrokerConfig,
        recovered: &mut Opened,
        rng: Rng,
    ) -> Self {
        let mut node = Node::open(turn, config, recovered, rng);
        let role = Role::unattached(&mut node, turn.now);
        let mut quorum = Self {
            node,
            role,
            replay: Replay::default(),
            announced: Announced::default(),
        };

        let Quorum { node, role, .. } = &mut quorum;
        node.name_directory(turn);
        // The role is chosen after `name_directory`, because the directory id decides whether this
        // node votes.
        *role = Role::first(node, turn.now);

        if node.voters.ids().len() == 1 && node.is_voter() && node.may_start_election() {
            // The only voter needs no one else's vote.
            role.start_election(node, turn);
        }
        quorum
    }

    // --- The node's state ---

    /// The leader of the current epoch, as far as this node knows.
    pub fn leader(&self) -> Option<BrokerId> {
        self.node.leader
    }

    /// True for the leader, and for a follower whose fetches are answered. Such a node grants no
    /// pre-vote.
    pub fn hears_leader(&self) -> bool {
        self.role.hears_leader()
    }

    /// The voters in force on this node; their record may not be committed yet.
    pub fn voters(&self) -> impl ExactSizeIterator<Item = BrokerId> {
        self.node.voters.ids()
    }

    /// A voter's directory id (KIP-853): the storage that it votes with. Nil until the voter has
    /// announced it; `None` if `id` is not a voter.
    pub fn voter_directory(&self, id: BrokerId) -> Option<Uuid> {
        self.node.voters.directory(id)
    }

    /// The directory id of this node's storage (KIP-853).
    pub fn directory(&self) -> Uuid {
        self.node.state.directory
    }

    /// The current epoch.
    pub fn epoch(&self) -> LeaderEpoch {
        self.node.state.epoch
    }

    /// True while this node leads.
    pub fn is_leader(&self) -> bool {
        self.node.is_leader()
    }

    /// True once a record of this leader's own epoch is committed. Only then is every earlier
    /// record committed as well (Raft 5.4.2).
    pub fn leadership_established(&self) -> bool {
        matches!(&self.role, Role::Leader(leadership) if leadership.is_established(&self.node))
    }

    /// The high watermark: every record below it is committed.
    pub fn high_watermark(&self) -> Offset {
        self.node.high_watermark
    }

    /// The offset of the next record.
    pub fn log_end_offset(&self) -> Offset {
        self.node.log.log_end_offset()
    }

    /// The metadata log.
    pub fn log(&self) -> &PartitionLog {
        &self.node.log
    }

    /// The snapshot in force on this node.
    pub fn latest_snapshot(&self) -> Option<&Snapshot> {
        self.node.snapshots.latest()
    }

    /// Kafka's name for this node's role.
    pub fn role_name(&self) -> &'static str {
        self.role.name(&self.node)
    }

    // --- Replay and snapshots ---

    /// The next committed batches, each of them once and in order; `None` while there are no more.
    pub fn next_committed(&mut self, turn: &mut Turn<'_>) -> Option<Committed> {
        self.replay.next(&mut self.node, turn)
    }

    /// True if a new snapshot is due at `now`.
    pub fn wants_snapshot(&self, now: Instant) -> bool {
        self.node
            .snapshots
            .due_at(self.replay.at)
            .is_some_and(|at| at <= now)
    }

    /// Writes a snapshot of everything replayed so far. `values` are the values of its records.
    pub fn write_snapshot(&mut self, turn: &mut Turn<'_>, values: Vec<Bytes>) {
        let node = &mut self.node;
        let end = self.replay.at;
        let id = SnapshotId {
            epoch: node.epoch_before(end),
            end,
        };
        let voters = node.voters.at(end).map(<[Voter]>::to_vec);
        let snapshot = Snapshot::new(id, turn.date().as_timestamp(), voters, values);

        node.snapshots.write(turn, &mut node.ios, snapshot);
        if mutated(Mutation::TrimBeforeSnapshot) {
            node.log.trim_before(end);
            node.submit_log_io(turn);
        }
    }

    // --- Inputs ---

    /// Appends the controller's batch as leader. The batch is committed when the high watermark
    /// reaches the offset returned.
    pub fn append(&mut self, turn: &mut Turn<'_>, records: &Bytes) -> Result<Offset, NotLeader> {
        let appended = self.role.append(&mut self.node, turn, records);
        if appended.is_err() {
            self.announce(turn);
        }
        appended
    }

    /// Ends this node's leadership and announces it, so that another voter starts an election at
    /// once.
    pub fn resign(&mut self, turn: &mut Turn<'_>) {
        self.role.resign(&mut self.node, turn);
        self.announce(turn);
    }

    /// Handles a request of the quorum's APIs. The response goes to `call.turn`, now or later.
    pub fn handle_request(&mut self, request: QuorumRequest, call: Call<'_>) {
        let Call {
            mut turn,
            token,
            version,
        } = call;
        request.serve_by(
            self,
            Call {
                turn: turn.reborrow(),
                token,
                version,
            },
        );
        self.announce(&mut turn);
    }

    /// Handles a Fetch of the metadata log. The response goes to `turn`, now or later.
    pub fn handle_fetch(&mut self, turn: &mut Turn<'_>, token: ReplyToken, request: &FetchRequest) {
        self.role.on_fetch(&mut self.node, turn, token, request);
        self.announce(turn);
    }

    /// Handles the response to a request of this node.
    pub fn handle_response(
        &mut self,
        turn: &mut Turn<'_>,
        id: RequestId,
        from: BrokerId,
        result: PeerResult,
    ) {
        let Quorum { node, role, .. } = self;
        let Some((purpose, epoch)) = node.outbox.answered(id) else {
            return;
        };

        match (purpose, result) {
            (Purpose::PreVote | Purpose::Vote | Purpose::Epoch, result) => {
                role.on_vote_response(node, turn, from, (purpose, epoch), &result);
            }
            (Purpose::Begin, result) => role.on_begin_response(node, turn, from, epoch, &result),
            (Purpose::Snapshot, Ok(Response::FetchSnapshot(body))) => {
                role.on_fetch_snapshot_response(node, turn, from, epoch, &body);
            }
            (Purpose::Fetch | Purpose::Ask, Ok(Response::Fetch(body))) => {
                role.on_fetch_response(node, turn, from, (purpose, epoch), body);
            }
            (Purpose::Fetch | Purpose::Snapshot, result) => {
                role.fetch_failed(node, turn.now, epoch, unreachable_peer(&result));
            }
            // `tick` sends the next UpdateRaftVoter if the log still has other data.
            (Purpose::Ask | Purpose::End | Purpose::Update, _) => {}
        }
        self.announce(turn);
    }

    /// Handles the result of an operation on the metadata log, its snapshots or the quorum's state.
    pub fn handle_io(&mut self, turn: &mut Turn<'_>, io: IoId, result: IoResult) {
        let Quorum {
            node, role, replay, ..
        } = self;
        let Some(io_for) = node.ios.ended(io) else {
            return;
        };

        match (io_for, result) {
            (IoPurpose::Snapshots, result) => {
                let written = node.snapshots.io_ended(turn, &mut node.ios, io, &result);
                self.snapshot_written(turn, written);
            }
            (IoPurpose::Log, result) => self.log_written(turn, &result),
            (IoPurpose::State, result) => {
                node.outbox
                    .state_written(!matches!(result, IoResult::Failed(_)));
                #[cfg(debug_assertions)]
                if node.state_is_stored() {
                    node.durable_vote = (node.state.epoch, node.state.voted_for);
                }
                match result {
                    IoResult::Failed(error) => self.storage_failed(turn, error.coded()),
                    _ => {
                        while node.release_held(turn) {
                            role.lead_if_elected(node, turn);
                        }
                    }
                }
            }
            (IoPurpose::Replay(read), IoResult::Read(chunks)) => {
                replay.read_ended(node, read, Some(&chunks))
            }
            (IoPurpose::Fetch(token, read), IoResult::Read(chunks)) => {
                serving::answer_from_storage(node, turn, token, read, &chunks);
            }
            (io_for, IoResult::Failed(error)) => {
                if let IoPurpose::Replay(read) = io_for {
                    replay.read_ended(node, read, None);
                }
                self.storage_failed(turn, error.coded());
            }
            (_, IoResult::Done) => panic!("a read ended without its chunks"),
        }
        self.announce(turn);
    }

    fn log_written(&mut self, turn: &mut Turn<'_>, result: &IoResult) {
        let Quorum { node, role, .. } = self;
        #[cfg(debug_assertions)]
        let committed_end = node.high_watermark.min(node.log.log_end_offset());
        let outcome = node.log.io_done(result);
        // The known bug is left to the simulator, as the proof that its own invariant can fail.
        #[cfg(debug_assertions)]
        if matches!(outcome, IoOutcome::Failed { .. })
            && !mutated(Mutation::FollowerCommitsUnflushedTail)
        {
            debug_assert!(
                committed_end <= node.log.log_end_offset(),
                "a failed write removes no committed record"
            );
        }
        if node.voters.truncate(node.log.log_end_offset()) {
            role.voters_changed(node, turn.now);
        }

        match outcome {
            IoOutcome::Done { .. } => role.log_durable(node, turn),
            IoOutcome::Failed { error, .. } => self.storage_failed(turn, error.coded()),
        }
        self.node.submit_log_io(turn);
    }

    /// Trims the log once a snapshot is in force. If a fetched snapshot could not be stored,
    /// fetches it again later.
    fn snapshot_written(&mut self, turn: &mut Turn<'_>, written: Option<SnapshotOutcome>) {
        let Quorum { node, role, .. } = self;
        match (written, role) {
            (Some(SnapshotOutcome::InForce), role) => {
                if node.begin_log_at_snapshot() {
                    role.voters_changed(node, turn.now);
                }
                node.submit_log_io(turn);
                role.fetch(node, turn);
            }
            (Some(SnapshotOutcome::Failed { fetched: true }), Role::Follower(following)) => {
                following.fetch_at = Some(turn.now + STORAGE_RETRY);
            }
            _ => {}
        }
    }

    /// Closes the connections whose responses were held back, and resigns. The node takes part
    /// again when storage works.
    fn storage_failed(&mut self, turn: &mut Turn<'_>, coded: Coded) {
        turn.fx.event(ClusterEvent::storage_failed(coded));
        self.node.outbox.drop_held(turn);
        self.resign(turn);
        self.node
            .storage_retry_at
            .get_or_insert(turn.now + STORAGE_RETRY);
    }

    // --- Timers ---

    /// Does everything that is due.
    pub fn tick(&mut self, turn: &mut Turn<'_>) {
        let Quorum { node, role, .. } = self;
        if node.storage_retry_at.is_some_and(|at| at <= turn.now) {
            node.storage_retry_at = Some(turn.now + STORAGE_RETRY);
            if node.log.storage_failed() {
                node.log.retry_storage();
                node.submit_log_io(turn);
            } else if !node.outbox.is_writing_state() {
                node.persist(turn);
            }
        }

        node.trim_log();
        node.submit_log_io(turn);
        role.tick(node, turn);
        node.tick_recheck(turn);
        self.announce(turn);
    }

    /// True if this node leads without a change of voters under way, or its leader answers.
    pub fn is_steady(&self) -> bool {
        let changes = matches!(&self.role, Role::Leader(leadership) if leadership.change.is_some());
        self.role.hears_leader() && !changes
    }

    /// Counts the other nodes as heard `now`, and restarts their timeouts from `at`. Waiting
    /// fetches also end at `at`.
    pub fn renew_peers(&mut self, now: Instant, at: Instant) {
        let fetch_timeout = self.node.config.quorum_fetch_timeout();
        match &mut self.role {
            Role::Leader(leadership) => leadership.renew(now, at, fetch_timeout),
            Role::Follower(following) => following.give_up_at = at + fetch_timeout,
            _ => {}
        }
    }

    /// When `tick` is to be called next.
    pub fn next_deadline(&self) -> Option<Instant> {
        let node = &self.node;
        let snapshot = node.snapshots.due_at(self.replay.at);
        let failing = earliest(node.storage_retry_at, node.recheck_deadline());
        earliest(earliest(self.role.next_deadline(), snapshot), failing)
    }

    /// Emits events if the role, the epoch, the leader or the voters have changed.
    fn announce(&mut self, turn: &mut Turn<'_>) {
        let Quorum {
            node,
            role,
            announced,
            ..
        } = self;

        let role = role.name(node);
        let epoch = node.state.epoch;
        let leader = node.leader;
        let report = Some(RoleReport {
            role,
            epoch,
            leader,
        });
        if announced.role != report {
            announced.role = report;
            turn.fx.event(ClusterEvent::QuorumRole {
                role,
                epoch,
                leader,
            });
        }

        if !node.voters.ids().eq(announced.voters.iter().copied()) {
            announced.voters = node.voters.ids().collect();
            turn.fx.event(ClusterEvent::QuorumVoters {
                voters: announced.voters.clone(),
            });
        }
    }
}

/// True if the request did not reach the peer.
fn unreachable_peer(result: &PeerResult) -> bool {
    matches!(result, Err(PeerError::Disconnected))
}

/// The metadata log's topic, as messages name it.
fn topic_name() -> messages::TopicName {
    messages::TopicName(StrBytes::from_static_str(METADATA_TOPIC))
}
