//! A message's place in one queue.

use tabmq_base::time::Instant;

use crate::id_map::Keyed;
use crate::packed::Words;
use crate::{DeathReason, MessageId};

/// A queue, for as long as it exists. A queue that is declared again has a new id, so the old one's
/// entries can't reach it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct QueueId(pub u64);

/// The deadline of something that never happens.
pub(crate) const NEVER: Instant = Instant(u64::MAX);

/// What a queue knows of a message. The content is in the store, once for all queues.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Entry {
    /// Ids rise, so this is also the position in the queue.
    pub message: MessageId,
    /// When it expires; in the queue of a delayed exchange, when it is due.
    pub deadline: Instant,
    pub body_bytes: u32,
    /// How often it has come back from a client. Only a quorum queue stores each change.
    pub requeue_count: u32,
    /// 0, or a hash of its `JMSXGroupID` whose last bit says that it ends the group. In the
    /// scheduler, a hash of its job.
    pub group: u64,
    /// Its priority, as far as its queue tells priorities apart.
    pub level: u8,
    pub is_stored: bool,
    pub is_redelivered: bool,
    /// True if the server continues the counts in its `x-death` header instead of replacing them.
    pub has_died: bool,
    /// True once a dead-letter routing key has replaced its keys. Its `CC` and `BCC` then count no
    /// more.
    pub ignores_cc: bool,
    /// True if JMS has sent or rejected it. It then expires at any position, and has a dead-letter
    /// queue by default.
    pub is_jms: bool,
    /// Set if a client has caused its death, and its dead letter has to wait. Loading the journal
    /// then does not make it ready again.
    pub death: Option<DeathReason>,
}

impl Entry {
    /// How often a client may have seen it.
    pub(crate) fn deliveries(&self) -> u32 {
        self.requeue_count.max(self.is_redelivered.into())
    }
}

impl Keyed for Entry {
    fn key(&self) -> u64 {
        self.message.0
    }

    /// Leaves the last word unused. An entry with a `death` is about to leave, and is not packed.
    fn to_words(&self) -> Option<Words> {
        let Self {
            message,
            deadline,
            body_bytes,
            requeue_count,
            group,
            level,
            death: None,
            ..
        } = *self
        else {
            return None;
        };
        let flags = [
            self.is_jms,
            self.is_stored,
            self.is_redelivered,
            self.has_died,
            self.ignores_cc,
        ];
        let bits = flags.iter().fold(
            u64::from(requeue_count) << 8 | u64::from(level),
            |all, flag| all << 1 | u64::from(*flag),
        );
        Some([message.0, deadline.0, body_bytes.into(), bits, group, 0])
    }

    fn from_words([message, deadline, body_bytes, bits, group, _]: Words) -> Option<Self> {
        Some(Self {
            message: MessageId(message),
            deadline: Instant(deadline),
            body_bytes: body_bytes as u32,
            requeue_count: (bits >> 13) as u32,
            group,
            level: (bits >> 5) as u8,
            is_jms: bits & 16 != 0,
            is_stored: bits & 8 != 0,
            is_redelivered: bits & 4 != 0,
            has_died: bits & 2 != 0,
            ignores_cc: bits & 1 != 0,
            death: None,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn words_hold_each_field() {
        for bit in 0..5 {
            let entry = Entry {
                message: MessageId(1 << 52),
                deadline: NEVER,
                body_bytes: u32::MAX - 1,
                requeue_count: u32::MAX - 2,
                group: u64::MAX - 3,
                level: 0x81,
                is_jms: bit == 4,
                is_stored: bit == 0,
                is_redelivered: bit == 1,
                has_died: bit == 2,
                ignores_cc: bit == 3,
                death: None,
            };
            assert_eq!(entry.to_words().and_then(Entry::from_words), Some(entry));
            assert_eq!(
                Entry {
                    death: Some(DeathReason::Rejected),
                    ..entry
                }
                .to_words(),
                None
            );
        }
    }
}
