//! Appends batches to the journal, in order, and repeats each until it is committed.
//!
//! Up to five batches are in flight, as many as a broker recognizes as duplicates. After a failure
//! all are sent again, the oldest alone at first. If a broker no longer accepts the sequence
//! numbers, all are written again in a new epoch. They may then be in the log twice, which leaves
//! the latest value of each key as it is. If a broker refuses their timestamps, the clock may have
//! been set back, so they get the current date.

use std::collections::VecDeque;

use bytes::Bytes;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_client::NetError;
use tabmq_client::net::{Backoff, BackoffPolicy, Net, Tag};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::{BatchHeader, move_timestamps, sequence_after, set_producer};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_queues::Queues;
use tabmq_queues::mutation::{Mutation, mutated};

use super::fatal::FatalError;
use super::records::{FENCE_KEY, Producer};
use crate::partition::{Failure, LeaderAndEpoch, Partition, produced, says_storage_is_full};
use crate::retry::RequestResult;

const IN_FLIGHT_MAX: usize = 5;
/// With this many bytes in flight, the next batch waits. A follower whose disk is full must fit
/// them into its reserve.
const IN_FLIGHT_BYTES: usize = 512 << 10;
/// A broker that has forgotten a producer accepts any sequence number, so a batch could overtake
/// one that has failed. After this long without a commit, a batch is sent alone.
const PIPELINE_IDLE_MAX: Duration = Duration::from_secs(1);
/// How long tombstones wait for other records. An ack then shares its write with the next publish,
/// and does not delay it. Tombstones that a client waits for are sent at once.
const TOMBSTONE_LINGER: Duration = Duration::from_millis(10);
/// A batch of this many bytes takes no more records, and does not wait.
const FULL_BYTES: usize = 64 * 1024;
/// While a batch waits for its response, the metadata is refreshed this often, because the leader
/// may be gone without having closed its connection.
const LEADER_CHECK: Duration = Duration::from_millis(500);
/// If a batch is still refused after this many new timestamps, the clocks of the server and the
/// broker disagree.
const REDATINGS_MAX: u8 = 5;

/// A batch that is committed.
#[derive(Debug, Clone)]
pub(crate) struct CommittedBatch {
    /// The offset of its first record; `None` only under a mutation.
    pub base_offset: Option<i64>,
    /// The number of its records.
    pub count: i32,
    /// The number of records in each of the queues' batches that it holds. None for the fence.
    pub parts: Vec<usize>,
}

/// A batch that has its sequence numbers, and waits for its commit.
#[derive(Debug, Clone)]
struct Batch {
    bytes: Bytes,
    written: CommittedBatch,
    tag: Option<Tag>,
    is_committed: bool,
}

/// The idempotent producer that writes the journal.
#[derive(Debug, Clone)]
pub(crate) struct Writer {
    producer: Producer,
    next_sequence: i32,
    /// The batch that still takes records.
    open: OpenBatch,
    /// When `open` is sent; `None` while it is empty.
    open_until: Option<Instant>,
    /// True from `hurry` until the queues have no more records.
    is_hurried: bool,
    /// The batches that have sequence numbers, oldest first.
    batches: VecDeque<Batch>,
    /// The leader to which the batches in flight were sent.
    term: Option<LeaderAndEpoch>,
    backoff: Backoff,
    retry_at: Instant,
    leader_check_at: Instant,
    /// Until this time, several batches may be in flight. See `PIPELINE_IDLE_MAX`.
    pipelines_until: Instant,
    needs_epoch: bool,
    /// The time since which the oldest batch has waited for its commit.
    waiting_since: Instant,
    /// The last error that a broker has given for the oldest batch, and the time when it first gave
    /// it.
    refusal: Option<(ErrorCode, Instant)>,
    /// True if a broker has said since the last commit that its storage is full. The write that
    /// finds it full fails like any other, so the last error alone does not tell.
    is_storage_full: bool,
    /// How often the oldest batch has been given a new timestamp.
    redatings: u8,
}

/// A batch that still takes records.
#[derive(Debug, Clone)]
struct OpenBatch {
    builder: BatchBuilder,
    /// See `CommittedBatch::parts`.
    parts: Vec<usize>,
}

impl OpenBatch {
    fn new() -> Self {
        Self {
            builder: BatchBuilder::new(BatchOptions::default()),
            parts: Vec::new(),
        }
    }
}

impl Writer {
    /// A writer with nothing to write.
    pub(crate) fn new(now: Instant, producer: Producer) -> Self {
        Self {
            producer,
            next_sequence: 0,
            open: OpenBatch::new(),
            open_until: None,
            is_hurried: false,
            batches: VecDeque::new(),
            term: None,
            backoff: Backoff::default(),
            retry_at: now,
            leader_check_at: now,
            pipelines_until: now,
            needs_epoch: false,
            waiting_since: now,
            refusal: None,
            is_storage_full: false,
            redatings: 0,
        }
    }

