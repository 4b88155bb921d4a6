//! The transaction coordinator (KIP-98, KIP-890): which transactions are open, which partitions
//! each has, and how each ends. It keeps this on `__transaction_state`.
//!
//! A broker coordinates the transactional ids of each partition of `__transaction_state` that it
//! leads. When a transaction ends, the coordinator first writes the decision. Then the broker
//! writes a marker to each partition of the transaction (`MarkerOrder`), and reports it with
//! `markers_written`.
//!
//! | file | contents |
//! |---|---|
//! | `state` | the state of a transactional id, and how requests change it |
//! | `shard` | one partition of the topic: timeouts, markers, expiry |
//! | `requests` | InitProducerId, AddPartitionsToTxn, AddOffsetsToTxn, EndTxn |
//! | `describe` | DescribeTransactions, ListTransactions |
//! | `hosts` | transactions whose producer has ended with its tab or worker |
//! | `schema` | the records, in Kafka's own format |

mod describe;
mod hosts;
mod requests;
pub mod schema;
mod shard;
mod state;
#[cfg(test)]
mod tests;

use std::cell::Cell;
use std::collections::VecDeque;

use tabmq_base::config::BrokerConfig;
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::Duration;
use tabmq_base::types::{LeaderEpoch, PartitionIndex, ProducerEpoch, ProducerId, TopicPartition};
use tabmq_effects::{ReplyToken, Turn};
use tabmq_protocol::ErrorCode;

use super::runtime::{self, partition_for};
use requests::PartialResponse;
use shard::Shard;

pub use state::{Status, Transaction};

/// The time before a failed attempt is repeated.
const RETRY: Duration = Duration::from_millis(100);
/// How long the record that completes a transaction is held back, so that it can be appended
/// together with the next transaction's record. No client waits for it.
const COMPLETE_LINGER: Duration = Duration::from_millis(10);

/// The coordinator of the transactional ids whose partition this broker leads.
pub type TransactionCoordinator = runtime::Runtime<Shard>;
/// One turn on one partition.
type ShardTurn<'a> = runtime::ShardTurn<'a, Shard>;

/// State that the shards of all partitions share.
#[derive(Debug, Clone)]
pub struct Shared {
    settings: Settings,
    /// The number of partitions of `__transaction_state`.
    partitions: usize,
    /// The number of partitions of `__consumer_offsets`.
    offsets_partitions: usize,
    partial_responses: SortedMap<ReplyToken, PartialResponse>,
    /// An unused producer id, for the next request that needs one.
    spare: Option<ProducerId>,
    orders: VecDeque<MarkerOrder>,
    ended_hosts: SortedSet<String>,
}

/// Values of broker configs.
#[derive(Debug, Clone)]
struct Settings {
    timeout_max_ms: i32,
    /// How long an unused transactional id is kept.
    expiry: Duration,
    expiry_interval: Duration,
    write_timeout: Duration,
}

/// The timers of a partition.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub enum Timer {
    /// A transaction takes too long.
    Timeout {
        /// The transactional id.
        id: String,
    },
    /// All markers of a transaction are written, but the coordinator could not write that it is
    /// complete.
    Complete {
        /// The transactional id.
        id: String,
        /// The producer id and epoch of the markers.
        producer: (ProducerId, ProducerEpoch),
    },
    /// The next check for unused transactional ids.
    Expiry,
}

/// What the broker has to do about the markers of transactions.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum MarkerOrder {
    /// Write a marker to each partition, then call `markers_written`.
    Write {
        /// The partition of `__transaction_state`.
        coordinator: PartitionIndex,
        /// Its leader epoch.
        coordinator_epoch: LeaderEpoch,
        /// The transactional id.
        id: String,
        /// The producer id and epoch of the markers.
        producer: (ProducerId, ProducerEpoch),
        /// True for a commit, false for an abort.
        commit: bool,
        /// The partitions of the transaction.
        partitions: SortedSet<TopicPartition>,
        /// The transaction version of the client.
        version: i16,
    },
    /// This broker no longer leads the partition: forget its orders.
    Stop(PartitionIndex),
}

