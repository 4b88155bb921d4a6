//! Transactional writes: the first records of a transaction in a partition, and the offsets that a
//! producer commits for a group. Before they are appended, the transaction coordinator confirms
//! that the partition belongs to the open transaction (KIP-890). With `transaction.version` 2,
//! clients do not add partitions to a transaction themselves; the coordinator adds the partition at
//! this point.

use tabmq_base::config::{KeyType, OFFSETS_TOPIC};
use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant, earliest};
use tabmq_base::types::{Offset, ProducerEpoch, ProducerId, TopicName, TopicPartition};
use tabmq_coordinator::{OpenTxn, partition_for};
use tabmq_effects::{Call, Lane, PeerRequester, PeerResult, RequestId, Turn};
use tabmq_protocol::messages::add_partitions_to_txn_request::{
    AddPartitionsToTxnTopic, AddPartitionsToTxnTransaction,
};
use tabmq_protocol::messages::{
    self, AddPartitionsToTxnRequest, ProduceRequest, TransactionalId, TxnOffsetCommitRequest,
};
use tabmq_protocol::{ErrorCode, Refuse, Response, Serve, StrBytes};
use tabmq_replica::{Unverified, Verified};

use super::{Broker, RequestContext};

/// The first version of Produce that adds its partitions to the transaction.
const PRODUCE_ADDS_VERSION: i16 = 12;
/// The first version of TxnOffsetCommit that does the same.
const OFFSETS_ADD_VERSION: i16 = 5;
/// The first version of Produce whose clients know TRANSACTION_ABORTABLE.
const PRODUCE_ABORTABLE_VERSION: i16 = 11;
/// The first version of TxnOffsetCommit whose clients know TRANSACTION_ABORTABLE.
const OFFSETS_ABORTABLE_VERSION: i16 = 4;
/// The pause before the next request to the coordinator, if that has waited in vain for the markers
/// of the producer's last transaction (`additions`).
const RETRY: Duration = Duration::from_millis(10);
/// How many refused batches are remembered. Producers send them again within moments.
const REFUSED_MAX: usize = 1000;

/// A request that waits for the transaction coordinator.
#[derive(Debug, Clone)]
enum Write {
    Produce(ProduceRequest),
    Offsets(TxnOffsetCommitRequest),
}

/// A transactional write, with the partitions that the coordinator has yet to confirm.
#[derive(Debug, Clone)]
struct PendingVerification {
    context: RequestContext,
    write: Write,
    id: TransactionalId,
    /// True if the coordinator adds the partitions to the transaction, instead of only verifying.
    adds_partitions: bool,
    unverified: Vec<Unverified>,
    deadline: Instant,
}

/// The transactional writes that wait for the transaction coordinator.
#[derive(Debug, Clone, Default)]
pub(super) struct Verifier {
    in_flight: SortedMap<RequestId, PendingVerification>,
    later: Vec<(Instant, PendingVerification)>,
    /// The first batches of new producers that were refused, oldest first.
    refused: Vec<Unverified>,
}

impl Verifier {
    /// Keeps a new producer's batches in order: after its first one was refused, a later one must
    /// not become the first. (Kafka's `VerificationStateEntry`.)
    fn in_order(
        &mut self,
        batch: &Unverified,
        result: Result<Offset, ErrorCode>,
    ) -> Result<Offset, ErrorCode> {
        let is_same = |other: &Unverified| other.producer == batch.producer && other.tp == batch.tp;
        let has_earlier = |all: &[Unverified]| {
            all.iter()
                .any(|other| is_same(other) && other.sequence < batch.sequence)
        };
        // One that is to be verified again may have come on another connection.
        if has_earlier(&self.refused)
            || self
                .later
                .iter()
                .any(|(_, waiting)| has_earlier(&waiting.unverified))
        {
            return result.and(Err(ErrorCode::OutOfOrderSequenceNumber));
        }
        self.refused.retain(|other| !is_same(other));
        if result.is_err() && batch.sequence.is_some() {
            if self.refused.len() == REFUSED_MAX {
                self.refused.remove(0);
            }
            self.refused.push(batch.clone());
        }
        result
    }

    /// The time at which `Broker::verify_again` must be called next.
    pub(super) fn next_deadline(&self) -> Option<Instant> {
        self.later
            .iter()
            .map(|(at, _)| Some(*at))
            .fold(None, earliest)
    }
}

