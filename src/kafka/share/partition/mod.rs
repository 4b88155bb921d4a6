//! The records of a partition that a share group has begun to read and not finished. Which member
//! has which record is known only here, to the partition's leader.
//!
//! ```text
//! offsets   … finished │ acquired  available  acknowledged  acquired │ not read yet …
//!                    start                                          end
//! ```
//!
//! | a record is | until |
//! |---|---|
//! | available | a member acquires it |
//! | acquired | its member acknowledges it, or holds it for too long: then it is available again |
//! | acknowledged | `start` passes it |
//! | rejected, exhausted | it is in the group's topic for dead letters (`dead_letters`) |
//! | archived | `start` passes it. It was rejected, delivered too often, or no longer exists |
//!
//! An acknowledgement takes effect when the share coordinator has written it. Acquisitions are not
//! written: after a change of the leader the records are delivered again.
//!
//! Kafka counts every delivery, so a member that stops often enough makes its group drop records.
//! tabmq's own client can ask for a release that is not counted, which undoes the acquisition.

use std::rc::Rc;

use tabmq_base::config::ShareGroupConfig;
use tabmq_base::event::{ClusterEvent, HeldRecords};
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::time::{Instant, Skew, earliest};
use tabmq_base::types::{LeaderEpoch, Offset, TopicPartition};
use tabmq_coordinator::{ShareState, StateBatch};
use tabmq_protocol::ErrorCode;

/// The type of an acknowledgement of an offset without a record.
const GAP: i8 = 0;
const ACCEPT: i8 = 1;
const RELEASE: i8 = 2;
const REJECT: i8 = 3;
pub(super) const RENEW: i8 = 4;
/// The most entries in each list of an event.
const EVENT_ENTRIES_MAX: usize = 100;

/// What has become of a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum State {
    Available,
    Acquired,
    Acknowledged,
    /// A member rejected it, and the group has a topic for dead letters.
    Rejected,
    /// It was delivered too often, and the group has a topic for dead letters.
    Exhausted,
    Archived,
}

impl State {
    /// The number in the written state, as in Kafka.
    fn code(self) -> i8 {
        match self {
            State::Available => 0,
            State::Acquired => 1,
            State::Acknowledged => 2,
            State::Rejected | State::Exhausted => 3,
            State::Archived => 4,
        }
    }

    fn is_dead(self) -> bool {
        matches!(self, State::Rejected | State::Exhausted)
    }

    fn is_finished(self) -> bool {
        matches!(self, State::Acknowledged | State::Archived)
    }
}

/// The delivery state of one record.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Record {
    state: State,
    deliveries: i16,
    /// The member that has acquired it, and when the member loses it.
    holder: Option<(Rc<str>, Instant)>,
    /// Its state once the write with this number is done.
    next: Option<(State, u64)>,
}

impl Record {
    fn is_free(&self) -> bool {
        (self.state == State::Available && self.next.is_none())
            || (mutated(Mutation::AcquireHeldRecords) && self.is_held())
    }

    /// True if a member has it and has not acknowledged it.
    fn is_held(&self) -> bool {
        self.state == State::Acquired && self.next.is_none()
    }

    /// Makes a held record what it was before this delivery. That is also its written state.
    fn undo_acquisition(&mut self) {
        if self.is_held() {
            self.state = State::Available;
            self.deliveries -= 1;
            self.holder = None;
        }
    }

    /// The state after its member has given it back.
    fn released(&self, config: &ShareGroupConfig) -> State {
        match self.deliveries
            >= config.deliveries_max + i16::from(mutated(Mutation::OneDeliveryTooMany))
        {
            true if config.dead_letters => State::Exhausted,
            true => State::Archived,
            false => State::Available,
        }
    }
}

/// Consecutive offsets whose records are in the same state.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Run {
    first: i64,
    last: i64,
    record: Record,
}

