//! Snapshots of the metadata log (KIP-630). A snapshot replaces the beginning of the log: its
//! records produce the same metadata image as all records that it replaces. Its id is the end
//! offset and the epoch of the last of those records. Its bytes are Kafka's: a control batch with
//! SnapshotHeader and the voters, batches of records, and a control batch with SnapshotFooter.
//!
//! Each node writes its own snapshots (`snapshots.rs`). A node that needs records from before the
//! beginning of the leader's log fetches the leader's snapshot (`fetching.rs`). Storage keeps a row
//! for each snapshot:
//!
//! ```text
//!  0  version    i16  1
//!  2  end offset i64
//! 10  epoch      i32  of the record before it
//! 14  size       i64  bytes, from the row's base on
//! 22  log start  i64  where the log begins from now on: at this snapshot or at the previous one,
//! 30  its epoch  i32  so that a node that is a little behind needs no snapshot
//! 34  checksum   u32  CRC-32C of the bytes before it (not in version 0)
//! ```

use bytes::{Bytes, BytesMut};

use tabmq_base::types::{LeaderEpoch, Offset};
use tabmq_log::CHUNK_BYTES_MAX;
use tabmq_protocol::batch::batches;
use tabmq_protocol::checksum::crc32c;
use tabmq_protocol::compact::{Malformed, Reader, Writer};
use tabmq_protocol::control::{ControlRecord, Voter, control_batch, read_control};
use tabmq_protocol::records::{BatchBuilder, BatchOptions, decode_records};

/// The largest snapshot, in bytes, that a node fetches.
pub(super) const SNAPSHOT_BYTES_MAX: usize = 64 * 1024 * 1024;

/// The id of a snapshot: the end of the records that it replaces.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct SnapshotId {
    /// The epoch of the last record replaced.
    pub epoch: LeaderEpoch,
    /// The offset after the last record replaced.
    pub end: Offset,
}

/// Records and voters that produce the same state as the log up to `id`.
#[derive(Debug, Clone)]
pub struct Snapshot {
    /// The end of the records that it replaces.
    pub id: SnapshotId,
    /// The snapshot's bytes, as stored and as sent.
    pub bytes: Bytes,
    /// The voters in force at its end; `None` while they are the configuration's.
    pub voters: Option<Vec<Voter>>,
}

impl Snapshot {
    /// Builds a snapshot from the values of its records.
    pub(super) fn new(
        id: SnapshotId,
        timestamp: i64,
        voters: Option<Vec<Voter>>,
        values: Vec<Bytes>,
    ) -> Snapshot {
        let mut head = vec![ControlRecord::SnapshotHeader {
            last_timestamp: timestamp,
        }];
        if let Some(voters) = &voters {
            head.push(ControlRecord::KraftVersion(1));
            head.push(ControlRecord::Voters(voters.clone()));
        }
        let mut bytes = BytesMut::from(control_batch(timestamp, &head).as_ref());

        let new_batch = || {
            BatchBuilder::new(BatchOptions {
                leader_epoch: Some(id.epoch),
                ..BatchOptions::default()
            })
        };
        let mut batch = new_batch();
        for value in values {
            if batch.size_in_bytes() > CHUNK_BYTES_MAX {
                bytes.extend_from_slice(&std::mem::replace(&mut batch, new_batch()).build());
            }
            batch.push(timestamp, None, Some(&value), &[]);
        }
        if !batch.is_empty() {
            bytes.extend_from_slice(&batch.build());
        }

        bytes.extend_from_slice(&control_batch(timestamp, &[ControlRecord::SnapshotFooter]));
        Snapshot {
            id,
            bytes: bytes.freeze(),
            voters,
        }
    }

