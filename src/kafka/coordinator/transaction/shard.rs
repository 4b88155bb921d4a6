//! One partition of `__transaction_state`: the state of its transactional ids. The shard asks the
//! broker to write a decided transaction's markers (`MarkerOrder`) when the decision is committed,
//! and again after each election, until `markers_written` reports them.

use bytes::Bytes;

use tabmq_base::event::ClusterEvent;
use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, Skew};
use tabmq_base::types::{ProducerEpoch, ProducerId};
use tabmq_protocol::ErrorCode;

use super::schema::TxnRecord;
use super::state::{Producer, Status, Transaction};
use super::{MarkerOrder, ShardTurn, Shared, Timer, runtime};

/// One partition of `__transaction_state` that this broker leads.
#[derive(Debug, Clone, Default)]
pub struct Shard {
    pub(super) transactions: SortedMap<String, Transaction>,
    /// The host of each transactional id's producer: a tab or worker that the producer can't
    /// outlive.
    pub(super) hosts: SortedMap<String, String>,
    /// For each open transaction, its start by the wall clock and its deadline by the monotonic
    /// clock, so that a jump of the wall clock does not move the deadline.
    timeouts: SortedMap<String, (i64, Instant)>,
    /// The wall clock's skew when the partition was loaded. Expiry uses it so that an id does not
    /// age while the computer sleeps, because its expiry would fence a producer that has slept too.
    skew_at_load: Skew,
}

impl runtime::Shard for Shard {
    type Shared = Shared;
    type Record = TxnRecord;
    type Undo = TxnRecord;
    type Timer = Timer;

    fn write_timeout(shared: &Shared) -> Duration {
        shared.settings.write_timeout
    }

    fn decode(key: &Bytes, value: Option<&Bytes>) -> Option<TxnRecord> {
        TxnRecord::decode(key, value)
    }

    fn encode(record: &TxnRecord) -> (Bytes, Option<Bytes>) {
        record.encode()
    }

    fn replay(&mut self, record: &TxnRecord) -> TxnRecord {
        let id = &record.id;
        let value = match &record.value {
            Some(value) => self.transactions.insert(id.clone(), value.clone()),
            None => self.transactions.remove(id),
        };
        let host = match &record.host {
            Some(host) => self.hosts.insert(id.clone(), host.clone()),
            None => self.hosts.remove(id),
        };
        TxnRecord {
            id: id.clone(),
            value,
            host,
        }
    }

    fn undo(&mut self, undo: TxnRecord) {
        self.replay(&undo);
    }

    fn loaded(&mut self, turn: &mut ShardTurn<'_>) {
        self.skew_at_load = turn.fx.skew();
        turn.set_timer(Timer::Expiry, turn.shared.settings.expiry_interval);
        let known: Vec<(String, Transaction)> = self
            .transactions
            .iter()
            .map(|(id, txn)| (id.clone(), txn.clone()))
            .collect();
        for (id, txn) in known {
            if !(mutated(Mutation::MarkersNotResumed) && txn.status.is_prepared()) {
                self.act_on_state(turn, &id, &txn);
            }
        }
    }

    fn committed(&mut self, turn: &mut ShardTurn<'_>, record: &TxnRecord) {
        match &record.value {
            Some(txn) => self.act_on_state(turn, &record.id, txn),
            None => {
                turn.cancel_timer(&Timer::Timeout {
                    id: record.id.clone(),
                });
                turn.fx.event(ClusterEvent::TransactionState {
                    id: record.id.clone(),
                    state: "Dead",
                    producer_id: ProducerId::default(),
                    epoch: ProducerEpoch::default(),
                    partitions: Vec::new(),
                    started_at: None,
                    timeout_ms: 0,
                });
            }
        }
    }