/// What a member asks for.
#[derive(Debug, Clone, Copy)]
pub(super) struct AcquireRequest<'a> {
    pub(super) now: Instant,
    pub(super) member: &'a Rc<str>,
    pub(super) config: &'a ShareGroupConfig,
    /// Number of records.
    pub(super) records: i64,
    /// True if it must not get more. Otherwise it gets whole batches of new records.
    pub(super) is_strict_limit: bool,
    /// The preferred number of records in one `Acquired`.
    pub(super) together: i64,
}

/// Consecutive records that a member has acquired.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Acquired {
    pub(super) first: i64,
    pub(super) last: i64,
    pub(super) deliveries: i16,
}

/// Consecutive records that must become dead letters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct DeadRange {
    pub(super) first: i64,
    pub(super) last: i64,
    pub(super) deliveries: i16,
    /// True if a member rejected the records, false if they were delivered too often.
    pub(super) rejected: bool,
}

/// Acknowledges consecutive offsets: with one type for all, or one for each.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Ack {
    pub(super) first: i64,
    pub(super) last: i64,
    pub(super) types: Vec<i8>,
    /// True if its releases cost no delivery.
    pub(super) is_uncounted: bool,
}

/// The delivery state of each record that a share group has begun to read in one partition.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct SharePartition {
    start: i64,
    runs: Vec<Run>,
    /// The number of the last write.
    writes: u64,
    is_writing: bool,
    has_stored_start: bool,
    /// True if the state has changed since the last write began.
    has_changed: bool,
    /// True if the records have not changed since the last event.
    is_reported: bool,
}

impl SharePartition {
    /// Continues from the written state. `start`: where the group begins if it is new.
    pub(super) fn new(start: i64, written: &[StateBatch], config: &ShareGroupConfig) -> Self {
        let mut partition = Self {
            start,
            runs: Vec::new(),
            writes: 0,
            is_writing: false,
            has_stored_start: true,
            has_changed: false,
            is_reported: false,
        };
        for batch in written
            .iter()
            .filter(|batch| batch.last >= batch.first && batch.last >= start)
        {
            let state = match batch.state {
                2 if !mutated(Mutation::NewLeaderForgetsAccepted) => State::Acknowledged,
                // The stored state does not say why, so the delivery count decides, as in Kafka.
                3 if batch.deliveries >= config.deliveries_max => State::Exhausted,
                3 => State::Rejected,
                4 => State::Archived,
                _ => State::Available,
            };
            // Any client can write a state, with any numbers.
            partition.fill(batch.first.max(start), State::Available, 0);
            partition.push(
                batch.last.min(i64::MAX - 1),
                state,
                batch.deliveries.clamp(0, i16::MAX - 1),
            );
        }
        partition.advance();
        partition
    }

    /// A group that has not read the partition before begins at `start`. This is written at once:
    /// with `latest` it would begin elsewhere after a change of the leader.
    pub(super) fn begun(start: i64) -> Self {
        Self {
            start,
            runs: Vec::new(),
            writes: 0,
            is_writing: false,
            has_stored_start: false,
            has_changed: true,
            is_reported: false,
        }
    }

    /// The first offset that is not finished.
    pub(super) fn start(&self) -> i64 {
        self.start
    }

    /// False until the first write of a new group is done.
    pub(super) fn has_stored_start(&self) -> bool {
        self.has_stored_start
    }

    /// The first offset that was never delivered.
    pub(super) fn end(&self) -> i64 {
        self.runs.last().map_or(self.start, |run| run.last + 1)
    }

    fn push(&mut self, last: i64, state: State, deliveries: i16) {
        let first = self.end();
        if last >= first {
            let record = Record {
                state,
                deliveries,
                holder: None,
                next: None,
            };
            self.runs.push(Run {
                first,
                last,
                record,
            });
        }
    }

    /// Adds the offsets before `until`.
    fn fill(&mut self, until: i64, state: State, deliveries: i16) {
        self.push(until - 1, state, deliveries);
    }

    /// Returns the index of the first run that begins at `offset` or later. A run that spans
    /// `offset` is split there first.
    fn split(&mut self, offset: i64) -> usize {
        let at = self.runs.partition_point(|run| run.last < offset);
        let Some(run) = self.runs.get_mut(at).filter(|run| run.first < offset) else {
            return at;
        };
        let rest = Run {
            first: offset,
            ..run.clone()
        };
        run.last = offset - 1;
        self.runs.insert(at + 1, rest);
        at + 1
    }

