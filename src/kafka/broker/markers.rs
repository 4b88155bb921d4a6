//! Writes the markers that end transactions: sends them to the leader of each partition until it
//! confirms them. The transaction coordinator decides how a transaction ends (`MarkerOrder`). This
//! module reports back when all markers are written.

use tabmq_base::mutation::{Mutation, mutated};
use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{
    BrokerId, LeaderEpoch, PartitionIndex, ProducerEpoch, ProducerId, TopicPartition,
};
use tabmq_controller::MetadataImage;
use tabmq_coordinator::{MarkerOrder, TransactionCoordinator};
use tabmq_effects::{Lane, PeerRequester, PeerResult, RequestId, Turn};
use tabmq_protocol::messages::write_txn_markers_request::{
    WritableTxnMarker, WritableTxnMarkerTopic,
};
use tabmq_protocol::messages::write_txn_markers_response::WritableTxnMarkerResult;
use tabmq_protocol::messages::{self, WriteTxnMarkersRequest};
use tabmq_protocol::{ErrorCode, Response, StrBytes};

/// The pause before a failed marker is sent again.
const RETRY: Duration = Duration::from_millis(50);

/// Identifies a transaction at its coordinator.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct TransactionKey {
    /// The partition of `__transaction_state` that has the transaction.
    coordinator: PartitionIndex,
    /// The transactional id.
    id: String,
}

/// A decided transaction whose markers are not all written.
#[derive(Debug, Clone)]
struct EndingTransaction {
    /// Distinguishes this order from an earlier one for the same transaction.
    number: u64,
    coordinator_epoch: LeaderEpoch,
    producer_id: ProducerId,
    producer_epoch: ProducerEpoch,
    commit: bool,
    /// The transaction version of the client.
    version: i16,
    /// The partitions whose leaders must still get the marker.
    left: SortedSet<TopicPartition>,
    /// The number of partitions whose leaders have not responded yet.
    in_flight: usize,
}

/// The markers of one transaction in a request.
#[derive(Debug, Clone)]
struct SentMarkers {
    key: TransactionKey,
    number: u64,
    partitions: Vec<TopicPartition>,
}

/// The transactions whose markers are being written.
#[derive(Debug, Clone, Default)]
pub(super) struct Markers {
    endings: SortedMap<TransactionKey, EndingTransaction>,
    in_flight: SortedMap<RequestId, Vec<SentMarkers>>,
    orders: u64,
    send_at: Option<Instant>,
}

impl Markers {
    /// Takes the coordinator's orders, and sends the markers that are due. Returns true if a
    /// transaction has ended.
    pub(super) fn tick(
        &mut self,
        turn: &mut Turn<'_>,
        transactions: &mut TransactionCoordinator,
        image: &MetadataImage,
        timeout: Duration,
    ) -> bool {
        for order in transactions.take_orders() {
            self.take(turn.now, order);
        }
        if self.send_at.is_some_and(|at| at <= turn.now) {
            self.send_at = None;
            self.send(turn, image, timeout);
        }
        self.report(turn, transactions)
    }

    fn take(&mut self, now: Instant, order: MarkerOrder) {
        match order {
            MarkerOrder::Write {
                coordinator,
                coordinator_epoch,
                id,
                producer: (producer_id, producer_epoch),
                commit,
                partitions,
                version,
            } => {
                self.orders += 1;
                let ending = EndingTransaction {
                    number: self.orders,
                    coordinator_epoch,
                    producer_id,
                    producer_epoch,
                    commit,
                    version,
                    left: partitions,
                    in_flight: 0,
                };
                self.endings
                    .insert(TransactionKey { coordinator, id }, ending);
                self.send_at = Some(now);
            }
            MarkerOrder::Stop(partition) => {
                self.endings.retain(|key, _| key.coordinator != partition)
            }
        }
    }