    /// Reads a snapshot that comes from storage or from another node; `None` if it is not complete.
    pub(super) fn read(id: SnapshotId, bytes: Bytes) -> Option<Snapshot> {
        let mut voters = None;
        let mut has_header = false;
        let mut has_footer = false;
        for entry in batches(&bytes) {
            let (header, range) = entry.ok()?;
            let batch = bytes.slice(range);
            if has_footer {
                return None;
            }
            if !header.is_control() {
                decode_records(&batch).ok().filter(|_| has_header)?;
                continue;
            }
            for (_, record) in read_control(&batch).ok()? {
                match record {
                    ControlRecord::SnapshotHeader { .. } if !has_header => has_header = true,
                    ControlRecord::SnapshotFooter if has_header => has_footer = true,
                    ControlRecord::Voters(found) if has_header => voters = Some(found),
                    ControlRecord::KraftVersion(_) if has_header => {}
                    _ => return None,
                }
            }
        }
        has_footer.then_some(Snapshot { id, bytes, voters })
    }
}

/// The end offset of the snapshot that a stored row describes.
pub fn snapshot_end(row: &[u8]) -> Option<Offset> {
    read_row(row).ok().map(|(id, ..)| id.end)
}

/// The row that storage keeps of a snapshot of `size` bytes.
pub(super) fn row(id: SnapshotId, size: i64, start: SnapshotId) -> Bytes {
    let mut w = Writer::default();
    w.i16(1);
    w.i64(id.end.0);
    w.i32(id.epoch.0);
    w.i64(size);
    w.i64(start.end.0);
    w.i32(start.epoch.0);
    let mut bytes = w.finish();
    bytes.extend(crc32c(&bytes).to_be_bytes());
    Bytes::from(bytes)
}

/// Reads what `row` wrote: the snapshot's id, its size, and where the log begins.
pub(super) fn read_row(bytes: &[u8]) -> Result<(SnapshotId, i64, SnapshotId), Malformed> {
    let mut r = Reader::new(bytes);
    let is_intact = match r.i16()? {
        0 => true,
        1 => bytes
            .split_last_chunk()
            .is_some_and(|(row, sum)| crc32c(row).to_be_bytes() == *sum),
        _ => false,
    };
    if !is_intact {
        return Err(Malformed);
    }

    let id = |r: &mut Reader<'_>| -> Result<SnapshotId, Malformed> {
        let end = Offset(r.i64()?);
        Ok(SnapshotId {
            end,
            epoch: LeaderEpoch(r.i32()?),
        })
    };
    let snapshot_id = id(&mut r)?;
    let size = r.i64()?;
    Ok((snapshot_id, size, id(&mut r)?))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_snapshot_is_read_as_it_was_made_and_refused_when_it_is_not_whole() {
        let id = SnapshotId {
            epoch: LeaderEpoch(2),
            end: Offset(9),
        };
        let voters = Some(vec![Voter {
            id: 1.into(),
            directory: Default::default(),
            endpoint: None,
        }]);
        let values: Vec<Bytes> = (0..20).map(|n| Bytes::from(vec![n; 10_000])).collect();
        let snapshot = Snapshot::new(id, 5, voters.clone(), values);
        let read = Snapshot::read(id, snapshot.bytes.clone()).unwrap();
        assert_eq!((read.id, read.voters), (id, voters));
        let size = snapshot.bytes.len();
        assert!(size > 200_000);
        for cut in [0, 1, 100, size / 2, size - 1] {
            assert!(
                Snapshot::read(id, snapshot.bytes.slice(..cut)).is_none(),
                "{cut}"
            );
        }
        let mut twice = snapshot.bytes.to_vec();
        twice.extend_from_slice(&snapshot.bytes);
        assert!(Snapshot::read(id, twice.into()).is_none());
    }

    #[test]
    fn a_row_is_read_as_it_was_written() {
        let id = SnapshotId {
            epoch: 3.into(),
            end: 70.into(),
        };
        let start = SnapshotId::default();
        assert_eq!(read_row(&row(id, 12, start)), Ok((id, 12, start)));
        assert_eq!(row(id, 12, start).len(), 38);
        let version_0 = [&[0, 0], &row(id, 12, start)[2..34]].concat();
        assert_eq!(read_row(&version_0), Ok((id, 12, start)));
        for at in 2..38 {
            let mut flipped = row(id, 12, start).to_vec();
            flipped[at] ^= 1;
            assert!(read_row(&flipped).is_err(), "byte {at}");
        }
        assert!(read_row(&row(id, 12, start)[..33]).is_err());
    }
}
