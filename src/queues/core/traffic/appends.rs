//! Matches the records of a stream with the published messages. A record does not have the
//! message's id, so the latest appends are remembered.

use std::collections::VecDeque;

use crate::entry::QueueId;
use crate::jms::fields::hash;
use crate::{Message, MessageId};

/// The most appends that are remembered.
const APPENDS_MAX: usize = 1024;
/// This many bytes of a body are hashed to tell it from others that are appended at the same time.
const COMPARED_BYTES: usize = 256;

/// One message that was appended to a stream.
#[derive(Debug, Clone)]
struct Append {
    stream: QueueId,
    message: MessageId,
    fingerprint: u64,
    /// Its partition and offset, once they are known.
    position: Option<(i32, i64)>,
}

/// The latest appends to streams, oldest first.
#[derive(Debug, Clone, Default)]
pub(crate) struct Appends(VecDeque<Append>);

impl Appends {
    pub(crate) fn begin(&mut self, stream: QueueId, id: MessageId, message: &Message) {
        self.add(Append {
            stream,
            message: id,
            fingerprint: fingerprint(message),
            position: None,
        });
    }

    /// Notes where an append has landed. `position` is `None` if the topic has refused it.
    pub(crate) fn end(
        &mut self,
        stream: QueueId,
        message: MessageId,
        position: Option<(i32, i64)>,
    ) {
        let Some(index) = self
            .0
            .iter()
            .rposition(|it| it.stream == stream && it.message == message)
        else {
            return;
        };
        match position {
            Some(_) => self.0[index].position = position,
            None => drop(self.0.remove(index)),
        }
    }

    /// The message id of a record. An unknown record gets the id `new`, which its other readers
    /// then get too.
    pub(crate) fn identify(
        &mut self,
        stream: QueueId,
        position: (i32, i64),
        message: &Message,
        new: MessageId,
    ) -> MessageId {
        let position = Some(position);
        let fingerprint = fingerprint(message);
        let is_like = |it: &Append| it.stream == stream && it.fingerprint == fingerprint;
        let at_position = self
            .0
            .iter()
            .rposition(|it| it.position == position && is_like(it));
        // A reader can have the record before the producer has its answer.
        match at_position.or_else(|| {
            self.0
                .iter()
                .position(|it| it.position.is_none() && is_like(it))
        }) {
            Some(index) => {
                self.0[index].position = position;
                self.0[index].message
            }
            None => {
                self.add(Append {
                    stream,
                    message: new,
                    fingerprint,
                    position,
                });
                new
            }
        }
    }

    fn add(&mut self, append: Append) {
        if self.0.len() == APPENDS_MAX {
            self.0.pop_front();
        }
        self.0.push_back(append);
    }
}

fn fingerprint(Message { body, .. }: &Message) -> u64 {
    hash(&body[..body.len().min(COMPARED_BYTES)]) ^ body.len() as u64
}
