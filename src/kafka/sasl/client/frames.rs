//! Follows the frames in one direction of a connection. A frame passes as its bytes arrive, so none
//! is held whole.

use std::collections::VecDeque;

use bytes::{Buf, Bytes, BytesMut};

/// The length of a frame and the next four bytes, which are a response's correlation id. No request
/// is shorter.
const HEAD_BYTES: usize = 8;

/// The start of a frame.
#[derive(Clone, Copy)]
pub(super) struct Head {
    /// The length of the whole frame, with its length prefix.
    pub length: u64,
    /// A response's correlation id. In a request these bytes mean something else.
    pub correlation_id: i32,
}

/// Tracks where the frames of a byte stream begin.
#[derive(Default)]
pub(super) struct Frames {
    /// The bytes that have not passed. After `pass`, they begin with a frame.
    held: BytesMut,
    /// The bytes that are still to come of a frame that has begun to pass.
    left: u64,
}

impl Frames {
    pub(crate) fn push(&mut self, bytes: Bytes) {
        if self.held.is_empty() {
            self.held = bytes.into();
        } else {
            self.held.extend_from_slice(&bytes);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.held.is_empty()
    }

    /// Moves the bytes to `to`, up to the first frame that `stops`, or whose head is incomplete.
    pub(crate) fn pass(&mut self, stops: impl Fn(Head) -> bool, to: &mut VecDeque<Bytes>) {
        let mut at = self.left;
        while let Some(head) = self.head_at(at).filter(|head| !stops(*head)) {
            at += head.length;
        }
        let end = at.min(self.held.len() as u64);
        self.left = at - end;
        self.pass_bytes(end as usize, to);
    }

    /// Moves all bytes to `to`. The frames can't be followed afterwards.
    pub(crate) fn pass_all(&mut self, to: &mut VecDeque<Bytes>) {
        self.pass_bytes(self.held.len(), to);
    }

    fn pass_bytes(&mut self, count: usize, to: &mut VecDeque<Bytes>) {
        if count > 0 {
            // A buffer that is not split reaches the host without a copy.
            let is_whole = count == self.held.len();
            let bytes = if is_whole {
                std::mem::take(&mut self.held)
            } else {
                self.held.split_to(count)
            };
            to.push_back(bytes.freeze());
        }
    }

    /// The head of the frame at which `pass` has stopped.
    pub(crate) fn head(&self) -> Option<Head> {
        self.head_at(0)
    }

    /// Removes that frame if all of it has arrived, and returns it without its length prefix.
    pub(crate) fn take(&mut self, head: Head) -> Option<Bytes> {
        let length = usize::try_from(head.length)
            .ok()
            .filter(|length| *length <= self.held.len())?;
        Some(self.held.split_to(length).freeze().slice(4..))
    }

    fn head_at(&self, at: u64) -> Option<Head> {
        let mut head = self
            .held
            .get(usize::try_from(at).ok()?..)?
            .get(..HEAD_BYTES)?;
        Some(Head {
            length: 4 + u64::from(head.get_u32()),
            correlation_id: head.get_i32(),
        })
    }
}