    /// Adds a batch with only a fence.
    pub(crate) fn fence(&mut self, now: Instant, date: Instant, value: &[u8]) {
        self.open
            .builder
            .push(date.as_timestamp(), Some(FENCE_KEY), Some(value), &[]);
        self.seal(now);
    }

    /// Lets the records that the queues currently have be sent without lingering.
    pub(crate) fn hurry(&mut self) {
        self.is_hurried = true;
    }

    /// Takes the records of the queues while there is room. The rest stay there, and grow into
    /// larger batches.
    pub(crate) fn fill(&mut self, now: Instant, queues: &mut Queues) {
        while self.batches.len() < self.window(now)
            && self
                .batches
                .iter()
                .map(|batch| batch.bytes.len())
                .sum::<usize>()
                < IN_FLIGHT_BYTES
        {
            while self.open.builder.size_in_bytes() < FULL_BYTES
                && (self.open.builder.is_empty() || !mutated(Mutation::DeadLetterInTwoBatches))
                && let Some(records) = queues.take_batch()
            {
                let timestamp = queues.date().as_timestamp();
                for record in &records {
                    self.open.builder.push(
                        timestamp,
                        Some(&record.key),
                        record.value.as_deref(),
                        &[],
                    );
                }
                self.open.parts.push(records.len());
                let lingers = self.open.builder.size_in_bytes() < FULL_BYTES
                    && records.iter().all(|record| record.value.is_none());
                self.open_until = earliest(
                    self.open_until,
                    Some(if lingers { now + TOMBSTONE_LINGER } else { now }),
                );
            }

            self.is_hurried &= !self.open.builder.is_empty();
            let is_awaited =
                self.is_hurried || self.batches.is_empty() && queues.has_waiting_outputs();
            if self.open.builder.is_empty()
                || !is_awaited && self.open_until.is_some_and(|at| at > now)
            {
                return;
            }
            self.seal(now);
        }
    }

    /// The most batches that may be in flight.
    fn window(&self, now: Instant) -> usize {
        if now < self.pipelines_until {
            IN_FLIGHT_MAX
        } else {
            1
        }
    }

    /// Closes the open batch, and gives it its sequence numbers.
    fn seal(&mut self, now: Instant) {
        debug_assert!(!self.open.builder.is_empty(), "a batch has records");
        debug_assert!(
            self.batches.len() < IN_FLIGHT_MAX,
            "a broker recognizes each batch in flight as a duplicate"
        );
        let OpenBatch { mut builder, parts } = std::mem::replace(&mut self.open, OpenBatch::new());
        self.open_until = None;

        let count = builder.record_count() as i32;
        builder.set_producer(self.producer.id, self.producer.epoch, self.next_sequence);
        self.next_sequence = sequence_after(self.next_sequence, count);

        if self.batches.is_empty() {
            self.waiting_since = now;
        }
        let written = CommittedBatch {
            base_offset: None,
            count,
            parts,
        };
        self.batches.push_back(Batch {
            bytes: builder.build_uncompressed(),
            written,
            tag: None,
            is_committed: false,
        });
    }

    /// Sends the batches that are due.
    pub(crate) fn send(&mut self, now: Instant, net: &mut Net, partition: &Partition) {
        if self.batches.is_empty() || self.needs_epoch {
            return;
        }

        if self.leader_check_at.max(self.waiting_since + LEADER_CHECK) <= now {
            self.leader_check_at = now + LEADER_CHECK;
            net.refresh(now);
        }

        let Some(term) = partition.term(now, net) else {
            return;
        };
        if self.term.replace(term) != Some(term) {
            // A new leader gets the batches at once.
            self.give_up_requests(now);
            self.backoff = Backoff::default();
            self.retry_at = now;
        }

        if self.retry_at > now {
            return;
        }

        let window = self.window(now);
        let acks = if mutated(Mutation::JournalAcksOne) {
            1
        } else {
            -1
        };
        for batch in self
            .batches
            .iter_mut()
            .take(window)
            .filter(|batch| batch.tag.is_none())
        {
            batch.tag = Some(partition.produce(now, net, term.leader, batch.bytes.clone(), acks));
        }
    }

    /// Forgets the requests in flight, so that all batches are sent again, the oldest alone at
    /// first.
    fn give_up_requests(&mut self, now: Instant) {
        self.pipelines_until = now;
        for batch in &mut self.batches {
            batch.tag = None;
            batch.is_committed = false;
        }
    }

