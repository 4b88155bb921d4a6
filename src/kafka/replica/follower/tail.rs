//! Lets a follower whose storage is full take the *tail*: the records that its leader had before
//! its epoch began.
//!
//! A new leader can't tell which of them were acknowledged, so a follower needs them all to join
//! the ISR. Below `min.insync.replicas` the high watermark does not advance. After a restart it may
//! be out of date, so acknowledged records would stay hidden until the follower joins.

use bytes::Bytes;

use tabmq_protocol::batch::batches;

use crate::state::partition::Partition;

/// The most that the tails of all partitions take from the reserve while the storage is full.
/// Groups need the rest.
const TAIL_BYTES_MAX: usize = 512 << 10;

/// Returns the part of the fetched records that belongs to the tail, if the partition needs it and
/// it fits the limit. Adds its size to `taken_bytes`.
pub(super) fn admit(
    partition: &Partition,
    records: &Bytes,
    taken_bytes: &mut usize,
) -> Option<Bytes> {
    let (_, last) = batches(records)
        .map_while(Result::ok)
        .take_while(|(header, _)| header.partition_leader_epoch < partition.leader_epoch)
        .last()?;
    if !partition.is_under_min_isr() || *taken_bytes + last.end > TAIL_BYTES_MAX {
        return None;
    }
    *taken_bytes += last.end;
    Some(records.slice(..last.end))
}
