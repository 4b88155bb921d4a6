//! The state of the coordinators: how far groups have read, and which commits are decided.

use std::collections::{BTreeMap, BTreeSet};

use tabmq_base::types::{PartitionIndex, ProducerId, TopicName};
use tabmq_coordinator::schema::{GroupRecord, OffsetValue};
use tabmq_coordinator::share::schema::ShareRecord;
use tabmq_coordinator::transaction::schema::TxnRecord;
use tabmq_coordinator::transaction::{Status, Transaction};
use tabmq_coordinator::{ShareKey, ShareState};
use tabmq_protocol::records::Record;

/// The latest value of each key. `None` is a tombstone.
#[derive(Default)]
pub(crate) struct Coordinators {
    pub offsets: BTreeMap<(String, TopicName, PartitionIndex), Option<OffsetValue>>,
    pub shares: BTreeMap<ShareKey, Option<ShareState>>,
    transactions: BTreeMap<String, Option<Transaction>>,
}

impl Coordinators {
    pub(crate) fn apply_offset(&mut self, record: Record) {
        if let Some(GroupRecord::Offset {
            group,
            topic,
            partition,
            value,
        }) = GroupRecord::decode(&record.key.unwrap_or_default(), record.value.as_ref())
        {
            self.offsets.insert((group, topic, partition), value);
        }
    }

    pub(crate) fn apply_share(&mut self, record: Record) {
        let decoded = ShareRecord::decode(&record.key.unwrap_or_default(), record.value.as_ref());
        self.shares
            .extend(decoded.map(|decoded| (decoded.key, decoded.value)));
    }

    pub(crate) fn apply_transaction(&mut self, record: Record) {
        let decoded = TxnRecord::decode(&record.key.unwrap_or_default(), record.value.as_ref());
        self.transactions
            .extend(decoded.map(|decoded| (decoded.id, decoded.value)));
    }

    /// Forgets all transactions. Call it if their log has a gap, because a producer may have begun
    /// another transaction since its last readable commit.
    pub(crate) fn forget_transactions(&mut self) {
        self.transactions.clear();
    }

    /// The producers that were told of their commit, whose markers may not be written yet.
    pub(crate) fn committing(&self) -> BTreeSet<ProducerId> {
        let decided = self
            .transactions
            .values()
            .flatten()
            .filter(|txn| txn.status == Status::PrepareCommit);
        decided.map(|txn| txn.producer_id).collect()
    }
}