impl Broker {
    /// Asks the transaction coordinator about a write.
    fn verify(&mut self, now: Instant, waiting: PendingVerification) {
        let (broker, ..) =
            match self.coordinator_of(now, KeyType::Transaction as i8, waiting.id.as_str()) {
                Ok(coordinator) => coordinator,
                Err((error, _)) => return self.verified(now, waiting, |_| Err(error)),
            };
        let Some((id, epoch)) = waiting.unverified.first().map(|first| first.producer) else {
            return;
        };
        if let Some(conn) = self.conn_of(waiting.context.token) {
            self.connections.hold(conn, true);
        }
        let mut topics: Vec<AddPartitionsToTxnTopic> = Vec::new();
        let mut places = SortedMap::new();
        for Unverified { tp, .. } in &waiting.unverified {
            let next = topics.len();
            match topics.get_mut(*places.entry(&tp.topic).or_insert(next)) {
                Some(topic) => topic.partitions.push(tp.partition.0),
                None => topics.push(
                    AddPartitionsToTxnTopic::default()
                        .with_name(messages::TopicName(StrBytes::from_string(
                            tp.topic.to_string(),
                        )))
                        .with_partitions(vec![tp.partition.0]),
                ),
            }
        }
        let transaction = AddPartitionsToTxnTransaction::default()
            .with_transactional_id(waiting.id.clone())
            .with_producer_id(messages::ProducerId(id.0))
            .with_producer_epoch(epoch.0)
            .with_verify_only(!waiting.adds_partitions)
            .with_topics(topics);
        let body = AddPartitionsToTxnRequest::default().with_transactions(vec![transaction]);
        let timeout = self.config.request_timeout();
        let id = self.fx.request(
            PeerRequester::Verifier,
            broker,
            Lane::Verify,
            body.into(),
            timeout,
        );
        self.verifier.in_flight.insert(id, waiting);
    }

    /// Handles the coordinator's response.
    pub(super) fn coordinator_answered(
        &mut self,
        now: Instant,
        id: RequestId,
        result: &PeerResult,
    ) {
        let Some(waiting) = self.verifier.in_flight.remove(&id) else {
            return;
        };
        let answer = match result {
            Ok(Response::AddPartitionsToTxn(response)) => response,
            _ => return self.verified(now, waiting, |_| Err(ErrorCode::NetworkException)),
        };
        let whole = ErrorCode::try_from_code(answer.error_code);
        let topics = answer
            .results_by_transaction
            .first()
            .map(|result| &result.topic_results);
        let mut codes = SortedMap::new();
        for topic in topics.into_iter().flatten() {
            let name = TopicName::from(topic.name.as_str());
            for result in &topic.results_by_partition {
                codes.insert(
                    TopicPartition::new(name.clone(), result.partition_index),
                    result.partition_error_code,
                );
            }
        }
        let of = |tp: &TopicPartition| {
            if let Some(error) = whole {
                return Err(error);
            }
            let code = codes.get(tp).ok_or(ErrorCode::UnknownServerError)?;
            ErrorCode::try_from_code(*code).map_or(Ok(()), Err)
        };
        let busy = waiting
            .unverified
            .iter()
            .any(|one| of(&one.tp) == Err(ErrorCode::ConcurrentTransactions));
        if waiting.adds_partitions && busy && now + RETRY < waiting.deadline {
            return self.verifier.later.push((now + RETRY, waiting));
        }
        self.verified(now, waiting, of);
    }

    /// Repeats the requests that are due.
    pub(super) fn verify_again(&mut self, now: Instant) {
        let (due, later) = std::mem::take(&mut self.verifier.later)
            .into_iter()
            .partition(|(at, _)| *at <= now);
        self.verifier.later = later;
        let due: Vec<(Instant, PendingVerification)> = due;
        due.into_iter()
            .for_each(|(_, waiting)| self.verify(now, waiting));
    }

    /// Continues a write after the coordinator's response.
    fn verified(
        &mut self,
        now: Instant,
        waiting: PendingVerification,
        of: impl Fn(&TopicPartition) -> Result<(), ErrorCode>,
    ) {
        let PendingVerification {
            context,
            write,
            unverified,
            adds_partitions,
            ..
        } = waiting;
        if let Some(conn) = self.conn_of(context.token) {
            self.connections.hold(conn, false);
        }
        let producer = unverified.first().map(|first| first.producer);
        // Where each transaction has an epoch of its own, the epoch tells whether a marker has
        // ended this one. A marker that was written since may be that of the producer's last
        // transaction.
        let as_of = |end| {
            if adds_partitions {
                Offset(i64::MAX)
            } else {
                end
            }
        };
        let verified: Verified = unverified
            .into_iter()
            .map(|one| {
                let turn = &mut Turn {
                    now,
                    fx: &mut self.fx,
                };
                let result = match Some(one.producer) == producer {
                    true => of(&one.tp)
                        .and_then(|()| match self.replicas.abort_stale(turn, &one) {
                            true => Err(ErrorCode::CoordinatorLoadInProgress),
                            false => Ok(as_of(one.end)),
                        })
                        .map_err(|error| write.told(error, context.version, adds_partitions)),
                    false => Err(ErrorCode::InvalidProducerIdMapping),
                };
                let result = self.verifier.in_order(&one, result);
                (one.tp, result)
            })
            .collect();
        let context = RequestContext { now, ..context };
        match write {
            Write::Produce(request) => self.produce(context, request, &verified),
            Write::Offsets(request) => {
                self.commit_offsets(context, request, verified.into_values().next())
            }
        }
    }

