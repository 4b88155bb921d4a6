//! One partition of a coordinator's topic that this broker leads: its shard, and the shard's writes
//! in flight.
//!
//! ```text
//! from      on                                                          to
//! (none)    this broker is elected                                      Loading
//! Loading   the log is read to its end                                  Loaded
//! Loaded    the high watermark has reached that end                     Active
//! any       this broker resigns                                         (gone)
//! ```
//!
//! A write is replayed before it is appended, so that the next request sees its effect. If a write
//! fails, it and all later ones are undone, and the later ones that have not failed are replayed.
//! The committed state is read in the same way: all writes in flight are undone for the time of the
//! read.

use std::collections::VecDeque;

use bytes::Bytes;

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::types::{LeaderEpoch, Offset, ProducerId};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::batches;
use tabmq_protocol::marker::TxnMarker;
use tabmq_protocol::records::decode_records;

use super::{Due, PendingWrite, Shard, ShardTurn, StableRead, Then, WriteId};

/// A partition that this broker leads, with its shard and its uncommitted writes.
#[derive(Clone)]
pub(super) struct Partition<S: Shard> {
    epoch: LeaderEpoch,
    phase: Phase,
    shard: S,
    /// Writes that are not committed yet, in order.
    in_flight: VecDeque<Write<S>>,
}

/// How far a partition is loaded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Phase {
    /// `load` gets batches. `end`: the offset after the last one.
    Loading { end: Offset },
    /// The whole log is loaded, but not all of it is committed yet.
    Loaded { end: Offset },
    /// The partition serves requests.
    Active,
}

/// A write that is replayed into the shard, but not committed yet.
#[derive(Clone)]
struct Write<S: Shard> {
    number: u64,
    /// The offset after the last record, once the write is appended.
    end: Option<Offset>,
    content: Content<S::Record>,
    /// Undoes the replay of each record, in order.
    undo: Vec<S::Undo>,
    then: Vec<Then<S>>,
    /// Reads that wait until this write has ended.
    reads: Vec<StableRead<S>>,
}

/// What a write appends to the log.
#[derive(Clone)]
enum Content<R> {
    /// Records, and the producer if they belong to a transaction.
    Records(Option<ProducerId>, Vec<R>),
    /// A marker: the producer's transaction has ended. `true`: it is committed.
    Marker(ProducerId, bool),
}

impl<R> Content<R> {
    /// The records that take effect with the write.
    fn effective(&self) -> &[R] {
        match self {
            Content::Records(None, records) => records,
            _ => &[],
        }
    }

    fn offsets(&self) -> i64 {
        match self {
            Content::Records(_, records) => records.len() as i64,
            Content::Marker(..) => 1,
        }
    }
}

impl<S: Shard> Write<S> {
    fn new(number: u64, end: Option<Offset>, content: Content<S::Record>) -> Self {
        Self {
            number,
            end,
            content,
            undo: Vec::new(),
            then: Vec::new(),
            reads: Vec::new(),
        }
    }

    /// Sets the write's timer again, if it had timed out before somebody began to wait for it.
    fn limit_wait(&self, turn: &mut ShardTurn<'_, S>) {
        let timer = (Due::Write(self.number), turn.partition);
        if turn.timers.deadline(&timer).is_none() {
            turn.timers
                .set(timer, turn.now + S::write_timeout(turn.shared));
        }
    }

    fn replay(&mut self, shard: &mut S) {
        debug_assert!(
            self.undo.is_empty(),
            "a write is undone before it is replayed again"
        );
        self.undo = match &self.content {
            Content::Records(None, records) => {
                records.iter().map(|record| shard.replay(record)).collect()
            }
            Content::Records(Some(producer), records) => records
                .iter()
                .map(|record| shard.replay_in_transaction(record, *producer))
                .collect(),
            Content::Marker(producer, commit) => shard
                .end_transaction(*producer, *commit)
                .into_iter()
                .collect(),
        };
    }

    fn undo(&mut self, shard: &mut S) {
        for undo in self.undo.drain(..).rev() {
            shard.undo(undo);
        }
    }
}

impl<S: Shard> Partition<S> {
    pub(super) fn new(epoch: LeaderEpoch) -> Self {
        let phase = Phase::Loading { end: Offset::ZERO };
        Self {
            epoch,
            phase,
            shard: S::default(),
            in_flight: VecDeque::new(),
        }
    }

    pub(super) fn epoch(&self) -> LeaderEpoch {
        self.epoch
    }

    pub(super) fn is_active(&self) -> bool {
        self.phase == Phase::Active
    }

    pub(super) fn shard(&self) -> &S {
        &self.shard
    }

    pub(super) fn shard_mut(&mut self) -> &mut S {
        &mut self.shard
    }