    /// Changes the records from `first` to `last`.
    fn change(&mut self, first: i64, last: i64, mut change: impl FnMut(&mut Record)) {
        self.is_reported = false;
        let from = self.split(first);
        let to = self.split(last + 1);
        self.runs
            .iter_mut()
            .take(to)
            .skip(from)
            .for_each(|run| change(&mut run.record));
    }

    /// Forgets finished records at the start, and joins runs in the same state.
    fn advance(&mut self) {
        let done = |run: &Run| run.record.state.is_finished() && run.record.next.is_none();
        let finished = self.runs.iter().take_while(|run| done(run)).count();
        if let Some(last) = self.runs.drain(..finished).next_back() {
            self.start = last.last + 1;
        }
        self.runs.dedup_by(|next, before| {
            let same = next.record == before.record;
            if same {
                before.last = next.last;
            }
            same
        });
    }

    /// Where to read for a member: the first available record, or the first new one. `None` if the
    /// group must finish others first.
    pub(super) fn position(&self, config: &ShareGroupConfig) -> Option<i64> {
        let free = self
            .runs
            .iter()
            .find(|run| run.record.is_free())
            .map(|run| run.first);
        free.or_else(|| (self.end() - self.start < config.locks_max).then(|| self.end()))
    }

    /// How far a member gets that wants this many records, if the log has them all. Returns the
    /// offset after its last record, and the number of its records.
    pub(super) fn reach(&self, records: i64, config: &ShareGroupConfig) -> (i64, i64) {
        let mut until = self.start;
        let mut records_left = records;
        for run in self.runs.iter().filter(|run| run.record.is_free()) {
            let taken = records_left.min(run.last - run.first + 1);
            if taken > 0 {
                until = run.first + taken;
                records_left -= taken;
            }
        }
        let new_count = records_left.min(config.locks_max - (self.end() - self.start));
        if new_count > 0 {
            until = self.end().saturating_add(new_count);
            records_left -= new_count;
        }
        (until, records - records_left)
    }

    /// Gives records to a member. `batches`: the first and last offset of each batch that was read
    /// from `position` on.
    pub(super) fn acquire(
        &mut self,
        wanted: AcquireRequest<'_>,
        position: i64,
        batches: &[(i64, i64)],
    ) -> Vec<Acquired> {
        let Some((_, end_of_read)) = batches.last().copied() else {
            return Vec::new();
        };
        self.archive_missing(position, batches);

        // First deliver the available records again.
        let mut acquired: Vec<Acquired> = Vec::new();
        let mut records_left = wanted.records;
        let mut is_alone = false;
        let last_chance = wanted.config.deliveries_max - 1;
        for run in self
            .runs
            .iter()
            .filter(|run| run.record.is_free() && run.last >= position)
        {
            let is_last_chance = last_chance > 1 && run.record.deliveries >= last_chance;
            let first = run.first.max(position);
            if records_left <= 0 || first > end_of_read || (is_last_chance && !acquired.is_empty())
            {
                break;
            }
            // If the delivery limit is above two, a record is delivered alone the last time. It may
            // be the cause of the failures, and other records must not fail with it.
            is_alone = is_last_chance;
            let last = run
                .last
                .min(end_of_read)
                .min(first + if is_alone { 1 } else { records_left } - 1);
            records_left -= last - first + 1;
            let deliveries =
                run.record.deliveries + i16::from(!mutated(Mutation::RedeliveryNotCounted));
            acquired.push(Acquired {
                first,
                last,
                deliveries,
            });
            if is_alone {
                break;
            }
        }

        let lock_duration = wanted.config.lock_duration
            * if mutated(Mutation::LocksNeverExpire) {
                1000
            } else {
                1
            };
        let holder = Some((wanted.member.clone(), wanted.now + lock_duration));
        for range in &acquired {
            self.change(range.first, range.last, |record| {
                *record = Record {
                    state: State::Acquired,
                    deliveries: range.deliveries,
                    holder: holder.clone(),
                    next: None,
                };
            });
        }
        self.is_reported = false;

        // Then deliver new records, as far as the group's limit of locks allows.
        records_left = records_left.min(wanted.config.locks_max - (self.end() - self.start));
        for (first, last) in batches.iter().copied().filter(|_| !is_alone) {
            if records_left <= 0 {
                break;
            }
            if last < self.end() {
                continue;
            }
            if self.runs.is_empty() {
                self.start = self.start.max(first);
            }
            self.fill(first, State::Archived, 0);
            let first = self.end();
            let last = if wanted.is_strict_limit {
                last.min(first + records_left - 1)
            } else {
                last
            };
            self.runs.push(Run {
                first,
                last,
                record: Record {
                    state: State::Acquired,
                    deliveries: 1,
                    holder: holder.clone(),
                    next: None,
                },
            });
            records_left -= last - first + 1;
            match acquired.last_mut() {
                Some(before)
                    if before.last + 1 == first
                        && before.deliveries == 1
                        && first - before.first < wanted.together =>
                {
                    before.last = last;
                }
                _ => acquired.push(Acquired {
                    first,
                    last,
                    deliveries: 1,
                }),
            }
        }
        self.advance();
        acquired
    }

