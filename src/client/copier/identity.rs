//! The producer that a copier writes as: its id and epoch, its sequence numbers, and the end of its transactions.

use tabmq_base::sorted::SortedMap;
use tabmq_base::time::{Duration, Instant};
use tabmq_base::types::{ProducerEpoch, ProducerId, TopicName};
use tabmq_protocol::messages::TransactionalId;
use tabmq_protocol::{ApiKey, ErrorCode, Response, StrBytes};

use super::super::NetError;
use super::super::coordinator::{Coordinator, KeyType, Turn};
use super::super::net::{Backoff, Lane, Net, Pace, RETRY, Tag, TransactionProtocol};
use super::super::transactional::{Writer, error_of, version_max};

/// Kafka's default of `transaction.max.timeout.ms`. A transaction may span a whole partition.
const TRANSACTION_TIMEOUT_MS: i32 = 900_000;
/// The pause while the coordinator writes a marker, unless that takes long.
const MARKER_PAUSE: Duration = Duration::from_millis(5);

#[derive(Debug, Clone, PartialEq, Eq)]
enum Phase {
    /// Without a producer id, or after a classic transaction. The coordinator gives the next epoch only after the marker.
    New,
    Ready,
    /// Adds a partition to a classic transaction.
    Adding((TopicName, i32)),
    /// The coordinator answers EndTxn before it writes the marker. It answers the same request a second time only after
    /// that, and then the next batch gets the offset after the marker.
    Ending {
        commit: bool,
        is_decided: bool,
    },
}

/// See the file's head.
#[derive(Debug)]
pub(super) struct Identity {
    pub transactional_id: Option<TransactionalId>,
    /// The next sequence number of each partition.
    pub sequences: SortedMap<(TopicName, i32), i32>,
    coordinator: Option<Coordinator>,
    request_timeout: Duration,
    /// Halved until the coordinator allows it.
    transaction_timeout_ms: i32,
    phase: Phase,
    protocol: TransactionProtocol,
    id: i64,
    epoch: i16,
    asked: Option<Tag>,
    ask_at: Instant,
    backoff: Backoff,
}

impl Identity {
    pub fn new(transactional_id: Option<String>, request_timeout: Duration) -> Self {
        let coordinator = |id| Coordinator::new(KeyType::Transaction, id, request_timeout);
        Self {
            coordinator: transactional_id.clone().map(coordinator),
            transactional_id: transactional_id.map(|id| TransactionalId(StrBytes::from_string(id))),
            sequences: SortedMap::new(),
            request_timeout,
            transaction_timeout_ms: TRANSACTION_TIMEOUT_MS,
            phase: Phase::New,
            protocol: TransactionProtocol::V2,
            backoff: Backoff::default(),
            id: -1,
            epoch: -1,
            asked: None,
            ask_at: Instant::default(),
        }
    }

    /// The id and epoch for the next batch; `None` while `act` has work left.
    pub fn producer(&self) -> Option<(ProducerId, ProducerEpoch)> {
        (self.phase == Phase::Ready).then_some((ProducerId(self.id), ProducerEpoch(self.epoch)))
    }

    /// The newest version of Produce to use.
    pub fn produce_version(&self) -> i16 {
        self.protocol.version_max(ApiKey::Produce)
    }

    /// Batches are to be written to this partition. `producer` waits until the transaction has it.
    pub fn writes_to(&mut self, topic: &TopicName, partition: i32) {
        let place = (topic.clone(), partition);
        let is_classic = self.protocol == TransactionProtocol::Classic;
        if is_classic && self.phase == Phase::Ready && !self.sequences.contains_key(&place) {
            self.phase = Phase::Adding(place);
        }
    }

    /// Begins to end the open transaction, if there is one.
    pub fn end(&mut self, commit: bool) {
        if self.coordinator.is_some() && !self.sequences.is_empty() {
            self.sequences.clear();
            self.phase = Phase::Ending { commit, is_decided: false };
        }
    }

    /// Sends the request that is due.
    pub fn act(&mut self, now: Instant, net: &mut Net) {
        if self.asked.is_some() || self.ask_at > now {
            return;
        }
        let transactional_id = self.transactional_id.clone();
        let writer = Writer { transactional_id, producer_id: self.id, epoch: self.epoch };
        let body = match &self.phase {
            Phase::Ready => return,
            Phase::New => writer.init(self.transaction_timeout_ms),
            Phase::Adding(place) => writer.add_partitions([place].into_iter()),
            Phase::Ending { commit, .. } => writer.end(*commit),
        };
        let version_max = version_max(self.protocol, body.key());
        self.asked = match &mut self.coordinator {
            None => Some(net.send_to_any(now, body, version_max, self.request_timeout)),
            Some(coordinator) => {
                coordinator.find(now, net);
                Turn { now, net, coordinator }.ask(Lane::Meta, body, version_max, self.request_timeout)
            }
        };
    }

    /// Takes a response that no read or append waits for. Returns an error that another attempt would get, too.
    pub fn on_response(
        &mut self,
        now: Instant,
        net: &mut Net,
        tag: Tag,
        result: Result<Response, NetError>,
    ) -> Option<ErrorCode> {
        if self.asked.take_if(|asked| *asked == tag).is_none() {
            self.coordinator.as_mut()?.on_response(now, net, tag, result);
            return None;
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
            (None, Phase::Adding(place)) => {
                self.sequences.insert(place.clone(), 0);
                self.phase = Phase::Ready;
            }
            (None, Phase::Ending { .. }) if self.protocol == TransactionProtocol::Classic => {
                self.phase = Phase::New;
            }
            (None, Phase::Ending { is_decided: is_decided @ false, .. }) => *is_decided = true,
            (None, _) => {
                (self.phase, self.id, self.epoch) = (Phase::Ready, id, epoch);
                if self.coordinator.is_some() {
                    self.protocol = net.transaction_protocol();
                }
            }
            (Some(ErrorCode::ConcurrentTransactions), _) => {
                let at = self.backoff.failed(now, Pace::REQUEST, net.salt());
                self.ask_at = if at > now + RETRY { at } else { now + MARKER_PAUSE };
            }
            (Some(ErrorCode::InvalidTransactionTimeout), _) if self.transaction_timeout_ms > 1 => {
                self.transaction_timeout_ms /= 2
            }
            (Some(error), _) if error.is_retriable() => {
                self.ask_at = self.backoff.retry_at(now, Pace::REQUEST, net.salt());
                self.coordinator.as_mut()?.lost(now);
            }
            (error, _) => return error,
        }
        None
    }

    /// When `act` has something to do, while there is no `producer`.
    pub fn next_deadline(&self) -> Option<Instant> {
        match &self.coordinator {
            _ if self.asked.is_some() => None,
            Some(coordinator) if !coordinator.is_known() => coordinator.next_deadline(),
            _ => Some(self.ask_at),
        }
    }
}