    /// Replays whole batches of the log. Skips a batch that can't be decoded, as Kafka's loader
    /// skips unknown records: otherwise the partition could never serve requests.
    pub(super) fn load(&mut self, bytes: &Bytes) {
        let Phase::Loading { end } = &mut self.phase else {
            return;
        };

        for (header, range) in batches(bytes).map_while(Result::ok) {
            *end = header.next_offset();
            let batch = bytes.slice(range);
            let producer = header.producer_id.filter(|_| header.is_transactional());
            if header.is_control() {
                if let Some((producer, marker)) = producer.zip(TxnMarker::read(&header, &batch)) {
                    self.shard.end_transaction(producer, marker.commit);
                }
                continue;
            }

            for record in decode_records(&batch).unwrap_or_default() {
                let decoded = record
                    .key
                    .and_then(|key| S::decode(&key, record.value.as_ref()));
                match (decoded, producer) {
                    (None, _) => {}
                    (Some(record), None) => drop(self.shard.replay(&record)),
                    (Some(record), Some(producer)) => {
                        self.shard.replay_in_transaction(&record, producer);
                    }
                }
            }
        }
    }

    /// Notes that the whole log has been loaded.
    pub(super) fn loaded(&mut self) {
        if let Phase::Loading { end } = self.phase {
            self.phase = Phase::Loaded { end };
        }
    }

    /// Completes the loading and the writes that the new `high_watermark` covers.
    pub(super) fn committed(&mut self, turn: &mut ShardTurn<'_, S>, high_watermark: Offset) {
        match self.phase {
            Phase::Loading { .. } => return,
            Phase::Loaded { end } if high_watermark < end => return,
            Phase::Loaded { .. } => {
                self.phase = Phase::Active;
                self.shard.loaded(turn);
            }
            Phase::Active => {}
        }

        while self
            .in_flight
            .front()
            .and_then(|write| write.end)
            .is_some_and(|end| end <= high_watermark)
        {
            if let Some(write) = self.in_flight.pop_front() {
                turn.timers
                    .cancel(&(Due::Write(write.number), turn.partition));
                for record in write.content.effective() {
                    self.shard.committed(turn, record);
                }
                if let (Content::Marker(..), Some(undo)) = (&write.content, write.undo.first()) {
                    self.shard.transaction_ended(turn, undo);
                }
                self.end(turn, write.then, write.reads, Ok(()));
            }
        }
    }

    /// Ends a turn: replays its writes, and puts them into the outbox.
    pub(super) fn end_turn(
        &mut self,
        turn: &mut ShardTurn<'_, S>,
        last_write: &mut u64,
        outbox: &mut VecDeque<PendingWrite>,
    ) {
        while !turn.writes.is_empty() || !turn.then.is_empty() {
            let writes = std::mem::take(&mut turn.writes);
            let then = std::mem::take(&mut turn.then);
            let has_written = !writes.is_empty();

            for (txn, records) in writes {
                debug_assert!(
                    self.is_active(),
                    "a shard writes only once it is loaded and committed"
                );
                *last_write += 1;
                let number = *last_write;
                turn.timers.set(
                    (Due::Write(number), turn.partition),
                    turn.now + S::write_timeout(turn.shared),
                );
                outbox.push_back(PendingWrite {
                    id: WriteId {
                        partition: turn.partition,
                        number,
                    },
                    partition: turn.partition,
                    epoch: self.epoch,
                    timestamp: turn.date().as_timestamp(),
                    txn,
                    records: records.iter().map(S::encode).collect(),
                });
                let content = Content::Records(txn.map(|txn| txn.producer), records);
                let mut write = Write::new(number, None, content);
                write.replay(&mut self.shard);
                self.in_flight.push_back(write);
            }

            match self.in_flight.back_mut() {
                Some(last) if has_written => last.then = then,
                Some(last) => {
                    last.then.extend(then.into_iter().map(after_anothers_write));
                    last.limit_wait(turn);
                }
                None => then
                    .into_iter()
                    .for_each(|then| then(&mut self.shard, turn, Ok(()))),
            }
        }
    }

    /// Replays a transaction marker that was appended to the log. While the log is being loaded,
    /// `load` finds the marker instead.
    pub(super) fn marker_appended(
        &mut self,
        number: u64,
        end: Offset,
        producer: ProducerId,
        commit: bool,
    ) {
        if !matches!(self.phase, Phase::Loading { .. }) {
            let mut write = Write::new(number, Some(end), Content::Marker(producer, commit));
            write.replay(&mut self.shard);
            self.in_flight.push_back(write);
        }
    }

