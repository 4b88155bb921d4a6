//! Decides which transactional batches may be appended. Before a transaction's first batch in a
//! partition, the transaction coordinator must confirm that the partition belongs to the
//! transaction (KIP-890). Otherwise a late batch could begin a transaction that nobody ends, and
//! consumers with `read_committed` would stop there forever.

use tabmq_base::sorted::SortedMap;
use tabmq_base::types::{Offset, ProducerEpoch, ProducerId, TopicPartition};
use tabmq_protocol::ErrorCode;
use tabmq_protocol::batch::batches;
use tabmq_protocol::messages::ProduceRequest;

use crate::state::partition::Partition;
use crate::state::replicas::Replicas;

/// The transaction coordinator's verdict on partitions that a producer wants to write to. `Ok`:
/// the partition belongs to the transaction, as of the time when the partition's log ended at this
/// offset.
pub type Verified = SortedMap<TopicPartition, Result<Offset, ErrorCode>>;

/// A partition in which a producer has no open transaction yet. The transaction coordinator must
/// verify it before the producer's records are appended.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unverified {
    /// The partition.
    pub tp: TopicPartition,
    /// The end of its log.
    pub end: Offset,
    /// The producer.
    pub producer: (ProducerId, ProducerEpoch),
    /// The first sequence number of its batch, if the log does not know the producer and would take
    /// any.
    pub sequence: Option<i32>,
}

/// The partition, if this broker leads it and the producer has no open transaction there.
pub(crate) fn unverified(
    partition: &Partition,
    producer: (ProducerId, ProducerEpoch),
) -> Option<Unverified> {
    let needs_verification =
        partition.leading().is_some() && !has_open_txn(partition, producer.0, producer.1);
    let tp = partition.tp.clone();
    let end = partition.log.log_end_offset();
    needs_verification.then_some(Unverified {
        tp,
        end,
        producer,
        sequence: None,
    })
}

/// The partitions of a request that must be verified.
pub(crate) fn to_verify(
    replicas: &Replicas,
    by_id: bool,
    request: &ProduceRequest,
) -> Vec<Unverified> {
    let mut partitions = Vec::new();
    for topic in &request.topic_data {
        for data in &topic.partition_data {
            let records = data.records.as_deref().unwrap_or_default();
            let Some(Ok((header, _))) = batches(records).next() else {
                continue;
            };
            let Some(id) = header.producer_id.filter(|_| header.is_transactional()) else {
                continue;
            };
            let log = replicas
                .directory
                .resolve(by_id, &topic.name, topic.topic_id, data.index);
            let Some(partition) = log.ok().and_then(|(log, _)| replicas.partitions.get(&log))
            else {
                continue;
            };

            let sequence = partition
                .log
                .producers()
                .producer(id)
                .is_none()
                .then_some(header.base_sequence);
            partitions.extend(
                unverified(partition, (id, header.producer_epoch))
                    .map(|entry| Unverified { sequence, ..entry }),
            );
        }
    }
    partitions
}

/// Checks that a transactional batch may be appended: it continues an open transaction, or the
/// coordinator has verified the partition, and no marker has ended the transaction since.
pub(crate) fn check(
    partition: &Partition,
    id: ProducerId,
    epoch: ProducerEpoch,
    verified: Option<&Result<Offset, ErrorCode>>,
) -> Result<(), ErrorCode> {
    // A follower refuses every batch later, with the error that tells the client to look for the
    // leader.
    if partition.leading().is_none() || has_open_txn(partition, id, epoch) {
        return Ok(());
    }

    // If the partition was not verified, this broker has become leader, or the transaction has
    // ended, since the coordinator was asked about the request's other partitions. The error makes
    // the client try again.
    let verified_at = (*verified.ok_or(ErrorCode::NotLeaderOrFollower)?)?;
    let last_marker = partition
        .log
        .producers()
        .producer(id)
        .and_then(|producer| producer.last_marker);
    match last_marker {
        Some(marker) if marker.offset >= verified_at => Err(ErrorCode::InvalidTxnState),
        _ => Ok(()),
    }
}

/// Refuses a marker that does not raise the producer's epoch. From transaction version 2 on each
/// transaction has an epoch of its own, so such a marker is late: it would end the producer's next
/// transaction (KIP-1228). A marker that only repeats the last one is accepted.
pub(crate) fn check_marker(
    partition: &Partition,
    id: ProducerId,
    epoch: ProducerEpoch,
) -> Result<(), ErrorCode> {
    let known = partition
        .log
        .producers()
        .producer(id)
        .filter(|_| partition.leading().is_some());
    let Some(producer) = known else { return Ok(()) };
    let is_repeated =
        epoch == producer.epoch && (producer.txn_start.is_none() || epoch.0 == i16::MAX);
    if epoch > producer.epoch || is_repeated {
        Ok(())
    } else {
        Err(ErrorCode::InvalidProducerEpoch)
    }
}

fn has_open_txn(partition: &Partition, id: ProducerId, epoch: ProducerEpoch) -> bool {
    let producer = partition.log.producers().producer(id);
    producer.is_some_and(|producer| producer.epoch == epoch && producer.txn_start.is_some())
}
