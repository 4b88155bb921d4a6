//! What every coordinator needs: loading the partitions of its internal topic, writing to them, and
//! giving them up.
//!
//! A coordinator keeps its state in an internal topic. The broker that leads a partition of that
//! topic holds the partition's state as a `Shard`. The runtime does everything else:
//!
//! | file | contents |
//! |---|---|
//! | `partition` | one shard and its writes in flight: each is replayed at once, and later committed or undone |
//! | `loading` | loading a partition from its log after an election; appending writes |
//!
//! A shard changes its hard state only in `replay`, both for records that it writes and for records
//! loaded from the log. `replay` returns a value that undoes it, so every failed write is undone in
//! the same way. The rest of a shard's state (waiting requests, timers) is lost with the
//! leadership.
//!
//! To add a coordinator, write a `Shard` in its own folder, and add a line to
//! `broker/coordinators.rs`.

mod loading;
mod partition;
#[cfg(test)]
mod tests;

use std::collections::VecDeque;

use bytes::Bytes;
use dyn_clone::{DynClone, clone_trait_object};

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, Timers};
use tabmq_base::types::{LeaderEpoch, Offset, PartitionIndex, ProducerEpoch, ProducerId};
use tabmq_effects::{Effects, ReplyToken, Turn};
use tabmq_protocol::records::{BatchBuilder, BatchOptions};
use tabmq_protocol::{ErrorCode, Response};

pub use loading::{Coordinator, Log};

use loading::Load;
use partition::Partition;

/// The partition of an internal topic that has the state of `key`, as in Kafka: Java's
/// `String.hashCode`, without its sign, modulo `partitions`.
pub fn partition_for(key: &str, partitions: usize) -> PartitionIndex {
    let hash = key.encode_utf16().fold(0i32, |hash, unit| {
        hash.wrapping_mul(31).wrapping_add(unit.into())
    });
    PartitionIndex((hash & i32::MAX) % (partitions.clamp(1, i32::MAX as usize) as i32))
}

