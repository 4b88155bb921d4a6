//! The transfer of a snapshot from the leader, with FetchSnapshot (KIP-630). A node fetches the
//! leader's snapshot when the leader's log begins after the end of the node's own. The snapshot
//! comes in pieces and is kept in memory until it is complete. A failed piece, a new leader or a
//! restart begins the transfer again. The complete snapshot is checked, written to storage, and in
//! force once that write is durable.

use bytes::{Bytes, BytesMut};

use tabmq_base::types::{LeaderEpoch, Offset};
use tabmq_protocol::messages::{
    self, FetchSnapshotRequest, fetch_snapshot_request, fetch_snapshot_response,
};

use super::node::Node;
use super::snapshot::SNAPSHOT_BYTES_MAX;
use super::{Snapshot, SnapshotId, topic_name};

/// A snapshot that this node is fetching.
#[derive(Debug, Clone)]
pub(super) struct Transfer {
    id: SnapshotId,
    bytes: BytesMut,
}

impl Transfer {
    /// Nothing of snapshot `id` is here yet.
    pub(super) fn new(id: SnapshotId) -> Transfer {
        Transfer {
            id,
            bytes: BytesMut::new(),
        }
    }

    /// Asks for the next piece.
    pub(super) fn request(&self, node: &Node) -> FetchSnapshotRequest {
        let id = fetch_snapshot_request::SnapshotId::default()
            .with_end_offset(self.id.end.0)
            .with_epoch(self.id.epoch.0);
        let partition = fetch_snapshot_request::PartitionSnapshot::default()
            .with_partition(0)
            .with_current_leader_epoch(node.state.epoch.0)
            .with_snapshot_id(id)
            .with_position(self.bytes.len() as i64)
            .with_replica_directory_id(node.state.directory);
        let topic = fetch_snapshot_request::TopicSnapshot::default()
            .with_name(topic_name())
            .with_partitions(vec![partition]);
        FetchSnapshotRequest::default()
            .with_cluster_id(node.cluster_id())
            .with_replica_id(messages::BrokerId(node.id.0))
            .with_max_bytes(node.config.quorum_fetch_snapshot_max_bytes() as i32)
            .with_topics(vec![topic])
    }

    /// True if a response has the piece that comes next.
    pub(super) fn is_continued_by(
        &self,
        piece: &fetch_snapshot_response::PartitionSnapshot,
    ) -> bool {
        let id = &piece.snapshot_id;
        piece.error_code == 0
            && self.id
                == SnapshotId {
                    end: Offset(id.end_offset),
                    epoch: LeaderEpoch(id.epoch),
                }
            && usize::try_from(piece.position) == Ok(self.bytes.len())
            && !piece.unaligned_records.is_empty()
            && (1..=SNAPSHOT_BYTES_MAX as i64).contains(&piece.size)
    }

    /// Adds the next piece. `Err` with the transfer while pieces are missing; `Ok(None)` if the
    /// snapshot is damaged.
    pub(super) fn add(
        mut self,
        piece: &fetch_snapshot_response::PartitionSnapshot,
    ) -> Result<Option<Snapshot>, Self> {
        self.bytes.extend_from_slice(&piece.unaligned_records);
        match (self.bytes.len() as i64) < piece.size {
            true => Err(self),
            false => Ok(Snapshot::read(self.id, Bytes::from(self.bytes))),
        }
    }
}
