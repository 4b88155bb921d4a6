//! The producer that a copier writes as: its id and epoch, its sequence numbers, and the end of its
//! transactions.

use tabmq_base::sorted::{SortedMap, SortedSet};
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{Offset, ProducerEpoch, ProducerId, TopicName};
use tabmq_protocol::batch::sequence_after;
use tabmq_protocol::messages::txn_offset_commit_request::{
    TxnOffsetCommitRequestPartition, TxnOffsetCommitRequestTopic,
};
use tabmq_protocol::messages::{
    self, AddOffsetsToTxnRequest, TransactionalId, TxnOffsetCommitRequest,
};
use tabmq_protocol::{ApiKey, ErrorCode, Response, StrBytes};

use super::super::coordinator::{Coordinator, KeyType, Turn};
use super::super::net::{Backoff, BackoffPolicy, Lane, Net, RETRY, Tag, TransactionProtocol};
use super::super::transactional::{Writer, error_of, failure_of, version_max};
use super::super::{ClientError, NetError, wire_topic};
use super::calls::Writes;

/// Kafka's default of `transaction.max.timeout.ms`. A transaction may span a whole partition.
const TRANSACTION_TIMEOUT_MS: i32 = 900_000;
/// The pause while the coordinator writes a marker, unless that takes long.
const MARKER_PAUSE: Duration = Duration::from_millis(5);

/// The request that the copier has to send next for its producer id or its transaction.
#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    /// Sends InitProducerId: the copier has no producer id yet, or has ended a classic transaction.
    /// The coordinator gives the next epoch only after the marker.
    New,
    Ready,
    /// Adds a partition to a classic transaction.
    Adding((TopicName, i32)),
    /// Adds the group of `offsets` to a classic transaction.
    AddingGroup,
    /// Sends `offsets` to their group's coordinator. The commit follows.
    SendingOffsets,
    /// The coordinator answers EndTxn before it writes the marker. It answers the same request a
    /// second time only after that, and then the next batch gets the offset after the marker.
    Ending {
        commit: bool,
        is_decided: bool,
    },
}

/// A copier's producer id, its sequence numbers and its open transaction.
#[derive(Debug)]
pub(super) struct Identity {
    transactional_id: Option<TransactionalId>,
    /// True for `Writes::AtBaseOffsets`.
    pub numbers_by_offset: bool,
    uses_transactions: bool,
    /// The next sequence number of each partition.
    sequences: SortedMap<(TopicName, i32), i32>,
    /// The partitions of a classic transaction.
    added: SortedSet<(TopicName, i32)>,
    /// True if the coordinator may have an open transaction.
    is_open: bool,
    coordinator: Option<Coordinator>,
    group_coordinator: Option<Coordinator>,
    offsets: Vec<TxnOffsetCommitRequestTopic>,
    request_timeout: Duration,
    /// The timeout to ask for. It is halved until the coordinator accepts it.
    transaction_timeout_ms: i32,
    phase: Phase,
    protocol: TransactionProtocol,
    id: i64,
    epoch: i16,
    in_flight: Option<Tag>,
    send_at: Instant,
    backoff: Backoff,
}

impl Identity {
    pub(crate) fn new(transactional_id: Option<String>, request_timeout: Duration) -> Self {
        let coordinator = |id| Coordinator::new(KeyType::Transaction, id, request_timeout);
        Self {
            coordinator: transactional_id.clone().map(coordinator),
            transactional_id: transactional_id.map(|id| TransactionalId(StrBytes::from_string(id))),
            numbers_by_offset: false,
            uses_transactions: true,
            sequences: SortedMap::new(),
            added: SortedSet::new(),
            is_open: false,
            group_coordinator: None,
            offsets: Vec::new(),
            request_timeout,
            transaction_timeout_ms: TRANSACTION_TIMEOUT_MS,
            phase: Phase::New,
            protocol: TransactionProtocol::V2,
            backoff: Backoff::default(),
            id: -1,
            epoch: -1,
            in_flight: None,
            send_at: Instant::default(),
        }
    }

    /// The id and epoch for the next batch; `None` while `act` has work left.
    pub(crate) fn producer(&self) -> Option<(ProducerId, ProducerEpoch)> {
        (self.phase == Phase::Ready).then_some((ProducerId(self.id), ProducerEpoch(self.epoch)))
    }

    pub(crate) fn set_writes(&mut self, writes: Writes) {
        self.uses_transactions = matches!(writes, Writes::InTransactions(_));
        match writes {
            Writes::InTransactions(timeout) => {
                self.transaction_timeout_ms = timeout.as_millis() as i32
            }
            Writes::AtBaseOffsets => self.numbers_by_offset = true,
            Writes::InOwnEpoch => {}
        }
    }

