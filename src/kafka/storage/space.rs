//! How a storage behaves once it has reached the browser's quota. It reserves a part of the quota
//! from the start. Without this reserve nothing could be deleted any more, because a deletion first
//! writes a record to the metadata log.
//!
//! | state | accepts | if the quota refuses a write |
//! |---|---|---|
//! | open | everything | full |
//! | full | everything except clients' records | half spent: the first half of the reserve is released |
//! | half spent | the same as full | all spent: the second half is released |
//! | all spent | metadata, and operations that free space | the write fails |
//!
//! A storage is open again as soon as it can set the whole reserve aside and still has room left.

use tabmq_log::io::{Claim, IoOp};

/// The number of parts in which the reserve is released.
pub const PARTS: usize = 2;

/// The state of the reserve. The table at the head of this file lists the transitions.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Space {
    /// The quota has refused no write since the reserve was set aside.
    #[default]
    Open,
    /// The quota is reached. The reserve is whole.
    Full,
    /// One part of the reserve is released.
    HalfSpent,
    /// Both parts of the reserve are released.
    AllSpent,
}

/// The step that is needed before a refused write can be tried again.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RetryStep {
    /// Refuse the operations that the new state no longer accepts.
    LeaveOut,
    /// Release this part of the reserve, and refuse the operations that the new state no longer
    /// accepts.
    Release(usize),
    /// No part of the reserve is left: the write fails.
    Nothing,
}

impl Space {
    /// False for an operation that the storage refuses without trying it.
    pub fn takes(self, op: &IoOp) -> bool {
        let required_claim = match self {
            Space::Open => Claim::None,
            Space::Full | Space::HalfSpent => Claim::Half,
            Space::AllSpent => Claim::Whole,
        };
        op.claim() >= required_claim
    }

    /// True while clients' records are refused.
    pub fn is_full(self) -> bool {
        self != Space::Open
    }

    /// Moves to the next state, because the quota refused a write that this state accepts.
    pub fn refused(&mut self) -> RetryStep {
        let (next, step) = match self {
            Space::Open => (Space::Full, RetryStep::LeaveOut),
            Space::Full => (Space::HalfSpent, RetryStep::Release(0)),
            Space::HalfSpent => (Space::AllSpent, RetryStep::Release(1)),
            Space::AllSpent => (Space::AllSpent, RetryStep::Nothing),
        };
        *self = next;
        step
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use tabmq_base::types::{LogId, Offset};
    use tabmq_log::io::Chunk;

    fn append(claim: Claim) -> IoOp {
        let chunks = vec![Chunk {
            base: Offset(0),
            bytes: vec![1].into(),
        }];
        IoOp::Append {
            log: LogId::METADATA,
            chunks,
            rows: Vec::new(),
            flush: false,
            claim,
        }
    }

    #[test]
    fn records_give_way_first_then_groups_and_what_frees_space_is_always_tried() {
        let mut space = Space::default();
        let deletion = IoOp::DeleteLog {
            log: LogId::METADATA,
        };
        let taken = |space: Space| {
            assert!(space.takes(&deletion));
            [Claim::None, Claim::Half, Claim::Whole].map(|claim| space.takes(&append(claim)))
        };
        assert_eq!(taken(space), [true, true, true]);
        assert_eq!(
            (space.refused(), taken(space)),
            (RetryStep::LeaveOut, [false, true, true])
        );
        assert_eq!(
            (space.refused(), taken(space)),
            (RetryStep::Release(0), [false, true, true])
        );
        assert_eq!(
            (space.refused(), taken(space)),
            (RetryStep::Release(1), [false, false, true])
        );
        assert_eq!(
            (space.refused(), taken(space)),
            (RetryStep::Nothing, [false, false, true])
        );
    }
}
