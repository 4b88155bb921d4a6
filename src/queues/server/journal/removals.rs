//! Writes tombstones ahead of the batches that a full disk refuses. tabmq's brokers take them, and
//! compact the journal to make room.
//!
//! The refused batches hold the next sequence numbers, so a batch of tombstones has no producer id,
//! and no broker fences it. That is as safe as a trim: its messages were acknowledged or dropped.
//! It counts as stored once `tail` has shown that it lies before any successor's fence.

use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::net::{Net, Tag};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_queues::Queues;

use super::tail::Tail;
use super::trim::CHECK_AGE_MAX;
use crate::partition::{Partition, produced};
use crate::retry::{RequestResult, Retry};

/// A batch with fewer tombstones than this is followed by a pause, in which more can collect. A
/// batch's header alone is as large as a small message.
const FEW: usize = 16;
const PAUSE: Duration = Duration::from_millis(10);

/// The writer of the tombstones that overtake refused batches.
#[derive(Debug, Clone, Default)]
pub(crate) struct Removals {
    /// The offset of the committed batch that the queues have not been told of.
    written_at: Option<i64>,
    not_before: Instant,
    retry: Retry,
}

impl Removals {
    /// Sends the next batch if that is due.
    pub(crate) fn send(
        &mut self,
        now: Instant,
        net: &mut Net,
        partition: &Partition,
        queues: &mut Queues,
        tail: &mut Tail,
    ) {
        let is_free =
            self.written_at.is_none() && self.retry.is_free(now) && self.not_before <= now;
        if is_free
            && queues.has_removals()
            && tail.was_checked_within(now, CHECK_AGE_MAX)
            && let Some(leader) = partition.term(now, net).map(|term| term.leader)
        {
            let mut batch = BatchBuilder::new(BatchOptions::default());
            for record in queues.next_removals() {
                batch.push(
                    net.skew().date(now).as_timestamp(),
                    Some(&record.key),
                    None,
                    &[],
                );
            }
            self.not_before = if batch.record_count() < FEW {
                now + PAUSE
            } else {
                now
            };
            self.retry.sent(Some(partition.produce(
                now,
                net,
                leader,
                batch.build_uncompressed(),
                -1,
            )));
        }
    }

    /// True if `handle_response` takes the response to this request.
    pub(crate) fn has_sent(&self, tag: Tag) -> bool {
        self.retry.has_sent(tag)
    }

    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) {
        self.retry.ends(tag);
        self.written_at = produced(answer).ok();
        if self.written_at.is_none() {
            self.retry.failed(now, net);
        }
    }

    /// Tells the queues of a batch that is stored.
    pub(crate) fn commit(&mut self, queues: &mut Queues, tail: &mut Tail) {
        if self
            .written_at
            .take_if(|offset| tail.is_own_before(*offset))
            .is_some()
        {
            queues.removals_stored();
        }
    }

    /// When `send` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        earliest(
            self.retry.deadline(now),
            Some(self.not_before).filter(|at| *at > now),
        )
    }
}
