//! The leader's side of Fetch and FetchSnapshot 0-1 (KIP-630): other nodes replicate the metadata
//! log with them. A fetch that finds nothing new waits at the leader.

use bytes::Bytes;

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::time::Duration;
use tabmq_base::types::{BrokerId, LeaderEpoch, Offset, TopicId};
use tabmq_effects::{Call, ReplyToken, Turn};
use tabmq_log::ReadOutcome;
use tabmq_log::io::Chunk;
use tabmq_protocol::error::code_of;
use tabmq_protocol::messages::{
    FetchRequest, FetchResponse, FetchSnapshotRequest, FetchSnapshotResponse, fetch_response,
    fetch_snapshot_response,
};
use tabmq_protocol::{ErrorCode, Serve};

use super::ios::{IoPurpose, LogRead};
use super::leader::{LeaderState, ParkedFetch};
use super::node::Node;
use super::role::Role;
use super::{FETCH_BYTES, Quorum, SnapshotId, topic_name};

/// Where a follower's log diverges from the leader's.
#[derive(Debug, Clone, Copy)]
enum Divergence {
    /// At the end of this epoch in the leader's log.
    Epoch(LeaderEpoch, Offset),
    /// The offset lies before the leader's log, so the follower needs this snapshot.
    Snapshot(SnapshotId),
}

impl Role {
    /// Serves a fetch, now or later.
    pub(super) fn on_fetch(
        &mut self,
        node: &mut Node,
        turn: &mut Turn<'_>,
        token: ReplyToken,
        body: &FetchRequest,
    ) {
        let metadata = body
            .topics
            .iter()
            .find(|topic| topic.topic_id == TopicId::METADATA.0);
        let request = metadata.and_then(|topic| topic.partitions.first());
        let error = match request {
            None => Some(ErrorCode::InvalidRequest),
            Some(_) if node.is_other_cluster(body.cluster_id.as_ref()) => {
                Some(ErrorCode::InconsistentClusterId)
            }
            Some(_) => None,
        };
        let (Some(request), None) = (request, error) else {
            return node.reply(
                turn,
                token,
                FetchResponse::default().with_error_code(code_of(error)),
            );
        };

        let leadership = match self.leading_in(node, LeaderEpoch(request.current_leader_epoch)) {
            Ok(leadership) => leadership,
            Err(error) => return node.reply(turn, token, refusal(node, error)),
        };

        let from = Offset(request.fetch_offset);
        let last_epoch = LeaderEpoch(request.last_fetched_epoch);
        let id = BrokerId(body.replica_state.replica_id.0);
        let before = leadership
            .replicas
            .get(&id)
            .and_then(|replica| replica.fetched_at);
        let replica = leadership.heard(turn.now, id, request.replica_directory_id);
        if let Some(divergence) = divergence(node, last_epoch, from) {
            return node.reply(
                turn,
                token,
                response(node, None, Some(divergence), Bytes::new()),
            );
        }

        replica.fetched(turn.now, before, from, node.log.log_end_offset());
        let deadline = turn.now + Duration::from_millis(body.max_wait_ms.max(0) as u64);
        leadership.parked.insert(
            token,
            ParkedFetch {
                replica: id,
                from,
                deadline,
            },
        );

        self.advance_high_watermark(node, turn);
        if let Role::Leader(leadership) = self {
            leadership.answer_parked(node, turn);
        }
    }

    fn on_fetch_snapshot(
        &mut self,
        node: &Node,
        turn: &Turn<'_>,
        body: &FetchSnapshotRequest,
    ) -> FetchSnapshotResponse {
        let error_response =
            |error: ErrorCode| FetchSnapshotResponse::default().with_error_code(error.code());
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

        let id = &request.snapshot_id;
        let id = SnapshotId {
            end: Offset(id.end_offset),
            epoch: LeaderEpoch(id.epoch),
        };
        let leading = self
            .leading_in(node, LeaderEpoch(request.current_leader_epoch))
            .map(|_| ());
        let found = leading.and_then(|()| piece_of(node, id, request.position, body.max_bytes));
        if let Role::Leader(leadership) = self {
            leadership.heard(
                turn.now,
                BrokerId(body.replica_id.0),
                request.replica_directory_id,
            );
        }

        let current = fetch_snapshot_response::LeaderIdAndEpoch::default()
            .with_leader_id(node.leader_id())
            .with_leader_epoch(node.state.epoch.0);
        let mut partition = fetch_snapshot_response::PartitionSnapshot::default()
            .with_index(0)
            .with_error_code(code_of(found.as_ref().err().copied()))
            .with_snapshot_id(
                fetch_snapshot_response::SnapshotId::default()
                    .with_end_offset(id.end.0)
                    .with_epoch(id.epoch.0),
            )
            .with_current_leader(current);
        if let Ok((size, bytes)) = found {
            partition = partition
                .with_size(size as i64)
                .with_position(request.position)
                .with_unaligned_records(bytes);
        }
        let topic = fetch_snapshot_response::TopicSnapshot::default()
            .with_name(topic_name())
            .with_partitions(vec![partition]);
        FetchSnapshotResponse::default().with_topics(vec![topic])
    }
}

/// The size of snapshot `id`, and its bytes from `position` on.
fn piece_of(
    node: &Node,
    id: SnapshotId,
    position: i64,
    bytes_max: i32,
) -> Result<(usize, Bytes), ErrorCode> {
    let bytes = &node
        .snapshots
        .named(id)
        .ok_or(ErrorCode::SnapshotNotFound)?
        .bytes;
    let at = usize::try_from(position)
        .ok()
        .filter(|at| *at < bytes.len());
    let at = at.ok_or(ErrorCode::PositionOutOfRange)?;
    let end = bytes
        .len()
        .min(at.saturating_add(bytes_max.max(1) as usize));
    Ok((bytes.len(), bytes.slice(at..end)))
}

