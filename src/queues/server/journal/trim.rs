//! Deletes the beginning of the journal, which the queues no longer need.

use tabmq_base::time::{Duration, Instant};
use tabmq_client::net::{Net, Tag};
use tabmq_protocol::ErrorCode;
use tabmq_queues::Queues;
use tabmq_queues::mutation::{Mutation, mutated};

use super::tail::Tail;
use crate::JOURNAL_TOPIC;
use crate::partition::{Failure, Partition, deleted};
use crate::retry::RequestResult;
use crate::warnings::Warnings;

/// The time between two trims. Each is a write on every replica.
const INTERVAL: Duration = Duration::from_secs(1);
/// The time until the next attempt after a refusal. It is long, because the broker may log each.
const REFUSED_INTERVAL: Duration = Duration::from_secs(60);
/// DeleteRecords has no topic id, so it could hit a new topic with the same name. It is only sent
/// within this time after a request with the topic id has succeeded.
pub(crate) const CHECK_AGE_MAX: Duration = Duration::from_millis(1500);

/// Sends the DeleteRecords requests that move the journal's start.
#[derive(Debug, Clone, Default)]
pub(crate) struct Trim {
    /// The records before this offset are deleted.
    done: i64,
    /// When to look at the queues again; `None` until they change.
    due_at: Option<Instant>,
    /// The request in flight, and its offset.
    in_flight: Option<(Tag, i64)>,
    /// The warning that the cluster refuses to delete records.
    pub warnings: Warnings,
}

impl Trim {
    /// Schedules a trim, because the queues may need fewer records now.
    pub(crate) fn schedule(&mut self, now: Instant) {
        self.due_at.get_or_insert(now + INTERVAL);
    }

    /// Trims if that is due.
    pub(crate) fn advance(
        &mut self,
        now: Instant,
        net: &mut Net,
        partition: &Partition,
        queues: &Queues,
        tail: &mut Tail,
    ) {
        if self.in_flight.is_some() || self.due_at.is_none_or(|at| at > now) {
            return;
        }
        let offset = queues
            .trim_offset()
            .saturating_add(mutated(Mutation::TrimLiveRecord).into())
            .min(tail.end());
        if offset <= self.done {
            self.due_at = None;
        } else if tail.was_checked_within(now, CHECK_AGE_MAX)
            && let Some(tag) = partition.delete_before(now, net, offset)
        {
            self.in_flight = Some((tag, offset));
            self.due_at = None;
        }
    }

    /// Takes a response. No failure ends the server: compaction frees space too.
    pub(crate) fn handle_response(&mut self, now: Instant, tag: Tag, answer: RequestResult) {
        let Some((_, offset)) = self.in_flight.take_if(|(sent, _)| *sent == tag) else {
            return;
        };
        match deleted(answer) {
            Ok(()) => self.done = offset,
            Err(failure) if failure.is_retriable() => self.schedule(now),
            Err(Failure::Code(ErrorCode::OffsetOutOfRange)) => {}
            // A topic without the policy `delete` is meant to be compacted only.
            Err(Failure::Code(ErrorCode::PolicyViolation)) => {
                self.due_at = Some(now + REFUSED_INTERVAL)
            }
            Err(failure) => {
                self.due_at = Some(now + REFUSED_INTERVAL);
                self.warnings.add(format!(
                    "the topic {JOURNAL_TOPIC} shrinks only if it is compacted, because its old records can't be deleted: {}",
                    failure.naming("Delete", JOURNAL_TOPIC)
                ));
            }
        }
    }

    /// When `advance` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        self.due_at.filter(|at| *at > now)
    }
}
