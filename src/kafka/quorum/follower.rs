//! A follower: it fetches the metadata log from the leader, and a snapshot when the leader no
//! longer has the records.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset};
use tabmq_effects::{Lane, Turn};
use tabmq_protocol::messages::{fetch_response, fetch_snapshot_response};

use super::node::Node;
use super::outbox::Purpose;
use super::requests::{fetch_request, update_voter};
use super::transfer::Transfer;
use super::{RETRY, SnapshotId};

/// A follower's state towards its leader.
#[derive(Debug, Clone)]
pub(super) struct FollowerState {
    pub(super) leader: BrokerId,
    /// The follower gives up on the leader at this time, unless a fetch succeeds first.
    pub(super) give_up_at: Instant,
    /// When to fetch next; `None` while a fetch is in flight or waits for storage.
    pub(super) fetch_at: Option<Instant>,
    pub(super) in_flight: bool,
    /// True while the leader answers: from its first response until the connection closes.
    pub(super) heard: bool,
    /// The snapshot that the follower needs before any more records.
    pub(super) transfer: Option<Transfer>,
    /// The leader's high watermark, as heard since the last pause. It may be beyond the end of this
    /// node's log.
    pub(super) high_watermark: Offset,
}

impl FollowerState {
    /// Follows `leader` from now on.
    pub(super) fn new(leader: BrokerId, now: Instant, fetch_timeout: Duration) -> Self {
        Self {
            leader,
            give_up_at: now + fetch_timeout,
            fetch_at: Some(now),
            in_flight: false,
            heard: false,
            transfer: None,
            high_watermark: Offset::ZERO,
        }
    }

    /// Starts again as with a new leader: fetches at once, and waits the whole fetch timeout.
    pub(super) fn begin_again(&mut self, now: Instant, fetch_timeout: Duration) {
        *self = Self {
            transfer: self.transfer.take(),
            heard: self.heard,
            ..Self::new(self.leader, now, fetch_timeout)
        };
    }

    /// True if no fetch has succeeded for the fetch timeout.
    pub(super) fn gives_up(&self, now: Instant) -> bool {
        self.give_up_at <= now
    }

    /// When `tick` is to be called next.
    pub(super) fn next_deadline(&self) -> Instant {
        self.fetch_at
            .map_or(self.give_up_at, |at| at.min(self.give_up_at))
    }

    /// Does everything that is due.
    pub(super) fn tick(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        self.fetch(node, turn);
        update_voter(node, turn, self.leader);
    }

    /// Notes a response of the leader.
    fn record_response(&mut self, node: &Node, now: Instant) {
        self.give_up_at = now + node.config.quorum_fetch_timeout();
        self.heard = true;
        self.fetch_at = Some(now);
    }

    /// Fetches from the leader once the records of the previous fetch are durable.
    pub(super) fn fetch(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        if self.in_flight || self.fetch_at.is_some_and(|at| at > turn.now) {
            return;
        }

        self.fetch_at = None;
        let is_durable = node.log.durable_end_offset() == node.log.log_end_offset()
            && !node.log.is_truncating()
            && !node.log.storage_failed()
            && node.log.io_idle()
            && !node.snapshots.installing();
        if !is_durable {
            // `Role::log_durable` calls this function again.
            return;
        }

        self.in_flight = true;
        if let Some(transfer) = &self.transfer {
            let body = transfer.request(node);
            return node.request(
                turn,
                self.leader,
                Lane::QuorumFetch,
                body,
                Purpose::Snapshot,
            );
        }

        // During the check after a pause, the leader must answer at once, even without new records.
        let max_wait_ms = match node.has_heard(self.leader) {
            false => 0,
            true => (node.config.quorum_fetch_timeout() / 2)
                .as_millis()
                .min(500) as i32,
        };
        node.request(
            turn,
            self.leader,
            Lane::QuorumFetch,
            fetch_request(node, max_wait_ms),
            Purpose::Fetch,
        );
    }

    /// Handles the leader's response to a fetch.
    pub(super) fn fetched(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        partition: fetch_response::PartitionData,
    ) {
        self.in_flight = false;
        if partition.error_code != 0 {
            self.fetch_at = Some(turn.now + RETRY);
            return;
        }

        self.record_response(node, turn.now);
        if node.end_restart(turn) {
            return self.fetch(node, turn);
        }

        let snapshot = &partition.snapshot_id;
        let diverging = &partition.diverging_epoch;
        if snapshot.end_offset >= 0 && snapshot.epoch >= 0 {
            let id = SnapshotId {
                end: Offset(snapshot.end_offset),
                epoch: LeaderEpoch(snapshot.epoch),
            };
            self.transfer = Some(Transfer::new(id));
        } else if diverging.end_offset >= 0 && diverging.epoch >= 0 {
            // The rest of the log may still diverge, so the leader's high watermark does not apply
            // to it yet.
            node.truncate_to_leader(
                turn,
                LeaderEpoch(diverging.epoch),
                Offset(diverging.end_offset),
            );
        } else {
            let records = partition.records.filter(|records| !records.is_empty());
            if records.is_some_and(|records| node.append_fetched(turn, &records).is_err()) {
                self.fetch_at = Some(turn.now + RETRY);
                return;
            }
            self.high_watermark = self.high_watermark.max(Offset(partition.high_watermark));
            self.raise_high_watermark(node);
        }

        self.fetch(node, turn);
    }

    /// Raises this node's high watermark to the leader's, but not beyond what is durable here.
    /// Otherwise a failed write would remove committed records.
    pub(super) fn raise_high_watermark(&self, node: &mut Node) {
        let durable = match mutated(Mutation::FollowerCommitsUnflushedTail) {
            true => node.log.log_end_offset(),
            false => node.log.durable_end_offset(),
        };
        node.high_watermark = node.high_watermark.max(self.high_watermark.min(durable));
    }

    /// Handles the leader's response to a FetchSnapshot.
    pub(super) fn fetched_piece(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        piece: &fetch_snapshot_response::PartitionSnapshot,
    ) {
        self.in_flight = false;
        let Some(transfer) = self.transfer.take() else {
            return self.fetch(node, turn);
        };
        if !transfer.is_continued_by(piece) {
            // The transfer begins again, with the leader's newest snapshot.
            self.fetch_at = Some(turn.now + RETRY);
            return;
        }

        self.record_response(node, turn.now);
        match transfer.add(piece) {
            Err(transfer) => self.transfer = Some(transfer),
            Ok(Some(snapshot)) => node.snapshots.install(turn, &mut node.ios, snapshot),
            Ok(None) => self.fetch_at = Some(turn.now + RETRY),
        }
        self.fetch(node, turn);
    }
}
