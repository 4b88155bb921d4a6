//! Tracks the host's poll, which waits for batches, and the batches that the host works on. The
//! host has at most one batch of a partition at a time, so records stay in order, while partitions
//! are independent. A partition that pauses before a retry has no batch with the host, so nothing
//! else waits for it.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::TopicPartition;

use super::super::CallId;
use super::super::fetcher::{Demand, Fetcher};
use super::Out;
use super::api::ConsumerReply;

/// A poll of the host.
#[derive(Debug, Clone)]
struct Poll {
    call: CallId,
    batches_max: usize,
    deadline: Instant,
}

/// A batch that the host works on.
#[derive(Debug, Clone)]
struct DeliveredBatch {
    /// The time at which the host got it, or last reported progress.
    since: Instant,
    first: i64,
    /// The offset after its last record.
    next: i64,
    leader_epoch: i32,
    /// True if the position was moved, or the partition lost, since then: the host's result for
    /// this batch is ignored.
    is_stale: bool,
}

/// The part of a batch that the host has finished.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Finished {
    /// The first offset that it has not finished.
    pub next: i64,
    /// The leader epoch of the batch.
    pub leader_epoch: i32,
    /// True if the host has finished none of the records.
    pub is_nothing: bool,
}

/// The batches that the host has asked for, or works on.
#[derive(Debug, Clone)]
pub(super) struct Deliveries {
    pub demand: Demand,
    /// `max.poll.interval.ms`.
    max_poll_interval: Duration,
    poll: Option<Poll>,
    /// The batches that the host works on. A lost partition's batch stays until the host reports it
    /// as processed.
    batches: SortedMap<TopicPartition, DeliveredBatch>,
    /// The partitions that pause before a retry, with the end of each pause.
    postponed: SortedMap<TopicPartition, Instant>,
}

impl Deliveries {
    pub(crate) fn new(records_max: Option<usize>, max_poll_interval: Duration) -> Self {
        let records_max = records_max.unwrap_or(usize::MAX).max(1);
        Self {
            demand: Demand {
                records_max,
                concurrency: 1,
                is_paced: false,
            },
            max_poll_interval,
            poll: None,
            batches: SortedMap::new(),
            postponed: SortedMap::new(),
        }
    }

    /// Takes a poll of the host. An earlier one ends without batches.
    pub(crate) fn poll(
        &mut self,
        call: CallId,
        batches_max: usize,
        deadline: Instant,
        out: &mut Out,
    ) {
        self.end_poll(out);
        self.poll = Some(Poll {
            call,
            batches_max: batches_max.max(1),
            deadline,
        });
    }

    /// Answers the poll without batches.
    pub(crate) fn end_poll(&mut self, out: &mut Out) {
        if let Some(poll) = self.poll.take() {
            out.reply(poll.call, Ok(ConsumerReply::Batches(Vec::new())));
        }
    }

    /// Hands out fetched batches, if the host polls for them.
    pub(crate) fn hand_out(&mut self, now: Instant, fetcher: &mut Fetcher, out: &mut Out) {
        let Some(poll) = &self.poll else { return };
        self.postponed.retain(|_, until| *until > now);
        fetcher.make_room(now);

        let mut batches = Vec::new();
        while batches.len() < poll.batches_max
            && let Some((tp, batch)) = fetcher.next_batch(now, self.demand, |tp| self.is_free(tp))
        {
            let (first, next) = batch.offsets();
            let leader_epoch = batch.leader_epoch;
            self.batches.insert(
                tp,
                DeliveredBatch {
                    since: now,
                    first,
                    next,
                    leader_epoch,
                    is_stale: false,
                },
            );
            batches.push(batch);
        }

        if !batches.is_empty() || poll.deadline <= now {
            out.reply(poll.call, Ok(ConsumerReply::Batches(batches)));
            self.poll = None;
        }
    }

    fn is_free(&self, tp: &TopicPartition) -> bool {
        !self.batches.contains_key(tp) && !self.is_postponed(tp)
    }