/// The state of one partition of a coordinator's topic.
pub trait Shard: Default + 'static {
    /// State that all shards of the coordinator share: settings, random numbers, the cluster's
    /// topics.
    type Shared: Clone;
    /// A record of the topic.
    type Record: Clone;
    /// Undoes the replay of one record.
    type Undo: Clone;
    /// Identifies a timer. Setting a timer again replaces it.
    type Timer: Ord + Clone;

    /// If a write is not committed within this time, the answer is REQUEST_TIMED_OUT.
    fn write_timeout(shared: &Self::Shared) -> Duration;

    /// Decodes a record. `None` if it is of a kind that this coordinator does not know.
    fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<Self::Record>;

    /// Encodes the key and the value of a record.
    fn encode(record: &Self::Record) -> (Bytes, Option<Bytes>);

    /// Applies a record to the hard state, and returns the argument for `undo`. Nothing else
    /// changes the hard state.
    fn replay(&mut self, record: &Self::Record) -> Self::Undo;

    /// Restores the hard state from before a replay. All later replays have been undone before.
    fn undo(&mut self, undo: Self::Undo);

    /// Like `replay`, but the record belongs to the open transaction of `producer`: it takes effect
    /// in `end_transaction`. Only for shards that write in transactions.
    fn replay_in_transaction(&mut self, record: &Self::Record, producer: ProducerId) -> Self::Undo {
        let _ = producer;
        self.replay(record)
    }

    /// The transaction of `producer` is committed or aborted. Returns the argument for `undo`.
    fn end_transaction(&mut self, producer: ProducerId, commit: bool) -> Option<Self::Undo> {
        let _ = (producer, commit);
        None
    }

    /// The marker that ended a transaction is itself committed. `undo` is from `end_transaction`.
    fn transaction_ended(&mut self, turn: &mut ShardTurn<'_, Self>, undo: &Self::Undo) {
        let _ = (turn, undo);
    }

    /// The hard state is loaded and committed. From now on the shard gets requests.
    fn loaded(&mut self, turn: &mut ShardTurn<'_, Self>);

    /// A record that this shard wrote is committed.
    fn committed(&mut self, turn: &mut ShardTurn<'_, Self>, record: &Self::Record);

    /// The write of a record has failed, and the hard state no longer has it. Called before the
    /// callbacks that wait for the write.
    fn undone(&mut self, turn: &mut ShardTurn<'_, Self>, record: &Self::Record, error: ErrorCode);

    /// This broker is no longer leader of the partition. The shard must answer the requests that it
    /// holds; then it is dropped.
    fn resigned(&mut self, turn: &mut ShardTurn<'_, Self>);

    /// A timer is due.
    fn due(&mut self, turn: &mut ShardTurn<'_, Self>, timer: Self::Timer);
}

/// Runs when a write is committed or has failed. After REQUEST_TIMED_OUT the write may still be
/// committed.
type Then<S> = Box<dyn AfterWrite<S>>;
/// Reads the committed state when all earlier writes have ended. The error is that of the last
/// write, if it failed.
type StableRead<S> = Box<dyn WhenStable<S>>;

// The Lab copies whole brokers to go back in time, so the callbacks that wait can be copied, too.
trait AfterWrite<S: Shard>:
    FnOnce(&mut S, &mut ShardTurn<'_, S>, Result<(), ErrorCode>) + DynClone
{
}
impl<S: Shard, F: FnOnce(&mut S, &mut ShardTurn<'_, S>, Result<(), ErrorCode>) + Clone>
    AfterWrite<S> for F
{
}
clone_trait_object!(<S> AfterWrite<S> where S: Shard);

trait WhenStable<S: Shard>:
    FnOnce(&S, &mut ShardTurn<'_, S>, Result<(), ErrorCode>) + DynClone
{
}
impl<S: Shard, F: FnOnce(&S, &mut ShardTurn<'_, S>, Result<(), ErrorCode>) + Clone> WhenStable<S>
    for F
{
}
clone_trait_object!(<S> WhenStable<S> where S: Shard);

/// What a shard can do in a turn, apart from changing its own state.
pub struct ShardTurn<'a, S: Shard> {
    /// The time of the turn.
    pub now: Instant,
    /// The partition.
    pub partition: PartitionIndex,
    /// The epoch in which this broker leads the partition.
    pub epoch: LeaderEpoch,
    /// State that all shards of the coordinator share.
    pub shared: &'a mut S::Shared,
    /// For responses and events.
    pub fx: &'a mut Effects,
    timers: &'a mut Timers<Timer<S>>,
    /// The writes of this turn; each becomes a batch.
    writes: Vec<(Option<OpenTxn>, Vec<S::Record>)>,
    then: Vec<Then<S>>,
}

/// A producer's open transaction, to which a write belongs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct OpenTxn {
    /// The producer.
    pub producer: ProducerId,
    /// Its epoch.
    pub epoch: ProducerEpoch,
    /// The end of the partition's log when the transaction coordinator verified the partition;
    /// `None` if the producer's transaction was open there already. If a marker has ended the
    /// transaction since, the write fails.
    pub verified: Option<Offset>,
}

/// A timer and its partition.
type Timer<S> = (Due<<S as Shard>::Timer>, PartitionIndex);

/// What a timer is for.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Due<T> {
    /// A timer of the shard.
    Shard(T),
    /// The timeout of a write that is not committed yet.
    Write(u64),
}

impl<S: Shard> ShardTurn<'_, S> {
    /// The current time by the wall clock.
    pub(crate) fn date(&self) -> Instant {
        self.fx.skew().date(self.now)
    }
}

impl<'a, S: Shard> ShardTurn<'a, S> {
    fn new(
        turn: &'a mut Turn<'_>,
        (partition, epoch): (PartitionIndex, LeaderEpoch),
        shared: &'a mut S::Shared,
        timers: &'a mut Timers<Timer<S>>,
    ) -> Self {
        let Turn { now, fx } = turn;
        Self {
            now: *now,
            partition,
            epoch,
            shared,
            fx,
            timers,
            writes: Vec::new(),
            then: Vec::new(),
        }
    }

    /// Writes records, either all or none. They are replayed at the end of the turn.
    pub(crate) fn write(&mut self, records: Vec<S::Record>) {
        self.writes.push((None, records));
    }

    /// Writes records that take effect when the transaction is committed.
    pub(crate) fn write_in_transaction(&mut self, txn: OpenTxn, records: Vec<S::Record>) {
        self.writes.push((Some(txn), records));
    }

    /// True if this turn has written nothing so far.
    pub(crate) fn writes_nothing(&self) -> bool {
        self.writes.is_empty()
    }

    /// Runs `then` when the writes of this turn are committed or have failed. A turn without writes
    /// waits for the writes of earlier turns, as in Kafka: it has seen their effects, and they may
    /// still be lost.
    pub(crate) fn then(
        &mut self,
        then: impl FnOnce(&mut S, &mut ShardTurn<'_, S>, Result<(), ErrorCode>) + Clone + 'static,
    ) {
        self.then.push(Box::new(then));
    }

    /// Answers a request.
    pub(crate) fn reply(&mut self, token: ReplyToken, response: impl Into<Response>) {
        self.fx.reply(token, response);
    }

    /// Starts or restarts a timer.
    pub(crate) fn set_timer(&mut self, timer: S::Timer, after: Duration) {
        self.timers
            .set((Due::Shard(timer), self.partition), self.now + after);
    }

    /// Starts a timer unless it runs.
    pub(crate) fn start_timer(&mut self, timer: S::Timer, after: Duration) {
        if self
            .timers
            .deadline(&(Due::Shard(timer.clone()), self.partition))
            .is_none()
        {
            self.set_timer(timer, after);
        }
    }

    /// Stops a timer.
    pub(crate) fn cancel_timer(&mut self, timer: &S::Timer) {
        self.timers
            .cancel(&(Due::Shard(timer.clone()), self.partition));
    }
}

/// Identifies a write.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct WriteId {
    partition: PartitionIndex,
    number: u64,
}

/// Records to append as one batch with acks=all. Then call `appended`.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PendingWrite {
    /// Identifies the write in `appended`.
    pub id: WriteId,
    /// The partition of the coordinator's topic.
    pub partition: PartitionIndex,
    /// The leader epoch of the write. In any other epoch the append must fail with
    /// NOT_LEADER_OR_FOLLOWER.
    pub epoch: LeaderEpoch,
    /// Timestamp of the records, in ms since the Unix epoch.
    pub timestamp: i64,
    /// The transaction that the records belong to.
    pub txn: Option<OpenTxn>,
    /// Keys and values of at least one record.
    pub records: Vec<(Bytes, Option<Bytes>)>,
}

impl PendingWrite {
    /// The records as one batch with base offset 0.
    pub fn batch(&self) -> Bytes {
        // A coordinator's batches have no sequence numbers.
        let producer = self.txn.map(|txn| (txn.producer, txn.epoch, -1));
        let transactional = producer.is_some();
        let mut batch = BatchBuilder::new(BatchOptions {
            producer,
            transactional,
            ..BatchOptions::default()
        });
        for (key, value) in &self.records {
            batch.push(self.timestamp, Some(key), value.as_deref(), &[]);
        }
        batch.build()
    }
}

/// A coordinator: the shards of all partitions of its topic that this broker leads.
#[derive(Clone)]
pub struct Runtime<S: Shard> {
    /// State that all shards of the coordinator share.
    pub shared: S::Shared,
    partitions: SortedMap<PartitionIndex, Partition<S>>,
    loads: SortedMap<PartitionIndex, Load>,
    timers: Timers<Timer<S>>,
    /// Writes that are not appended yet.
    outbox: VecDeque<PendingWrite>,
    last_write: u64,
    /// Set while a write is held back: see `linger`.
    lingers: Option<Linger>,
    suspended: bool,
}

/// A write that is held back until the next write is made, or until a deadline.
#[derive(Debug, Clone, Copy)]
struct Linger {
    until: Instant,
    /// The number of the write.
    write: u64,
}

impl<S: Shard> Runtime<S> {
    /// A coordinator without partitions.
    pub(crate) fn leading_nothing(shared: S::Shared) -> Self {
        Self {
            shared,
            partitions: SortedMap::new(),
            loads: SortedMap::new(),
            timers: Timers::default(),
            outbox: VecDeque::new(),
            last_write: 0,
            lingers: None,
            suspended: false,
        }
    }

    /// This broker has become leader of a partition. `load` must get all its batches next. Ignored
    /// unless the epoch is newer.
    pub(crate) fn on_leader(
        &mut self,
        turn: &mut Turn<'_>,
        partition: PartitionIndex,
        epoch: LeaderEpoch,
    ) {
        if self
            .partitions
            .get(&partition)
            .is_some_and(|known| known.epoch() >= epoch)
        {
            return;
        }
        self.on_resigned(turn, partition);
        self.partitions.insert(partition, Partition::new(epoch));
    }

    /// Loads whole batches of a partition, in order. Ignored unless `epoch` is that of `on_leader`.
    pub(crate) fn load(&mut self, partition: PartitionIndex, epoch: LeaderEpoch, batches: &Bytes) {
        if let Some(known) = self
            .partitions
            .get_mut(&partition)
            .filter(|known| known.epoch() == epoch)
        {
            known.load(batches);
        }
    }

    /// `load` has got the whole log. Requests are served once the high watermark has reached its
    /// end, because a coordinator must not answer with state that could still be lost.
    pub(crate) fn loaded(
        &mut self,
        turn: &mut Turn<'_>,
        partition: PartitionIndex,
        epoch: LeaderEpoch,
        high_watermark: Offset,
    ) {
        if self
            .partitions
            .get(&partition)
            .is_some_and(|known| known.epoch() == epoch)
        {
            self.on_partition(turn, partition, |known, turn| {
                known.loaded();
                known.committed(turn, high_watermark);
            });
        }
    }

    /// This broker is no longer leader of a partition. Answers waiting requests, and runs callbacks
    /// with NOT_LEADER_OR_FOLLOWER.
    pub(crate) fn on_resigned(&mut self, turn: &mut Turn<'_>, partition: PartitionIndex) {
        self.loads.remove(&partition);
        if let Some(mut known) = self.partitions.remove(&partition) {
            let partition_and_epoch = (partition, known.epoch());
            known.resign(&mut ShardTurn::new(
                turn,
                partition_and_epoch,
                &mut self.shared,
                &mut self.timers,
            ));
            self.timers.cancel_all(|(_, of)| *of == partition);
            self.outbox.retain(|write| write.partition != partition);
        }
    }

    /// True if `partition` is loaded and committed.
    pub(crate) fn is_active(&self, partition: PartitionIndex) -> bool {
        self.partitions
            .get(&partition)
            .is_some_and(Partition::is_active)
    }

    /// The error if `partition` can't serve requests: another broker leads it, or it is not loaded
    /// yet.
    pub(crate) fn check_serves(&self, partition: PartitionIndex) -> Result<(), ErrorCode> {
        match self.partitions.get(&partition) {
            None => Err(ErrorCode::NotCoordinator),
            Some(known) if !known.is_active() || self.suspended => {
                Err(ErrorCode::CoordinatorLoadInProgress)
            }
            Some(_) => Ok(()),
        }
    }

    /// The partitions that this broker leads.
    pub fn led(&self) -> Vec<PartitionIndex> {
        self.partitions.keys().copied().collect()
    }

    /// Runs a turn on a partition's shard, if it is loaded.
    pub(crate) fn on_shard(
        &mut self,
        turn: &mut Turn<'_>,
        partition: PartitionIndex,
        act: impl FnOnce(&mut S, &mut ShardTurn<'_, S>),
    ) {
        self.on_partition(turn, partition, |known, turn| {
            if known.is_active() {
                act(known.shard_mut(), turn);
            }
        });
    }

    /// If the last write is the only one that is not appended yet, it waits for the next one, until
    /// `until` at the latest. Followers then replicate both at once, and the next one need not wait
    /// for its turn.
    pub(crate) fn linger(&mut self, until: Instant) {
        self.lingers = (self.outbox.len() == 1).then_some(Linger {
            until,
            write: self.last_write,
        });
    }

    /// The shard of a partition. Its state includes the writes in flight.
    pub(crate) fn shard(&self, partition: PartitionIndex) -> Option<&S> {
        self.partitions.get(&partition).map(Partition::shard)
    }

    /// Reads the committed state of a partition, without the writes in flight.
    pub(crate) fn read<R>(
        &mut self,
        partition: PartitionIndex,
        read: impl FnOnce(&S, &S::Shared) -> R,
    ) -> Option<R> {
        self.partitions
            .get_mut(&partition)
            .map(|known| known.read(|shard| read(shard, &self.shared)))
    }

    /// Reads the committed state of a partition, once all writes that are in flight now have ended.
    pub(crate) fn read_stable(
        &mut self,
        turn: &mut Turn<'_>,
        partition: PartitionIndex,
        read: impl FnOnce(&S, &mut ShardTurn<'_, S>, Result<(), ErrorCode>) + Clone + 'static,
    ) {
        self.on_partition(turn, partition, |known, turn| {
            known.read_stable(turn, Box::new(read))
        });
    }

    /// The writes since the last call. Append them in this order.
    pub(crate) fn take_writes(&mut self) -> Vec<PendingWrite> {
        self.outbox.drain(..).collect()
    }

    /// The result of appending a write: its end offset (exclusive), or an error, which undoes the
    /// write.
    pub(crate) fn appended(
        &mut self,
        turn: &mut Turn<'_>,
        write: WriteId,
        result: Result<Offset, ErrorCode>,
    ) {
        self.on_partition(turn, write.partition, |known, turn| {
            known.appended(turn, write.number, result)
        });
    }

    /// A storage failure has removed the records from `from` on, in the same epoch. Their writes
    /// have failed.
    pub(crate) fn lost(
        &mut self,
        turn: &mut Turn<'_>,
        partition: PartitionIndex,
        from: Offset,
        error: ErrorCode,
    ) {
        self.on_partition(turn, partition, |known, turn| known.lost(turn, from, error));
    }

    /// Runs a turn on a partition, if this broker leads it. The turn's writes go to the outbox.
    fn on_partition(
        &mut self,
        turn: &mut Turn<'_>,
        partition: PartitionIndex,
        act: impl FnOnce(&mut Partition<S>, &mut ShardTurn<'_, S>),
    ) {
        if let Some(known) = self.partitions.get_mut(&partition) {
            let partition_and_epoch = (partition, known.epoch());
            let mut turn = ShardTurn::new(
                turn,
                partition_and_epoch,
                &mut self.shared,
                &mut self.timers,
            );
            act(known, &mut turn);
            known.end_turn(&mut turn, &mut self.last_write, &mut self.outbox);
        }
    }
}