    /// Notes the result of appending the write with this `number`.
    pub(super) fn appended(
        &mut self,
        turn: &mut ShardTurn<'_, S>,
        number: u64,
        result: Result<Offset, ErrorCode>,
    ) {
        match result {
            Ok(end) => {
                let Some(write) = self
                    .in_flight
                    .iter_mut()
                    .find(|write| write.number == number)
                else {
                    return;
                };
                debug_assert!(write.end.is_none(), "a write is appended once");
                write.end = Some(end);

                // The runtime learns of every append to the partition. So an earlier write whose
                // end is above this one's base offset was removed by a storage failure.
                let base = end.plus(-write.content.offsets());
                let overwritten = |write: &Write<S>| {
                    write.number != number && write.end.is_some_and(|end| end > base)
                };
                self.fail(turn, ErrorCode::KafkaStorageError, overwritten);
                if mutated(Mutation::CommitAnsweredBeforeReplicated) {
                    self.committed(turn, end);
                }
            }
            Err(error) => self.fail(turn, error, |write| write.number == number),
        }
    }

    /// Fails the writes that the log has lost from offset `from` on.
    pub(super) fn lost(&mut self, turn: &mut ShardTurn<'_, S>, from: Offset, error: ErrorCode) {
        self.fail(turn, error, |write| write.end.is_some_and(|end| end > from));
    }

    /// Undoes failed writes, and runs the callbacks that wait for them.
    fn fail(
        &mut self,
        turn: &mut ShardTurn<'_, S>,
        error: ErrorCode,
        failed: impl Fn(&Write<S>) -> bool,
    ) {
        let Some(first) = self.in_flight.iter().position(&failed) else {
            return;
        };

        let mut later = self.in_flight.split_off(first);
        later
            .iter_mut()
            .rev()
            .for_each(|write| write.undo(&mut self.shard));
        let (lost, kept): (Vec<_>, Vec<_>) = later.into_iter().partition(failed);

        for mut write in kept {
            write.replay(&mut self.shard);
            self.in_flight.push_back(write);
        }

        for write in lost.into_iter().rev() {
            turn.timers
                .cancel(&(Due::Write(write.number), turn.partition));
            for record in write.content.effective().iter().rev() {
                self.shard.undone(turn, record, error);
            }
            self.end(turn, write.then, write.reads, Err(error));
        }
    }

    /// Runs the callbacks of a write that takes too long. It stays in flight, because it may still
    /// be committed.
    pub(super) fn timed_out(&mut self, turn: &mut ShardTurn<'_, S>, number: u64) {
        let Some(write) = self
            .in_flight
            .iter_mut()
            .find(|write| write.number == number)
        else {
            return;
        };

        let then = std::mem::take(&mut write.then);
        let reads = std::mem::take(&mut write.reads);
        self.end(turn, then, reads, Err(ErrorCode::RequestTimedOut));
    }

    /// Answers all waiting requests. The partition is dropped after this.
    pub(super) fn resign(&mut self, turn: &mut ShardTurn<'_, S>) {
        self.shard.resigned(turn);
        for write in std::mem::take(&mut self.in_flight) {
            self.end(
                turn,
                write.then,
                write.reads,
                Err(ErrorCode::NotLeaderOrFollower),
            );
        }
    }

    /// Reads the committed state.
    pub(super) fn read<R>(&mut self, read: impl FnOnce(&S) -> R) -> R {
        self.in_flight
            .iter_mut()
            .rev()
            .for_each(|write| write.undo(&mut self.shard));
        let result = read(&self.shard);
        self.in_flight
            .iter_mut()
            .for_each(|write| write.replay(&mut self.shard));
        result
    }

    /// Reads the committed state once the writes in flight have ended. If there are none, reads it
    /// at once.
    pub(super) fn read_stable(&mut self, turn: &mut ShardTurn<'_, S>, read: StableRead<S>) {
        let Some(last) = self.in_flight.back_mut() else {
            return read(&self.shard, turn, Ok(()));
        };
        last.reads.push(read);
        last.limit_wait(turn);
    }

    fn end(
        &mut self,
        turn: &mut ShardTurn<'_, S>,
        then: Vec<Then<S>>,
        reads: Vec<StableRead<S>>,
        result: Result<(), ErrorCode>,
    ) {
        then.into_iter()
            .for_each(|then| then(&mut self.shard, turn, result));
        if !reads.is_empty() {
            self.read(|shard| reads.into_iter().for_each(|read| read(shard, turn, result)));
        }
    }
}

/// The error of another request's write, such as INVALID_PRODUCER_EPOCH, says nothing about this
/// request: it may try again.
fn after_anothers_write<S: Shard>(then: Then<S>) -> Then<S> {
    Box::new(
        move |shard: &mut S, turn: &mut ShardTurn<'_, S>, written: Result<(), ErrorCode>| {
            then(shard, turn, written.map_err(|_| ErrorCode::RequestTimedOut));
        },
    )
}