    /// Hands out no further batch of a partition before `until`, unless the host's batch of it is
    /// stale.
    pub(crate) fn postpone(&mut self, tp: &TopicPartition, until: Instant) {
        if self.batches.get(tp).is_some_and(|batch| !batch.is_stale) {
            self.postponed.insert(tp.clone(), until);
        }
    }

    pub(crate) fn is_postponed(&self, tp: &TopicPartition) -> bool {
        self.postponed.contains_key(tp)
    }

    /// Takes the host's report of progress in its batch of a partition, and returns what it has
    /// finished.
    pub(crate) fn progress(
        &mut self,
        now: Instant,
        tp: &TopicPartition,
        next: i64,
    ) -> Option<Finished> {
        let batch = self.batches.get_mut(tp)?;
        batch.since = now;
        batch.finished(next).filter(|finished| !finished.is_nothing)
    }

    /// The host gives back its batch of this partition. Returns what it has finished. An offset
    /// outside of the batch does not count, and the host still has the batch.
    pub(crate) fn give_back(&mut self, tp: &TopicPartition, next: i64) -> Option<Finished> {
        let batch = self.batches.get(tp)?;
        let finished = batch.finished(next);
        if batch.is_stale || finished.is_some() {
            self.batches.remove(tp);
        }
        finished
    }

    /// Marks the host's batch of a partition as stale, and cancels the partition's pause.
    pub(crate) fn ignore(&mut self, tp: &TopicPartition) {
        self.postponed.remove(tp);
        if let Some(batch) = self.batches.get_mut(tp) {
            batch.is_stale = true;
        }
    }

    /// Like `ignore`, for all partitions but the `kept` ones.
    pub(crate) fn ignore_others(&mut self, kept: impl Fn(&TopicPartition) -> bool) {
        self.postponed.retain(|tp, _| kept(tp));
        for (tp, batch) in &mut self.batches {
            batch.is_stale |= !kept(tp);
        }
    }

    /// True while the host works on a batch of these partitions.
    pub(crate) fn is_busy_with(&self, of: impl Fn(&TopicPartition) -> bool) -> bool {
        self.batches.keys().any(of)
    }

    /// Among the partitions that `of` accepts, the one whose batch the host has had longest. Stale
    /// batches are left out.
    pub(crate) fn counted(&self, of: impl Fn(&TopicPartition) -> bool) -> Option<&TopicPartition> {
        let counted = self
            .batches
            .iter()
            .filter(|(tp, batch)| !batch.is_stale && of(tp));
        counted
            .min_by_key(|(_, batch)| batch.since)
            .map(|(tp, _)| tp)
    }

    /// True while the host has any batch for longer than `max_poll_interval`.
    pub(crate) fn are_overdue(&self, now: Instant) -> bool {
        self.overdue_at().is_some_and(|at| at <= now)
    }

    fn overdue_at(&self) -> Option<Instant> {
        self.batches
            .values()
            .map(|batch| batch.since + self.max_poll_interval)
            .min()
    }

    /// The time at which the poll ends, a pause ends for it, or the first batch is overdue.
    pub(crate) fn next_deadline(&self, now: Instant) -> Option<Instant> {
        let poll = self.poll.as_ref().map(|poll| poll.deadline);
        let retry = poll.and(self.postponed.values().min().copied());
        earliest(
            earliest(poll, retry),
            self.overdue_at().filter(|at| *at > now),
        )
    }
}

impl DeliveredBatch {
    /// The part that the host has finished if it has come to `next`. `None` if the batch is stale,
    /// or if `next` is outside it.
    fn finished(&self, next: i64) -> Option<Finished> {
        let is_valid = !self.is_stale && (self.first..=self.next).contains(&next);
        is_valid.then_some(Finished {
            next,
            leader_epoch: self.leader_epoch,
            is_nothing: next == self.first,
        })
    }
}