    /// The transactional id, if batches belong to a transaction.
    pub(crate) fn transaction(&self) -> Option<&TransactionalId> {
        self.transactional_id
            .as_ref()
            .filter(|_| self.uses_transactions)
    }

    /// The producer id, epoch and sequence number of a partition's next batch.
    pub(crate) fn number_batch(
        &mut self,
        topic_partition: &(TopicName, i32),
        base_offset: Offset,
        records: i32,
    ) -> (ProducerId, ProducerEpoch, i32) {
        if self.numbers_by_offset {
            // Sequence numbers wrap to 0.
            return (
                ProducerId(self.id),
                ProducerEpoch(0),
                (base_offset.0 & i64::from(i32::MAX)) as i32,
            );
        }
        let next = self.sequences.entry(topic_partition.clone()).or_default();
        let sequence = std::mem::replace(next, sequence_after(*next, records));
        (ProducerId(self.id), ProducerEpoch(self.epoch), sequence)
    }

    /// Adds the transactional id to an error that denies access to it.
    pub(crate) fn name_in(&self, error: ClientError) -> ClientError {
        match &self.coordinator {
            Some(coordinator)
                if error.code() == Some(ErrorCode::TransactionalIdAuthorizationFailed) =>
            {
                coordinator.name_in(error)
            }
            _ => error,
        }
    }

    /// The newest version of Produce to use.
    pub(crate) fn produce_version(&self) -> i16 {
        self.protocol.version_max(ApiKey::Produce)
    }

    /// Announces writes to this partition. `producer` returns `None` until the partition is added
    /// to the transaction.
    pub(crate) fn writes_to(&mut self, topic: &TopicName, partition: i32) {
        if self.phase != Phase::Ready || self.transaction().is_none() {
            return;
        }
        self.is_open = true;
        let topic_partition = (topic.clone(), partition);
        if self.protocol == TransactionProtocol::Classic && !self.added.contains(&topic_partition) {
            self.phase = Phase::Adding(topic_partition);
        }
    }

    /// Begins to end the open transaction, if there is one.
    pub(crate) fn end(&mut self, commit: bool) {
        if std::mem::take(&mut self.is_open) {
            self.added = SortedSet::new();
            self.phase = Phase::Ending {
                commit,
                is_decided: false,
            };
            self.in_flight = None;
        }
    }

    /// Begins to commit offsets of a group, and then the transaction. There must be a `producer`.
    pub(crate) fn commit_with(
        &mut self,
        group: String,
        topic: &TopicName,
        offsets: &[(i32, Offset)],
    ) {
        if self
            .group_coordinator
            .as_ref()
            .is_none_or(|known| known.group_id().as_str() != group)
        {
            self.group_coordinator = Some(Coordinator::new(
                KeyType::Group,
                group,
                self.request_timeout,
            ));
        }

        let partitions = offsets.iter().map(|(partition, offset)| {
            TxnOffsetCommitRequestPartition::default()
                .with_partition_index(*partition)
                .with_committed_offset(offset.0)
        });
        let topic = TxnOffsetCommitRequestTopic::default().with_name(wire_topic(topic.as_str()));
        self.offsets = vec![topic.with_partitions(partitions.collect())];

        self.is_open = true;
        let is_classic = self.protocol == TransactionProtocol::Classic;
        self.phase = if is_classic {
            Phase::AddingGroup
        } else {
            Phase::SendingOffsets
        };
    }

    /// The coordinator that gets the request of this phase.
    fn coordinator_for_phase(&mut self) -> Option<&mut Coordinator> {
        if self.phase == Phase::SendingOffsets {
            &mut self.group_coordinator
        } else {
            &mut self.coordinator
        }
        .as_mut()
    }

