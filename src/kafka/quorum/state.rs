//! The state that a quorum node must never forget: its epoch, its vote and its directory id. Stored
//! as:
//!
//! ```text
//!  0  version    i16  1
//!  2  epoch      i32
//!  6  voted for  i32  -1 for nobody
//! 10  directory  uuid          (not in version 0)
//! ```

use bytes::Bytes;

use tabmq_base::types::{BrokerId, LeaderEpoch, Uuid};
use tabmq_protocol::compact::{Malformed, Reader, Writer};

/// A node's epoch, its vote in that epoch, and its directory id.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub struct QuorumState {
    /// The highest epoch seen.
    pub epoch: LeaderEpoch,
    /// The candidate that this node voted for in the epoch.
    pub voted_for: Option<BrokerId>,
    /// The directory id (KIP-853). It names this storage: a node that lost its storage is no longer
    /// the same voter. Nil in a new storage.
    pub directory: Uuid,
}

impl QuorumState {
    /// The bytes that storage keeps.
    pub(crate) fn encode(self) -> Bytes {
        let mut w = Writer::default();
        w.i16(1);
        w.i32(self.epoch.0);
        w.i32(self.voted_for.map_or(-1, |id| id.0));
        w.uuid(self.directory);
        Bytes::from(w.finish())
    }

    /// Reads what `encode` wrote; `None` for any other bytes.
    pub fn decode(bytes: &[u8]) -> Option<QuorumState> {
        let read = |mut r: Reader<'_>| -> Result<QuorumState, Malformed> {
            let version = r.i16()?;
            let epoch = LeaderEpoch(r.i32()?);
            let vote = r.i32()?;
            let directory = match version {
                0 => Uuid::nil(),
                1 => r.uuid()?,
                _ => return Err(Malformed),
            };
            Ok(QuorumState {
                epoch,
                voted_for: (vote >= 0).then_some(BrokerId(vote)),
                directory,
            })
        };
        read(Reader::new(bytes)).ok()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_was_written_is_read_back() {
        for voted_for in [None, Some(BrokerId(3))] {
            let state = QuorumState {
                epoch: LeaderEpoch(7),
                voted_for,
                directory: Uuid::from_u128(5),
            };
            assert_eq!(QuorumState::decode(&state.encode()), Some(state));
        }
        assert_eq!(QuorumState::decode(b"short"), None);
    }

    #[test]
    fn what_was_written_before_there_were_directories_is_read() {
        let state = QuorumState {
            epoch: LeaderEpoch(7),
            voted_for: Some(BrokerId(3)),
            directory: Uuid::nil(),
        };
        assert_eq!(
            QuorumState::decode(&[0, 0, 0, 0, 0, 7, 0, 0, 0, 3]),
            Some(state)
        );
    }
}
