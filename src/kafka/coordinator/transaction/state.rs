//! The state of a transactional id, and how requests change it (KIP-98, KIP-360, KIP-890; Kafka's
//! `TransactionMetadata` and `TransactionCoordinator`). These functions compute the next state; the
//! shard writes it.
//!
//! ```text
//! Empty ──► Ongoing ──► PrepareCommit ──► CompleteCommit ──► Ongoing ...
//!              └──────► PrepareAbort ───► CompleteAbort ───► Ongoing ...
//! ```
//!
//! A *prepared* transaction is decided: its markers are being written, and cannot be undone.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::SortedSet;
use tabmq_base::types::{ProducerEpoch, ProducerId, TopicPartition};
use tabmq_protocol::ErrorCode;

/// The transaction version in which each transaction has an epoch of its own (KIP-890).
pub(super) const EPOCH_PER_TRANSACTION: i16 = 2;
/// The largest epoch that a producer gets. One more is left, to fence the producer.
const EPOCH_MAX: ProducerEpoch = ProducerEpoch(i16::MAX - 1);

/// The status of a transactional id's last transaction. The numbers are stored in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Status {
    /// There has been no transaction since the producer started.
    Empty = 0,
    /// It is open.
    Ongoing = 1,
    /// It will be committed.
    PrepareCommit = 2,
    /// It will be aborted.
    PrepareAbort = 3,
    /// It is committed.
    CompleteCommit = 4,
    /// It is aborted.
    CompleteAbort = 5,
}

impl Status {
    const ALL: [Status; 6] = [
        Status::Empty,
        Status::Ongoing,
        Status::PrepareCommit,
        Status::PrepareAbort,
        Status::CompleteCommit,
        Status::CompleteAbort,
    ];

    /// The status with this number.
    pub(crate) fn of(number: i8) -> Option<Status> {
        Status::ALL
            .into_iter()
            .find(|status| *status as i8 == number)
    }

    /// Its name in Kafka's responses.
    pub(crate) fn name(self) -> &'static str {
        match self {
            Status::Empty => "Empty",
            Status::Ongoing => "Ongoing",
            Status::PrepareCommit => "PrepareCommit",
            Status::PrepareAbort => "PrepareAbort",
            Status::CompleteCommit => "CompleteCommit",
            Status::CompleteAbort => "CompleteAbort",
        }
    }

    /// The status with this name.
    pub(crate) fn named(name: &str) -> Option<Status> {
        Status::ALL.into_iter().find(|status| status.name() == name)
    }

    /// True while the outcome is decided and its markers are being written.
    pub(crate) fn is_prepared(self) -> bool {
        matches!(self, Status::PrepareCommit | Status::PrepareAbort)
    }
}

/// The state of a transactional id.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Transaction {
    /// The producer id.
    pub producer_id: ProducerId,
    /// Its epoch. A producer with a lower one is fenced.
    pub epoch: ProducerEpoch,
    /// The previous epoch, if a producer may repeat the request that changed it (KIP-360). It is
    /// not in the log.
    pub last_epoch: Option<ProducerEpoch>,
    /// The producer id that was last in use. It differs from `producer_id` after the epochs were
    /// used up.
    pub previous_id: Option<ProducerId>,
    /// The producer id from the next transaction on, because the epochs of this one are used up.
    pub next_id: Option<ProducerId>,
    /// The transaction timeout, in ms. The coordinator aborts a transaction that takes longer.
    pub timeout_ms: i32,
    /// The status of the last transaction.
    pub status: Status,
    /// The partitions in which the transaction has records, or may have.
    pub partitions: SortedSet<TopicPartition>,
    /// The time of the last change, ms since the Unix epoch.
    pub updated_at: i64,
    /// The time when the transaction began, ms since the Unix epoch.
    pub started_at: Option<i64>,
    /// The transaction version of the client.
    pub version: i16,
}

/// The producer in a request.
pub(super) type Producer = (ProducerId, ProducerEpoch);

/// The result of InitProducerId.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Init {
    /// The producer may begin.
    Ready(Transaction),
    /// The last producer has left a transaction open. It is aborted first, and the request must be
    /// repeated.
    Aborts(Transaction),
}

/// The result of EndTxn.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum End {
    /// This state has to be written.
    Write(Transaction),
    /// The request was repeated: the transaction has ended already.
    Done,
}