    /// Schedules a retry of a failed write that a timeout or the last marker has caused, because no
    /// client will repeat it.
    fn undone(&mut self, turn: &mut ShardTurn<'_>, record: &TxnRecord, _: ErrorCode) {
        let TxnRecord { id, value, .. } = record;
        let Some(failed) = value else { return };
        let timer = match failed.status {
            Status::PrepareCommit | Status::PrepareAbort => Timer::Timeout { id: id.clone() },
            Status::CompleteCommit | Status::CompleteAbort => {
                // The producer comes from the failed write, not from the current state: a later
                // write may have changed that state, and is undone next.
                Timer::Complete {
                    id: id.clone(),
                    producer: (failed.producer_id, failed.epoch),
                }
            }
            Status::Empty | Status::Ongoing => return,
        };
        turn.set_timer(timer, super::RETRY);
    }

    fn resigned(&mut self, turn: &mut ShardTurn<'_>) {
        turn.shared
            .orders
            .push_back(MarkerOrder::Stop(turn.partition));
    }

    fn due(&mut self, turn: &mut ShardTurn<'_>, timer: Timer) {
        match timer {
            Timer::Timeout { .. } if mutated(Mutation::TimeoutAbortsNothing) => {}
            Timer::Timeout { id } => self.abort_timed_out(turn, id),
            Timer::Complete { id, producer } => {
                if let Some(txn) = self
                    .transactions
                    .get(&id)
                    .filter(|txn| txn.next_producer() == producer)
                {
                    self.markers_written(turn, &id, (txn.producer_id, txn.epoch));
                }
            }
            Timer::Expiry => self.expire(turn),
        }
    }
}

impl Shard {
    /// Acts on a committed state: reports it, sets or cancels the timeout, and asks for the markers
    /// of a decided transaction.
    fn act_on_state(&mut self, turn: &mut ShardTurn<'_>, id: &str, txn: &Transaction) {
        turn.fx.event(ClusterEvent::TransactionState {
            id: id.to_owned(),
            state: txn.status.name(),
            producer_id: txn.producer_id,
            epoch: txn.epoch,
            partitions: txn.partitions.iter().cloned().collect(),
            started_at: txn.started_at,
            timeout_ms: txn.timeout_ms.unsigned_abs(),
        });
        // A pending retry of an earlier write is cancelled, because it would complete an older
        // client's next transaction, which has the same epoch.
        turn.cancel_timer(&Timer::Complete {
            id: id.to_owned(),
            producer: txn.next_producer(),
        });

        let timer = Timer::Timeout { id: id.to_owned() };
        if txn.status != Status::Ongoing {
            self.timeouts.remove(id);
        }
        match txn.status {
            Status::Ongoing => {
                let left = self.time_left(turn, id, txn);
                turn.set_timer(timer, left);
            }
            Status::PrepareCommit | Status::PrepareAbort => {
                turn.cancel_timer(&timer);
                turn.shared.orders.push_back(MarkerOrder::Write {
                    coordinator: turn.partition,
                    coordinator_epoch: turn.epoch,
                    id: id.to_owned(),
                    producer: (txn.producer_id, txn.epoch),
                    commit: txn.status == Status::PrepareCommit,
                    partitions: txn.partitions.clone(),
                    version: txn.version,
                });
            }
            Status::Empty | Status::CompleteCommit | Status::CompleteAbort => {
                turn.cancel_timer(&timer)
            }
        }
    }

    fn time_left(&mut self, turn: &ShardTurn<'_>, id: &str, txn: &Transaction) -> Duration {
        if self.is_abandoned(turn, id) {
            return Duration::ZERO;
        }

        let started_at = txn.started_at.unwrap_or(txn.updated_at);
        if let Some((_, at)) = self
            .timeouts
            .get(id)
            .filter(|(known, _)| *known == started_at)
        {
            return at.since(turn.now);
        }

        let age = turn.date().since(Instant(started_at.max(0) as u64));
        let left = Duration::from_millis(txn.timeout_ms.max(0) as u64).saturating_sub(age);
        self.timeouts
            .insert(id.to_owned(), (started_at, turn.now + left));
        left
    }