    fn produce(&mut self, context: RequestContext, request: ProduceRequest, verified: &Verified) {
        let call = Call {
            turn: Turn {
                now: context.now,
                fx: &mut self.fx,
            },
            token: context.token,
            version: context.version,
        };
        self.replicas.produce(call, request, verified);
    }

    fn commit_offsets(
        &mut self,
        context: RequestContext,
        request: TxnOffsetCommitRequest,
        verified: Option<Result<Offset, ErrorCode>>,
    ) {
        let RequestContext {
            now,
            token,
            version,
            ..
        } = context;
        let verified = match verified.transpose() {
            Ok(verified) => verified,
            Err(error) => return self.fx.reply(token, request.refuse(version, error, "")),
        };
        let txn = OpenTxn {
            producer: ProducerId(request.producer_id.0),
            epoch: ProducerEpoch(request.producer_epoch),
            verified,
        };
        let call = Call {
            turn: Turn {
                now,
                fx: &mut self.fx,
            },
            token,
            version,
        };
        self.coordinators
            .groups
            .commit_in_transaction(call, txn, request);
    }
}

impl Write {
    /// The error for the client if the transaction coordinator refused the write or did not
    /// respond. As in Kafka, it is an error that clients of this version know. With another error
    /// they would give up instead of repeating the request, or would not start a new epoch after a
    /// transaction that took too long.
    fn told(&self, error: ErrorCode, version: i16, adds_partitions: bool) -> ErrorCode {
        let (is_produce, abortable_version) = match self {
            Write::Produce(_) => (true, PRODUCE_ABORTABLE_VERSION),
            Write::Offsets(_) => (false, OFFSETS_ABORTABLE_VERSION),
        };
        match error {
            ErrorCode::ProducerFenced => ErrorCode::InvalidProducerEpoch,
            ErrorCode::TransactionAbortable if version < abortable_version => {
                ErrorCode::InvalidTxnState
            }
            ErrorCode::ConcurrentTransactions if is_produce && !adds_partitions => {
                ErrorCode::NotEnoughReplicas
            }
            ErrorCode::NetworkException
            | ErrorCode::CoordinatorLoadInProgress
            | ErrorCode::CoordinatorNotAvailable
            | ErrorCode::NotCoordinator
                if is_produce =>
            {
                ErrorCode::NotEnoughReplicas
            }
            // The coordinator does not know a new partition yet.
            ErrorCode::UnknownTopicOrPartition | ErrorCode::OperationNotAttempted => self.told(
                ErrorCode::CoordinatorLoadInProgress,
                version,
                adds_partitions,
            ),
            ErrorCode::NetworkException => ErrorCode::CoordinatorLoadInProgress,
            other => other,
        }
    }
}

impl Serve<ProduceRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: ProduceRequest, context: RequestContext) {
        let unverified = self.replicas.to_verify(context.version, &request);
        if unverified.is_empty() {
            return self.produce(context, request, &Verified::new());
        }
        let deadline = context.now + Duration::from_millis(request.timeout_ms.max(0) as u64);
        let now = context.now;
        let adds_partitions = context.version >= PRODUCE_ADDS_VERSION;
        let id = request.transactional_id.clone();
        let write = Write::Produce(request);
        match id {
            Some(id) => self.verify(
                now,
                PendingVerification {
                    context,
                    write,
                    id,
                    adds_partitions,
                    unverified,
                    deadline,
                },
            ),
            None => {
                let id = TransactionalId::default();
                let waiting = PendingVerification {
                    context,
                    write,
                    id,
                    adds_partitions,
                    unverified,
                    deadline,
                };
                self.verified(now, waiting, |_| {
                    Err(ErrorCode::TransactionalIdAuthorizationFailed)
                });
            }
        }
    }
}

impl Serve<TxnOffsetCommitRequest, RequestContext, ()> for Broker {
    fn serve(&mut self, request: TxnOffsetCommitRequest, context: RequestContext) {
        if request.group_id.is_empty() {
            return self.fx.reply(
                context.token,
                request.refuse(context.version, ErrorCode::InvalidGroupId, ""),
            );
        }
        let partition = partition_for(
            &request.group_id,
            self.coordinators.groups.offsets_partitions(),
        );
        let tp = TopicPartition {
            topic: TopicName::from(OFFSETS_TOPIC.name),
            partition,
        };
        let producer = (
            ProducerId(request.producer_id.0),
            ProducerEpoch(request.producer_epoch),
        );
        // If this broker does not lead the partition, the group coordinator refuses the request.
        match self.replicas.unverified(&tp, producer) {
            None => self.commit_offsets(context, request, None),
            Some(unverified) => {
                let now = context.now;
                let adds_partitions = context.version >= OFFSETS_ADD_VERSION;
                let id = request.transactional_id.clone();
                let deadline = now + self.config.request_timeout();
                let unverified = vec![unverified];
                let write = Write::Offsets(request);
                self.verify(
                    now,
                    PendingVerification {
                        context,
                        write,
                        id,
                        adds_partitions,
                        unverified,
                        deadline,
                    },
                );
            }
        }
    }
}