    /// Skips the offsets from `position` to before `until`, where the log has only markers and
    /// aborted records.
    pub(super) fn skip(&mut self, position: i64, until: i64) {
        self.fill(until, State::Archived, 0);
        self.archive_missing(position, &[(until, until)]);
    }

    /// Archives available offsets that the log no longer has, because it was compacted.
    fn archive_missing(&mut self, position: i64, batches: &[(i64, i64)]) {
        let mut next = position;
        for (first, last) in batches {
            let end = self.end();
            if next < *first && next < end {
                self.change(next, (*first).min(end) - 1, |record| {
                    if record.is_free() {
                        record.state = State::Archived;
                    }
                });
                self.has_changed = true;
            }
            next = last + 1;
        }
        self.advance();
    }

    /// Acknowledges records, all or none. Returns the number of the write to wait for, if there is
    /// something to write.
    pub(super) fn acknowledge(
        &mut self,
        now: Instant,
        member: &str,
        acks: &[Ack],
        config: &ShareGroupConfig,
    ) -> Result<Option<u64>, (ErrorCode, &'static str)> {
        // Check all acknowledgements before any is applied.
        let invalid = |message| Err((ErrorCode::InvalidRecordState, message));
        for ack in acks.iter().filter(|ack| ack.last >= self.start) {
            if self.runs.is_empty() {
                return invalid(
                    "Batch record not found. The request batch offsets are not found in the cache.",
                );
            }
            if ack.last >= self.end() {
                let message =
                    "Batch record not found. The last offset in request is past acquired records.";
                return Err((ErrorCode::InvalidRequest, message));
            }
            for run in self
                .runs
                .iter()
                .filter(|run| run.last >= ack.first && run.first <= ack.last)
            {
                match &run.record.holder {
                    Some((holder, _)) if run.record.is_held() && **holder == *member => {}
                    Some(_) if run.record.is_held() => {
                        return invalid("Member is not the owner of batch record");
                    }
                    _ => {
                        return invalid(
                            "The offset cannot be acknowledged. The offset is not acquired.",
                        );
                    }
                }
            }
            if ack.types.contains(&RENEW) && !config.renews {
                return invalid("Renewing acquisition locks is not enabled for the group.");
            }
        }

        let write = self.writes + 1;
        // A member that has lost its lock may acknowledge a record that was archived since,
        // although that is not written yet. It then waits for the next write.
        let mut must_wait_for_write =
            (self.is_writing || self.has_changed) && acks.iter().any(|ack| ack.first < self.start);
        for ack in acks {
            let has_type_per_offset = ack.types.len() > 1;
            for (at, kind) in ack.types.iter().enumerate() {
                let (first, last) = match has_type_per_offset {
                    true => (ack.first + at as i64, ack.first + at as i64),
                    false => (ack.first, ack.last),
                };
                let first = first.max(self.start);
                if last < first {
                    continue;
                }
                self.change(first, last, |record| {
                    let next = match *kind {
                        RENEW => {
                            record.holder = record
                                .holder
                                .take()
                                .map(|(id, _)| (id, now + config.lock_duration));
                            return;
                        }
                        ACCEPT => State::Acknowledged,
                        RELEASE if ack.is_uncounted => return record.undo_acquisition(),
                        RELEASE if mutated(Mutation::ReleaseArchives) => State::Archived,
                        RELEASE => record.released(config),
                        REJECT if config.dead_letters => State::Rejected,
                        GAP | REJECT => State::Archived,
                        _ => return,
                    };
                    record.next = Some((next, write));
                    must_wait_for_write = true;
                });
            }
        }

        self.has_changed |= must_wait_for_write;
        self.advance();
        Ok(must_wait_for_write.then_some(write))
    }