    fn is_abandoned(&self, turn: &ShardTurn<'_>, id: &str) -> bool {
        self.hosts
            .get(id)
            .is_some_and(|host| turn.shared.ended_hosts.contains(host))
    }

    /// Lets the open transactions of hosts that have ended time out now.
    pub(super) fn time_out_abandoned(&self, turn: &mut ShardTurn<'_>) {
        for id in self.timeouts.keys() {
            if self.is_abandoned(turn, id) {
                turn.set_timer(Timer::Timeout { id: id.clone() }, Duration::ZERO);
            }
        }
    }

    /// Writes the next state of a transactional id whose producer stays the same.
    pub(super) fn write_next(&self, turn: &mut ShardTurn<'_>, id: &str, txn: Transaction) {
        turn.write_state(id, txn, self.hosts.get(id).cloned());
    }

    /// All markers of a decided transaction are written.
    pub(super) fn markers_written(
        &mut self,
        turn: &mut ShardTurn<'_>,
        id: &str,
        producer: Producer,
    ) {
        let txn = self
            .transactions
            .get(id)
            .filter(|txn| txn.status.is_prepared());
        let Some(txn) = txn.filter(|txn| (txn.producer_id, txn.epoch) == producer) else {
            return;
        };
        self.write_next(turn, id, txn.completed(turn.date().as_timestamp()));
    }

    /// Aborts a transaction that has taken longer than its timeout.
    fn abort_timed_out(&mut self, turn: &mut ShardTurn<'_>, id: String) {
        let Some(txn) = self
            .transactions
            .get(&id)
            .filter(|txn| txn.status == Status::Ongoing)
            .cloned()
        else {
            return;
        };
        if !self.time_left(turn, &id, &txn).is_zero() {
            // The timer was set for an earlier transaction.
            return self.act_on_state(turn, &id, &txn);
        }
        self.fence(turn, id);
    }

    /// Aborts the open transaction, if there is one, and gives the transactional id a new epoch.
    pub(super) fn fence(&self, turn: &mut ShardTurn<'_>, id: String) {
        let Some(txn) = self
            .transactions
            .get(&id)
            .filter(|txn| txn.status == Status::Ongoing)
        else {
            return;
        };

        let date = turn.date().as_timestamp();
        let Some(fenced) = turn.shared.with_new_id(|new_id| txn.fenced(date, new_id)) else {
            // Fencing needs a new producer id, and there is none. The broker gets more soon.
            return turn.set_timer(Timer::Timeout { id }, super::RETRY);
        };
        self.write_next(turn, &id, fenced);
    }

    /// Deletes transactional ids that were not used for `transactional.id.expiration.ms`.
    fn expire(&mut self, turn: &mut ShardTurn<'_>) {
        turn.set_timer(Timer::Expiry, turn.shared.settings.expiry_interval);

        let date = turn.date().min(self.skew_at_load.date(turn.now));
        let is_expired =
            |at: i64| date.since(Instant(at.max(0) as u64)) >= turn.shared.settings.expiry;
        let is_idle =
            |txn: &Transaction| !txn.status.is_prepared() && txn.status != Status::Ongoing;
        let expired = self
            .transactions
            .iter()
            .filter(|(_, txn)| is_idle(txn) && is_expired(txn.updated_at));
        let records: Vec<TxnRecord> = expired
            .map(|(id, _)| TxnRecord::tombstone(id.clone()))
            .collect();

        for record in records {
            // Each tombstone is a batch of its own, because all together could exceed
            // `max.message.bytes`.
            turn.write(vec![record]);
        }
    }
}

impl ShardTurn<'_> {
    /// Writes the next state of a transactional id.
    pub(super) fn write_state(&mut self, id: &str, txn: Transaction, host: Option<String>) {
        let record = TxnRecord {
            id: id.to_owned(),
            value: Some(txn),
            host,
        };
        self.write(vec![record]);
    }
}