/// Answers a fetch with the records that storage has read.
pub(super) fn answer_from_storage(
    node: &mut Node,
    turn: &mut Turn<'_>,
    token: ReplyToken,
    read: LogRead,
    chunks: &[Chunk],
) {
    let end = node.log.log_end_offset();
    let response = if !node.is_current(read) || !node.is_leader() {
        refusal(node, ErrorCode::NotLeaderOrFollower)
    } else {
        match node
            .log
            .supply(chunks, read.from, end, FETCH_BYTES as usize, true)
        {
            Ok(bytes) => response(node, None, None, bytes),
            Err(_) => refusal(node, ErrorCode::CorruptMessage),
        }
    };
    node.reply(turn, token, response);
}

impl LeaderState {
    /// Answers the parked fetches for which there is something new, or whose wait is over.
    pub(super) fn answer_parked(&mut self, node: &mut Node, turn: &mut Turn<'_>) {
        let end = node.log.log_end_offset();
        let high_watermark = node.high_watermark;
        let is_due = |parked: &ParkedFetch| {
            let replica = self.replicas.get(&parked.replica);
            let has_news = parked.from < end
                || replica.is_none_or(|replica| replica.sent_high_watermark < high_watermark);
            has_news || parked.deadline <= turn.now
        };

        let due: Vec<(ReplyToken, ParkedFetch)> = self
            .parked
            .iter()
            .filter(|(_, parked)| is_due(parked))
            .map(|(token, parked)| (*token, *parked))
            .collect();
        for (token, ParkedFetch { replica, from, .. }) in due {
            self.parked.remove(&token);
            self.replicas
                .entry(replica)
                .or_default()
                .sent_high_watermark = high_watermark;
            match node.log.read(from, end, FETCH_BYTES as usize, true) {
                ReadOutcome::Batches(bytes) => {
                    node.reply(turn, token, response(node, None, None, bytes))
                }
                ReadOutcome::NeedsIo(op) => {
                    node.read_stored(turn, from, op, |read| IoPurpose::Fetch(token, read));
                }
                ReadOutcome::OutOfRange => {
                    node.reply(turn, token, refusal(node, ErrorCode::OffsetOutOfRange));
                }
            }
        }
    }

    /// Answers all requests that wait for this leader, because it leads no longer.
    pub(super) fn end(self, node: &Node, turn: &mut Turn<'_>) {
        #[cfg(debug_assertions)]
        node.assert_vote_is_durable();
        for token in self.parked.into_keys() {
            turn.fx
                .reply(token, refusal(node, ErrorCode::NotLeaderOrFollower));
        }
        if let Some(change) = self.change {
            change.fail(node, turn, ErrorCode::NotLeaderOrFollower);
        }
    }
}

/// Where a follower's log diverges from this one; `None` if the two are the same up to offset
/// `from`.
fn divergence(node: &Node, last_epoch: LeaderEpoch, from: Offset) -> Option<Divergence> {
    let before_log = node.snapshots.start().is_some_and(|start| {
        from < start.end
            || (from == start.end && last_epoch != start.epoch)
            || last_epoch < start.epoch
    });
    if before_log && let Some(snapshot) = node.snapshots.latest() {
        return Some(Divergence::Snapshot(snapshot.id));
    }

    if from == Offset::ZERO {
        return None;
    }

    let (epoch, end) = node
        .log
        .end_offset_for_epoch(last_epoch)
        .unwrap_or((LeaderEpoch::default(), Offset::ZERO));
    let end = if mutated(Mutation::EpochEndOffByOne) {
        end.plus(1)
    } else {
        end
    };
    (epoch != last_epoch || end < from).then_some(Divergence::Epoch(epoch, end))
}

fn refusal(node: &Node, error: ErrorCode) -> FetchResponse {
    response(node, Some(error), None, Bytes::new())
}

/// Every response names the leader that this node knows.
fn response(
    node: &Node,
    error: Option<ErrorCode>,
    divergence: Option<Divergence>,
    records: Bytes,
) -> FetchResponse {
    let current = fetch_response::LeaderIdAndEpoch::default()
        .with_leader_id(node.leader_id())
        .with_leader_epoch(node.state.epoch.0);
    let mut partition = fetch_response::PartitionData::default()
        .with_partition_index(0)
        .with_error_code(code_of(error))
        .with_high_watermark(node.high_watermark.0)
        .with_last_stable_offset(node.high_watermark.0)
        .with_log_start_offset(node.log.log_start_offset().0)
        .with_current_leader(current)
        .with_records(Some(records));

    match divergence {
        Some(Divergence::Epoch(epoch, end)) => {
            let diverging = fetch_response::EpochEndOffset::default()
                .with_epoch(epoch.0)
                .with_end_offset(end.0);
            partition = partition.with_diverging_epoch(diverging);
        }
        Some(Divergence::Snapshot(id)) => {
            let id = fetch_response::SnapshotId::default()
                .with_end_offset(id.end.0)
                .with_epoch(id.epoch.0);
            partition = partition.with_snapshot_id(id);
        }
        None => {}
    }

    let topic = fetch_response::FetchableTopicResponse::default()
        .with_topic_id(TopicId::METADATA.0)
        .with_partitions(vec![partition]);
    FetchResponse::default().with_responses(vec![topic])
}

impl Serve<FetchSnapshotRequest, Call<'_>, ()> for Quorum {
    fn serve(&mut self, request: FetchSnapshotRequest, mut call: Call<'_>) {
        let response = self
            .role
            .on_fetch_snapshot(&self.node, &call.turn, &request);
        self.node.reply(&mut call.turn, call.token, response);
    }
}