impl TransactionCoordinator {
    /// A coordinator without partitions.
    pub fn new(config: &BrokerConfig) -> Self {
        let settings = Settings {
            timeout_max_ms: i32::try_from(config.transaction_max_timeout().as_millis())
                .unwrap_or(i32::MAX),
            expiry: config.transactional_id_expiration(),
            expiry_interval: config.transaction_remove_expired_interval(),
            write_timeout: config.request_timeout(),
        };
        let partitions = config.transaction_state_log_num_partitions().max(1) as usize;
        Self::leading_nothing(Shared {
            settings,
            partitions,
            offsets_partitions: config.offsets_topic_num_partitions().max(1) as usize,
            partial_responses: SortedMap::new(),
            spare: None,
            orders: VecDeque::new(),
            ended_hosts: SortedSet::new(),
        })
    }

    /// Sets the numbers of partitions of `__transaction_state` and `__consumer_offsets`, once they
    /// exist.
    pub fn set_partitions(&mut self, own: Option<usize>, offsets: Option<usize>) {
        let Shared {
            partitions,
            offsets_partitions,
            ..
        } = &mut self.shared;
        *partitions = own.unwrap_or(*partitions).max(1);
        *offsets_partitions = offsets.unwrap_or(*offsets_partitions).max(1);
    }

    /// True if the coordinator needs another producer id. Without one it refuses some requests with
    /// COORDINATOR_LOAD_IN_PROGRESS.
    pub fn wants_producer_id(&self) -> bool {
        self.shared.spare.is_none() && !self.led().is_empty()
    }

    /// Gives the coordinator a producer id that no producer has.
    pub fn set_spare_id(&mut self, id: ProducerId) {
        self.shared.spare = Some(id);
    }

    /// The orders since the last call.
    pub fn take_orders(&mut self) -> Vec<MarkerOrder> {
        self.shared.orders.drain(..).collect()
    }

    /// All markers of an order are written.
    pub fn markers_written(
        &mut self,
        turn: &mut Turn<'_>,
        coordinator: PartitionIndex,
        id: &str,
        producer: (ProducerId, ProducerEpoch),
    ) {
        self.on_shard(turn, coordinator, |shard, turn| {
            shard.markers_written(turn, id, producer)
        });
        self.linger(turn.now + COMPLETE_LINGER);
    }

    /// True while the markers of this id's transaction are being written.
    pub fn is_ending(&self, id: &str) -> bool {
        let shard = self
            .partition_of(id)
            .ok()
            .and_then(|partition| self.shard(partition));
        shard
            .and_then(|shard| shard.transactions.get(id))
            .is_some_and(|txn| txn.status.is_prepared())
    }

    /// The partition that has `id`, or the reason why this broker does not serve it.
    fn partition_of(&self, id: &str) -> Result<PartitionIndex, ErrorCode> {
        if !super::fits_schema(id) {
            return Err(ErrorCode::InvalidRequest);
        }
        let partition = partition_for(id, self.shared.partitions);
        self.check_serves(partition).map(|()| partition)
    }

    /// True while the coordinator of a transactional id loads its partition, or waits for a
    /// producer id. It would answer InitProducerId with COORDINATOR_LOAD_IN_PROGRESS.
    pub fn is_getting_ready(&self, id: &str) -> bool {
        match self.partition_of(id) {
            Ok(_) => self.wants_producer_id(),
            Err(error) => error == ErrorCode::CoordinatorLoadInProgress,
        }
    }
}

impl Shared {
    /// Calls `decide` with a source of one new producer id. `None` if it needed one and there was
    /// none; then nothing may be written.
    fn with_new_id<T>(
        &mut self,
        decide: impl FnOnce(Box<dyn FnOnce() -> ProducerId + '_>) -> T,
    ) -> Option<T> {
        let spare = self.spare;
        let used = Cell::new(false);
        let decided = decide(Box::new(|| {
            used.set(true);
            spare.unwrap_or_default()
        }));
        if !used.get() {
            return Some(decided);
        }
        self.spare.take().map(|_| decided)
    }
}

impl TransactionCoordinator {
    /// Aborts a producer's open transaction, as its timeout would. Does nothing unless this broker
    /// is its coordinator.
    pub fn fence_producer(&mut self, turn: &mut Turn<'_>, transactional_id: &str) {
        let partition = partition_for(transactional_id, self.shared.partitions);
        self.on_shard(turn, partition, |shard, turn| {
            shard.fence(turn, transactional_id.to_owned())
        });
    }
}