    /// Sends each leader one request with the markers of all transactions.
    fn send(&mut self, turn: &mut Turn<'_>, image: &MetadataImage, timeout: Duration) {
        let mut requests: SortedMap<BrokerId, (Vec<SentMarkers>, Vec<WritableTxnMarker>)> =
            SortedMap::new();
        for (key, ending) in &mut self.endings {
            let mut by_leader: SortedMap<BrokerId, Vec<TopicPartition>> = SortedMap::new();
            ending.left.retain(|tp| {
                let topic = image.topic_named(&tp.topic).map(|(_, topic)| topic);
                match topic
                    .and_then(|topic| topic.partitions.get(&tp.partition))
                    .map(|state| state.leader)
                {
                    Some(Some(leader)) => by_leader.entry(leader).or_default().push(tp.clone()),
                    Some(None) => {
                        self.send_at = Some(turn.now + RETRY);
                        return true;
                    }
                    // A deleted partition needs no marker.
                    None => {}
                }
                false
            });

            for (leader, partitions) in by_leader {
                ending.in_flight += partitions.len();
                let (sent, markers) = requests.entry(leader).or_default();
                markers.push(ending.marker(&partitions));
                sent.push(SentMarkers {
                    key: key.clone(),
                    number: ending.number,
                    partitions,
                });
            }
        }

        for (leader, (sent, markers)) in requests {
            let body = WriteTxnMarkersRequest::default().with_markers(markers);
            let id = turn.fx.request(
                PeerRequester::Markers,
                leader,
                Lane::Markers,
                body.into(),
                timeout,
            );
            self.in_flight.insert(id, sent);
        }
    }

    /// Handles a leader's response.
    pub(super) fn answered(&mut self, now: Instant, id: RequestId, result: &PeerResult) {
        let answers: &[WritableTxnMarkerResult] = match result {
            Ok(Response::WriteTxnMarkers(response)) => &response.markers,
            _ => &[],
        };

        for (at, sent) in self.in_flight.remove(&id).into_iter().flatten().enumerate() {
            let Some(ending) = self
                .endings
                .get_mut(&sent.key)
                .filter(|ending| ending.number == sent.number)
            else {
                continue;
            };
            ending.in_flight = ending.in_flight.saturating_sub(sent.partitions.len());

            let codes = answers.get(at).map(error_codes).unwrap_or_default();
            for tp in sent.partitions {
                match codes.get(&tp).copied() {
                    Some(0) => {}
                    _ if mutated(Mutation::FailedMarkerCounts) => {}
                    // Another broker has become the coordinator, and writes the markers, or the
                    // transaction has long ended.
                    Some(code)
                        if [
                            ErrorCode::TransactionCoordinatorFenced,
                            ErrorCode::InvalidProducerEpoch,
                        ]
                        .map(ErrorCode::code)
                        .contains(&code) => {}
                    _ => {
                        ending.left.insert(tp);
                        self.send_at = Some(now + RETRY);
                    }
                }
            }
        }
    }

    /// Reports the transactions that have all their markers to the coordinator.
    fn report(&mut self, turn: &mut Turn<'_>, transactions: &mut TransactionCoordinator) -> bool {
        let is_done = |ending: &EndingTransaction| ending.left.is_empty() && ending.in_flight == 0;
        let done: Vec<TransactionKey> = self
            .endings
            .iter()
            .filter(|(_, ending)| is_done(ending))
            .map(|(key, _)| key.clone())
            .collect();

        for key in &done {
            if let Some(ending) = self.endings.remove(key) {
                let producer = (ending.producer_id, ending.producer_epoch);
                transactions.markers_written(turn, key.coordinator, &key.id, producer);
            }
        }
        !done.is_empty()
    }

    /// The time at which `tick` must be called next.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.send_at
    }
}

impl EndingTransaction {
    /// The marker for these partitions, ordered by topic.
    fn marker(&self, partitions: &[TopicPartition]) -> WritableTxnMarker {
        let mut topics: Vec<WritableTxnMarkerTopic> = Vec::new();
        for tp in partitions {
            match topics
                .last_mut()
                .filter(|topic| topic.name.as_str() == tp.topic.as_str())
            {
                Some(topic) => topic.partition_indexes.push(tp.partition.0),
                None => topics.push(
                    WritableTxnMarkerTopic::default()
                        .with_name(messages::TopicName(StrBytes::from_string(
                            tp.topic.to_string(),
                        )))
                        .with_partition_indexes(vec![tp.partition.0]),
                ),
            }
        }

        WritableTxnMarker::default()
            .with_producer_id(messages::ProducerId(self.producer_id.0))
            .with_producer_epoch(self.producer_epoch.0)
            .with_transaction_result(self.commit)
            .with_coordinator_epoch(self.coordinator_epoch.0)
            .with_transaction_version(self.version as i8)
            .with_topics(topics)
    }
}

/// The error code of each partition in the response.
fn error_codes(answer: &WritableTxnMarkerResult) -> SortedMap<TopicPartition, i16> {
    let mut codes = SortedMap::new();
    for topic in &answer.topics {
        for partition in &topic.partitions {
            codes.insert(
                TopicPartition::new(topic.name.as_str(), partition.partition_index),
                partition.error_code,
            );
        }
    }
    codes
}