impl Transaction {
    fn new(producer_id: ProducerId, timeout_ms: i32, now: i64) -> Self {
        Self {
            producer_id,
            epoch: ProducerEpoch(0),
            last_epoch: None,
            previous_id: None,
            next_id: None,
            timeout_ms,
            status: Status::Empty,
            partitions: SortedSet::new(),
            updated_at: now,
            started_at: None,
            version: 0,
        }
    }

    /// Handles InitProducerId. `expected`: the producer's current id and epoch, if it has any
    /// (KIP-360). `new_id` is called when another producer id is needed.
    pub(super) fn init(
        known: Option<&Transaction>,
        expected: Option<Producer>,
        timeout_ms: i32,
        now: i64,
        new_id: impl FnOnce() -> ProducerId,
    ) -> Result<Init, ErrorCode> {
        let Some(known) = known else {
            return Ok(Init::Ready(Self::new(new_id(), timeout_ms, now)));
        };

        let retries_with_previous_id =
            |(id, epoch)| known.previous_id == Some(id) && epoch >= EPOCH_MAX;
        let is_current_or_next_id = |id| id == known.producer_id || Some(id) == known.next_id;
        if expected.is_some_and(|expected| {
            !is_current_or_next_id(expected.0) && !retries_with_previous_id(expected)
        }) {
            return Err(ErrorCode::ProducerFenced);
        }

        match known.status {
            Status::PrepareCommit | Status::PrepareAbort => Err(ErrorCode::ConcurrentTransactions),
            Status::Ongoing => Ok(Init::Aborts(known.fenced(now, new_id))),
            Status::Empty | Status::CompleteCommit | Status::CompleteAbort => {
                let idle = Transaction {
                    version: known.version,
                    ..Self::new(known.producer_id, timeout_ms, now)
                };
                let expected = expected.map(|(_, epoch)| epoch);
                let is_current = expected.is_none_or(|epoch| epoch == known.epoch);
                if known.epoch >= EPOCH_MAX && is_current {
                    let last_epoch = expected.map(|_| known.epoch);
                    let previous_id = Some(known.producer_id);
                    return Ok(Init::Ready(Transaction {
                        producer_id: new_id(),
                        last_epoch,
                        previous_id,
                        ..idle
                    }));
                }

                let (epoch, last_epoch) = match expected {
                    None if mutated(Mutation::InitKeepsEpoch) => (known.epoch, None),
                    None => (known.epoch.next(), None),
                    Some(epoch) if epoch == known.epoch => (known.epoch.next(), Some(known.epoch)),
                    // The response to an earlier request was lost.
                    Some(epoch) if Some(epoch) == known.last_epoch => {
                        (known.epoch, known.last_epoch)
                    }
                    Some(_) => return Err(ErrorCode::ProducerFenced),
                };
                Ok(Init::Ready(Transaction {
                    epoch,
                    last_epoch,
                    previous_id: known.previous_id,
                    ..idle
                }))
            }
        }
    }

    /// The state that aborts an open transaction whose producer is gone or too slow. Its producer
    /// is fenced.
    pub(super) fn fenced(&self, now: i64, new_id: impl FnOnce() -> ProducerId) -> Transaction {
        debug_assert_eq!(
            self.status,
            Status::Ongoing,
            "only an open transaction is fenced"
        );
        let status = if mutated(Mutation::FencingCommits) {
            Status::PrepareCommit
        } else {
            Status::PrepareAbort
        };
        self.prepared(status, EPOCH_PER_TRANSACTION, now, new_id)
    }

    fn check_producer(&self, (id, epoch): Producer) -> Result<(), ErrorCode> {
        match () {
            // The producer has its next id before the markers of the last one are written.
            () if self.next_id == Some(id) => Err(ErrorCode::ConcurrentTransactions),
            () if self.producer_id != id => Err(ErrorCode::InvalidProducerIdMapping),
            () if self.epoch != epoch => Err(ErrorCode::ProducerFenced),
            () => Ok(()),
        }
    }

    /// Handles AddPartitionsToTxn. `None` if the transaction has all the partitions already.
    pub(super) fn add(
        &self,
        producer: Producer,
        partitions: &[TopicPartition],
        version: i16,
        now: i64,
    ) -> Result<Option<Transaction>, ErrorCode> {
        self.check_producer(producer)?;
        let mut next = match self.status {
            Status::PrepareCommit | Status::PrepareAbort => {
                return Err(ErrorCode::ConcurrentTransactions);
            }
            Status::Ongoing if partitions.iter().all(|tp| self.partitions.contains(tp)) => {
                return Ok(None);
            }
            Status::Ongoing => self.clone(),
            Status::Empty | Status::CompleteCommit | Status::CompleteAbort => Transaction {
                started_at: Some(now),
                partitions: SortedSet::new(),
                ..self.clone()
            },
        };

        if mutated(Mutation::AddForgetsPartitions) {
            next.partitions.clear();
        }
        next.partitions.extend(partitions.iter().cloned());
        Ok(Some(Transaction {
            status: Status::Ongoing,
            version,
            updated_at: now,
            ..next
        }))
    }