    /// Takes back the acquired records that `lost` selects. They are released at once, except that
    /// those that become dead letters wait for the next write.
    fn take_back(&mut self, config: &ShareGroupConfig, lost: impl Fn(&str, Instant) -> bool) {
        for Run { record, .. } in &mut self.runs {
            let is_lost = record
                .holder
                .as_ref()
                .is_some_and(|(holder, until)| lost(holder, *until));
            if record.is_held() && is_lost {
                match record.released(config) {
                    State::Exhausted => {
                        record.next = Some((State::Exhausted, self.writes + 1));
                        // If the write fails, `expire` takes the record back again.
                        record.holder = record.holder.take().map(|(id, _)| (id, Instant(0)));
                    }
                    state => {
                        record.state = state;
                        record.holder = None;
                    }
                }
                self.has_changed = true;
                self.is_reported = false;
            }
        }
        self.advance();
    }

    /// Takes back what a member has acquired and not acknowledged.
    pub(super) fn release(&mut self, member: &str, config: &ShareGroupConfig) {
        self.take_back(config, |holder, _| holder == member);
    }

    /// Like `release`, but the deliveries do not count.
    pub(super) fn release_uncounted(&mut self, member: &str) {
        for Run { record, .. } in &mut self.runs {
            if matches!(&record.holder, Some((holder, _)) if **holder == *member) {
                record.undo_acquisition();
                self.is_reported = false;
            }
        }
        self.advance();
    }

    /// Takes back what members have held for too long.
    pub(super) fn expire(&mut self, now: Instant, config: &ShareGroupConfig) {
        self.take_back(config, |_, until| until <= now);
    }

    /// The records that must become dead letters.
    pub(super) fn dead(&self) -> Vec<DeadRange> {
        let dead = self.runs.iter().filter(|run| run.record.state.is_dead());
        let described = dead.map(|run| DeadRange {
            first: run.first,
            last: run.last,
            deliveries: run.record.deliveries,
            rejected: run.record.state == State::Rejected,
        });
        described.collect()
    }

    /// Archives records that have been written as dead letters, or that can't be.
    pub(super) fn archive_dead(&mut self, dead: &[DeadRange]) {
        for DeadRange { first, last, .. } in dead {
            self.change(*first, *last, |record| {
                if record.state.is_dead() {
                    record.state = State::Archived;
                }
            });
        }
        self.has_changed = true;
        self.advance();
    }