    /// Takes the response to a Produce.
    pub(crate) fn handle_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        answer: RequestResult,
    ) -> Result<(), FatalError> {
        let mut batches = self.batches.iter_mut().enumerate();
        let Some((index, batch)) = batches.find(|(_, batch)| batch.tag == Some(tag)) else {
            return Ok(());
        };

        self.is_storage_full |= says_storage_is_full(&answer);
        match produced(answer) {
            Ok(offset) => {
                batch.is_committed = true;
                batch.written.base_offset = Some(offset);
            }
            Err(
                Failure::Net(NetError::TimedOut | NetError::Disconnected)
                | Failure::Code(ErrorCode::RequestTimedOut),
            ) if mutated(Mutation::TimeoutMeansCommitted) => {
                batch.is_committed = true;
            }
            Err(failure) => {
                self.give_up_requests(now);
                self.retry_at = self
                    .backoff
                    .retry_at(now, BackoffPolicy::REQUEST, net.salt());
                net.refresh(now);
                // A later batch may have failed only because of an earlier one.
                if index == 0 {
                    return self.oldest_failed(now, net.skew().date(now), &failure);
                }
            }
        }
        Ok(())
    }

    fn oldest_failed(
        &mut self,
        now: Instant,
        date: Instant,
        failure: &Failure,
    ) -> Result<(), FatalError> {
        use ErrorCode::*;
        match *failure {
            Failure::Code(InvalidProducerEpoch | ProducerFenced) => return Err(FatalError::Fenced),
            Failure::Code(
                OutOfOrderSequenceNumber | DuplicateSequenceNumber | UnknownProducerId,
            ) => {
                self.needs_epoch = true;
                return Ok(());
            }
            Failure::Code(InvalidTimestamp) if self.redatings < REDATINGS_MAX => {
                self.redate(date);
                return Ok(());
            }
            Failure::Code(error) if self.refusal.is_none_or(|(last, _)| last != error) => {
                self.refusal = Some((error, now));
            }
            _ => {}
        }
        FatalError::unless_retriable(failure, "write to")
    }

    /// Gives all batches the current date. Their sequence numbers stay, so a broker still
    /// recognizes a batch that it has stored.
    fn redate(&mut self, date: Instant) {
        self.redatings += 1;
        for batch in &mut self.batches {
            let Ok(header) = BatchHeader::parse(&batch.bytes) else {
                continue;
            };
            let mut bytes = batch.bytes.to_vec();
            move_timestamps(&mut bytes, &header, date.as_timestamp());
            batch.bytes = bytes.into();
        }
    }

    /// The oldest batch, if it is committed.
    pub(crate) fn pop_written(&mut self, now: Instant) -> Option<CommittedBatch> {
        let batch = self.batches.pop_front_if(|batch| batch.is_committed)?;
        self.pipelines_until = now + PIPELINE_IDLE_MAX;
        self.backoff = Backoff::default();
        self.refusal = None;
        self.is_storage_full = false;
        self.waiting_since = now;
        self.redatings = 0;
        Some(batch.written)
    }

    pub(crate) fn producer(&self) -> Producer {
        self.producer
    }

    /// The producer, if it must be replaced through `renew`.
    pub(crate) fn refused_producer(&self) -> Option<Producer> {
        self.needs_epoch.then_some(self.producer)
    }

    /// Takes a new producer epoch, and numbers the batches again from 0.
    pub(crate) fn renew(&mut self, producer: Producer) {
        self.producer = producer;
        self.next_sequence = 0;
        self.needs_epoch = false;

        for batch in &mut self.batches {
            let mut bytes = batch.bytes.to_vec();
            set_producer(
                &mut bytes,
                (producer.id, producer.epoch, self.next_sequence),
                false,
            );
            batch.bytes = bytes.into();
            self.next_sequence = sequence_after(self.next_sequence, batch.written.count);
        }
    }

    /// True if all that was taken is committed.
    pub(crate) fn is_idle(&self) -> bool {
        self.batches.is_empty() && self.open.builder.is_empty()
    }

    /// For how long the oldest batch has waited.
    pub(crate) fn waited(&self, now: Instant) -> Duration {
        if self.batches.is_empty() {
            Duration::ZERO
        } else {
            now.since(self.waiting_since)
        }
    }

    /// The error with which brokers refuse the oldest batch, and for how long they have done so.
    pub(crate) fn refusal(&self, now: Instant) -> Option<(ErrorCode, Duration)> {
        self.refusal.map(|(error, since)| (error, now.since(since)))
    }

    /// True if a broker has said since the last commit that its storage is full.
    pub(crate) fn is_storage_full(&self) -> bool {
        self.is_storage_full
    }

    /// Moves the timeouts back, because a pause of this process is no failure of the brokers.
    pub(crate) fn postpone(&mut self, by: Duration) {
        self.waiting_since = self.waiting_since + by;
        self.refusal = self.refusal.map(|(error, since)| (error, since + by));
    }

    /// When `fill` or `send` is due.
    pub(crate) fn deadline(&self, now: Instant) -> Option<Instant> {
        let check = self.leader_check_at.max(self.waiting_since + LEADER_CHECK);
        let waits = (!self.batches.is_empty()).then_some([self.retry_at, check]);
        waits
            .into_iter()
            .flatten()
            .chain(self.open_until)
            .filter(|at| *at > now)
            .min()
    }
}