    /// Handles a broker's question whether a partition belongs to the open transaction.
    pub(super) fn verify(&self, producer: Producer) -> Result<(), ErrorCode> {
        self.check_producer(producer)?;
        if self.status.is_prepared() {
            Err(ErrorCode::ConcurrentTransactions)
        } else {
            Ok(())
        }
    }

    /// Handles EndTxn.
    pub(super) fn end(
        &self,
        producer: Producer,
        commit: bool,
        version: i16,
        now: i64,
        new_id: impl FnOnce() -> ProducerId,
    ) -> Result<End, ErrorCode> {
        let (prepare, complete) = match commit {
            true => (Status::PrepareCommit, Status::CompleteCommit),
            false => (Status::PrepareAbort, Status::CompleteAbort),
        };

        let epoch_per_transaction = version >= EPOCH_PER_TRANSACTION;
        let is_retry = epoch_per_transaction && self.is_repeated(producer);
        if !is_retry {
            self.check_producer(producer)?;
        }
        match self.status {
            Status::Ongoing if is_retry => Err(ErrorCode::ProducerFenced),
            Status::Ongoing => Ok(End::Write(self.prepared(prepare, version, now, new_id))),
            // A producer that has not sent the first records yet may abort: the new epoch fences
            // what is still under way.
            Status::Empty | Status::CompleteCommit | Status::CompleteAbort
                if epoch_per_transaction && !is_retry && !commit =>
            {
                let begun = Transaction {
                    started_at: Some(now),
                    partitions: SortedSet::new(),
                    ..self.clone()
                };
                Ok(End::Write(begun.prepared(prepare, version, now, new_id)))
            }
            status if status == complete && (is_retry || !epoch_per_transaction) => Ok(End::Done),
            // With an epoch per transaction, a request with the current epoch is about the next
            // transaction, which can end only after this one's markers are written.
            Status::PrepareCommit | Status::PrepareAbort if epoch_per_transaction && !is_retry => {
                Err(ErrorCode::ConcurrentTransactions)
            }
            status if status == prepare => Err(ErrorCode::ConcurrentTransactions),
            Status::Empty if is_retry => Err(ErrorCode::ProducerFenced),
            _ => Err(ErrorCode::InvalidTxnState),
        }
    }

    /// True if the request comes from the producer of the last transaction, which did not get the
    /// response.
    fn is_repeated(&self, (id, epoch): Producer) -> bool {
        let same = self.producer_id == id && self.epoch == epoch.next() && self.epoch > epoch;
        same || (self.previous_id == Some(id)
            && epoch == EPOCH_MAX
            && self.epoch == ProducerEpoch(0))
    }

    fn prepared(
        &self,
        status: Status,
        version: i16,
        now: i64,
        new_id: impl FnOnce() -> ProducerId,
    ) -> Transaction {
        debug_assert!(!self.status.is_prepared(), "a decision is final");
        let mut next = Transaction {
            status,
            version,
            updated_at: now,
            ..self.clone()
        };
        if version >= EPOCH_PER_TRANSACTION {
            next.last_epoch = Some(self.epoch);
            next.next_id = (self.epoch >= EPOCH_MAX).then(new_id);
            next.epoch = self.epoch.next();
        }
        next
    }

    /// The state after all markers are written.
    pub(super) fn completed(&self, now: i64) -> Transaction {
        debug_assert!(
            self.status.is_prepared(),
            "only a decided transaction completes"
        );
        let status = match self.status {
            Status::PrepareCommit => Status::CompleteCommit,
            _ => Status::CompleteAbort,
        };
        let mut next = Transaction {
            status,
            updated_at: now,
            partitions: SortedSet::new(),
            next_id: None,
            ..self.clone()
        };
        next.previous_id = Some(self.producer_id);
        if let Some(id) = self.next_id {
            (next.producer_id, next.epoch) = (id, ProducerEpoch(0));
        }
        next
    }

    /// The producer id and epoch of the next transaction.
    pub(super) fn next_producer(&self) -> Producer {
        self.next_id
            .map_or((self.producer_id, self.epoch), |id| (id, ProducerEpoch(0)))
    }
}