    /// When `expire` must be called next.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        let held = self.runs.iter().filter(|run| run.record.is_held());
        held.map(|run| run.record.holder.as_ref().map(|(_, until)| *until))
            .fold(None, earliest)
    }

    /// Drops the records below the log's new start offset.
    pub(super) fn log_begins(&mut self, offset: i64) {
        if offset > self.start {
            let kept = self.split(offset);
            self.runs.drain(..kept);
            self.start = offset;
            self.has_changed = true;
            self.is_reported = false;
            self.advance();
        }
    }

    /// Begins a write, unless another one is under way or there is nothing to write. The state has
    /// the records as they will be when the write is done; acquired ones are as they were before
    /// this delivery.
    pub(super) fn begin_write(&mut self, epoch: i32, leader_epoch: i32) -> Option<ShareState> {
        if self.is_writing || !self.has_changed {
            return None;
        }
        self.writes += 1;
        self.is_writing = true;
        self.has_changed = false;

        let mut state = ShareState {
            epoch,
            leader_epoch,
            start: self.start,
            finished: 0,
            batches: Vec::new(),
        };
        for run in &self.runs {
            let (next, deliveries) =
                match run.record.next.map_or(run.record.state, |(next, _)| next) {
                    State::Acquired => (State::Available, run.record.deliveries - 1),
                    next => (next, run.record.deliveries),
                };
            if next.is_finished() && state.batches.is_empty() {
                state.start = run.last + 1;
                continue;
            }

            let state_code = next.code();
            let count = i32::try_from(run.last - run.first + 1).unwrap_or(i32::MAX);
            state.finished =
                state
                    .finished
                    .saturating_add(if next.is_finished() { count } else { 0 });
            match state.batches.last_mut() {
                Some(last) if (last.state, last.deliveries) == (state_code, deliveries) => {
                    last.last = run.last
                }
                _ => state.batches.push(StateBatch {
                    first: run.first,
                    last: run.last,
                    state: state_code,
                    deliveries,
                }),
            }
        }
        Some(state)
    }

    /// Ends the write in flight. If it failed, the members still have the records that they
    /// acknowledged. Returns the number of the write.
    pub(super) fn end_write(&mut self, done: bool) -> u64 {
        self.is_writing = false;
        self.is_reported = false;
        self.has_changed |= !done;
        self.has_stored_start |= done;
        for Run { record, .. } in &mut self.runs {
            if let Some((state, _)) = record.next.take_if(|(_, write)| *write <= self.writes)
                && done
            {
                record.state = state;
                record.holder = None;
            }
        }
        self.advance();
        self.writes
    }

    /// True if the records have changed since the last event.
    pub(super) fn has_unreported_changes(&self) -> bool {
        !self.is_reported
    }

    /// The event with the state of the records.
    pub(super) fn event(
        &mut self,
        group: &str,
        tp: TopicPartition,
        epoch: LeaderEpoch,
        skew: Skew,
    ) -> ClusterEvent {
        self.is_reported = true;

        let count = |run: &Run| (run.last - run.first + 1) as u64;
        let is_finished = |record: &Record| {
            record
                .next
                .map_or(record.state, |(next, _)| next)
                .is_finished()
        };
        let held = self.runs.iter().filter(|run| run.record.is_held());
        let returned = self
            .runs
            .iter()
            .filter(|run| run.record.is_free() && run.record.deliveries > 0);

        ClusterEvent::SharedRecords {
            group: group.to_owned(),
            topic: tp.topic,
            partition: tp.partition,
            leader_epoch: epoch,
            start: Offset(self.start),
            end: Offset(self.end()),
            finished: self
                .runs
                .iter()
                .filter(|run| is_finished(&run.record))
                .map(count)
                .sum(),
            acquired: held.clone().map(count).sum(),
            held: held
                .take(EVENT_ENTRIES_MAX)
                .filter_map(|run| {
                    let (member, until) = run.record.holder.as_ref()?;
                    Some(HeldRecords {
                        first: Offset(run.first),
                        last: Offset(run.last),
                        member: member.to_string(),
                        deliveries: run.record.deliveries.unsigned_abs().into(),
                        locked_until: skew.date(*until).as_timestamp(),
                    })
                })
                .collect(),
            returned: returned
                .take(EVENT_ENTRIES_MAX)
                .map(|run| {
                    (
                        Offset(run.first),
                        Offset(run.last),
                        run.record.deliveries.unsigned_abs().into(),
                    )
                })
                .collect(),
        }
    }

    /// True if all of its state is written, and nothing is left to do without members.
    pub(super) fn is_written(&self) -> bool {
        let is_pending = |run: &Run| run.record.is_held() || run.record.state.is_dead();
        !self.is_writing && !self.has_changed && !self.runs.iter().any(is_pending)
    }
}

#[cfg(test)]
mod tests;