    /// Sends the request that is due.
    pub(crate) fn act(&mut self, now: Instant, net: &mut Net) {
        if self.in_flight.is_some() || self.send_at > now {
            return;
        }

        let transactional_id = self.transactional_id.clone();
        let writer = Writer {
            transactional_id,
            producer_id: self.id,
            epoch: self.epoch,
        };
        let group = self
            .group_coordinator
            .as_ref()
            .map(Coordinator::group_id)
            .unwrap_or_default();
        let body = match &self.phase {
            Phase::Ready => return,
            Phase::New => writer.init(self.transaction_timeout_ms),
            Phase::Adding((topic, partition)) => {
                writer.add_partitions([(topic, *partition)].into_iter())
            }
            Phase::AddingGroup => AddOffsetsToTxnRequest::default()
                .with_transactional_id(writer.transactional_id.unwrap_or_default())
                .with_producer_id(messages::ProducerId(self.id))
                .with_producer_epoch(self.epoch)
                .with_group_id(group)
                .into(),
            Phase::SendingOffsets => TxnOffsetCommitRequest::default()
                .with_transactional_id(writer.transactional_id.unwrap_or_default())
                .with_producer_id(messages::ProducerId(self.id))
                .with_producer_epoch(self.epoch)
                .with_group_id(group)
                .with_topics(self.offsets.clone())
                .into(),
            Phase::Ending { commit, .. } => writer.end(*commit),
        };

        let version_max = version_max(self.protocol, body.key());
        let timeout = self.request_timeout;
        self.in_flight = match self.coordinator_for_phase() {
            None => Some(net.send_to_any(now, body, version_max, timeout)),
            Some(coordinator) => {
                coordinator.find(now, net);
                Turn {
                    now,
                    net,
                    coordinator,
                }
                .ask(Lane::Meta, body, version_max, timeout)
            }
        };
    }

    /// Takes a response that no read or append waits for. Returns its error if a retry would not
    /// help.
    pub(crate) fn on_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Option<ClientError> {
        if self
            .in_flight
            .take_if(|in_flight| *in_flight == tag)
            .is_none()
        {
            let mut coordinators = self
                .coordinator
                .iter_mut()
                .chain(&mut self.group_coordinator);
            return coordinators
                .find(|coordinator| coordinator.finds(tag))?
                .on_response(now, net, tag, result);
        }

        let (id, epoch) = match &result {
            Ok(Response::InitProducerId(body)) => (body.producer_id.0, body.producer_epoch),
            Ok(Response::EndTxn(body)) => (body.producer_id.0, body.producer_epoch),
            _ => (-1, -1),
        };
        let error = error_of(&result);
        if error.is_none() {
            self.backoff = Backoff::default();
        }

        match (error, &mut self.phase) {
            (None, Phase::Adding(topic_partition)) => {
                self.added.insert(topic_partition.clone());
                self.phase = Phase::Ready;
            }
            (None, Phase::AddingGroup) => self.phase = Phase::SendingOffsets,
            (None, Phase::SendingOffsets) => self.end(true),
            (None, Phase::Ending { .. }) if self.protocol == TransactionProtocol::Classic => {
                // A `Commit` need not wait for the marker, and so works with brokers that can't
                // bump an epoch.
                self.phase = if self.offsets.is_empty() {
                    Phase::New
                } else {
                    Phase::Ready
                };
            }
            (
                None,
                Phase::Ending {
                    is_decided: is_decided @ false,
                    ..
                },
            ) => *is_decided = true,
            (None, _) => {
                self.phase = Phase::Ready;
                self.id = id;
                self.epoch = epoch;
                self.sequences.clear();
                if self.coordinator.is_some() {
                    self.protocol = net.transaction_protocol();
                }
            }
            (Some(ErrorCode::ConcurrentTransactions), _) => {
                let at = self.backoff.failed(now, BackoffPolicy::REQUEST, net.salt());
                self.send_at = if at > now + RETRY {
                    at
                } else {
                    now + MARKER_PAUSE
                };
            }
            (Some(ErrorCode::InvalidTransactionTimeout), _) if self.transaction_timeout_ms > 1 => {
                self.transaction_timeout_ms /= 2
            }
            (Some(error), _) if error.is_retriable() => {
                self.send_at = self
                    .backoff
                    .retry_at(now, BackoffPolicy::REQUEST, net.salt());
                self.coordinator_for_phase()?.lost(now);
            }
            (Some(_), _) => {
                let coordinators = self.group_coordinator.iter().chain(&self.coordinator);
                let failure = failure_of(net, tag.api, &result)?;
                return Some(
                    coordinators.fold(failure, |failure, coordinator| coordinator.name_in(failure)),
                );
            }
        }
        None
    }

    /// When `act` has something to do, while there is no `producer`.
    pub(crate) fn next_deadline(&self) -> Option<Instant> {
        match if self.phase == Phase::SendingOffsets {
            &self.group_coordinator
        } else {
            &self.coordinator
        } {
            _ if self.in_flight.is_some() => None,
            Some(coordinator) if !coordinator.is_known() => coordinator.next_deadline(),
            _ => Some(self.send_at),
        }
    }
}
